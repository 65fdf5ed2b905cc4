// @ts-check
// The few numbers that tell two runs apart, such as "19% → 94% served", and the labels of the two sides.

import { element } from './bus.js';

/**
 * A figure of one run, or of two.
 * @typedef {{ label: string, values: string[] }} Contrast
 *
 * A setting in which two scenarios differ.
 * @typedef {{ path: string[], values: any[] }} Difference
 *
 * The figures of a run by name, and the names that its question asks for. It is small, so it can outlive the run.
 * @typedef {{ values: Map<string, string>, asked: string[], candidates: string[], faultTimes: string }} Summary
 */

/** The most figures that lead a comparison. */
const MOST_CONTRASTS = 3;

/** Nanoseconds by unit. @type {Record<string, number>} */
const LATENCY_UNITS = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 };

/** Formats a share from 0 to 1 in whole percent, or more finely where that would read as all or nothing. @param {number} share */
export function shareText(share) {
    const percent = share * 100;
    if (share === 0 || share === 1 || (percent >= 1 && percent <= 99)) return `${Math.round(percent)}%`;
    return `${Math.min(Math.max(Number(percent.toFixed(1)), 0.1), 99.9)}%`;
}

/** Formats a latency with two or three digits. @param {number} nanoseconds */
export function latencyText(nanoseconds) {
    const [value, unit] = nanoseconds >= 999.5e6 ? [nanoseconds / 1e9, 's'] : [nanoseconds / 1e6, 'ms'];
    return `${value >= 10 ? Math.round(value) : Number(value.toPrecision(2))}\u00a0${unit}`;
}

/** Rounds a figure as the run's document writes it. @param {string} text */
function roundedFigure(text) {
    const [, number, unit] = /^([\d.]+)(%|ns|us|ms|s)$/.exec(text) ?? [];
    if (!number) return text;
    return unit === '%' ? shareText(Number(number) / 100) : latencyText(Number(number) * LATENCY_UNITS[unit]);
}

/** @param {import('./model.js').Run} run @returns {Summary} */
export function summaryOf(run) {
    const clients = run.nodes.filter(({ service }) => service === null).map(({ name }) => name);
    // With one client, its figures are those of the run.
    const plain = (/** @type {string} */ name) => (clients.length === 1 ? name.replace(` of ${clients[0]}`, '') : name);
    const values = new Map([...run.asked, ...run.figures].map(([name, value]) => [plain(name), roundedFigure(value)]));
    const counted = run.checks.filter(({ name }) => ['doubled', 'agree'].includes(name));
    for (const { name, verdict, observed } of counted) values.set(name, verdict.name === 'holds' ? '0' : (/^\d+/.exec(observed)?.[0] ?? '–'));
    const order = run.checks.find(({ name, verdict }) => name === 'linearizable' && verdict.name !== 'inconclusive');
    if (order) values.set(order.name, order.verdict.name === 'holds' ? 'yes' : 'no');
    const named = (/** @type {RegExp} */ pattern) => [...values.keys()].filter((name) => pattern.test(name));
    const candidates = [...named(/^(stale reads|lost writes) of /), ...named(/^availability.* during faults$/), 'availability', 'doubled', 'agree', 'linearizable', 'latency p99', 'latency p50'];
    const faultTimes = [...new Set(run.faults.filter(({ started }) => started).map(({ from, to }) => `${from}..${Math.min(to, run.duration)}`))].sort().join();
    return { values, asked: run.asked.map(([name]) => plain(name)), candidates, faultTimes };
}

/** Returns the name of a figure in everyday words. @param {string} name */
function figureLabel(name) {
    const special = { doubled: 'done twice', agree: 'incomplete' }[name];
    return special ?? name.replace(/^availability of/, 'served to').replace(/^availability/, 'served').replace('latency p50', 'median latency').replace('latency p99', 'p99 latency');
}

/**
 * Returns the figures that the questions of two runs ask for, and then others that differ.
 * @param {Summary[]} both
 * @returns {Contrast[]}
 */
export function contrastsOf(both) {
    const valuesOf = (/** @type {string} */ name) => both.map(({ values }) => values.get(name) ?? '');
    // Figures of different periods cannot be compared: a further, harmless fault would raise the share that is served.
    const comparable = (/** @type {string} */ name) => (both[0].faultTimes === both[1].faultTimes ? name : name.replace(' during faults', ''));
    const asked = both.flatMap(({ asked }) => asked.map(comparable));
    const differing = both.flatMap(({ candidates }) => candidates.map(comparable)).filter((name) => new Set(valuesOf(name)).size > 1);
    // A percentile is "never" if too many requests got no answer, which the share served says more clearly.
    const names = [...new Set([...asked, ...differing])].filter((name) => valuesOf(name).every((value) => value && value !== 'never'));
    // The share of the whole run only dilutes the share during the faults.
    const isDiluted = (/** @type {string} */ name) => name === 'availability' && names.some((other) => other.endsWith('during faults') && other.startsWith(name));
    const chosen = names.filter((name) => !isDiluted(name)).slice(0, MOST_CONTRASTS);
    return (chosen.length > 0 ? chosen : ['availability']).map((name) => ({ label: figureLabel(name), values: valuesOf(name) }));
}

/** Draws figures large, each from its first value to its second. No colour says which is better. @param {Contrast[]} contrasts */
export function contrast(contrasts) {
    const figure = (/** @type {Contrast} */ { label, values }) => {
        const before = values.length > 1 ? element('span', { class: 'was' }, `${values[0]} → `) : null;
        return element('p', {}, element('span', { class: 'amount' }, before, element('b', {}, values.at(-1))), ' ', element('span', { class: 'of' }, label));
    };
    return element('div', { class: 'contrast' }, ...contrasts.map(figure));
}

/** Returns a setting in a few words: an object by its keys, a list by its items. @param {any} value @returns {string} */
function settingText(value) {
    if (value === null || value.length === 0) return 'none';
    if (Array.isArray(value)) return value.length > 3 ? `${value.length} entries` : value.map(settingText).join(', ');
    return typeof value === 'object' ? (Object.keys(value)[0] ?? 'on') : String(value);
}

/**
 * Labels two runs by what differs: their titles, or else their settings, or else their seeds.
 * @param {import('./model.js').Run[]} runs
 */
export function sideLabels(runs) {
    const [first, second] = runs;
    if (first.title !== second.title) return runs.map(({ title }) => title);
    const visible = first.differences.filter(({ values }) => settingText(values[0]) !== settingText(values[1]));
    if (visible.length === 0) return first.seed === second.seed ? ['Before the change', 'After the change'] : runs.map(({ seed }) => `seed ${seed}`);
    const setting = (/** @type {Difference} */ { path, values }, /** @type {number} */ side) => `${path.findLast((key) => !/^\d+$/.test(key))}: ${settingText(values[side])}`.replaceAll('_', ' ');
    const more = visible.length > 2 ? `; and ${visible.length - 2} more` : '';
    return runs.map((_, side) => visible.slice(0, 2).map((difference) => setting(difference, side)).join('; ') + more);
}
