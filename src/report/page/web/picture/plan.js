// @ts-check
// The layout of a picture: the boxes of the parts in layers, and the paths of the arrows between them.
// It is computed along the direction of the calls and across it, so the same code serves left to right and top to bottom.

import { layered } from './layers.js';

/**
 * @typedef {{ x: number, y: number }} Spot
 * @typedef {Spot & { part: import('./parts.js').Part, width: number, height: number, calls: Route[] }} Box
 *   The position is that of its upper left corner.
 * @typedef {{ call: import('./parts.js').Call, lead: number, points: (arrival?: number) => Spot[] }} Route
 *   `lead` is the length of the straight beginning that passes the label of a cause and carries the guards; `arrival` moves the end along the side of its box.
 * @typedef {{ boxes: Box[], width: number, height: number, isDown: boolean, isFacing?: boolean, gap: number, fold: number, folds: number[], gaps: number }} Plan
 *   `folds` are the layers at which a second row could begin, and `gaps` counts the gaps in the longer row.
 */

/** The distance between arrows at a box: those that carry guards or labels, and the others. */
const LADEN_APART = 28;
const BARE_APART = 10;

/** The room that an arrow needs before its guards. */
export const LEAD = 10;

/** The room around the drawing. */
const BORDER = 18;

/** The room between two rows, and the room in which an arrow turns from one into the other. */
const ROW_GAP = 48;
const TURN = 26;

/** The distance between two arrows that turn into the second row together. */
const LANES_APART = 8;

/**
 * @param {import('./parts.js').Structure} structure
 * @param {object} options
 * @param {(part: import('./parts.js').Part) => { width: number, height: number }} options.sizeOf
 * @param {(part: import('./parts.js').Part) => number} options.roomBelow the height of the label that may hang below a box
 * @param {(call: import('./parts.js').Call) => number} options.ornament the width of the guards and labels on an arrow
 * @param {number} options.gap the free room between two layers
 * @param {boolean} options.isDown whether calls lead downwards
 * @param {number} options.fold the layer that begins a second row, or 0
 * @returns {Plan} with the boxes in reading order
 */
export function planned({ parts, calls }, { sizeOf, roomBelow, ornament, gap, isDown, fold }) {
    const spot = (/** @type {number} */ along, /** @type {number} */ across) => (isDown ? { x: across, y: along } : { x: along, y: across });
    const leaving = (/** @type {string} */ at) => calls.filter(({ from }) => from === at);
    const widest = (/** @type {string} */ at) => Math.max(0, ...leaving(at).map(ornament));
    const apart = (/** @type {string} */ at) => (widest(at) === 0 ? BARE_APART : isDown ? widest(at) : LADEN_APART);
    const below = new Map(parts.map((part) => [part.at, Math.max(0, roomBelow(part) - BORDER / 2)]));
    const lead = (/** @type {string} */ at) => (isDown ? (below.get(at) ?? 0) : 0) + (widest(at) === 0 ? 0 : LEAD + (isDown ? 24 : widest(at)));
    const depth = new Map(parts.map((part) => [part.at, sizeOf(part)[isDown ? 'height' : 'width']]));
    const breadth = (/** @type {import('./parts.js').Part} */ part) =>
        Math.max(sizeOf(part)[isDown ? 'width' : 'height'], leaving(part.at).length * apart(part.at) + 8, calls.filter(({ to }) => to === part.at).length * BARE_APART + 8);
    // Across the calls, an item grows on both sides for its label, so that its arrows still meet the middle of its box.
    const margin = (/** @type {string} */ at) => (isDown ? 0 : (below.get(at) ?? 0));
    const { arrows, layers } = layered(
        parts.map((part) => ({ id: part.at, tall: breadth(part) + 2 * margin(part.at), isFirst: part.role === 'client' })),
        calls.map(({ at, from, to }) => ({ id: at, from, to })),
    );
    const depths = layers.map((layer) => Math.max(0, ...layer.map(({ id }) => depth.get(id) ?? 0)));
    const reaches = layers.map((layer, i) => depths[i] + Math.max(0, ...layer.map(({ id }) => lead(id))));
    const starts = [BORDER];
    layers.forEach((layer, i) => starts.push(i + 1 === fold ? BORDER + TURN : starts[i] + (layer.length > 0 ? reaches[i] + gap : 0)));
    const gutter = fold > 0 ? wrapped(layers, fold) : 0;
    const turning = fold > 0 ? starts[fold - 1] + reaches[fold - 1] + TURN : 0;
    const every = layers.flat();
    const top = Math.min(...every.map(({ y, tall }) => y - tall / 2)) - BORDER;
    const bottom = Math.max(...every.map(({ y, tall }) => y + tall / 2)) + BORDER;

    /** Arrows leave and arrive in the order of their other ends, so that they do not cross at a box. @typedef {import('./layers.js').Arrow} Arrow */
    const sorted = (/** @type {Arrow[]} */ all, /** @type {number} */ beside) => all.toSorted((a, b) => (a.way.at(beside)?.y ?? 0) - (b.way.at(beside)?.y ?? 0));
    const port = (/** @type {Arrow[]} */ all, /** @type {Arrow} */ arrow, /** @type {number} */ apart) => (all.indexOf(arrow) - (all.length - 1) / 2) * apart;

    // The arrow that is nearest to the second row turns first, so that two do not cross.
    const acrossAtTurn = (/** @type {Arrow} */ { way }) => way[fold - 1 - way[0].layer].y;
    const turners = crossing(arrows, fold).sort((a, b) => acrossAtTurn(b) - acrossAtTurn(a));
    /** Joins the corners of an arrow in the first row to those in the second. @param {number[][]} first @param {number[][]} second @param {number} lane */
    const turned = (first, second, lane) => {
        const [far, middle, near] = [turning, gutter - top, BORDER].map((at) => at + lane * LANES_APART);
        return [...curved(first), [far, first[first.length - 1][1]], [far, middle], [near, middle], ...curved([[near, second[0][1]], ...second])];
    };

    /** @param {Arrow} arrow @param {Arrow[]} beside @returns {Route} */
    const route = (arrow, beside) => {
        const call = /** @type {import('./parts.js').Call} */ (calls.find(({ at }) => at === arrow.id));
        const [first, last] = [arrow.way[0], arrow.way[arrow.way.length - 1]];
        const arriving = port(sorted(arrows.filter(({ to }) => to === arrow.to), -2), arrow, BARE_APART);
        const start = [starts[first.layer] + (depth.get(arrow.from) ?? 0), first.y + port(beside, arrow, apart(arrow.from)) - top];
        const straight = [Math.max(start[0] + lead(arrow.from), starts[first.layer] + depths[first.layer]), start[1]];
        const passed = (/** @type {Arrow['way']} */ items) => items.flatMap(({ layer, y }) => [[starts[layer], y - top], [starts[layer] + depths[layer], y - top]]);
        const between = arrow.way.slice(1, -1);
        const points = (arrival = last.y - top) => {
            const end = [starts[last.layer], arrival + arriving];
            const back = [[straight[0] + 14, start[1]], [straight[0] + 14, 6], [end[0] - 14, 6], [end[0] - 14, end[1]]];
            const onward = (/** @type {Arrow['way']} */ items) => [...passed(items), [end[0] - 10, end[1]]];
            const line = arrow.isBack
                ? [start, ...back]
                : turners.includes(arrow)
                  ? turned([start, straight, ...passed(between.filter(({ layer }) => layer < fold))], onward(between.filter(({ layer }) => layer >= fold)), turners.indexOf(arrow))
                  : curved([start, straight, ...onward(between)]);
            return [...line, end].map(([along, across]) => spot(along, across));
        };
        return { call, lead: lead(arrow.from), points };
    };
    const boxes = every.flatMap(({ id, layer, y, tall }) => {
        const part = parts.find(({ at }) => at === id);
        if (!part) return [];
        const own = sorted(arrows.filter(({ from }) => from === id), 1);
        const size = spot(depth.get(id) ?? 0, tall - 2 * margin(id));
        return [{ part, ...spot(starts[layer], y - tall / 2 + margin(id) - top), width: size.x, height: size.y, calls: own.map((arrow) => route(arrow, own)) }];
    });
    const whole = spot(Math.max(turning, starts[layers.length - 1] + reaches[layers.length - 1]) + BORDER, bottom - top);
    return { boxes, width: whole.x, height: whole.y, isDown, gap, fold, folds: foldsOf(layers, arrows), gaps: Math.max(1, fold - 1, layers.length - fold - 1) };
}

/** Returns the arrows that lead from before a layer to it or beyond it. @param {import('./layers.js').Arrow[]} arrows @param {number} layer */
const crossing = (arrows, layer) => arrows.filter(({ way }) => way[0].layer < layer && layer <= way[way.length - 1].layer);

/**
 * Returns the layers that a single arrow links with the one before, and that leave two layers for the first row. One longer arrow may pass.
 * @param {import('./layers.js').Item[][]} layers @param {import('./layers.js').Arrow[]} arrows
 */
function foldsOf(layers, arrows) {
    if (arrows.some(({ isBack }) => isBack)) return [];
    return [...layers.keys()].slice(2).filter((layer) => {
        const all = crossing(arrows, layer);
        return all.length <= 2 && all.filter(({ way }) => way.length === 2).length === 1;
    });
}

/** Moves the layers from `fold` on into a second row, and returns the line between the rows. @param {import('./layers.js').Item[][]} layers @param {number} fold */
function wrapped(layers, fold) {
    const [first, second] = [layers.slice(0, fold).flat(), layers.slice(fold).flat()];
    const end = Math.max(...first.map(({ y, tall }) => y + tall / 2));
    const shift = end + ROW_GAP - Math.min(...second.map(({ y, tall }) => y - tall / 2));
    for (const item of second) item.y += shift;
    return end + ROW_GAP / 3;
}

/** Joins corners by S-curves, as points. @param {number[][]} corners */
function curved(corners) {
    const steps = 16;
    return corners.flatMap(([along, across], i) => {
        const [fromAlong, fromAcross] = corners[i - 1] ?? corners[0];
        if (fromAcross === across) return [[along, across]];
        return Array.from({ length: steps }, (_, step) => {
            const t = (step + 1) / steps;
            return [fromAlong + (along - fromAlong) * (1.5 * t * (1 - t) + t ** 3), fromAcross + (across - fromAcross) * t * t * (3 - 2 * t)];
        });
    });
}

/** A line through points, measured by its length. */
export class Polyline {
    /** @param {Spot[]} points */
    constructor(points) {
        this.points = points;
        let length = 0;
        /** The distance of each point from the start. */
        this.distances = points.map((point, i) => (length += i > 0 ? Math.hypot(point.x - points[i - 1].x, point.y - points[i - 1].y) : 0));
        this.length = length;
    }

    /** Returns the point at a distance from the start, and the direction there in degrees. @param {number} distance */
    at(distance) {
        const { points, distances } = this;
        const found = distances.findIndex((reached) => reached >= distance && reached > 0);
        const i = found < 0 ? points.length - 1 : found;
        const [a, b] = [points[i - 1], points[i]];
        const share = Math.min(1, (distance - distances[i - 1]) / (distances[i] - distances[i - 1] || 1));
        return { x: a.x + (b.x - a.x) * share, y: a.y + (b.y - a.y) * share, angle: (Math.atan2(b.y - a.y, b.x - a.x) * 180) / Math.PI };
    }

    /** Returns the line as the `d` of a path. */
    path() {
        return `M${this.points.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`).join('L')}`;
    }
}
