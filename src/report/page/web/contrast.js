// @ts-check
// The few numbers that tell two runs apart, such as "19% → 94% served", and the labels of the two sides.

import { amountText, figureLabel, isTimeUnit, magnitude } from './amounts.js';
import { element } from './bus.js';

/**
 * A figure of one run, or of two.
 * @typedef {{ label: string, values: string[] }} Contrast
 *
 * A setting in which two scenarios differ.
 * @typedef {{ path: string[], values: any[] }} Difference
 *
 * @typedef {import('./amounts.js').FigureId} FigureId
 *
 * The printed figures of a run by `figureKey`, and those that its question asks for. It is small, so it can outlive the run.
 * `values` has null for a wait that did not end. `faultTimes` is null after a permanent crash, whose harm the figures count as after the faults.
 * @typedef {{ values: Map<string, string | null>, asked: FigureId[], candidates: FigureId[], faultTimes: string | null }} Summary
 */

/** The most figures that lead a comparison. */
const MOST_CONTRASTS = 3;

/** Everyday words for the names of figures. @type {Record<string, string>} */
const EVERYDAY_NAMES = {
    agree: 'incomplete',
    answered_latency_p50: 'answered median latency',
    answered_latency_p99: 'answered p99 latency',
    availability: 'served',
    doubled: 'done twice',
    latency_p50: 'median latency',
    latency_p99: 'p99 latency',
};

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

/** Prints a figure with few digits; null for a wait that did not end. @param {import('./amounts.js').Figure} figure */
export function roundedFigure({ amount, text }) {
    if (amount === null || amount === 'never') return amount === null ? text : null;
    if (amount.unit === '%') return shareText(amount.number / 100);
    return isTimeUnit(amount.unit) ? latencyText(magnitude(amount)) : amountText(amount);
}

const figureKey = (/** @type {FigureId} */ { name, subject, during }) => JSON.stringify([name, subject, during]);

/** Returns the identity of a figure of the whole run. @param {string} name @returns {FigureId} */
const runFigure = (name) => ({ name, subject: null, during: false });

/** @param {import('./model.js').Run} run @returns {Summary} */
export function summaryOf(run) {
    const clients = run.nodes.filter(({ service }) => service === null).map(({ name }) => name);
    // With one client, its figures are those of the run.
    const idOf = (/** @type {FigureId} */ { name, subject, during }) => ({ name, subject: clients.length === 1 && subject === clients[0] ? null : subject, during });
    const figures = [...run.asked, ...run.figures];
    const values = new Map(figures.map((figure) => [figureKey(idOf(figure)), roundedFigure(figure)]));
    for (const { kind, verdict, count } of run.checks.filter(({ subject }) => subject === null)) {
        if (kind === 'doubled' || kind === 'agree') values.set(figureKey(runFigure(kind)), verdict.name === 'holds' ? '0' : String(count ?? '–'));
    }
    const order = run.checks.find(({ kind, subject, verdict }) => kind === 'linearizable' && subject === null && verdict.name !== 'inconclusive');
    if (order) values.set(figureKey(runFigure(order.kind)), order.verdict.name === 'holds' ? 'yes' : 'no');
    const ids = figures.map(idOf);
    const candidates = [
        ...ids.filter(({ name, subject }) => (name === 'stale_reads' || name === 'lost_writes') && subject !== null),
        ...ids.filter(({ name, during }) => name === 'availability' && during),
        ...['availability', 'doubled', 'agree', 'linearizable', 'latency_p99', 'latency_p50'].map(runFigure),
    ];
    const faultTimes = [...new Set(run.faults.filter(({ started }) => started).map(({ from, to }) => `${from}..${Math.min(to, run.duration)}`))].sort().join();
    const isPermanent = run.faults.some((fault) => fault.started && fault.isPermanent);
    return { values, asked: run.asked.map(idOf), candidates, faultTimes: isPermanent ? null : faultTimes };
}

/**
 * Returns the figures that the questions of two runs ask for, and then others that differ.
 * @param {Summary[]} both
 * @returns {Contrast[]}
 */
export function contrastsOf(both) {
    const valuesOf = (/** @type {FigureId} */ figure) => both.map(({ values }) => values.get(figureKey(figure)));
    // Figures of different periods cannot be compared: a further, harmless fault would raise the share that is served.
    const comparable = (/** @type {FigureId} */ figure) => (both[0].faultTimes !== null && both[0].faultTimes === both[1].faultTimes ? figure : { ...figure, during: false });
    const asked = both.flatMap(({ asked }) => asked.map(comparable));
    const differing = both.flatMap(({ candidates }) => candidates.map(comparable)).filter((figure) => new Set(valuesOf(figure)).size > 1);
    const distinct = new Map([...asked, ...differing].map((figure) => [figureKey(figure), figure]));
    // A percentile has no value if too many requests got no answer, which the share served says more clearly.
    const figures = [...distinct.values()].filter((figure) => valuesOf(figure).every(Boolean));
    // The share of the whole run only dilutes the share during the faults.
    const served = runFigure('availability');
    const isDiluted = (/** @type {FigureId} */ figure) => figureKey(figure) === figureKey(served) && figures.some(({ name, during }) => name === served.name && during);
    const chosen = figures.filter((figure) => !isDiluted(figure)).slice(0, MOST_CONTRASTS);
    return (chosen.length > 0 ? chosen : [served]).map((figure) => ({
        label: figureLabel(figure, EVERYDAY_NAMES[figure.name], figure.name === served.name ? 'to' : 'of'),
        values: valuesOf(figure).map((value) => value ?? ''),
    }));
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
    if (visible.length === 0 && first.seed !== second.seed) return runs.map(({ seed }) => `seed ${seed}`);
    // A service that is added or changes its kind has no setting that would name the sides.
    const isRebuilt = visible.some(({ path }) => path[0] === 'services' && path.length <= 3);
    if (visible.length === 0 || visible.length > 2 || isRebuilt) return ['Before the change', 'After the change'];
    const setting = (/** @type {Difference} */ { path, values }, /** @type {number} */ side) => `${path.findLast((key) => !/^\d+$/.test(key))}: ${settingText(values[side])}`.replaceAll('_', ' ');
    return runs.map((_, side) => visible.map((difference) => setting(difference, side)).join('; '));
}
