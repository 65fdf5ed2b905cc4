// @ts-check
// The operations of each client that have ended up to an instant, by outcome.

import { clipped } from '../ink.js';
import { lowerBound } from '../model.js';
import { wrongOf } from '../wrong.js';
import { harmUntil, instantOfLoss, isOfService, refutedChecks } from './finding.js';
import { thousands } from './marks.js';

/**
 * @typedef {import('../model.js').Run} Run
 * @typedef {import('../model.js').Check} Check
 * @typedef {import('./finding.js').HarmGroup} HarmGroup
 * @typedef {{ answered: number, failed: number, unjudged: number, poor: number, wrong: number }} Counts
 *   `unjudged` counts the failures that the shown check leaves out. The poor and the wrong operations are among the others.
 * @typedef {{ kind: keyof Counts, word: string, prefix: string, until: (time: number) => number,
 *   endedUntil?: (time: number) => number }} TallyRow
 *   One line of a client's card. `prefix` marks a count that is not exact. A write counts as lost only from its loss on, so its row
 *   also has `endedUntil`, which counts by the acknowledgements.
 */

/** @type {WeakMap<Run, Map<string, ClientTally>>} */
const TALLIES = new WeakMap();

/** The most letters of an endpoint's name on a card. */
const LONGEST_ENDPOINT = 10;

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

/** Returns the harm that the refuted checks count for a client. If two count the same kind, the first decides. @param {Run} run @param {number} client */
function harmOfClient(run, client) {
    const groups = refutedChecks(run).flatMap(({ harm }) => harm.filter((group) => group.client === client));
    return groups.filter((group) => group === groups.find(({ noun }) => noun === group.noun));
}

/** Returns a function that counts the instants up to a time. @param {number[]} instants @param {number} [weight] of each */
function counterOf(instants, weight = 1) {
    const sorted = Float64Array.from(instants).sort();
    return (/** @type {number} */ time) => weight * lowerBound(sorted, Math.floor(time) + 1);
}

/**
 * Returns the failures of a client that a check of availability or latency counts, and the endpoint to which the check is limited.
 * Returns null if the check is about something else, or undecided.
 * @param {Run} run @param {number} client @param {Check} [check]
 */
function judgedFailures(run, client, check) {
    if (!check || !isOfService(check) || check.verdict.name === 'inconclusive') return null;

    const name = run.clients[client];
    const endpoints = Object.keys(run.described.clients[name]?.endpoints ?? {});
    const endpoint = endpoints.find((endpoint) => [endpoint, `${name}/${endpoint}`].includes(check.subject ?? ''));
    if (!endpoint && check.subject !== null && check.subject !== name) return null;

    const groups = [...check.harm, ...check.tolerated].filter((group) => group.row === 'failed' && group.client === client);
    return { endpoint, groups };
}

/** Whether a refuted check counts only some wrong operations of a kind, such as the stale reads beyond a limit. @param {Run} run @param {string} word */
function isCountedInPart(run, word) {
    const countsAll = (/** @type {Check} */ { kind, phase }) => phase === 'always' && ['stale_reads', 'lost_writes'].includes(kind);
    return run.checks.some((check) => !countsAll(check) && check.harm.some((group) => group.row === 'wrong' && group.word === word));
}

/**
 * Returns a row for each kind of wrong operation of a client, in the order of their first occurrence. A kind that a refuted check
 * counts has that check's count. As in the figures of the run, the warm-up counts too.
 * @param {Run} run @param {number} client @param {HarmGroup[]} checked @param {boolean} isSample whether the page lacks some operations
 * @returns {TallyRow[]}
 */
function wrongRows(run, client, checked, isSample) {
    const { operations } = run;
    const { wrong, isComplete } = wrongAnswers(run);
    const isOwn = (/** @type {number} */ operation) => operations.client[operation] === client;
    const ofFigure = (/** @type {'stale' | 'lost'} */ word) => (isCountedInPart(run, word) ? [] : operations[word].filter(isOwn));

    /** The instants of the wrong operations that no check counts. */
    const unchecked = {
        stale: ofFigure('stale').map((read) => operations.completed[read]),
        lost: ofFigure('lost').map((write) => instantOfLoss(run.faults, operations.completed[write])),
        wrong: [...wrong].flatMap(([operation, at]) => (isOwn(operation) && !wrongOf(run).has(operation) ? [at] : [])),
    };

    const rows = checked.map((group) => ({
        word: group.word,
        first: group.word === 'lost' ? instantOfLoss(run.faults, group.at[0]) : group.at[0],
        prefix: '',
        until: (/** @type {number} */ time) => harmUntil(run, [group], time),
        endedUntil: counterOf(group.at, group.step),
    }));
    for (const [word, instants] of Object.entries(unchecked)) {
        if (instants.length === 0 || checked.some((group) => group.word === word)) continue;

        const first = instants.reduce((earliest, at) => Math.min(earliest, at));
        const prefix = isSample || (word === 'wrong' && !isComplete) ? '≥ ' : '';
        const ends = word === 'lost' ? ofFigure('lost').map((write) => operations.completed[write]) : instants;
        rows.push({ word, first, prefix, until: counterOf(instants), endedUntil: counterOf(ends) });
    }
    return rows.sort((a, b) => a.first - b.first).map((row) => ({ ...row, kind: 'wrong' }));
}

/** The counts of answered and failed operations leave out the warm-up and the final reads, as the figures do. */
class ClientTally {
    /** @param {Run} run @param {number} node @param {Check} [check] the one whose result the picture states */
    constructor(run, node, check) {
        const { outcome, completed, intended, client, count, total } = run.operations;
        const number = run.clients.indexOf(run.nodes[node].name);
        /** @type {number[]} */
        const own = [];
        for (let i = 0; i < count; i++) if (client[i] === number && intended[i] >= run.warmUp) own.push(i);
        this.lastEnd = own.reduce((last, i) => Math.max(last, completed[i]), 0);

        // The page of a very long run has only every n-th operation.
        const weight = Math.max(1, Math.round(total / Math.max(count, 1)));
        /** @param {keyof Counts} kind @param {string} word @param {number[]} operations @returns {TallyRow} */
        const rowOf = (kind, word, operations) => ({ kind, word, prefix: weight > 1 ? '≈ ' : '', until: counterOf(operations.map((i) => completed[i]), weight) });

        /** The counts that are worth a row. @type {TallyRow[]} */
        this.rows = [rowOf('answered', 'answered', own.filter((i) => outcome[i] <= 1))];

        const failed = own.filter((i) => outcome[i] > 1);
        const judged = judgedFailures(run, number, check);
        const counted = new Set(judged?.groups.flatMap(({ operations }) => operations));
        const unjudged = judged ? failed.filter((i) => !counted.has(i)) : [];
        if (judged && unjudged.length > 0) {
            const word = judged.endpoint ? `${clipped(judged.endpoint, LONGEST_ENDPOINT)} failed` : 'failed';
            this.rows.push({ kind: 'failed', word, prefix: '', until: (time) => harmUntil(run, judged.groups, time) });
        } else {
            this.rows.push(rowOf('failed', 'failed', failed));
        }

        const harm = harmOfClient(run, number);
        const poor = harm.find(({ row }) => row === 'poor');
        if (poor) this.rows.push({ kind: 'poor', word: poor.word, prefix: '', until: (time) => harmUntil(run, [poor], time) });
        const degraded = poor ? [] : own.filter((i) => run.operations.degraded.has(i));
        if (degraded.length > 0) this.rows.push(rowOf('poor', 'degraded', degraded));

        const wrongGroups = harm.filter(({ row }) => row === 'wrong');
        const damaged = wrongGroups.flatMap(({ operations }) => operations);
        /** The share of the wrong operations that failed, as a doubled or incomplete one may. */
        this.failedShare = damaged.filter((i) => outcome[i] > 1).length / Math.max(1, damaged.length);

        // "0 wrong" would be false if the run has damage that cannot be traced to a client.
        const wrong = wrongRows(run, number, wrongGroups, weight > 1);
        const showsZero = wrong.length === 0 && !poor && degraded.length === 0 && wrongAnswers(run).isComplete;
        this.rows.push(...(showsZero ? [rowOf('wrong', 'wrong', [])] : wrong));
        if (unjudged.length > 0) this.rows.push(rowOf('unjudged', 'not judged', unjudged));
    }

    /** @param {number} time @returns {Counts} */
    at(time) {
        const counts = { answered: 0, failed: 0, unjudged: 0, poor: 0, wrong: 0 };
        for (const { kind, until } of this.rows) counts[kind] += until(time);
        return counts;
    }

    /**
     * Returns each row as it reads at an instant. Before the first wrong answer of a kind, its name would give the outcome away. So
     * the first such row then says "0 wrong", and further ones are empty. So is the row of failures that are not judged.
     * @param {number} time
     */
    linesAt(time) {
        return this.rows.map(({ kind, word, prefix, until }, place) => {
            const count = until(time);
            const isFurther = kind === 'unjudged' || this.rows[place - 1]?.kind === kind;
            if (count > 0) return { count, number: prefix + thousands(count), word };
            return isFurther ? { count, number: '', word: '' } : { count, number: '0', word: kind === 'wrong' ? kind : word };
        });
    }

    /** @param {number} from @param {number} to @returns {Counts} */
    between(from, to) {
        const counts = this.at(to);
        for (const { kind, until } of this.rows) counts[kind] -= until(from);
        return counts;
    }

    /**
     * Counts the operations that ended in a period, by what is known of them at a later instant.
     * @param {number} from @param {number} to @param {number} now @returns {Counts}
     */
    endedBetween(from, to, now) {
        const counts = { answered: 0, failed: 0, unjudged: 0, poor: 0, wrong: 0 };
        for (const { kind, until, endedUntil = until } of this.rows) {
            const known = until(now);
            counts[kind] += Math.min(known, endedUntil(to)) - Math.min(known, endedUntil(from));
        }
        return counts;
    }
}

/** @param {Run} run @param {number} node a client @param {Check} [check] the one whose result the picture states */
export function tallyOf(run, node, check) {
    const known = TALLIES.get(run) ?? new Map();
    TALLIES.set(run, known);

    const key = `${node} ${check ? run.checks.indexOf(check) : ''}`;
    if (!known.has(key)) known.set(key, new ClientTally(run, node, check));
    return /** @type {ClientTally} */ (known.get(key));
}
