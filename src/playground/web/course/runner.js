// @ts-check
// Runs the scenarios of the course one at a time, and keeps the latest runs so that the next screen is ready.

import { readDocument } from '../../../report/page/web/model.js';
import { MOST_NARRATED } from '../../../report/page/web/narration/cast.js';
import { COURSE } from './syllabus.js';

/**
 * @typedef {import('./syllabus.js').Variant} Variant
 * A run with its scenario file.
 * @typedef {{ run: import('../../../report/page/web/model.js').Run, file: any, isShrunk?: boolean }} Played
 */

/** The number of results to keep: those of the previous, the current and the next screen. */
const KEPT = 7;

/** The most runs that shrinking may take. */
const SHRINKING_BUDGET = 1000;

/** Returns a variant as the engine and the desk take it. @param {Variant} variant @returns {import('../desk.js').Side} */
export function sideOf({ scenario, set = {} }) {
    const own = COURSE.scenarios?.[scenario];
    return { name: scenario, text: own && JSON.stringify(own, null, 2), changes: Object.entries(set).map(([at, value]) => ({ at, value })) };
}

export class Runner {
    /** @param {import('../engine.js').Engine} engine */
    constructor(engine) {
        this.engine = engine;
        /** @type {Map<string, Promise<any>>} */
        this.results = new Map();
        /** The engine cancels a request when it gets another, so requests wait here. @type {Promise<unknown>} */
        this.queue = Promise.resolve();
    }

    /**
     * Runs the sides of a screen together, so that their pictures show the same object.
     * @param {Variant[]} variants @param {Record<string, string>} [aliases] @param {import('./measure.js').Measure[]} [measures] @returns {Promise<Played[]>}
     */
    play(variants, aliases, measures = []) {
        return this.cached(['run', variants.map(sideOf), aliases, measures], async () => {
            const sides = [];
            for (const variant of variants) sides.push(aliases ? { name: variant.scenario, text: await this.renamed(variant, aliases) } : sideOf(variant));
            const reply = await this.ask({ run: { sides, measures } });

            const played = [];
            for (const [side, run] of readDocument(reply.page).entries()) {
                // The texts of a lesson point into the file with its original names.
                const { text } = aliases ? await this.ask({ read: sideOf(variants[side]) }) : reply.sides[side];
                played.push({ run, file: JSON.parse(text) });
            }
            return played;
        });
    }

    /** Runs the actions of a sandbox. @param {{ task: object, store: number, actions: string[] }} sandbox */
    sandbox(sandbox) {
        return this.cached(['sandbox', sandbox], () => this.ask({ sandbox }));
    }

    /** Returns the run to narrate: the experiment's own if it is small, and else a shrunk one. @param {import('./syllabus.js').Experiment} experiment @param {Record<string, string>} [aliases] */
    async narrated({ run: variant, measures }, aliases) {
        const [played] = await this.play([variant], aliases, measures);
        const { total, finalReads } = played.run.operations;
        return total - finalReads <= MOST_NARRATED ? played : { ...(await this.shrunk(variant, aliases)), isShrunk: true };
    }

    /** Returns the smallest run that fails as a variant does. @param {Variant} variant @param {Record<string, string>} [aliases] @returns {Promise<Played>} */
    shrunk(variant, aliases = {}) {
        return this.cached(['shrunk', sideOf(variant)], async () => {
            const name = variant.scenario;
            const { text, seed, refused } = await this.ask({ shrink: { of: { name, text: await this.renamed(variant, aliases) }, budget: SHRINKING_BUDGET } });
            if (refused) throw new Error(refused);
            const reply = await this.ask({ run: { sides: [{ name, text, seed }] } });
            return { run: readDocument(reply.page)[0], file: JSON.parse(text) };
        });
    }

    /** Returns the verdict for each of the first seeds. @param {Variant} variant @param {number} count @returns {Promise<string[]>} */
    sweep(variant, count) {
        return this.cached(['sweep', sideOf(variant), count], async () => {
            /** @type {string[]} */
            const verdicts = [];
            await this.ask({ sweep: { of: sideOf(variant), first: '0', count } }, ({ verdict }) => verdicts.push(verdict));
            return verdicts;
        });
    }

    /** Returns the text of a scenario. @param {Variant} variant @param {Record<string, string>} [aliases] @returns {Promise<string>} */
    text(variant, aliases = {}) {
        return this.cached(['text', sideOf(variant)], () => this.renamed(variant, aliases));
    }

    /** @private @param {Variant} variant @param {Record<string, string>} aliases */
    async renamed(variant, aliases) {
        const { text } = await this.ask({ read: sideOf(variant) });

        // A name begins a string, as in "advice-0", or stands as code in the story.
        const starts = Object.entries(aliases).flatMap((names) => ['"', '`'].map((quote) => names.map((name) => quote + name)));
        return starts.reduce((text, [name, alias]) => text.replaceAll(name, alias), /** @type {string} */ (text));
    }

    /** @private @param {object} request @param {(progress: any) => void} [onProgress] */
    async ask(request, onProgress) {
        const reply = await this.engine.ask(request, onProgress);
        if (reply.problems) throw new Error(reply.problems[0].says);
        return reply;
    }

    /** @private @template T @param {unknown} identity @param {() => Promise<T>} compute @returns {Promise<T>} */
    cached(identity, compute) {
        const key = JSON.stringify(identity);
        let result = this.results.get(key);
        if (!result) {
            result = this.queue.then(compute);
            // A failure is not kept, so that the next attempt runs again.
            this.queue = result.catch(() => this.results.delete(key));
        }
        this.results.delete(key);
        this.results.set(key, result);
        [...this.results.keys()].slice(0, -KEPT).forEach((oldest) => this.results.delete(oldest));
        return result;
    }
}
