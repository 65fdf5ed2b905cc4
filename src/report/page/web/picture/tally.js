// @ts-check
// The operations of each client that have ended up to an instant, by outcome.

import { lowerBound } from '../model.js';
import { wrongOf } from '../wrong.js';

/** @typedef {{ answered: number, failed: number, wrong: number }} Counts The wrong ones are among the answered. */

/** A check names at most this many operations. */
const MOST_NAMED = 100;

/** @type {WeakMap<import('../model.js').Run, Map<number, ClientTally>>} */
const TALLIES = new WeakMap();

/**
 * Returns the operations with a wrong answer, and whether that is all of them. An anomaly without a stale, lost or doubled
 * operation, such as write skew, counts once: as the last of its operations.
 * @param {import('../model.js').Run} run
 */
export function wrongAnswers(run) {
    const { completed, outcome } = run.operations;
    const wrong = new Set([...wrongOf(run).keys()].filter((operation) => outcome[operation] <= 1));
    const violated = run.checks.filter(({ verdict }) => verdict.name === 'refuted' && verdict.class === 'safety');
    const unnamed = wrong.size === 0 ? violated : [];
    for (const { operations } of unnamed) {
        const answered = operations.filter((operation) => outcome[operation] <= 1);
        if (answered.length > 0) wrong.add(answered.reduce((a, b) => (completed[b] > completed[a] ? b : a)));
    }
    const isCapped = violated.some(({ operations }) => operations.length >= MOST_NAMED) && run.operations.stale.length === 0;
    return { wrong, isComplete: unnamed.length === 0 && !isCapped };
}

/** The warm-up and the final reads are left out, as in the figures of the run. */
class ClientTally {
    /** @param {import('../model.js').Run} run @param {number} node */
    constructor(run, node) {
        const { outcome, completed, intended, client, count, total } = run.operations;
        const { wrong, isComplete } = wrongAnswers(run);
        const number = run.clients.indexOf(run.nodes[node].name);
        /** @type {number[]} */
        const own = [];
        for (let i = 0; i < count; i++) if (client[i] === number && intended[i] >= run.warmUp) own.push(i);
        const ends = (/** @type {(operation: number) => boolean} */ counts) => Float64Array.from(own.filter(counts), (i) => completed[i]).sort();
        this.answered = ends((i) => outcome[i] <= 1);
        this.failed = ends((i) => outcome[i] > 1);
        this.wrong = ends((i) => wrong.has(i));
        /** The page of a very long run has only every n-th operation; this is n. */
        this.weight = Math.max(1, Math.round(total / Math.max(count, 1)));
        this.isWrongComplete = isComplete && this.weight === 1;
    }

    /** @param {number} time @returns {Counts} */
    at(time) {
        const until = (/** @type {Float64Array} */ ends) => lowerBound(ends, Math.floor(time) + 1);
        return { answered: until(this.answered) * this.weight, failed: until(this.failed) * this.weight, wrong: until(this.wrong) };
    }

    /** @param {number} from @param {number} to @returns {Counts} */
    between(from, to) {
        const [a, b] = [this.at(from), this.at(to)];
        return { answered: b.answered - a.answered, failed: b.failed - a.failed, wrong: b.wrong - a.wrong };
    }
}

/** @param {import('../model.js').Run} run @param {number} node a client */
export function tallyOf(run, node) {
    const known = TALLIES.get(run) ?? new Map();
    TALLIES.set(run, known);
    if (!known.has(node)) known.set(node, new ClientTally(run, node));
    return /** @type {ClientTally} */ (known.get(node));
}
