// @ts-check
// The acts of the Build panel as actions of the desk, and the system that the desk's text describes.

import { challengeOf } from './challenges/list.js';
import { brokenRule } from './challenges/rules.js';
import { mended, wordsOf } from './mend.js';
import { withText } from './state.js';
import { relocated, systemOf } from './system.js';

/**
 * @typedef {import('./system.js').System} System
 *
 * Something that is done to the system as the earlier actions have left it. `now` takes a pointer from the form that the user
 * saw to its place in that system.
 * @typedef {(system: System, now: (at: string) => string) => import('./acts.js').Act} Deed
 */

/** Dispatches `system` when the form should be drawn again, and `says`. */
export class Hand extends EventTarget {
    /** @param {import('./desk.js').Desk} desk */
    constructor(desk) {
        super();
        this.desk = desk;
        /** The schema, which comes after the first text. @type {import('./schema.js').Schema | null} */
        this.schema = null;
        /** The text that was last drawn. It is null after an act, since a form may show a value that was refused. @type {string | null} */
        this.drawn = null;
        /** The last one that could be read. @type {System | null} */
        this.system = null;
        /** Whether the system is that of the present text. */
        this.isRead = true;
        this.says = '';
        /** Whether it says why something cannot be. */
        this.isWrong = false;
        desk.on(['text'], () => this.follow());
        desk.on(['opened', 'undone'], () => this.tell(''));
    }

    /** @param {import('./schema.js').Schema} schema */
    know(schema) {
        this.schema = schema;
        this.follow();
    }

    follow() {
        const { text } = this.desk.held;
        if (!this.schema || text === this.drawn) return;

        const system = systemOf(text, this.schema);
        this.drawn = text;
        this.isRead = system !== null;
        this.system = system ?? this.system;
        this.dispatchEvent(new Event('system'));
    }

    /** @param {string} says @param {boolean} [isWrong] */
    tell(says, isWrong = false) {
        this.says = says;
        this.isWrong = isWrong;
        this.dispatchEvent(new Event('says'));
    }

    /** Does something as one step that can be undone. Returns the part to look at next, if there is one. @param {Deed} deed */
    async do(deed) {
        const seen = this.system?.file;
        /** @type {string | undefined} */
        let chosen;

        await this.desk.apply(async (state) => {
            const made = await this.make(deed, state.held, seen);
            this.drawn = null;
            if ('why' in made) {
                this.tell(made.why, true);
                return null;
            }

            this.tell(made.gone.length > 0 ? `With it went what named it: ${wordsOf(made.gone)}.` : '');
            chosen = made.chosen;
            return withText(state, made.text);
        });
        return chosen;
    }

    /**
     * @private @param {Deed} deed @param {import('./state.js').Held} held @param {any} seen the file that the user saw
     * @returns {Promise<{ text: string, gone: string[], chosen: string | undefined } | { why: string }>}
     */
    async make(deed, held, seen) {
        const system = this.schema && systemOf(held.text, this.schema);
        if (!system) return { why: 'The file cannot be read. Fix it first, or undo.' };

        let isGone = false;
        const made = deed(system, (at) => {
            const place = relocated(at, seen, system.file);
            isGone ||= place === null;
            return place ?? at;
        });
        if (isGone) return { why: 'An earlier change has removed this place.' };
        if ('why' in made) return made;

        const whole = await mended(this.desk.reader, held, made.changes);
        if ('refused' in whole) return { why: whole.refused };

        // A rule of a challenge that the design breaks already is no reason to refuse.
        const challenge = challengeOf(held.name);
        const broken = challenge ? brokenRule(challenge, JSON.parse(whole.text)) : '';
        if (challenge && broken && broken !== brokenRule(challenge, system.file)) return { why: broken };

        return { text: whole.text, gone: whole.gone, chosen: made.chosen };
    }
}
