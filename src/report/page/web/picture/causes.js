// @ts-check
// The marks of a finding's cause in a drawing: a label at each place that it names, the queue at a guard, and the path to a slow part.

import { svg } from '../plot.js';
import { periodOfCause } from './finding.js';
import { moved, put, putText, textWidth, thousands } from './marks.js';
import { Heap } from './seats.js';
import { ServiceShape } from './stations.js';
import { Tag } from './tags.js';

/**
 * @typedef {import('./drawing.js').Drawing} Drawing
 * @typedef {import('./arrows.js').ArrowShape} ArrowShape
 * @typedef {import('./finding.js').Site} Site
 */

/** Returns the arrows that can be reached from some nodes. @param {ArrowShape[]} arrows @param {number[]} nodes @param {'from' | 'to'} near the end at which an arrow is entered */
function arrowsBeyond(arrows, nodes, near) {
    const reached = new Set(arrows.filter((arrow) => arrow[near].some((node) => nodes.includes(node))));
    for (const { route } of reached) {
        const far = route.call[near === 'from' ? 'to' : 'from'];
        for (const next of arrows) if (next.route.call[near] === far) reached.add(next);
    }
    return [...reached];
}

class GuardQueueShape {
    /** @param {ArrowShape} arrow @param {NonNullable<Site['waiting']>} queue */
    constructor(arrow, queue) {
        this.queue = queue;
        const spot = arrow.line.at(arrow.along(0.75));
        this.heap = new Heap({ width: Math.min(80, arrow.along(0.75) - arrow.along(0)), height: 56 });
        this.pile = svg('path', { class: 'pile', 'stroke-width': this.heap.size });
        const place = arrow.isDown
            ? { x: spot.x + 76, y: spot.y - 10 }
            : { x: arrow.line.at(arrow.along(0.55)).x, y: spot.y + 44 };
        this.words = svg('text', { class: 'words', transform: moved(place) });

        const gate = svg('path', { class: 'gate', d: 'M3 -26v20m0 12v20' });
        this.element = svg(
            'g',
            { class: 'guard-queue' },
            svg('g', { transform: moved(spot) }, this.pile, gate),
            this.words,
        );
    }

    /** @param {number} time */
    update(time) {
        const waiting = this.queue.lengths[Math.floor(time / this.queue.step)] ?? 0;
        put(this.pile, 'd', this.heap.path(waiting));
        putText(this.words, waiting > 0 ? `${thousands(waiting)} waiting` : '');
    }
}

export class CauseMarks {
    /** @param {Drawing} drawing @param {import('../model.js').Run} run @param {import('../model.js').Check} check */
    constructor(drawing, run, check) {
        this.width = drawing.plan.width;
        this.period = periodOfCause(run, check);
        this.labels = check.sites.flatMap((site) => {
            const station = drawing.homes.get(site.nodes[0]);
            return station ? [{ site, station, tag: new Tag('cause') }] : [];
        });

        // Replicas are singled out only if the cause spares others.
        this.blamed = drawing.stations.flatMap((station) => {
            const named = station.nodes.map((node) => check.sites.some(({ nodes }) => nodes.includes(node)));
            const replicas = station instanceof ServiceShape && named.includes(false) ? station.replicas : [];
            return named.includes(true) ? [station, ...replicas.filter((_, place) => named[place])] : [];
        });

        const clients = check.harm.map(({ client }) =>
            run.nodes.findIndex(({ name }) => name === run.clients[client ?? -1]),
        );
        const used = arrowsBeyond(drawing.arrows, clients, 'from');
        const slow = check.sites.flatMap(({ isSlow, nodes }) => (isSlow ? nodes : []));
        this.path = arrowsBeyond(used, slow, 'to');

        this.queues = check.sites.flatMap(({ nodes, waiting: queue }) => {
            const arrow = drawing.arrows.find(
                ({ from, to }) => from.includes(nodes[0]) && run.nodes[to[0]]?.service === queue?.callee,
            );
            return arrow && queue ? [new GuardQueueShape(arrow, queue)] : [];
        });
        const shapes = [...this.queues, ...this.labels.map(({ tag }) => tag)];
        this.element = svg('g', { class: 'causes' }, ...shapes.map(({ element }) => element));
    }

    /** @param {number} time @param {boolean} isTold whether the outcome may be seen @param {number} zoom the enlargement of the labels */
    update(time, isTold, zoom) {
        const holds = isTold && this.period.from <= time && time <= this.period.to;
        put(this.element, 'display', isTold ? 'inline' : 'none');
        for (const { element } of this.blamed) element.classList.toggle('is-blamed', holds);
        for (const { element } of this.path) element.classList.toggle('is-slow', holds);
        for (const queue of this.queues) queue.update(time);

        // A label stands at the lower edge of its box, unless it would cover another one there.
        /** @type {{ x: number, y: number, half: number }[]} */
        const taken = [];
        for (const {
            site,
            station: { box },
            tag,
        } of this.labels) {
            const half = (zoom * (textWidth(site.label, 12.5) + 12)) / 2;
            const x = Math.max(half, Math.min(this.width - half, box.x + box.width / 2));
            const below = box.y + box.height + 4 * zoom;
            const isFree = taken.every(
                (other) => Math.abs(other.x - x) > other.half + half || Math.abs(other.y - below) > 20 * zoom,
            );
            const y = isFree ? below : box.y - 5 * zoom;

            taken.push({ x, y, half });
            put(tag.element, 'data-site', box.part.name);
            tag.show(holds ? site.label : '', x, y);
        }
    }
}
