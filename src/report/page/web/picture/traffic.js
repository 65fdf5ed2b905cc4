// @ts-check
// What moves in the picture: the sampled requests, the marks of their outcomes, and the other messages in flight.

import { clipped } from '../ink.js';
import { lowerBound } from '../model.js';
import { svg } from '../plot.js';
import { usualLatency } from './journeys.js';
import { GLYPHS, moved, put } from './marks.js';
import { Tag } from './tags.js';

/**
 * @typedef {import('./journeys.js').Journey} Journey
 * @typedef {import('./journeys.js').Hop} Hop
 * @typedef {import('./plan.js').Spot & { kind: string, operation: number, mark?: string, fade?: number, label?: string }} Token
 */

/** For how long the mark of an outcome stays, in milliseconds. */
const LINGERS = 900;

/** Other messages are drawn if they take this long on the screen, in milliseconds; and at most this many of them. */
const NOTICEABLE = 200;
const MOST_OTHERS = 24;

/** The most requests that show what they carry at one time, and the most letters of each. */
const MOST_CARGO_LABELS = 3;
const LONGEST_CARGO_LABEL = 26;

/** Returns the message or the stay in which a request is at an instant. @param {Journey} journey @param {number} time */
export function whereabouts({ hops, stays }, time) {
    const moving = hops.filter(({ start, end }) => start <= time && time < end);
    const active = stays.filter(({ start, end }) => start <= time && time < end);
    const own = active.filter(({ kind }) => kind === 'work' || kind === 'wait');
    // Between its steps it is at the node that began to serve it last.
    const serving = moving.every(({ cargo }) => cargo === 'copy') && own.length === 0 ? active.filter(({ kind }) => kind !== 'disk').sort((a, b) => a.start - b.start).slice(-1) : [];
    return { moving, resting: [...own, ...serving] };
}

export class Traffic {
    /** @param {import('./drawing.js').Drawing} drawing @param {import('../model.js').Run} run @param {import('./clock.js').Clock} clock */
    constructor(drawing, run, clock) {
        this.drawing = drawing;
        this.run = run;
        this.clock = clock;
        this.latency = usualLatency(run);
        this.trail = svg('path', { class: 'trail' });
        this.others = svg('path', { class: 'others' });
        this.tokens = svg('g', {});
        this.labels = Array.from({ length: MOST_CARGO_LABELS }, () => new Tag('cargo'));
        this.element = svg('g', { class: 'traffic', 'aria-hidden': 'true' }, this.trail, this.others, this.tokens, ...this.labels.map(({ element }) => element));
    }

    /** Returns where a message is after a share of its time. @param {Hop} hop @param {number} share */
    spotOf({ from, to, stretch, death }, share) {
        const way = this.drawing.wayOf(from, to);
        if (!way) return null;
        const { length } = way.line;
        const stop = !death || death === 'partition' ? way.obstacle : death === 'loss' ? length / 2 : length - this.drawing.radiusOf(to);
        const [first, last] = { whole: [0, length], until: [0, stop], held: [stop, stop], onwards: [stop, length] }[stretch];
        const { x, y } = way.line.at(first + (last - first) * share);
        return { x, y };
    }

    /** @param {Journey} journey @param {number} time @returns {Token[]} */
    tokensOf(journey, time) {
        const { drawing, clock } = this;
        const { operation, client, hops, stays, answered, outcome } = journey;
        const { moving, resting } = whereabouts(journey, time);
        /** @type {Token[]} */
        const tokens = [];
        const add = (/** @type {import('./plan.js').Spot | null} */ spot, /** @type {string} */ kind, more = {}) => spot && tokens.push({ ...spot, kind, operation, ...more });
        const at = (/** @type {number} */ node) => (drawing.homes.has(node) ? drawing.spotOf(node) : null);
        for (const hop of moving) {
            // The pace changes during a hop when others overlap it. By the position of the playback, it moves evenly.
            const [first, last] = [clock.pace.positionOf(hop.start), clock.pace.positionOf(hop.end)];
            add(this.spotOf(hop, Math.max(0, Math.min(1, (clock.position - first) / (last - first || 1)))), hop.cargo, { label: hop.label });
        }
        for (const { node, kind, said } of resting) {
            const spot = at(node);
            add(spot && kind === 'wait' && said !== 'step' && drawing.radiusOf(node) > 0 ? { x: spot.x - drawing.radiusOf(node) - 6, y: spot.y } : spot, 'request');
        }
        if (tokens.length === 0 && time < answered) add(at(client), 'request');
        /** @param {number} since @param {() => import('./plan.js').Spot | null} spot @param {'answered' | 'failed' | 'poor' | 'wrong'} mark */
        const linger = (since, spot, mark, kind = `ending ${mark}`) => {
            const age = (clock.position - clock.pace.positionOf(since)) / LINGERS;
            if (since <= time && age < 1) add(spot(), kind, { mark: GLYPHS[mark], fade: Math.min(1, 3 * (1 - age)) });
        };
        for (const hop of hops) if (hop.death) linger(hop.end, () => this.spotOf(hop, 1), 'failed', 'lost');
        for (const { kind, start, node } of stays) if (kind === 'failure') linger(start, () => at(node), 'failed', 'lost');
        linger(answered, () => at(client), /** @type {'answered' | 'failed' | 'poor' | 'wrong'} */ (outcome));
        return tokens;
    }

    /** Returns the path of the messages in flight that are slow enough to be seen. @param {number} time @param {Journey[]} journeys those that are drawn anyway */
    othersAt(time, journeys) {
        const { sent, ended, from, to, fate, count } = this.run.messages;
        const shortest = this.clock.rate() * NOTICEABLE;
        const dots = [];
        for (let i = lowerBound(sent, time - 8 * this.latency); i < count && sent[i] <= time && dots.length < MOST_OTHERS; i++) {
            if (ended[i] <= time || ended[i] - sent[i] < shortest || ended[i] - sent[i] > 8 * this.latency) continue;
            if (journeys.some(({ hops }) => hops.some((hop) => hop.start === sent[i] && hop.from === from[i] && hop.to === to[i]))) continue;
            const way = this.drawing.wayOf(from[i], to[i]);
            const spot = way?.line.at(((fate[i] > 0 ? way.obstacle : way.line.length) * (time - sent[i])) / (ended[i] - sent[i]));
            if (spot) dots.push(`M${spot.x.toFixed(1)} ${spot.y.toFixed(1)}h0`);
        }
        return dots.join('');
    }

    /** @param {number} time */
    update(time) {
        const { clock, run } = this;
        const recent = clock.pace.timeAt(clock.position - LINGERS);
        const journeys = clock.journeysIn(run).filter(({ start, end }) => start <= time && end >= recent);
        const tokens = journeys.flatMap((journey) => this.tokensOf(journey, time));
        while (this.tokens.childElementCount < tokens.length) this.tokens.append(svg('g', {}, svg('circle', { class: 'grip', r: 20 }), svg('circle', { class: 'bead', r: 8 }), svg('path', {})));
        [...this.tokens.children].forEach((shape, i) => {
            const token = tokens[i];
            put(shape, 'class', token ? `token ${token.kind.replace(/request|copy|answered|failed|poor|wrong/, 'is-$&')}` : 'unused');
            if (!token) return;
            put(shape, 'transform', moved(token));
            put(shape, 'data-operation', token.operation);
            put(shape, 'opacity', (token.fade ?? 1).toFixed(1));
            put(shape.children[2], 'd', token.mark ?? (token.kind === 'failed' || token.kind === 'wrong' ? GLYPHS[token.kind] : ''));
        });
        // Of labels that would cover each other, the first is shown.
        const labelled = tokens.filter(({ label }) => label).filter((token, i, all) => all.slice(0, i).every(({ x, y }) => Math.abs(x - token.x) > 130 || Math.abs(y - token.y) > 22));
        this.labels.forEach((tag, i) => tag.show(clipped(labelled[i]?.label ?? '', LONGEST_CARGO_LABEL), labelled[i]?.x, labelled[i]?.y - 22));
        put(this.others, 'd', clock.followed ? '' : this.othersAt(time, journeys));
        const passed = clock.followed?.run === run ? clock.followed.journey.hops.filter(({ start, stretch }) => start <= time && stretch === 'whole') : [];
        put(this.trail, 'd', [...new Set(passed.map(({ from, to }) => this.drawing.wayOf(Math.min(from, to), Math.max(from, to))?.line.path() ?? ''))].join(''));
    }
}
