// @ts-check
// The curve of good answers in one run, beside that of the same run without its fault.

import { element } from '../bus.js';
import { shareWords, svg, ticksUpTo } from '../plot.js';

/**
 * Times are in seconds from the start of the run. A step without requests has no share.
 * @typedef {(number | null)[]} Shares
 * @typedef {{ measured: string, from: number, step: number, good: Shares, control: Shares, fault: number[] | null,
 *   judged: number[] | null, total?: number }} Curve A curve of damaged data has shares of its `total`.
 */

const CURVE_BOX = { width: 340, height: 176, left: 42, right: 324, top: 18, bottom: 152 };

/** @param {number} share */
const heightOfShare = (share) => CURVE_BOX.bottom - share * (CURVE_BOX.bottom - CURVE_BOX.top);

/** @param {Curve} curve */
const lengthOfCurve = (curve) => curve.step * curve.good.length;

/** @param {Curve} curve @param {number} time */
function placeOfTime(curve, time) {
    const share = Math.min(1, Math.max(0, (time - curve.from) / lengthOfCurve(curve)));
    return CURVE_BOX.left + share * (CURVE_BOX.right - CURVE_BOX.left);
}

/** @param {Curve} curve @param {number} share */
const levelWords = ({ total }, share) => (total ? String(Math.round(share * total)) : shareWords(share));

/** Returns a path with a level for each step. @param {Curve} curve @param {Shares} shares */
function staircase(curve, shares) {
    const steps = shares.map((share, index) => {
        if (share === null) return '';
        const start = curve.from + index * curve.step;
        const pen = index === 0 || shares[index - 1] === null ? 'M' : 'L';
        return `${pen}${placeOfTime(curve, start)} ${heightOfShare(share)}H${placeOfTime(curve, start + curve.step)}`;
    });
    return steps.join('');
}

/** The times are those of the run, as in the causes of findings. @param {Curve} curve */
function curveAxes(curve) {
    const { left, right, bottom } = CURVE_BOX;
    const marks = (curve.total ? [0, 1] : [0, 0.5, 1]).flatMap((share) => [
        svg('path', { class: 'review-grid', d: `M${left} ${heightOfShare(share)}H${right}` }),
        svg('text', { x: left - 6, y: heightOfShare(share) + 4, 'text-anchor': 'end' }, levelWords(curve, share)),
    ]);

    const gap = Math.max(1, ticksUpTo(lengthOfCurve(curve), 6)[1]);
    for (let time = gap * Math.ceil(curve.from / gap); time <= curve.from + lengthOfCurve(curve); time += gap) {
        const x = placeOfTime(curve, time);
        marks.push(svg('path', { class: 'review-grid', d: `M${x} ${bottom}v5` }));
        marks.push(svg('text', { x, y: bottom + 19, 'text-anchor': 'middle' }, `${time}s`));
    }
    return marks;
}

/** @param {Curve} curve @param {number[]} times @param {string} mark @param {number} y @param {number} height */
function timeBand(curve, [start, end], mark, y, height) {
    const x = placeOfTime(curve, start);
    return svg('rect', { 'data-mark': mark, x, y, height, width: Math.max(2, placeOfTime(curve, end) - x) });
}

/** Returns an entry of a legend. @param {string} mark @param {string} words */
export const legendKey = (mark, words) => element('li', {}, element('i', { 'data-key': mark }), words);

/** Returns nothing if the run had no requests. @param {Curve} curve */
export function curveFigure(curve) {
    const known = curve.good.filter((share) => share !== null);
    if (known.length === 0) return null;

    const { width, height, top, bottom } = CURVE_BOX;
    const [first, lowest, last] = [known[0], Math.min(...known), known[known.length - 1]].map((share) =>
        levelWords(curve, share),
    );
    const label = `${curve.measured}: ${first} at first, ${lowest} at the lowest, ${last} at the end`;
    const plot = svg(
        'svg',
        { viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': label },
        ...curveAxes(curve),
    );
    const legend = element('ul', { class: 'review-legend' });

    if (curve.fault) plot.prepend(timeBand(curve, curve.fault, 'fault', top, bottom - top));
    plot.append(svg('path', { 'data-mark': 'good', d: staircase(curve, curve.good) }));
    legend.append(legendKey('good', curve.fault ? 'with the fault' : 'without any fault'));

    if (curve.control.length > 0) {
        plot.append(svg('path', { 'data-mark': 'control', d: staircase(curve, curve.control) }));
        legend.append(legendKey('control', 'control, without it'));
    }
    if (curve.fault) legend.append(legendKey('fault', 'fault'));
    if (curve.judged) {
        plot.append(timeBand(curve, curve.judged, 'judged', top - 11, 4));
        legend.append(legendKey('judged', 'judged'));
    }
    return element('figure', { class: 'review-curve' }, element('figcaption', {}, curve.measured), plot, legend);
}
