// @ts-check
// The marks of a finding's cause in a drawing: a label at each place that it names, the queue at a guard, and the path to a slow part.

import { svg } from '../plot.js';
import { labelAt, periodOfCause } from './finding.js';
import { moved, put, putText, thousands } from './marks.js';
import { Heap } from './seats.js';
import { ServiceShape } from './stations.js';
import { Tag, tagHeight, tagWidth } from './tags.js';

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

/** The label of a cause may be wider than its box by this much. */
const LABEL_OVERHANG = 40;

/** A label reaches this far into its box, so that it is seen to belong there. */
const LABEL_INSET = 5;

/** A taller label would reach the caption of a small picture, so it becomes wider instead. */
const MOST_LABEL_LINES = 3;

/**
 * Breaks a label between its words, into lines that fit a width where they can.
 * @param {string} label @param {number} width @returns {string[]}
 */
function labelLines(label, width) {
    /** @type {string[]} */
    const lines = [];
    for (const word of label.split(' ')) {
        const longer = `${lines.at(-1)} ${word}`;
        if (lines.length > 0 && tagWidth(longer) <= width) lines[lines.length - 1] = longer;
        else lines.push(word);
    }
    return lines.length > MOST_LABEL_LINES ? labelLines(label, Math.max(width, 1) * 1.1) : lines;
}

/** Returns the height that the label of a site needs beside a box. @param {Site} site @param {number} width of the box @param {number} zoom */
export function labelRoom(site, width, zoom) {
    const longest = site.labelAfterFaults ?? site.label;
    return zoom * tagHeight(labelLines(longest, (width + LABEL_OVERHANG) / zoom).length) - LABEL_INSET;
}

/**
 * Returns the lines of a label and their centre. The label hangs below its box. If a wall divides the box, and the nodes that the
 * label describes are on one side, it moves to that side.
 * @param {string} label @param {number[]} nodes @param {Drawing['stations'][number]} station
 * @param {boolean} isUpright whether walls are @param {number} zoom
 */
function labelPlace(label, nodes, station, isUpright, zoom) {
    const { box } = station;
    const walls = station instanceof ServiceShape ? station.dividers : [];
    const spots = station instanceof ServiceShape ? nodes.map((node) => station.spotOf(node)) : [];
    const across = spots.map((spot) => (isUpright ? spot.x : spot.y));
    const isBefore = walls.length > 0 && across.every((at) => at < walls[0]);
    const isBehind = walls.length > 0 && across.every((at) => at > walls[walls.length - 1]);

    let left = box.x - LABEL_OVERHANG / 2;
    let right = box.x + box.width + LABEL_OVERHANG / 2;
    if (isUpright && isBefore) right = walls[0];
    if (isUpright && isBehind) left = walls[walls.length - 1];

    const lines = labelLines(label, (right - left) / zoom);
    const outside = (zoom * tagHeight(lines.length)) / 2 - LABEL_INSET;
    const y = !isUpright && isBefore ? box.y - outside - LABEL_INSET / 2 : box.y + box.height + outside;
    return { lines, x: (left + right) / 2, y };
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
        this.run = run;
        this.check = check;
        this.isUpright = drawing.isUpright;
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
        /** The arrows that the requests of the harmed clients can take. */
        this.used = arrowsBeyond(drawing.arrows, clients, 'from');
        const slow = check.sites.flatMap(({ isSlow, nodes }) => (isSlow ? nodes : []));
        this.path = arrowsBeyond(this.used, slow, 'to');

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

        for (const { site, station, tag } of this.labels) {
            // A cause that names a whole service, such as a missing majority, is about the side that the harmed clients reach.
            const reached = this.used.flatMap((arrow) => arrow.reached).filter((node) => site.nodes.includes(node));
            const isOfSide = reached.length > 0 && station.nodes.every((node) => site.nodes.includes(node));
            const { lines, x, y } = labelPlace(
                labelAt(this.run, this.check, site, time),
                isOfSide ? reached : site.nodes,
                station,
                this.isUpright,
                zoom,
            );
            put(tag.element, 'data-site', station.box.part.name);
            tag.showLines(holds ? lines : [], x, y);
        }
    }
}
