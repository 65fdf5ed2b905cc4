// @ts-check
// The messages of one step of a narration, as labelled arrows that stay on the picture.

import { svg } from '../plot.js';
import { GLYPHS, moved, textWidth } from './marks.js';
import { Polyline } from './plan.js';
import { Tag } from './tags.js';

/**
 * A message that has `arrived`, is `delayed` or was `lost`; `wrong` is an answer that has arrived and is the anomaly.
 * @typedef {{ from: number, to: number, label: string, fate: 'arrived' | 'delayed' | 'lost' | 'wrong' }} ShownMessage
 * @typedef {{ x: number, y: number, width: number, height: number }} Area
 */

/** A delayed message is drawn up to this share of its way. */
const DELAYED_SHARE = 0.7;

/** Counts the masks, because each needs an id of its own on the page. */
let maskCount = 0;

/** @param {import('./plan.js').Spot} centre @param {number} width @param {number} height @returns {Area} */
const areaAround = ({ x, y }, width, height) => ({ x: x - width / 2, y: y - height / 2, width, height });

/** Returns the size of the intersection of two areas. @param {Area} a @param {Area} b */
function sharedArea(a, b) {
    const width = Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x);
    const height = Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y);
    return Math.max(0, width) * Math.max(0, height);
}

/** Returns the areas of the words below the replicas, such as "leader". @param {import('./drawing.js').Drawing} drawing */
function wordAreas(drawing) {
    return [...drawing.homes].flatMap(([node, home]) => {
        const words = 'replicas' in home ? home.replicas[home.nodes.indexOf(node)]?.words : null;
        const box = words instanceof SVGGraphicsElement && words.textContent && words.isConnected ? words.getBBox() : null;
        if (!box || box.width === 0) return [];

        const { x, y } = drawing.spotOf(node);
        return [{ x: x + box.x - 2, y: y + box.y, width: box.width + 4, height: box.height }];
    });
}

/** Returns the distance at which the head of an arrow covers no words, or `end` if the arrow is too short for that. @param {Polyline} line @param {number} start @param {number} end @param {Area[]} words */
function clearEnd(line, start, end, words) {
    for (let tip = end; tip > start + 16; tip -= 2) {
        const head = areaAround(line.at(tip - 5), 10, 10);
        if (words.every((area) => sharedArea(area, head) === 0)) return tip;
    }
    return end;
}

/** Returns the area for a label near a spot that covers the least of other areas. @param {string} label @param {import('./plan.js').Spot} spot @param {Area[]} taken */
function labelArea(label, { x, y }, taken) {
    const shifts = [0, -8, 8, -16, 16, -24, 24, -32, 32];
    const candidates = shifts.flatMap((right) => shifts.map((down) => {
        const area = areaAround({ x: x + right, y: y + down }, textWidth(label, 12.5) + 14, 20);
        const covered = taken.reduce((sum, other) => sum + sharedArea(area, other), 0);
        return { area, cost: covered + Math.hypot(right, down) };
    }));
    return candidates.reduce((best, candidate) => (candidate.cost < best.cost ? candidate : best)).area;
}

/** Returns a mask that hides arrows where they cross a replica or its words, so that both can be read. @param {import('./drawing.js').Drawing} drawing @param {Area[]} words */
function replicaMask(drawing, words) {
    const { width, height } = drawing.plan;
    const area = { x: -width, y: -height, width: 3 * width, height: 3 * height };

    const replicas = [...drawing.homes].filter(([, home]) => home.box.part.role !== 'client');
    const holes = replicas.map(([node]) => svg('circle', { r: drawing.radiusOf(node) + 1, transform: moved(drawing.spotOf(node)), fill: 'black' }));
    const gaps = words.map((gap) => svg('rect', { ...gap, fill: 'black' }));
    return svg('mask', { id: `replica-mask-${++maskCount}`, maskUnits: 'userSpaceOnUse', ...area }, svg('rect', { ...area, fill: 'white' }), ...holes, ...gaps);
}

/** @param {import('./drawing.js').Drawing} drawing @param {ShownMessage[]} messages */
export function messageArrows(drawing, messages) {
    const words = wordAreas(drawing);
    const discs = [...drawing.homes.keys()].map((node) => areaAround(drawing.spotOf(node), 2 * drawing.radiusOf(node), 2 * drawing.radiusOf(node)));
    const taken = [...words, ...discs];

    const shapes = messages.flatMap(({ from, to, label, fate }) => {
        const way = from === to ? null : drawing.wayOf(from, to);
        if (!way) return [];
        const { line, obstacle } = way;
        const [start, whole] = [drawing.radiusOf(from) + 2, line.length - drawing.radiusOf(to) - 5];
        const end = fate === 'delayed' ? start + (whole - start) * DELAYED_SHARE : fate === 'lost' ? Math.max(start + 8, Math.min(obstacle + 14, whole - 6)) : clearEnd(line, start, whole, words);
        const corners = line.points.filter((_, i) => line.distances[i] > start && line.distances[i] < end);
        const path = svg('path', { class: 'shaft', d: new Polyline([line.at(start), ...corners, line.at(fate === 'lost' ? end : end - 6)]).path() });
        const tip = line.at(end);
        const head = fate === 'lost' ? svg('path', { class: 'cross', d: GLYPHS.failed, transform: `${moved({ x: tip.x, y: tip.y })} scale(1.6)` }) : svg('path', { class: 'head', d: 'M0 0l-11 -6v12z', transform: moved(tip) });
        // The label stands beside the arrow, and between the boxes if the arrow connects two.
        const isInside = line.points.length === 2;
        const middle = line.at(isInside ? (start + whole) / 2 : (line.distances[1] + line.distances[line.points.length - 2]) / 2);
        const centre = drawing.homes.get(from)?.box;
        const side = isInside && centre && middle.x < centre.x + centre.width / 2 ? -1 : 1;
        const isSteep = Math.abs(Math.sin((middle.angle * Math.PI) / 180)) > 0.6;
        const [x, y] = isInside && isSteep ? [middle.x + side * (label.length * 3.8 + 14), middle.y - 4] : [middle.x, middle.y - (fate === 'lost' ? 26 : isSteep ? 0 : 16)];
        const area = labelArea(label, { x, y }, taken);
        if (label) taken.push(area);

        return [{ arrow: svg('g', { class: `message is-${fate}` }, path, head), tag: new Tag(`message-label is-${fate}`).show(label, area.x + area.width / 2, area.y + area.height / 2).element }];
    });
    if (shapes.length === 0) return svg('g', { class: 'messages' });

    const mask = replicaMask(drawing, words);
    for (const { arrow } of shapes) arrow.firstElementChild?.setAttribute('mask', `url(#${mask.id})`);
    return svg('g', { class: 'messages', 'aria-hidden': 'true' }, mask, ...shapes.map(({ arrow }) => arrow), ...shapes.map(({ tag }) => tag));
}
