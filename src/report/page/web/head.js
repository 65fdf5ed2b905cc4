// @ts-check
// The head of a page: title, setting and question; then the answer, first in a sentence and the figures that were asked for.

import { element, withCode } from './bus.js';
import { badge } from './verdict.js';

/** As many figures are an answer; more are a table. */
const FIGURES = 3;

/**
 * @param {import('./model.js').Run} run
 * @param {() => void} reveal
 */
export function head(run, reveal) {
    const setting = element(
        'div',
        { class: 'setting' },
        element('p', { class: 'byline' }, `${run.name} · seed ${run.seed}`),
        element('h1', {}, run.title),
        run.story ? element('p', { class: 'story' }, ...withCode(run.story)) : null,
    );
    const told = element('div', { class: 'outcome-in-brief', tabindex: '-1' }, answer(run.answer, run.verdict), figures(run));
    return element('div', { class: 'hero' }, setting, run.question ? question(run.question, run.answer, reveal) : null, told);
}

/**
 * A question to answer before the outcome is looked at.
 * @param {string} asked
 * @param {string} answered
 * @param {() => void} reveal
 */
export function question(asked, answered, reveal) {
    const button = element('button', { class: 'reveal', onclick: reveal }, answered ? 'Show the answer' : 'Reveal the verdict');
    return element('div', { class: 'question' }, element('p', { class: 'asked' }, element('strong', {}, 'Predict first'), ...withCode(asked)), button);
}

/**
 * The outcome: its first sentence large.
 * @param {string} said
 * @param {import('./model.js').Verdict} [verdict]
 */
export function answer(said, verdict) {
    const [, first, rest] = /^((?:[AB]: )?.+?[.!?:])\s+(.*)$/s.exec(said) ?? ['', said, ''];
    return element(
        'div',
        { class: 'answer', tabindex: '-1' },
        first ? element('p', { class: 'first' }, ...withCode(first)) : null,
        rest ? element('p', {}, ...withCode(rest)) : null,
        verdict ? element('p', { class: 'judgement' }, 'The hypothesis: ', badge(verdict)) : null,
    );
}

/** Labels for the checks whose name does not say what the number is. @type {Record<string, string>} */
const CHECK_LABELS = {
    age: 'age of the oldest answer',
    agree: 'incomplete operations',
    attempts: 'attempts per request',
    busy: 'processor use',
    degraded: 'degraded answers',
    doubled: 'duplicates',
    hits: 'cache hits',
    invariants: 'violations of invariants',
    liveness: 'recovery time',
    waited: 'longest wait',
    waiting: 'longest queue',
    wasted: 'wasted work',
};

/**
 * Returns the name of what a check measures, such as `latency p99 of shoppers during the faults`.
 * @param {import('./model.js').Check} check
 */
export function checkLabel({ name, phase, observed, expected }) {
    const [kind, subject] = name.split(':');
    const quantile = kind === 'latency' ? `latency p${parseFloat(expected)}` : undefined;
    // A count says what it counts: `3 lost writes`.
    const counted = /^\d+ ([a-z ]+)$/.exec(observed)?.[1];
    const what = quantile ?? CHECK_LABELS[kind] ?? counted ?? kind.replaceAll('_', ' ');
    return `${what}${subject ? ` of ${subject}` : ''}${phase === 'always' ? '' : ` ${phase} the faults`}`;
}

/**
 * Returns the value that a check measured, rounded; an empty text if it measured no quantity. Rounding never turns it into
 * the limit, 0% or 100%.
 * @param {import('./model.js').Check} check
 */
export function measuredValue({ measured, expected }) {
    if (measured === 'never') return measured;
    const [, digits, unit] = /^(\d+(?:\.\d+)?)(%|[a-z]*)$/.exec(measured) ?? [];
    if (!digits) return /^\d\S*$/.test(measured) ? measured : '';
    const rounded = Number(unit === '%' ? Number(digits).toFixed(1) : Number(digits).toPrecision(3));
    const limits = [...(expected.match(/[\d.]+[%a-z]*/g) ?? []), '0%', '100%'];
    const number = !digits.includes('.') || limits.includes(`${rounded}${unit}`) ? digits : rounded;
    return `${number}${unit}`;
}

/**
 * Whether a figure of the answer is the one that a check measured, under another name and rounded otherwise.
 * @param {[string, string]} figure
 * @param {import('./model.js').Check} check
 */
function isMeasuredBy([says, value], { name, phase, measured }) {
    const [kind, subject] = name.split(':');
    const isAlike = says.startsWith(kind.replaceAll('_', ' ')) && (!says.includes('during') || phase === 'during');
    const isOfOther = subject && says.includes(' of ') && !says.includes(` of ${subject}`);
    const [asked, checked] = [parseFloat(value), parseFloat(measured)];
    const slack = value.endsWith('%') ? 0.1 : value.endsWith('s') ? asked / 20 : 0;
    return isAlike && !isOfOther && (value === measured || Math.abs(asked - checked) <= slack);
}

/**
 * Returns the figures of the answer, followed by those of the expectations, the unmet ones first. Each figure appears once.
 * @param {import('./model.js').Run} run
 */
export function tilesOf(run) {
    const checks = run.checks.filter(measuredValue).sort((a, b) => Number(a.verdict.name === 'holds') - Number(b.verdict.name === 'holds'));
    // The label has the quantile of a latency already.
    const checked = checks.map((check) => ({ value: measuredValue(check), says: checkLabel(check), expected: check.expected.replace(/^[\d.]+% within /, 'at most '), tone: check.verdict.name }));
    const asked = run.asked.map((figure) => checked[checks.findIndex((check) => isMeasuredBy(figure, check))] ?? { value: figure[1], says: figure[0].replace(/^degraded/, CHECK_LABELS.degraded), expected: '', tone: '' });
    const all = [...asked, ...checked];
    return all.filter((tile, place) => all.findIndex(({ says }) => says === tile.says) === place).slice(0, FIGURES);
}

/** @param {import('./model.js').Run} run */
function figures(run) {
    const tiles = tilesOf(run).map(({ value, says, expected, tone }) =>
        element('div', { class: `figure ${tone}` }, element('dd', {}, value.replace(/(\d)([a-z]+)$/, '$1\u00a0$2')), element('dt', {}, says, expected ? element('span', { class: 'quiet' }, `expected ${expected}`) : null)),
    );
    return tiles.length > 0 ? element('dl', { class: 'figures' }, ...tiles) : null;
}
