// @ts-check
// Operations as intervals below each other, with arrows between them: a part of an anomaly, drawn. Each operation has a line
// for its words and one for its bar; arrows keep to the lines of the bars and to the uprights between them.

import { svg } from './plot.js';

/**
 * The content of a drawing, which `drawings.rs` has taken from a witness. Arrows and sightings refer to places among the rows.
 * @typedef {{ rows: Row[], arrows: Arrow[], sightings: [number, number][], notes: string[] }} Drawing
 *
 * An operation that was answered (`closed`) or not (`open`), or the final `state`. `part` is its part in the anomaly, `value` decides
 * its colour, and `operation` is its place in the run, if it can be selected. `excerpt` replaces words that are too long.
 * @typedef {{ id: string, shape: 'closed' | 'open' | 'state', part: string, words: string, from: number, to: number, times: string[],
 *   excerpt?: string | null, value?: string | null, operation?: number | null }} Row
 * @typedef {{ from: number, to: number, kind: 'order' | 'dependency' | 'loss', label: string, sentence: string }} Arrow
 *
 * @typedef {{ faults: { name: string, from: number, to: number }[], choose?: (operation: number) => void }} Surroundings
 */

/** Heights and widths, in pixels. */
const STEP_TALL = 48;
const NAME_TALL = 15;
const END_ROOM = 26;
const LETTER_WIDE = 7.25;

/** @typedef {{ x: number, top: number, bottom: number }} Upright a vertical part of an arrow */

/**
 * A scale on which long pauses are short.
 * @param {number[]} instants
 * @param {number} left
 * @param {number} right
 */
function scaleOf(instants, left, right) {
    const sorted = [...new Set(instants)].sort((a, b) => a - b);
    const gaps = sorted.slice(1).map((instant, i) => instant - sorted[i]);
    const typical = [...gaps].sort((a, b) => a - b)[gaps.length >> 1] ?? 1;
    const longest = typical * 6;
    const places = [0];
    gaps.forEach((gap, i) => places.push(places[i] + Math.min(gap, longest) + typical * 0.4));
    const whole = places[places.length - 1] || 1;
    const room = right - left - 32;
    const at = (/** @type {number} */ time) => {
        const next = sorted.findIndex((instant) => instant >= time);
        if (next === 0) return time < sorted[0] ? -12 : 0;
        if (next < 0) return room + 12;
        const share = (time - sorted[next - 1]) / (sorted[next] - sorted[next - 1]);
        return ((places[next - 1] + share * (places[next] - places[next - 1])) / whole) * room;
    };
    return (/** @type {number} */ time) => left + 16 + at(time);
}

/** Draws a part of an anomaly. */
export class Timeline {
    /**
     * @param {Drawing} drawing
     * @param {Surroundings} surroundings
     * @param {number} width
     */
    constructor(drawing, { faults, choose }, width) {
        this.drawing = drawing;
        this.choose = choose;
        this.width = width;
        this.left = width < 640 ? 128 : 190;
        const dependencies = drawing.arrows.filter(({ kind }) => kind === 'dependency').length;
        /** Between the uprights of dependencies, which stand at the right. */
        this.spacing = Math.min(74, (width * 0.4) / Math.max(dependencies, 1));
        this.right = width - END_ROOM - (dependencies > 0 ? dependencies * this.spacing + 12 : 0);

        const instants = drawing.rows.flatMap(({ from, to }) => [from, to]);
        const first = Math.min(...instants);
        const last = Math.max(...instants);
        const active = faults.filter(({ from, to }) => from <= last && to >= first).slice(0, 8);
        const edges = active.flatMap(({ from, to }) => [from, to]).filter((time) => first < time && time < last);
        this.x = scaleOf([...instants, ...edges], this.left, this.right);

        const values = [...new Set(drawing.rows.map(({ value }) => value))];
        this.tint = (/** @type {Row} */ { value }) => `var(--k${[0, 4, 2, 3, 5, 6][values.indexOf(value) % 6]})`;
        const { bands, lines } = this.bands(active);
        this.top = 6 + lines * NAME_TALL;
        this.height = this.top + drawing.rows.length * STEP_TALL + 8;
        /** @type {Upright[]} */
        this.uprights = [];
        /** The centres of the arrows' numbers. @type {number[][]} */
        this.badges = [];
        const arrows = drawing.arrows.flatMap((arrow, number) => this.arrow(arrow, number));
        const threads = drawing.sightings.map(([from, to]) => this.thread(from, to));
        const rows = drawing.rows.map((row, place) => this.row(row, place));
        this.picture = svg('svg', { width, height: this.height, viewBox: `0 0 ${width} ${this.height}`, role: 'group', 'aria-label': this.words() });
        this.picture.append(tips(), ...bands.map((band) => band(this.height)), ...threads, ...rows.map(({ bar }) => bar), ...arrows, ...rows.map(({ text }) => text));
    }

    /** All of it as a text. */
    words() {
        return this.drawing.rows.map(({ id, part, words }) => `${id} ${part}: ${words}`).join('; ');
    }

    /** The height of a row's bar. @param {number} place */
    y(place) {
        return this.top + place * STEP_TALL + 32;
    }

    /** Where the bar of a row begins and ends. @param {number} place @returns {[number, number]} */
    ends(place) {
        const { shape, from, to } = this.drawing.rows[place];
        const start = this.x(from);
        if (shape === 'state') return [start, start + 10];
        return [start, shape === 'open' ? this.right : Math.max(this.x(to), start + 3)];
    }

    /**
     * @param {Arrow} arrow
     * @param {number} number
     * @returns {Element[]}
     */
    arrow({ from, to, kind, label }, number) {
        if (from === to) return [];
        const shifted = kind === 'dependency' ? 4 : 0;
        const [y0, y1] = [this.y(from) - shifted, this.y(to) + shifted];
        const [[start, end], [goal, goalEnd]] = [this.ends(from), this.ends(to)];
        const badge = (/** @type {number} */ x, /** @type {number} */ y) => [svg('circle', { class: 'number', cx: x, cy: y, r: 9 }), svg('text', { class: 'number', x, y: y + 4 }, String(number + 1))];
        if (kind === 'dependency') {
            const x = this.right + 18 + number * this.spacing;
            const middle = (y0 + y1) / 2;
            const line = svg('path', { class: 'order', d: elbow([[end, y0], [x, y0], [x, y1], [goalEnd + 3, y1]]), 'marker-end': 'url(#tip)', 'data-arrow': label });
            return [line, ...badge(x, middle), svg('text', { class: 'edge', x: x + 13, y: middle + 4 }, label)];
        }
        // Two arrows to one bar come down beside each other.
        const taken = this.uprights.map(({ x }) => x);
        let x = end + 10 < goal ? Math.max(end + 5, goal - 14) : Math.min(Math.max(goal - 12, start), end);
        while (taken.some((other) => Math.abs(other - x) < 7) && x - 8 > start) x -= 8;
        this.uprights.push({ x, top: Math.min(y0, y1), bottom: Math.max(y0, y1) });
        const isBeside = x >= end;
        /** @type {[number, number][]} */
        const points = isBeside ? [[end, y0], [x, y0], [x, y1], [goal - 2, y1]] : [[x, y0 + 8 * Math.sign(y1 - y0)], [x, y1], [goal - 2, y1]];
        const line = svg('path', { class: kind === 'loss' ? 'death' : kind, d: elbow(points), 'marker-end': 'url(#tip)' });
        if (kind === 'loss') return [line];

        const places = [...(isBeside && x - end > 26 ? [[end + 13, y0]] : []), ...[6, 26, -14].map((shift) => [x, (y0 + y1) / 2 + shift])];
        const free = places.find(([x, y]) => this.badges.every((other) => Math.hypot(other[0] - x, other[1] - y) > 19)) ?? places[0];
        this.badges.push(free);
        return [line, ...badge(free[0], free[1])];
    }

    /** Draws a line from a write to an operation that found its value. @param {number} from @param {number} to */
    thread(from, to) {
        const [[x0], [x1]] = [this.ends(from), this.ends(to)];
        const [y0, y1] = [this.y(from) + 7, this.y(to)];
        const path = `M${x0 + 3} ${y0}C${x0 + 3} ${(y0 + y1) / 2} ${Math.min(x0, x1) - 26} ${y1} ${x1 - 1} ${y1}`;
        return svg('path', { class: 'reads-from', d: path, style: `stroke: ${this.tint(this.drawing.rows[from])}` });
    }

    /**
     * @param {Row} row
     * @param {number} place
     */
    row(row, place) {
        const { id, shape, part, words, times, operation } = row;
        const y = this.y(place);
        const [x0, x1] = this.ends(place);
        const tint = this.tint(row);
        const bar = shape === 'state'
            ? svg('circle', { class: 'instant', cx: (x0 + x1) / 2, cy: y, r: 5.5, style: `stroke: ${tint}` })
            : svg('rect', { class: shape === 'open' ? 'interval open' : 'interval', x: x0, y: y - 7, width: x1 - x0, height: 14, rx: 4, style: `fill: ${tint}; stroke: ${tint}` });

        // The end of an id has its number.
        const letters = Math.floor((this.left - 8) / 7.6);
        const parts = [
            svg('title', {}, words),
            svg('text', { class: 'id', x: 0, y: y - 3 }, id.length > letters ? `…${id.slice(1 - letters)}` : id),
            svg('text', { class: 'when', x: 0, y: y + 11 }, times.slice(0, this.left < 180 ? 1 : 2).join(' to ')),
            this.label(part, words, place),
        ];
        if (typeof operation !== 'number') return { bar, text: svg('g', { class: 'deed still' }, ...parts) };

        const onclick = () => this.choose?.(operation);
        const onkeydown = (/** @type {KeyboardEvent} */ event) => (event.key === 'Enter' || event.key === ' ') && (event.preventDefault(), onclick());
        bar.addEventListener('click', onclick);
        const label = `${id} ${part} ${words}, ${times.join(' to ')}`;
        return { bar, text: svg('g', { class: 'deed', tabindex: 0, role: 'button', 'aria-label': label, 'data-operation': operation, onclick, onkeydown }, ...parts) };
    }

    /**
     * The words of a row, above its bar, beside the arrows that cross their line.
     * @param {string} stage
     * @param {string} words
     * @param {number} place
     * @returns {Element}
     */
    label(stage, words, place) {
        const lead = stage ? `${stage}: ` : '';
        const isBeside = this.drawing.arrows.some(({ kind }) => kind === 'dependency');
        const most = isBeside ? this.right : this.width;
        const room = Math.floor((most - this.left - 4) / LETTER_WIDE) - lead.length;
        const { words: whole, excerpt } = this.drawing.rows[place];
        const chosen = words === whole && words.length > room ? (excerpt ?? words) : words;
        const shown = chosen.length > room ? `${chosen.slice(0, Math.max(room - 1, 8))}…` : chosen;
        const wide = (lead.length + shown.length) * LETTER_WIDE + 4;
        const y = this.y(place) - 13;
        const crossing = this.uprights.filter(({ top, bottom }) => top < y && y - 10 < bottom).map(({ x }) => x);
        const [x0] = this.ends(place);
        const fits = (/** @type {number} */ x) => x >= this.left - 16 && x + wide <= most && crossing.every((line) => line < x - 4 || line > x + wide + 4);
        const tries = [x0, ...crossing.flatMap((line) => [line + 6, line - 6 - wide])].sort((a, b) => Math.abs(a - x0) - Math.abs(b - x0));
        const free = tries.find(fits);

        // Between close arrows, the words lose their beginning: their end has the value, and the row's title has all of them.
        if (free === undefined && crossing.length > 0 && shown.length > 8) return this.label(stage, `…${shown.slice(2)}`, place);

        const x = free ?? Math.max(this.left, Math.min(x0, most - wide));
        return svg('text', { class: 'words', x, y }, ...(lead ? [svg('tspan', { class: 'stage' }, lead)] : []), shown);
    }

    /**
     * Draws faults behind everything, with their names in as many lines as that takes.
     * @param {Surroundings['faults']} faults
     */
    bands(faults) {
        /** Where each line of names is free. @type {number[]} */
        const free = [];
        const bands = faults.map((fault) => {
            const [x0, x1] = [Math.max(this.left, this.x(fault.from)), Math.min(this.width, this.x(fault.to))];
            const name = fault.name.slice(0, 40);
            const wide = name.length * 6.9 + 10;
            const x = Math.max(this.left, Math.min(x0 + 4, this.width - wide));
            let line = free.findIndex((from) => from <= x);
            if (line < 0) line = free.length;
            free[line] = x + wide;
            const y = line * NAME_TALL;
            return (/** @type {number} */ height) => svg('g', {}, svg('rect', { class: 'fault', x: x0, y: y + 2, width: Math.max(x1 - x0, 3), height: height - y - 6 }), svg('text', { class: 'fault', x, y: y + 13 }, name));
        });
        return { bands, lines: free.length };
    }
}

/** The tip of all arrows. */
function tips() {
    const marker = { id: 'tip', viewBox: '0 0 8 8', refX: 7, refY: 4, markerWidth: 8, markerHeight: 8, markerUnits: 'userSpaceOnUse', orient: 'auto' };
    return svg('defs', {}, svg('marker', marker, svg('path', { d: 'M0 0L8 4L0 8z', style: 'fill: var(--loss)' })));
}

/**
 * A way through some points with round corners.
 * @param {[number, number][]} points
 */
function elbow(points) {
    let path = `M${points[0][0].toFixed(1)} ${points[0][1].toFixed(1)}`;
    for (let i = 1; i + 1 < points.length; i++) {
        const [[ax, ay], [bx, by], [cx, cy]] = [points[i - 1], points[i], points[i + 1]];
        const round = Math.min(6, Math.hypot(bx - ax, by - ay) / 2, Math.hypot(cx - bx, cy - by) / 2);
        const near = (/** @type {number} */ x, /** @type {number} */ y) => {
            const far = Math.hypot(x - bx, y - by) || 1;
            return `${(bx + ((x - bx) / far) * round).toFixed(1)} ${(by + ((y - by) / far) * round).toFixed(1)}`;
        };
        path += `L${near(ax, ay)}Q${bx.toFixed(1)} ${by.toFixed(1)} ${near(cx, cy)}`;
    }
    const [x, y] = points[points.length - 1];
    return `${path}L${x.toFixed(1)} ${y.toFixed(1)}`;
}
