// @ts-check
// The desk behind the free play of a lesson. Controls and the Break menu change it as they change the real one, but it shows
// only the picture and leaves the address alone.

import { Desk } from '../desk.js';

/** @typedef {import('../../../report/page/web/model.js').Run} Run */

export class Bench extends Desk {
    /** @param {import('../engine.js').Engine} engine @param {import('./stage.js').Stage} stage */
    constructor(engine, stage) {
        super(engine, stage.element, stage.element);
        this.stage = stage;
        /** The run before the last change, and the current one. @type {Run[]} */
        this.latest = [];
    }

    /** @param {string} name @param {string} text */
    load(name, text) {
        return this.play({ name, text });
    }

    /** Cancels its run and forgets its scenario. Without a page the Break menu does not open. */
    unload() {
        this.stop();
        this.reset();
        this.latest = [];
        this.tell('page');
    }

    /** @param {Run[]} runs @param {import('../desk.js').Touched | null} touched */
    show(runs, touched) {
        this.latest = [...this.latest.slice(-1), ...runs];
        this.stage.play(runs, { from: touched?.at });
        // The Break menu reads the runs and the clock. As in a comparison, there is no diagram to lead to.
        this.page = /** @type {any} */ ({ runs, buses: [], shown: runs.length, both: this.stage, end() {} });
        this.tell('page');
    }
}
