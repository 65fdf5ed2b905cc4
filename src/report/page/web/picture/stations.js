// @ts-check
// The boxes of the picture: clients with their counts, and services with their replicas.

import { membershipAt, refusedCommitsAt } from '../holdings.js';
import { clipped } from '../ink.js';
import { svg } from '../plot.js';
import { IDLE, complaintOf, conditionOf, groupLagOf } from './conditions.js';
import { GLYPHS, brickWall, moved, put, putText, textWidth, thousands } from './marks.js';
import { Heap, bandsOf } from './seats.js';
import { SIGNS, guardSign, roleName, spoken } from './signs.js';
import { HoldingsShape, Tag } from './tags.js';
import { tallyOf } from './tally.js';

/**
 * @typedef {import('../model.js').Run} Run
 * @typedef {import('../model.js').Check} Check
 * @typedef {import('./plan.js').Box} Box
 * @typedef {import('./plan.js').Spot} Spot
 */

/** The rows of a client that has not run. @type {Pick<import('./tally.js').TallyRow, 'kind' | 'word'>[]} */
const BLANK_ROWS = [{ kind: 'answered', word: 'answered' }, { kind: 'failed', word: 'failed' }, { kind: 'wrong', word: 'wrong' }];

/** Returns the counts that a client shows. @param {Run | null} run @param {number} node @param {Check} [check] see `tallyOf` */
const rowsOfClient = (run, node, check) => (run && node >= 0 ? tallyOf(run, node, check).rows : BLANK_ROWS);

/** @param {Run | null} run @param {number} node @param {Check} [check] see `tallyOf` */
export function clientSize(run, node, check) {
    const rows = rowsOfClient(run, node, check);
    const longest = Math.max(...rows.map(({ word }) => textWidth(word, 13)));
    return { width: Math.max(164, 96 + longest), height: 85 + 19 * Math.max(3, rows.length) };
}

/** The size of a client without its counts, as in a narration. */
export const BARE_CLIENT_SIZE = { width: 130, height: 46 };

/** The number of bars in the strip of a client. */
const STRIP_BARS = 35;

/** The kinds whose name in the file would mislead as a subtitle. @type {Record<string, string>} */
const KIND_NAMES = { single: 'single server', primary_replica: 'primary/replica' };

/** Returns what a part is, in a few words. @param {import('./parts.js').Part} part */
export function wordsOfPart({ role, kind, replicas, shards, settings: { arrivals, operations } }) {
    if (role !== 'client') return `${spoken(kind)}${replicas > 1 ? `, ${replicas} replicas` : ''}${shards > 1 ? ` in each of ${shards} shards` : ''}`;
    if (!arrivals) return operations?.script ? `${operations.script.length} operation${operations.script.length === 1 ? '' : 's'}` : 'clients';
    const { batch, closed, poisson, constant } = arrivals;
    return batch ? `${batch.items} items` : closed ? `${closed.sessions} session${closed.sessions === 1 ? '' : 's'}` : String(poisson ?? constant ?? 'clients');
}

/** Returns the outline and the title of a box. @param {Box} box @param {string} says the second line, if there is room for one */
function shellOf({ part, width, height }, says) {
    const signs = part.guards.map(({ kind }, place) => svg('path', { class: 'sign', d: guardSign(kind), transform: `translate(${width - 22 - place * 16} 9) scale(0.85)` }));
    // In a small picture the title takes the room of the sign and the subtitle.
    const title = clipped(part.name, Math.floor((width - 42) / 9));
    const large = Math.max(14, Math.min(24, (width - 20 - 16 * signs.length) / (0.68 * title.length)));
    return [
        svg('title', {}, `${part.name}: ${wordsOfPart(part)}`),
        svg('rect', { class: 'shell', width, height, rx: 12 }),
        svg('path', { class: 'sign of-role', d: SIGNS[part.role], transform: 'translate(11 8)' }),
        svg('text', { class: 'title', x: 33, y: 21, style: `--large: ${large.toFixed(1)}px`, 'data-whole': title, 'data-room': width - 14 - 16 * signs.length }, title),
        svg('text', { class: 'subtitle', x: 33, y: 35 }, clipped(says, Math.floor((width - 38) / 6.2))),
        ...signs,
    ];
}

export class ClientShape {
    /** @param {Box} box @param {Run | null} run @param {number} node -1 if the run lacks it @param {Check} [check] see `tallyOf` */
    constructor(box, run, node, check) {
        this.box = box;
        this.run = node < 0 ? null : run;
        this.nodes = [node];
        this.check = check;
        this.tally = this.run && tallyOf(this.run, node, check);
        const rows = rowsOfClient(run, node, check);
        this.kinds = [...new Set(rows.map(({ kind }) => kind))];
        const { height } = clientSize(run, node, check);
        const top = (box.height - height) / 2;
        this.rows = rows.map(({ kind }, row) => {
            const count = svg('tspan', { class: 'tally-count', 'data-count': kind }, '0');
            const mark = svg('path', { d: GLYPHS[kind], transform: 'translate(0 -4.5) scale(0.9)' });
            const word = svg('tspan', { class: 'tally-word' }, ` ${kind}`);
            return { kind, count, word, row: svg('g', { class: `tally is-${kind} none`, style: `--row: ${row}; --rows: ${Math.max(3, rows.length)}`, transform: moved({ x: 19, y: top + 57 + 19 * row }) }, mark, svg('text', { x: 14 }, count, word)) };
        });
        this.bars = this.kinds.map((kind) => svg('path', { class: `bars is-${kind}` }));
        this.stripWidth = box.width - 24;
        const strip = svg('g', { class: 'history', transform: moved({ x: 12, y: top + height - 11 }) }, svg('rect', { class: 'strip-ground', y: -26, width: this.stripWidth, height: 26, rx: 2 }), ...this.bars);
        this.bolt = svg('path', { class: 'bolt', d: GLYPHS.bolt, transform: `translate(${box.width - 3} 3) scale(1.7)` });
        const says = [wordsOfPart(box.part), this.run?.nodes[node].zone].filter(Boolean).join(' · ');
        this.handle = svg('g', {}, ...shellOf(box, says), ...this.rows.map(({ row }) => row), strip, this.bolt);
        this.element = svg('g', { class: `station client${this.kinds.includes('unjudged') ? ' is-split' : ''}`, transform: moved(box) }, this.handle);
        /** The counts that are drawn. */
        this.drawn = '';
        const [from, to] = [this.run?.warmUp ?? 0, Math.max(Math.min(this.run?.duration ?? 0, this.run?.end ?? 0), this.tally?.lastEnd ?? 0)];
        this.edges = Array.from({ length: STRIP_BARS + 1 }, (_, bar) => from + ((to - from) * bar) / STRIP_BARS);
        const totals = this.edges.slice(1).map((to, bar) => this.tally?.between(this.edges[bar], to) ?? { answered: 0, failed: 0, unjudged: 0 });
        this.most = Math.max(1, ...totals.map(({ answered, failed, unjudged }) => answered + failed + unjudged));
    }

    /** @param {number} time @param {Map<number, string>} struck see `struckAt` */
    update(time, struck) {
        const { run, tally, nodes: [node] } = this;
        if (!run || !tally) return;
        put(this.element, 'data-state', `${complaintOf(run, node, time, this.check)}${struck.has(node) ? ' struck' : ''}`);

        const lines = tally.linesAt(time);
        const now = lines.map(({ count }) => count).join();
        if (now === this.drawn) return;
        this.drawn = now;
        this.rows.forEach(({ count, word, row }, place) => {
            const line = lines[place];
            putText(count, line.number);
            putText(word, line.word && ` ${line.word}`);
            put(row, 'display', line.number ? 'inline' : 'none');
            row.classList.toggle('none', line.count === 0);
        });

        const [paths, pitch] = [this.kinds.map(() => ''), this.stripWidth / STRIP_BARS];
        for (let bar = 0; bar < STRIP_BARS && this.edges[bar] <= time; bar++) {
            const { answered, failed, unjudged, poor, wrong } = tally.endedBetween(this.edges[bar], Math.min(time, this.edges[bar + 1]), time);
            const all = answered + failed + unjudged;
            // A few failures must be visible beside many answers.
            const unit = (26 * Math.max(0.3, Math.sqrt(all / this.most))) / Math.max(1, all);
            let top = 0;
            const both = Math.min(failed, Math.round(wrong * tally.failedShare));
            const stacked = { answered: answered - poor - wrong + both, failed: failed - both, unjudged, poor, wrong: Math.min(wrong, all) };
            this.kinds.map((kind) => stacked[kind]).forEach((count, kind) => {
                if (count <= 0) return;
                const tall = Math.max(1.5, count * unit);
                top = Math.min(26, top + tall);
                paths[kind] += `M${(bar * pitch + 0.4).toFixed(1)} ${-top.toFixed(1)}h${(pitch - 0.8).toFixed(1)}v${tall.toFixed(1)}h${-(pitch - 0.8).toFixed(1)}z`;
            });
        }
        this.bars.forEach((bars, kind) => put(bars, 'd', paths[kind]));
    }

    /** Whether the shown check leaves out all its failures in a period, although it had some in the run. @param {number} from @param {number} to */
    isExcused(from, to) {
        return this.kinds.includes('unjudged') && this.tally?.between(from, to).failed === 0;
    }
}

class ReplicaShape {
    /** @param {import('./seats.js').Seating} seating @param {Heap} heap @param {string} number what tells it from the others @param {string} zone */
    constructor({ radius, hasWords, isRing, pile }, heap, number, zone) {
        this.radius = radius;
        this.heap = heap;
        this.zone = zone;
        /** How far the text below it may reach to the right of its centre. */
        this.reach = isRing ? Infinity : radius + 2;
        /** Whether it shares one side of a partition with others, so that its words have little room. */
        this.isBanded = false;
        this.isTight = !isRing && pile.width + 2 * radius < 90;
        this.level = svg('path', { class: 'level' });
        this.pile = svg('path', { class: 'pile', transform: `translate(${-radius - 1} 0)`, 'stroke-width': heap.size });
        this.words = svg('text', { class: 'words', y: radius + 14, display: hasWords ? null : 'none' });
        this.secondWords = svg('text', { class: 'words second', y: radius + 14, dy: '1.05em', display: hasWords ? null : 'none' });
        this.holdings = hasWords ? new HoldingsShape(radius, number !== '') : null;
        this.sign = svg('path', { class: 'life-sign', transform: `scale(${radius / 11})` });
        this.body = svg(
            'g',
            { class: 'body' },
            svg('circle', { class: 'disc', r: radius }),
            this.level,
            svg('circle', { class: 'rim', r: radius }),
            svg('text', { class: 'digit', y: radius * 0.24, style: `--size: ${(radius * 0.68).toFixed(1)}px; --radius: ${radius}px` }, hasWords ? number : ''),
            this.sign,
            svg('path', { class: 'crown', d: GLYPHS.crown, transform: `translate(0 ${-radius * 1.18}) scale(${radius / 12})` }),
            this.holdings?.element ?? '',
        );
        const bolt = svg('path', { class: 'bolt', d: GLYPHS.bolt, transform: `translate(${radius * 0.9} ${-radius * 0.75}) scale(${radius / 15})` });
        const fence = svg('circle', { class: 'fence', r: radius + 5, pathLength: 12 });
        this.clockError = hasWords ? new Tag('clock-error') : null;
        this.clockError?.element.style.setProperty('--across', `${2 * radius + 30}px`);
        this.element = svg('g', { class: 'replica' }, svg('circle', { class: 'ghost', r: radius }), this.pile, fence, this.body, bolt, this.words, this.secondWords, this.clockError?.element ?? '');
        /** The condition that is drawn. */
        this.drawn = '';
    }

    /** Shows how wrong its clock is, above the replica; an empty text hides that. @param {string} error */
    showClock(error) {
        this.clockError?.show(error, Math.min(0, this.reach - textWidth(error, 12.5) / 2), -this.radius - 13);
    }

    /** @param {import('./conditions.js').Condition} condition @param {boolean} isStruck @param {boolean} isFenced @param {{ hasValue: boolean, ownership: string, isAlarming: boolean, words: string }} held */
    update(condition, isStruck, isFenced, held) {
        const { life, fill, isSaturated, waiting, behind, role, leads } = condition;
        const now = Object.values(condition).join() + isStruck + isFenced + held.hasValue + held.ownership + held.words + this.isBanded;
        if (now === this.drawn) return;
        this.drawn = now;
        const flags = { saturated: isSaturated, crowded: waiting > 9, behind: behind > 0, leads, struck: isStruck, fenced: isFenced, banded: this.isBanded, valued: held.hasValue, stranger: held.ownership !== '', noted: held.isAlarming };
        put(this.element, 'data-state', [life, ...Object.entries(flags).flatMap(([name, is]) => (is ? [name] : []))].join(' '));
        const { radius } = this;
        const y = radius * (1 - 2 * Math.min(fill, 0.999));
        const x = Math.sqrt(radius * radius - y * y).toFixed(2);
        put(this.level, 'd', fill > 0 ? `M-${x} ${y.toFixed(2)}A${radius} ${radius} 0 ${y < 0 ? 1 : 0} 0 ${x} ${y.toFixed(2)}z` : '');
        put(this.pile, 'd', this.heap.path(waiting));
        put(this.sign, 'd', life === 'down' ? GLYPHS.failed : life === 'paused' ? GLYPHS.paused : '');
        put(this.body, 'style', behind > 0 ? `translate: ${(-radius * Math.min(1.15, 0.4 + 0.3 * Math.log10(behind))).toFixed(0)}px` : '');
        const counted = (/** @type {number} */ count, /** @type {string} */ what) => (this.isTight && count > 99 ? thousands(count) : `${thousands(count)} ${what}`);
        const usual = /^(leader|primary|candidate|fenced|witness)$/.test(role) ? role : '';
        const state = { up: isSaturated ? 'saturated' : '', absent: '', down: 'down', paused: 'paused', unready: 'not ready' }[life];
        const words = waiting > 2 ? counted(waiting, 'waiting') : state || (behind > 0 && !leads ? counted(behind, 'behind') : '');
        const lines = words ? [life === 'paused' && held.words ? `${words}, ${held.words}` : words] : [held.words, usual || held.ownership, this.zone].filter(Boolean);
        const [first = '', second = ''] = this.isBanded ? lines : [held.words && !words ? held.words : lines.join(' · ')];
        putText(this.words, first);
        putText(this.secondWords, second);

        // The style sheet enlarges the words of a small picture, so their width is given in em.
        if (this.reach < Infinity) put(this.words, 'style', `--shift: min(0px, ${this.reach}px - ${(textWidth(first, 1) / 2).toFixed(2)}em)`);
    }
}

export class ServiceShape {
    /** @param {Box} box @param {import('./seats.js').Seating} seating @param {Run | null} run @param {number[]} nodes -1 for those that the run lacks */
    constructor(box, seating, run, nodes) {
        const { part } = box;
        this.box = box;
        this.seating = seating;
        this.run = run;
        this.nodes = nodes;
        this.middle = { x: box.width / 2, y: (box.height + seating.head) / 2 };
        this.spots = seating.spots;
        const heap = new Heap(seating.pile);
        this.replicas = nodes.map((node, place) => new ReplicaShape(seating, heap, nodes.length > 1 ? String(place) : '', run?.nodes[node]?.zone ?? ''));
        /** The links between the replicas of a ring. */
        this.links = (seating.isRing ? nodes : []).flatMap((_, a) => nodes.slice(0, a).map((_, b) => ({ a: b, b: a, element: svg('g', { class: 'peer-link' }, svg('path', { class: 'reach' }), svg('path', { class: 'track' })) })));
        this.walls = svg('g', {});
        /** The walls between the sides, across the direction of the calls and in the coordinates of the picture. @type {number[]} */
        this.dividers = [];
        /** The nodes that are cut off without being on a side. @type {Set<number>} */
        this.fenced = new Set();
        this.lag = svg('text', { class: 'lag', x: box.width / 2, y: -6 });
        this.refused = svg('text', { class: 'lag refused', x: box.width / 2, y: box.height + 10, dy: '1.15em' });
        const says = seating.head < 30 ? '' : part.shards > 1 ? `${part.shards} shards` : (KIND_NAMES[part.kind] ?? spoken(part.kind));
        this.handle = svg('g', {}, ...shellOf(box, says));
        const inside = svg('g', { transform: moved(this.middle) }, ...this.shardBands(), ...this.links.map(({ element }) => element), this.walls, ...this.replicas.map(({ element }) => element));
        this.element = svg('g', { class: `station ${part.role}`, transform: moved(box) }, this.handle, inside, this.lag, this.refused);
        this.seat(seating.spots);
    }

    /** Returns a band behind the replicas of each shard. */
    shardBands() {
        const { seating: { spots, radius, pile, hasWords }, box: { part } } = this;
        const size = spots.length / part.shards;
        return Array.from({ length: part.shards > 1 && Number.isInteger(size) ? part.shards : 0 }, (_, shard) => {
            const [first, last] = [spots[shard * size], spots[(shard + 1) * size - 1]];
            const [x, y] = [first.x - radius - pile.width - 2, first.y - radius - (hasWords ? 4 : 1)];
            return svg('rect', { class: 'shard', x, y, width: last.x + radius + (hasWords ? 6 : 1) - x, height: 2 * radius + (hasWords ? 22 : 2), rx: 8 }, svg('title', {}, `shard ${shard}`));
        });
    }

    /** @param {Spot[]} spots */
    seat(spots) {
        this.spots = spots;
        this.replicas.forEach(({ element }, place) => put(element, 'style', `translate: ${spots[place].x.toFixed(1)}px ${spots[place].y.toFixed(1)}px`));
        for (const { a, b, element } of this.links) for (const line of element.children) put(line, 'd', `M${spots[a].x} ${spots[a].y}L${spots[b].x} ${spots[b].y}`);
    }

    /** Returns the centre of a replica in the coordinates of the picture. @param {number} node */
    spotOf(node) {
        const { x, y } = this.spots[this.nodes.indexOf(node)] ?? { x: 0, y: 0 };
        return { x: this.box.x + this.middle.x + x, y: this.box.y + this.middle.y + y };
    }

    /**
     * Moves the replicas of a ring to their sides and puts walls between them; a single side is the whole ring.
     * @param {number[][]} sides nodes
     * @param {(a: number, b: number) => boolean} isApart
     * @param {boolean} isDown
     * @param {number} reach how far the walls extend towards the callers
     * @returns {number[]} the middle of each side, across the calls and in the coordinates of the picture
     */
    divide(sides, isApart, isDown, reach) {
        const { box, seating, nodes } = this;
        const places = sides.map((side) => side.map((node) => nodes.indexOf(node)));
        const { spots, middles, walls } = sides.length > 1 ? bandsOf(seating, places, isDown) : { spots: seating.spots, middles: [], walls: [] };
        this.seat(spots);
        places.forEach((side) => side.forEach((place) => (this.replicas[place].isBanded = sides.length > 1 && side.length > 1)));
        const length = (isDown ? box.height - seating.head + 12 : box.width + 24) + (isDown ? 0 : reach);
        const across = walls.map((at) => brickWall(isDown ? { x: at, y: 6, angle: 0 } : { x: -reach / 2, y: at, angle: 90 }, length));
        const onLinks = this.links.flatMap(({ a, b, element }) => {
            const isSplit = !places.some((side) => side.includes(a) && side.includes(b));
            put(element, 'display', isSplit ? 'none' : 'inline');
            const [x, y] = [spots[b].x - spots[a].x, spots[b].y - spots[a].y];
            return !isSplit && isApart(nodes[a], nodes[b]) ? [brickWall({ x: spots[a].x + x / 2, y: spots[a].y + y / 2, angle: (Math.atan2(y, x) * 180) / Math.PI }, 30, 10)] : [];
        });
        this.walls.replaceChildren(...across, ...onLinks);
        const origin = isDown ? box.x + this.middle.x : box.y + this.middle.y;
        this.dividers = walls.map((at) => origin + at);
        return middles.map((at) => origin + at);
    }

    /** @param {number} time @param {Map<number, string>} struck see `struckAt` @param {boolean} showsLag false in a narration, because lag is only sampled and can contradict the values */
    update(time, struck, showsLag) {
        const { run, nodes } = this;
        const conditions = nodes.map((node) => (run && node >= 0 ? conditionOf(run, node, time) : IDLE)).map((condition) => (showsLag ? condition : { ...condition, behind: 0 }));
        // A replica without peers leads nobody.
        const hasPeers = nodes.length > Math.max(1, this.box.part.shards);
        const named = (/** @type {import('./conditions.js').Condition} */ condition) => ({ ...condition, role: roleName(this.box.part.kind, condition.role) });
        this.replicas.forEach((replica, place) => {
            const node = nodes[place];
            const held = (run && node >= 0 && replica.holdings?.update(run, node, time)) || { hasValue: false, ownership: '', isAlarming: false, words: '' };
            const membership = run ? membershipAt(run, node, time) : '';
            const condition = hasPeers ? named(conditions[place]) : { ...conditions[place], role: '', leads: false };
            replica.showClock(struck.get(node) ?? '');
            replica.update(condition, struck.has(node), this.fenced.has(node), membership ? { ...held, isAlarming: true, words: membership } : held);
        });
        for (const { a, b, element } of this.links) put(element, 'data-state', conditions[a].life === 'down' || conditions[b].life === 'down' ? 'dead' : '');
        const present = conditions.filter(({ life }) => life !== 'absent');
        const isAll = (/** @type {(condition: import('./conditions.js').Condition) => boolean} */ is) => present.length > 0 && present.every(is);
        put(this.element, 'data-state', isAll(({ life }) => life === 'down') ? 'down' : conditions.some(({ isSaturated }) => isSaturated) ? 'saturated' : '');
        const lag = run ? groupLagOf(run, nodes, time) : 0;
        const words = `${thousands(lag)} messages behind`;
        putText(this.lag, lag > 9 ? (textWidth(words, 12) < this.box.width ? words : `${thousands(lag)} behind`) : '');
        const refused = run ? refusedCommitsAt(run, nodes, time) : 0;
        putText(this.refused, refused > 0 ? `${thousands(refused)} ${refused === 1 ? 'commit' : 'commits'} refused` : '');
    }
}
