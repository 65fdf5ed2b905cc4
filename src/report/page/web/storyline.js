// @ts-check
// The steps of a run on its time line: numbers that lead to their instants, above the results of the requests.

import { element } from './bus.js';
import { timeWords } from './model.js';
import { faultBandsOf, numberWords, svg } from './plot.js';

/** The height of the threads between numbers and instants, of the curve, and of the times below it. */
const THREADS = 26;
const CURVE = 84;
const TIMES = 18;

/** Queues, by what they are called in a run, and in words. @type {Record<string, string>} */
const QUEUES = { waiting_for_core: 'waiting for a processor of', waiting_for_processor: 'waiting for the event loop of', waiting: 'waiting to be let in at', messages: 'messages in' };

export class Storyline {
    /**
     * @param {import('./model.js').Run} run
     * @param {(step: number) => void} go
     */
    constructor(run, go) {
        this.run = run;
        this.step = -1;
        const number = (/** @type {import('./model.js').Moment} */ { says }, /** @type {number} */ step) =>
            element('button', { class: 'stop', 'data-moment': step, 'aria-label': `Step ${step + 1}: ${says}`, title: says, onclick: () => go(step) }, String(step + 1));
        this.numbers = run.moments.map(number);
        this.picture = element('div', { class: 'line' });
        this.queue = longestQueue(run);
        this.place = element('div', { class: 'storyline' }, element('div', { class: 'numbers' }, ...this.numbers), this.picture, this.key());
        this.resize = new ResizeObserver(() => this.draw());
        this.resize.observe(this.picture);
    }

    /** What the colours mean. */
    key() {
        const { ok, no, fail, info, stale } = this.run.series;
        const has = (/** @type {number[][]} */ ...columns) => columns.some((column) => column.some((count) => count > 0));
        const sample = (/** @type {string} */ name, /** @type {string} */ says) => element('span', { class: 'key' }, element('span', { class: `swatch ${name}` }), says);
        const most = this.queue ? numberWords(this.queue.values.reduce((most, value) => Math.max(most, value), 0)) : '';
        return element(
            'p',
            { class: 'keys-of-line' },
            'Requests',
            has(ok, no) && sample('served', 'answered'),
            has(stale) && sample('old', 'answered with an old value'),
            has(fail, info) && sample('unserved', 'without an answer'),
            this.queue && sample('queued', `${QUEUES[this.queue.name]} ${this.queue.of}, up to ${most} in these samples`),
        );
    }

    /** @param {number} step */
    show(step) {
        this.step = step;
        this.numbers.forEach((number, i) => (i === step ? number.setAttribute('aria-current', 'step') : number.removeAttribute('aria-current')));
        this.picture.querySelectorAll('.thread').forEach((thread, i) => thread.classList.toggle('chosen', i === step));
    }

    draw() {
        const { run } = this;
        const wide = Math.max(this.picture.clientWidth, 200);
        const [top, bottom] = [THREADS, THREADS + CURVE];
        const x = (/** @type {number} */ time) => Math.max(0, Math.min(1, time / run.end)) * wide;
        const picture = svg('svg', { width: wide, height: bottom + TIMES, viewBox: `0 0 ${wide} ${bottom + TIMES}`, 'aria-hidden': 'true' });
        picture.append(svg('rect', { class: 'ground', x: 0, y: top, width: wide, height: CURVE }), ...faultBandsOf(run, x, top, bottom, false, wide));
        const { ok, no, fail, info, stale, width } = run.series;
        const all = ok.map((_, slice) => ok[slice] + no[slice] + fail[slice] + info[slice]);
        const high = (CURVE - 8) / all.reduce((most, count) => Math.max(most, count), 1);
        all.forEach((count, slice) => {
            const [x0, x1] = [x(slice * width), x((slice + 1) * width)];
            const served = (ok[slice] + no[slice]) * high;
            const bar = (/** @type {string} */ name, /** @type {number} */ y, /** @type {number} */ height) =>
                height > 0 ? [svg('rect', { class: name, x: x0, y, width: Math.max(x1 - x0 - 0.5, 0.5), height })] : [];
            const old = stale[slice] * high;
            picture.append(...bar('served', bottom - served, served - old), ...bar('old', bottom - old, old), ...bar('unserved', bottom - count * high, count * high - served));
        });
        if (this.queue) {
            const { values } = this.queue;
            const most = values.reduce((most, value) => Math.max(most, value), 1);
            const points = values.map((value, slice) => `${x((slice + 0.5) * width).toFixed(1)} ${(bottom - 1 - (value / most) * (CURVE - 10)).toFixed(1)}`);
            picture.append(svg('path', { class: 'queued', d: `M${points.join('L')}` }));
        }
        run.moments.forEach(({ at }, i) => {
            const [from, to] = [((i + 0.5) / run.moments.length) * wide, Math.min(Math.max(x(at), 1), wide - 1)];
            picture.append(svg('path', { class: 'thread', d: `M${from} 0C${from} ${THREADS * 0.7} ${to} ${THREADS * 0.3} ${to} ${THREADS}V${bottom}` }));
        });
        const times = [0, 0.25, 0.5, 0.75, 1].map((share) => svg('text', { class: 'tick', x: share * wide, y: bottom + 14, 'text-anchor': share === 0 ? 'start' : share === 1 ? 'end' : 'middle' }, timeWords(share * run.end, run.end / 100)));
        picture.append(...times);
        this.picture.replaceChildren(picture);
        this.show(this.step);
    }
}

/**
 * The queue that grew longest, if one did.
 * @param {import('./model.js').Run} run
 */
function longestQueue({ series }) {
    const most = (/** @type {{ values: number[] }} */ { values }) => values.reduce((most, value) => Math.max(most, value), 0);
    const queues = series.gauges.filter((gauge) => gauge.name in QUEUES && most(gauge) >= 5);
    return queues.sort((a, b) => most(b) - most(a))[0];
}
