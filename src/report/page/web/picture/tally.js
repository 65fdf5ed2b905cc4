// @ts-check
// The operations of each client that have ended up to an instant, by outcome.

import { lowerBound } from '../model.js';
import { wrongOf } from '../wrong.js';
import { harmUntil, instantOfLoss, refutedChecks } from './finding.js';

/** @typedef {{ answered: number, failed: number, poor: number, wrong: number }} Counts The poor and the wrong ones are among the others. */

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
    const named = [...wrongOf(run)].filter(([operation]) => outcome[operation] <= 1);
    const wrong = new Map(named.map(([operation, word]) => [operation, word === 'lost' ? instantOfLoss(run.faults, completed[operation]) : completed[operation]]));
    const unnamed = wrong.size === 0 ? run.checks.filter(({ verdict, harm }) => verdict.name === 'refuted' && verdict.class === 'safety' && harm.length === 0) : [];
    for (const { operations } of unnamed) {
        const [last] = operations.filter((operation) => outcome[operation] <= 1).sort((a, b) => completed[b] - completed[a]);
        if (last !== undefined) wrong.set(last, completed[last]);
    }

    // A damaged call between services belongs to no client.
    const groups = run.checks.flatMap(({ harm }) => harm).filter(({ row }) => row === 'wrong');
    const hasAllLosses = groups.some(({ word }) => word === 'lost') || run.operations.lost.length >= lostTotal;
    return { wrong, isComplete: unnamed.length === 0 && hasAllLosses && groups.every(({ client }) => client !== null) };
}

/** Returns the harm that the refuted checks count for a client. If two count the same kind, the first decides. @param {import('../model.js').Run} run @param {number} client */
function harmOfClient(run, client) {
    const groups = refutedChecks(run).flatMap(({ harm }) => harm.filter((group) => group.client === client));
    return groups.filter((group) => group === groups.find(({ noun }) => noun === group.noun));
}

/** The harm that a check has counted is taken from it. The other counts leave out the warm-up and the final reads, as the figures do. */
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

        const harm = harmOfClient(run, number);
        this.run = run;
        this.poorGroups = harm.filter(({ row }) => row === 'poor').slice(0, 1);
        this.wrongGroups = harm.filter(({ row }) => row === 'wrong');
        const damaged = this.wrongGroups.flatMap(({ operations }) => operations);
        /** The share of the wrong operations that failed, as a doubled or incomplete one may. */
        this.failedShare = damaged.filter((i) => outcome[i] > 1).length / Math.max(1, damaged.length);
        const checked = this.wrongGroups.map(({ word }) => word);
        const unchecked = checked.length > 0 ? [] : own.filter((i) => wrong.has(i));
        this.wrong = Float64Array.from(unchecked, (i) => wrong.get(i) ?? 0).sort();

        const words = new Set([...checked, ...unchecked.map((i) => wrongOf(run).get(i))]);
        /** `stale`, `lost` or `doubled` if all its wrong operations are of that kind. */
        this.wrongWord = (words.size === 1 && [...words][0]) || 'wrong';
        /** The page of a very long run has only every n-th operation; this is n. */
        this.weight = Math.max(1, Math.round(total / Math.max(count, 1)));
        this.isWrongComplete = isComplete && (this.weight === 1 || unchecked.length === 0);

        // "0 wrong" would be false if the run has damage that cannot be traced to a client.
        /** The counts that are worth a row. @type {(keyof Counts)[]} */
        this.rows = ['answered', 'failed'];
        if (this.poorGroups.length > 0) this.rows.push('poor');
        if (words.size > 0 || (isComplete && this.poorGroups.length === 0)) this.rows.push('wrong');
    }

    /** @param {number} time @returns {Counts} */
    at(time) {
        const until = (/** @type {Float64Array} */ ends) => lowerBound(ends, Math.floor(time) + 1);
        const [poor, wrong] = [this.poorGroups, this.wrongGroups].map((groups) => harmUntil(this.run, groups, time));
        return { answered: until(this.answered) * this.weight, failed: until(this.failed) * this.weight, poor, wrong: wrong + until(this.wrong) };
    }

    /** Returns the word beside a count. @param {keyof Counts} row @param {number} count */
    wordOf(row, count) {
        // Before the first wrong answer, its kind would give the outcome away.
        return row === 'poor' ? this.poorGroups[0].word : row === 'wrong' && count > 0 ? this.wrongWord : row;
    }

    /** @param {number} from @param {number} to @returns {Counts} */
    between(from, to) {
        const [a, b] = [this.at(from), this.at(to)];
        return { answered: b.answered - a.answered, failed: b.failed - a.failed, poor: b.poor - a.poor, wrong: b.wrong - a.wrong };
    }
}

/** @param {import('../model.js').Run} run @param {number} node a client */
export function tallyOf(run, node) {
    const known = TALLIES.get(run) ?? new Map();
    TALLIES.set(run, known);
    if (!known.has(node)) known.set(node, new ClientTally(run, node));
    return /** @type {ClientTally} */ (known.get(node));
}
