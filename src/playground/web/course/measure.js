// @ts-check
// Prints the numbers that lessons ask for. The engine computes them, in `src/course/measure.rs`.

import { latencyText, roundedFigure, shareText } from '../../../report/page/web/contrast.js';

/**
 * @typedef {import('../../../report/page/web/model.js').Run} Run
 *
 * What to measure: see `src/course/format.rs`.
 * @typedef {{ of: string, label: string, client?: string, kind?: string, during?: boolean, faults?: string[], last?: number, name?: string,
 *   remedy_only?: boolean }} Measure
 *
 * A run that was made with some measures, and the verdicts of its other seeds if the experiment is a sweep.
 * @typedef {{ run: Run & { measured?: ({ value: number, requests: number } | null)[] }, verdicts?: string[] }} Evidence
 */

const countText = (/** @type {number} */ count) => Number(count.toFixed(2)).toLocaleString('en');

/**
 * Returns the value of a measure, which is a share from 0 to 1, a count or milliseconds, and its text.
 * @param {Evidence} evidence
 * @param {Measure} measure
 * @param {number} place of the measure among those of the run
 */
export function measured({ run, verdicts = [] }, { of, name = '' }, place) {
    const holding = verdicts.filter((verdict) => verdict === 'holds').length;
    if (of === 'seeds') return { value: holding / verdicts.length, text: `${countText(holding)} of ${countText(verdicts.length)}` };

    const { value, requests } = run.measured?.[place] ?? { value: NaN, requests: 0 };
    if (Number.isNaN(value)) return { value, text: '–' };
    if (of === 'served_count') return { value, text: `${countText(value * requests)} of ${countText(requests)}` };
    if (of === 'served' || of === 'failed') return { value, text: shareText(value) };
    if (['median', 'median_failure', 'p99'].includes(of)) return { value, text: latencyText(value * 1e6) };

    const figure = of === 'figure' && run.figures.find(({ label }) => label.replaceAll('_', ' ') === name.replaceAll('_', ' '));
    const hasUnit = figure && figure.amount !== 'never' && figure.amount?.unit;
    return { value, text: (hasUnit && roundedFigure(figure)) || countText(value) };
}

/** Returns the index of the choice that a value supports, or -1. @param {import('./syllabus.js').Choice[]} choices @param {number} value */
export function supportedChoice(choices, value) {
    return choices.findIndex(({ range: [least, most] }) => least <= value && value <= (most ?? Infinity));
}
