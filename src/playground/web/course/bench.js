// @ts-check
// The desk behind the task of a lesson. Controls and the Break menu change it as they change the real one, but it shows
// only the picture and leaves the address to the course.

import { element } from '../../../report/page/web/bus.js';
import { Desk } from '../desk.js';
import { packedText, unpackedText } from '../share.js';
import { withText } from '../state.js';

/** @typedef {import('../../../report/page/web/model.js').Run} Run */

export class Bench extends Desk {
    /** @param {import('../engine.js').Engine} engine @param {import('./stage.js').Stage} stage */
    constructor(engine, stage) {
        super(engine, stage.element, stage.element);
        this.stage = stage;
        /** The run before the last change, and the current one. @type {Run[]} */
        this.latest = [];
        /** The ids of the faults that the lesson has, without those that the learner added. @type {string[]} */
        this.ownFaults = [];
        /** The ids of the faults that its controls can add. @type {string[]} */
        this.controlledFaults = [];
        /** @type {import('./measure.js').Measure[]} */
        this.taskMeasures = [];
    }

    /** @param {string} name @param {string} text @param {import('./measure.js').Measure[]} measures */
    async load(name, text, measures) {
        this.taskMeasures = measures;
        this.begin({ name, text });
        await this.settled();
    }

    /** Returns those of the task, and the cost of a fault that the learner adds. Such a fault does not extend the period that is measured. */
    measures() {
        const faults = this.latest.length > 0 ? this.ownFaults : undefined;
        return [...this.taskMeasures.map((measure) => (measure.during ? { faults, ...measure } : measure)), { of: 'served_total' }];
    }

    /** Whether the learner has added a fault by hand, rather than with a control. */
    get isBroken() {
        return this.latest.at(-1)?.faults.some(({ id }) => !this.ownFaults.includes(id) && !this.controlledFaults.includes(id)) ?? false;
    }

    /** Returns the changed scenario for the address, or nothing if it is unchanged. */
    async packed() {
        return this.isChanged ? packedText(this.held.text) : '';
    }

    /** Repeats the changes that an address holds. Returns false if they cannot be run. @param {string} packed */
    async restore(packed) {
        const text = unpackedText(packed).catch(() => '');
        const isRestored = await this.apply(async (state) => {
            const { problems } = await this.reader.ask({ read: { name: state.held.name, text: await text } });
            return problems ? null : withText(state, await text);
        });
        await this.settled();
        return isRestored;
    }

    /** Cancels its run and forgets its scenario. Without a page the Break menu does not open. */
    unload() {
        this.stop();
        this.reset();
        this.latest = [];
        this.tell('page');
        this.announce();
    }

    /** @param {Run[]} runs @param {import('../desk.js').Touched | null} touched */
    show(runs, touched) {
        if (this.latest.length === 0) {
            this.ownFaults = runs[0].faults.map(({ id }) => id);
            this.controlledFaults = this.controls.flatMap(({ states }) => states.flatMap(({ changes }) => changes.flatMap(({ value }) => value).flatMap((fault) => fault?.id ?? [])));
        }
        this.latest = [...this.latest.slice(-1), ...runs];
        this.stage.play(runs, { fault: touched });
        // The Break menu reads the runs and the clock. As in a comparison, there is no diagram to lead to.
        this.page = /** @type {any} */ ({ runs, buses: [], shown: runs.length, both: this.stage, end() {} });
        this.tell('page');
    }
}

/** Returns the buttons that take back the last change, or all of them. @param {Bench} bench */
export function undoButtons(bench) {
    const undo = element('button', { class: 'tool', 'data-course': 'undo', onclick: () => bench.undo() }, 'Undo');
    const reset = element('button', { class: 'tool', 'data-course': 'reset', onclick: () => bench.write(bench.came.text) }, 'Reset');
    // Not `disabled`: a button would lose the focus.
    bench.on(['busy'], () => {
        undo.setAttribute('aria-disabled', String(!bench.history.canUndo));
        reset.setAttribute('aria-disabled', String(!bench.isChanged && !bench.history.isApplying));
    });
    return element('div', { class: 'lesson-undo' }, undo, reset);
}
