// @ts-check
// The effect of the last change, as the dock shows it: the figures in which two runs differ.

import { contrastsOf, summaryOf } from '../../report/page/web/contrast.js';
import { measuredValue } from '../../report/page/web/tiles.js';

/** @template {import('../../report/page/web/amounts.js').Figure} Figure @param {Figure} figure @returns {Figure} */
function asOnTile(figure) {
    const { amount } = figure;
    if (amount === null || amount === 'never' || amount.unit !== '%') return figure;

    const check = /** @type {import('../../report/page/web/model.js').Check} */ ({ measured: amount, limit: null });
    return { ...figure, amount: null, text: measuredValue(check) };
}

/** Returns the figures of a run. The dock stands below the tiles, so a share has as many digits as there. @param {import('../../report/page/web/model.js').Run} run */
export function dockSummary(run) {
    return summaryOf({ ...run, asked: run.asked.map(asOnTile), figures: run.figures.map(asOnTile) });
}

/** Returns the figures that differ, first those that the questions ask for. @param {import('../../report/page/web/contrast.js').Summary[]} both */
export function differingFigures(both) {
    const asked = both.flatMap((summary) => summary.asked);
    const unasked = both.map((summary) => ({ ...summary, asked: [], candidates: [...asked, ...summary.candidates] }));
    return contrastsOf(unasked).filter(({ values }) => values[0] !== values[1]);
}
