// @ts-check
// The messages of one step of a narration, as labelled arrows that stay on the picture.

import { svg } from '../plot.js';
import { GLYPHS, moved } from './marks.js';
import { Polyline } from './plan.js';
import { Tag } from './tags.js';

/**
 * A message that has `arrived`, is `delayed` or was `lost`; `wrong` is an answer that has arrived and is the anomaly.
 * @typedef {{ from: number, to: number, label: string, fate: 'arrived' | 'delayed' | 'lost' | 'wrong' }} ShownMessage
 */

/** A delayed message is drawn up to this share of its way. */
const DELAYED_SHARE = 0.7;

/** Counts the masks, because each needs an id of its own on the page. */
let maskCount = 0;

/** Returns a mask that hides arrows where they cross a replica, so that its value can be read. @param {import('./drawing.js').Drawing} drawing */
function replicaMask(drawing) {
    const { width, height } = drawing.plan;
    const area = { x: -width, y: -height, width: 3 * width, height: 3 * height };

    const replicas = [...drawing.homes].filter(([, home]) => home.box.part.role !== 'client');
    const holes = replicas.map(([node]) => svg('circle', { r: drawing.radiusOf(node) + 1, transform: moved(drawing.spotOf(node)), fill: 'black' }));
    return svg('mask', { id: `replica-mask-${++maskCount}`, maskUnits: 'userSpaceOnUse', ...area }, svg('rect', { ...area, fill: 'white' }), ...holes);
}

/** @param {import('./drawing.js').Drawing} drawing @param {ShownMessage[]} messages */
export function messageArrows(drawing, messages) {
    const shapes = messages.flatMap(({ from, to, label, fate }) => {
        const way = from === to ? null : drawing.wayOf(from, to);
        if (!way) return [];
        const { line, obstacle } = way;
        const [start, whole] = [drawing.radiusOf(from) + 2, line.length - drawing.radiusOf(to) - 5];
        const end = fate === 'delayed' ? start + (whole - start) * DELAYED_SHARE : fate === 'lost' ? Math.max(start + 8, Math.min(obstacle + 14, whole - 6)) : whole;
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
        return [{ arrow: svg('g', { class: `message is-${fate}` }, path, head), tag: new Tag(`message-label is-${fate}`).show(label, x, y).element }];
    });
    if (shapes.length === 0) return svg('g', { class: 'messages' });

    const mask = replicaMask(drawing);
    for (const { arrow } of shapes) arrow.firstElementChild?.setAttribute('mask', `url(#${mask.id})`);
    return svg('g', { class: 'messages', 'aria-hidden': 'true' }, mask, ...shapes.map(({ arrow }) => arrow), ...shapes.map(({ tag }) => tag));
}
