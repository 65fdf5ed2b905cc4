// @ts-check
// The operations of each client that have ended up to an instant, by outcome.

import { lowerBound } from '../model.js';
import { wrongOf } from '../wrong.js';

/** @typedef {{ answered: number, failed: number, wrong: number }} Counts The wrong ones are among the answered. */

/** @type {WeakMap<import('../model.js').Run, Map<number, ClientTally>>} */
const TALLIES = new WeakMap();

/**
 * Returns the operations with a wrong answer, each with the instant from which it is wrong, and whether that is all of them. A
 * write is lost no sooner than the fault begins. An anomaly without a stale, lost or doubled operation, such as write skew,
 * counts once: as the last of its operations.
 * @param {import('../model.js').Run} run
 */
export function wrongAnswers(run) {
    const { completed, outcome, lostTotal } = run.operations;
    const lostAt = (/** @type {number} */ acknowledged) => {
        const starts = run.faults.filter(({ started, from, to }) => started && Math.max(from, to) >= acknowledged).map(({ from }) => from + 1);
        return starts.length > 0 ? Math.max(acknowledged, Math.min(...starts)) : acknowledged;
    };
    const named = [...wrongOf(run)].filter(([operation]) => outcome[operation] <= 1);
    const wrong = new Map(named.map(([operation, word]) => [operation, word === 'lost' ? lostAt(completed[operation]) : completed[operation]]));
    const unnamed = wrong.size === 0 ? run.checks.filter(({ verdict }) => verdict.name === 'refuted' && verdict.class === 'safety') : [];
    for (const { operations } of unnamed) {
        const [last] = operations.filter((operation) => outcome[operation] <= 1).sort((a, b) => completed[b] - completed[a]);
        if (last !== undefined) wrong.set(last, completed[last]);
    }
    // A check names only the first few of its operations.
    const count = (/** @type {string} */ word) => named.filter(([, own]) => own === word).length;
    const doubled = Math.max(0, ...run.checks.filter(({ kind }) => kind === 'doubled').map((check) => check.count ?? 0));
    return { wrong, isComplete: unnamed.length === 0 && count('lost') >= lostTotal && count('doubled') >= doubled && run.checks.every((check) => count('late') >= check.lateWrites) };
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
        this.wrong = Float64Array.from(own.flatMap((i) => wrong.get(i) ?? [])).sort();
        const words = new Set(own.filter((i) => wrong.has(i)).map((i) => wrongOf(run).get(i)));
        /** `stale`, `lost` or `doubled` if all its wrong operations are of that kind. */
        this.wrongWord = (words.size === 1 && [...words][0]) || 'wrong';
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
