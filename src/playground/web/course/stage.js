// @ts-check
// The middle of a lesson screen: one picture, or two on one clock.

import { element } from '../../../report/page/web/bus.js';
import { Clock, beforeOutcome } from '../../../report/page/web/picture/clock.js';
import { Picture } from '../../../report/page/web/picture/picture.js';
import { transport } from '../../../report/page/web/picture/transport.js';

/** @typedef {import('../../../report/page/web/model.js').Run} Run */

/** The usual room between two layers of a picture, for an estimate of its size. */
const LAYER_GAP = 90;

/** Returns the factor by which a picture can be enlarged in the room that it has. @param {Picture} picture */
function scaleOf(picture) {
    const { clientWidth, clientHeight } = picture.svg;
    const plans = [false, true].map((isDown) => picture.plan(isDown, LAYER_GAP));
    return Math.max(...plans.map(({ width, height }) => Math.min(clientWidth / width, clientHeight / height)));
}

export class Stage {
    constructor() {
        this.element = element('div', { class: 'lesson-stage' });
        /** @type {Picture[]} */
        this.pictures = [];
        /** @type {Clock | null} */
        this.clock = null;
        /** The run that is playing up to its fault. @type {Run | null} */
        this.previewed = null;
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
     * @param {{ captions?: Node[], from?: number }} [options] by default they start where the preview stopped
     */
    play(runs, { captions = [], from = Math.min(...runs.map(beforeOutcome)) } = {}) {
        const clock = this.mount(runs, captions);
        clock.seek(from);
        clock.start();
    }

    /** @private @param {Run[]} runs @param {Node[]} captions */
    mount(runs, captions) {
        this.clear();
        const clock = (this.clock = new Clock(runs));
        this.pictures = runs.map((run) => new Picture(run, clock));
        const sides = this.pictures.map((picture, side) => element('figure', { class: 'lesson-side' }, captions[side], element('div', { class: 'lesson-picture' }, picture.element)));
        this.element.replaceChildren(element('div', { class: 'lesson-sides' }, ...sides), transport(clock));
        this.arrange();
        return clock;
    }

    /** Turns the arrangement of two pictures, side by side or stacked, if that makes them clearly larger. @private */
    arrange() {
        // Captions with numbers need the usual arrangement.
        if (this.pictures.length < 2 || this.element.querySelector('.contrast')) return;
        const [usual, turned] = [false, true].map((isTurned) => {
            this.element.firstElementChild?.classList.toggle('is-turned', isTurned);
            return Math.min(...this.pictures.map(scaleOf));
        });
        this.element.firstElementChild?.classList.toggle('is-turned', turned > usual * 1.2);
    }

    clear() {
        this.pictures.forEach((picture) => picture.end());
        this.clock?.end();
        [this.pictures, this.clock, this.previewed] = [[], null, null];
        this.element.replaceChildren();
    }
}
