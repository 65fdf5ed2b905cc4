// @ts-check
// The middle of a lesson screen: one picture, two on one clock, or a narration.

import { element } from '../../../report/page/web/bus.js';
import { Narrator } from '../../../report/page/web/narration/narrator.js';
import { Clock, beforeOutcome } from '../../../report/page/web/picture/clock.js';
import { Picture } from '../../../report/page/web/picture/picture.js';
import { transport } from '../../../report/page/web/picture/transport.js';
import { prefersStillness } from '../../../report/page/web/plot.js';

/** @typedef {import('../../../report/page/web/model.js').Run} Run */

export class Stage {
    constructor() {
        this.element = element('div', { class: 'lesson-stage' });
        /** @type {Picture[]} */
        this.pictures = [];
        /** @type {Clock | null} */
        this.clock = null;
        /** The run that is playing up to its fault. @type {Run | null} */
        this.previewed = null;
        /** @type {Narrator | null} */
        this.narrator = null;
        new ResizeObserver(() => this.arrange()).observe(this.element);
    }

    /** Plays a run up to its fault. If it is playing already, it goes on. @param {Run} run */
    preview(run) {
        if (this.previewed === run) return;
        const clock = this.mount([run], []);
        clock.limit(beforeOutcome(run));
        clock.start();
        this.previewed = run;
    }

    /**
     * Plays runs to their end.
     * @param {Run[]} runs
     * @param {{ captions?: Node[], fault?: import('../desk.js').Touched | null, showsFinding?: boolean }} [options] they start at a new fault, or where the preview stopped
     */
    play(runs, { captions = [], fault, showsFinding = false } = {}) {
        const clock = this.mount(runs, captions, showsFinding);
        clock.seek(fault?.at ?? Math.min(...runs.map(beforeOutcome)));
        if (showsFinding && prefersStillness()) clock.open();
        else clock.start(fault);
    }

    /** Shows a step of a narration. @param {Run} run @param {import('../../../report/page/web/narration/script.js').Script} script @param {number} step */
    narrate(run, script, step) {
        if (this.narrator?.run !== run) {
            this.clear();
            this.narrator = new Narrator(run, script);
            this.element.replaceChildren(this.narrator.element);
        }
        this.narrator.show(step);
    }

    /** @private @param {Run[]} runs @param {Node[]} captions */
    mount(runs, captions, showsFinding = false) {
        // The stage keeps its height until the new pictures have theirs, so that a scrolled screen stays in its place.
        this.element.style.minHeight = `${this.element.offsetHeight}px`;
        this.clear();
        const clock = (this.clock = new Clock(runs));
        this.pictures = runs.map((run) => new Picture(run, clock, undefined, { showsFinding }));
        if (showsFinding && runs.length > 1) this.pictures[1].model = this.pictures[0];
        const sides = this.pictures.map((picture, side) => element('figure', { class: 'lesson-side' }, captions[side], element('div', { class: 'lesson-picture' }, picture.element)));
        sides[showsFinding ? sides.length - 1 : 0].classList.add('is-chosen');
        for (const side of sides.length > 1 ? sides : []) {
            const choose = () => sides.forEach((other) => other.classList.toggle('is-chosen', other === side));
            side.append(element('button', { class: 'tool lesson-side-choice', onclick: choose }, 'Show this side'));
        }
        this.element.replaceChildren(element('div', { class: 'lesson-sides' }, ...sides), transport(clock));
        this.pictures.forEach((picture) => picture.reserveHeight());
        this.element.style.minHeight = '';
        this.arrange();
        return clock;
    }

    /** Arranges two pictures side by side or stacked, whichever needs less scrolling or makes them clearly larger, or else shows one of them. @private */
    arrange() {
        if (this.pictures.length < 2) return;

        const [usual, turned, single] = ['', 'is-turned', 'is-single'].map((name) => this.applyArrangement(name));

        // Captions with numbers need the usual arrangement.
        const isBetter = turned.height === usual.height ? turned.scale > usual.scale * 1.1 : turned.height < usual.height && turned.leastScale >= usual.leastScale;
        const both = isBetter && !this.element.querySelector('.contrast') ? turned : usual;

        const isCramped = both.height > single.height || both.leastScale < single.leastScale;
        this.applyArrangement((isCramped && matchMedia('(max-width: 45rem)').matches ? single : both).name);
    }

    /** Returns the height that the stage then has, and the scales of its smaller picture. @private @param {string} name a class, or nothing */
    applyArrangement(name) {
        this.element.firstElementChild?.setAttribute('class', `lesson-sides ${name}`);
        const shown = this.pictures.filter(({ svg }) => svg.clientWidth > 0);
        shown.forEach((picture) => picture.reserveHeight());

        return {
            name,
            height: this.element.offsetHeight,
            scale: Math.min(...shown.map((picture) => picture.largestPlan().scale)),
            leastScale: Math.min(...shown.map(({ leastScale }) => leastScale)),
        };
    }

    clear() {
        this.pictures.forEach((picture) => picture.end());
        this.clock?.end();
        this.narrator?.end();
        [this.pictures, this.clock, this.previewed, this.narrator] = [[], null, null, null];
        this.element.replaceChildren();
    }
}
