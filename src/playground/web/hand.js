// @ts-check
// The hand that builds: acts one after the other, each a step that can be undone. The picture need not wait for their runs.

import { challengeOf } from './challenges/list.js';
import { brokenRule } from './challenges/rules.js';
import { mended, wordsOf } from './mend.js';
import { systemOf } from './system.js';

/** @typedef {import('./system.js').System} System */

/** Tells `system` when the text that it builds on has changed, and `says`. */
export class Hand extends EventTarget {
    /** @param {import('./desk.js').Desk} desk */
    constructor(desk) {
        super();
        this.desk = desk;
        /** Reads files beside the runs, so that no act stops one before it is known to be right. @type {import('./engine.js').Engine | null} */
        this.reader = null;
        /** Made, and not run yet. @type {import('./desk.js').Change[]} */
        this.open = [];
        /** The text with these changes. */
        this.text = desk.held.text;
        /** The schema, which comes after the first text. @type {import('./schema.js').Schema | null} */
        this.schema = null;
        /** The last one that could be read. @type {System | null} */
        this.system = null;
        /** Whether the text is the one of the system. */
        this.isRead = true;
        this.says = '';
        /** Whether it says why something cannot be. */
        this.isWrong = false;
        /** @type {Promise<void>} */
        this.last = Promise.resolve();
        desk.on(['text'], () => this.follow());
    }

    /** @param {import('./schema.js').Schema} schema */
    know(schema) {
        this.schema = schema;
        this.take(this.text);
    }

    /** Takes the text of the desk. */
    follow() {
        if (this.text === this.desk.held.text) return;
        this.open = [];
        this.take(this.desk.held.text);
    }

    /** @param {string} text */
    take(text) {
        this.text = text;
        if (!this.schema) return;
        const system = systemOf(text, this.schema);
        this.isRead = system !== null;
        this.system = system ?? this.system;
        this.dispatchEvent(new Event('system'));
    }

    /** @param {string} says @param {boolean} [isWrong] */
    tell(says, isWrong = false) {
        Object.assign(this, { says, isWrong });
        this.dispatchEvent(new Event('says'));
    }

    /**
     * Does something to the system as it is when the acts before are done. Answers the part to look at next, or null if it cannot be.
     * @param {(system: System) => import('./acts.js').Act} act
     * @returns {Promise<{ chosen: string | undefined } | null>}
     */
    do(act) {
        const done = this.last.then(() => this.make(act));
        this.last = done.then(() => undefined, () => undefined);
        return done;
    }

    /** @param {(system: System) => import('./acts.js').Act} act @returns {Promise<{ chosen: string | undefined } | null>} */
    async make(act) {
        // After an undo, the desk tells of the text when it has run.
        if (this.open.length === 0) this.follow();
        if (!this.system || !this.isRead) return this.refuse('The file cannot be read. Fix it first, or undo.');
        const made = act(this.system);
        if ('why' in made) return this.refuse(made.why);
        this.reader ??= this.desk.engine.twin();
        const { held } = this.desk;
        const whole = await mended(this.reader, held, [...this.open, ...made.changes]);
        // An earlier act has run in the meantime, or the file has changed otherwise.
        if (this.desk.held.text !== held.text) return this.make(act);
        if ('refused' in whole) return this.refuse(whole.refused);
        const broken = this.newlyBroken(whole.text);
        if (broken) return this.refuse(broken);
        this.open = whole.changes;
        this.take(whole.text);
        this.tell(whole.gone.length > 0 ? `With it went what named it: ${wordsOf(whole.gone)}.` : '');
        void this.run();
        return { chosen: made.chosen };
    }

    /** Returns the rule of a challenge that a text breaks, unless the present design breaks it too. @param {string} text */
    newlyBroken(text) {
        const challenge = challengeOf(this.desk.held.name);
        const broken = challenge ? brokenRule(challenge, JSON.parse(text)) : '';
        return challenge && broken && broken !== brokenRule(challenge, this.system?.file) ? broken : '';
    }

    /** @param {string} why */
    refuse(why) {
        // The form goes back to the values of the file.
        this.dispatchEvent(new Event('system'));
        this.tell(why, true);
        return null;
    }

    /** Runs what is made. If another act stops this run, its own has these changes, too. */
    async run() {
        const { open } = this;
        const isRun = await this.desk.change(open);
        if (this.open !== open) return;
        this.open = [];
        if (isRun || this.text === this.desk.held.text) return;
        this.follow();
        if (!this.desk.failure) this.tell('The run was stopped, so the change is taken back.');
    }
}
