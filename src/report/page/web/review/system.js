// @ts-check
// The still picture of a design, in which a fault and its harm are marked.

import { element } from '../bus.js';
import { layered } from '../picture/layers.js';
import { roleOf, SIGNS } from '../picture/signs.js';
import { svg } from '../plot.js';
import { legendKey } from './curve.js';

/**
 * Parts and flows are named by their indices. A client has no kind.
 * @typedef {{ name: string, kind: string | null, replicas: number }} DesignPart
 * @typedef {{ name: string, client: number, reaches: number[] }} DesignFlow
 * @typedef {{ parts: DesignPart[], arrows: number[][], flows: DesignFlow[] }} Design
 * @typedef {{ fault: string | null, faulty: number[], harmed: number[] }} Marking
 * @typedef {{ left: number, right: number }} Column
 */

const PART_HEIGHT = 26;
const COLUMN_GAP = 46;
const PICTURE_MARGIN = 26;
const LONGEST_NAME = 24;

/** The width of a letter of the monospaced font at 12 pixels. */
const LETTER_WIDTH = 7.3;

/** @param {DesignPart} part */
function partLabel({ name, replicas }) {
    const short = name.length > LONGEST_NAME ? `${name.slice(0, LONGEST_NAME - 9)}…${name.slice(-8)}` : name;
    return replicas > 1 ? `${short} ×${replicas}` : short;
}

/** Places the parts once, for all pictures of the page. @param {Design} design */
export function designLayout({ parts, arrows }) {
    const graph = layered(
        parts.map(({ kind }, index) => ({ id: String(index), tall: PART_HEIGHT - 8, isFirst: kind === null })),
        arrows.map(([from, to]) => ({ id: `${from}-${to}`, from: String(from), to: String(to) })),
    );

    /** @type {Column[]} */
    const columns = [];
    for (const layer of graph.layers) {
        const lengths = layer.map(({ id, isWay }) => (isWay ? 0 : partLabel(parts[Number(id)]).length));
        const left = columns.length === 0 ? 2 : columns[columns.length - 1].right + COLUMN_GAP;
        columns.push({ left, right: left + 34 + LETTER_WIDTH * Math.max(0, ...lengths) });
    }

    const heights = graph.layers.flat().map(({ y }) => y);
    const top = Math.min(...heights) - PICTURE_MARGIN;
    const height = Math.max(...heights) + PICTURE_MARGIN - top;
    return { ...graph, columns, top, height, width: columns[columns.length - 1].right + 2 };
}

/** Returns an arrow with its head. @param {import('../picture/layers.js').Arrow} arrow @param {Column[]} columns */
function arrowPath({ way, isBack }, columns) {
    const [start, ...rest] = way;
    if (isBack) {
        const [from, to] = way.map(({ y }) => y + PART_HEIGHT / 2);
        const below = Math.max(from, to) + 10;
        return `M${columns[start.layer].right - 12} ${from}V${below}H${columns[rest[0].layer].left + 12}V${to}m-3 5l3-5l3 5`;
    }

    const legs = rest.map(({ layer, y, isWay }, index) => {
        const { left, right } = columns[layer];
        const middle = left - COLUMN_GAP / 2 - 3;
        return `C${middle} ${way[index].y} ${middle} ${y} ${left - 7} ${y}H${isWay ? right : left - 1}`;
    });
    return `M${columns[start.layer].right} ${start.y}${legs.join('')}m-5-3l5 3l-5 3`;
}

/** @param {DesignPart} part @param {Column} column @param {number} y @param {string} mark */
function partBox(part, { left, right }, y, mark) {
    return svg(
        'g',
        { 'data-part': part.name, 'data-mark': mark, transform: `translate(${left} ${y - PART_HEIGHT / 2})` },
        svg('title', {}, `${part.name} (${part.kind ?? 'client'})`),
        svg('rect', { width: right - left, height: PART_HEIGHT, rx: part.kind === null ? 13 : 5 }),
        svg('path', { d: SIGNS[part.kind === null ? 'client' : roleOf(part.kind)], transform: 'translate(6 5)' }),
        svg('text', { x: 26, y: 17 }, partLabel(part)),
    );
}

/**
 * Returns the parts on a flow's way to the faulty services. A flow that reaches none is harmed elsewhere, so all its parts count.
 * @param {DesignFlow} flow @param {number[][]} arrows @param {number[]} faulty
 */
function harmedRoute({ client, reaches }, arrows, faulty) {
    const route = new Set(faulty.filter((part) => reaches.includes(part)));
    for (const part of route) {
        for (const [from, to] of arrows) if (to === part && reaches.includes(from)) route.add(from);
    }
    return [client, ...(route.size > 0 ? route : reaches)];
}

/** @param {Design} design @param {ReturnType<typeof designLayout>} layout @param {Marking} marking */
export function systemFigure({ parts, arrows, flows }, layout, { fault, faulty, harmed }) {
    const { columns, top, width, height } = layout;
    const routes = harmed.map((flow) => harmedRoute(flows[flow], arrows, faulty).map(String));
    const markOf = (/** @type {string[]} */ ...ids) =>
        routes.some((route) => ids.every((id) => route.includes(id))) ? 'harmed' : 'plain';

    // A narrow screen scrolls the picture before its letters get too small.
    const picture = svg('svg', {
        viewBox: `0 ${top} ${width} ${height}`,
        'aria-hidden': true,
        style: `--wide: ${width}px`,
    });
    for (const arrow of layout.arrows) {
        const mark = markOf(arrow.from, arrow.to);
        const path = svg('path', { 'data-mark': mark, d: arrowPath(arrow, columns) });
        if (mark === 'harmed') picture.append(path);
        else picture.prepend(path);
    }
    for (const { id, layer, y } of layout.items.values()) {
        const mark = faulty.includes(Number(id)) ? 'faulty' : markOf(id);
        picture.append(partBox(parts[Number(id)], columns[layer], y, mark));
    }

    const names = harmed.map((flow) => flows[flow].name).join(', ');
    const keys = [
        fault !== null && legendKey('faulty', fault),
        harmed.length > 0 && legendKey('harmed', `possible paths of the harmed requests: ${names}`),
    ];
    return element(
        'figure',
        { class: 'review-system', style: `flex-basis: ${0.92 * width}px` },
        element('div', { role: 'img', tabindex: 0, 'aria-label': 'The system, marked as the legend says' }, picture),
        element('ul', { class: 'review-legend' }, ...keys),
    );
}
