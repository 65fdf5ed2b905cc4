// @ts-check
// The numbers that lessons ask for, computed from the record of a run.

import { magnitude } from '../../../report/page/web/amounts.js';
import { latencyText, roundedFigure, shareText } from '../../../report/page/web/contrast.js';

/**
 * @typedef {import('../../../report/page/web/model.js').Run} Run
 *
 * What to measure. `client`, `kind`, `during` (the faults) and `last` (seconds) narrow the requests that count; `name` is that
 * of a figure or a check. With `faults`, `during` means only the faults with these ids. `remedyOnly` marks a price that only
 * the second side of a comparison pays.
 * @typedef {{ of: keyof typeof MEASURES, label: string, client?: string, kind?: string, during?: boolean, faults?: string[], last?: number, name?: string,
 *   remedyOnly?: boolean }} Measure
 *
 * `value` is a share from 0 to 1, a count, or milliseconds.
 * @typedef {{ value: number, text: string }} Measured
 *
 * A run, and the verdicts of its other seeds if the experiment is a sweep.
 * @typedef {{ run: Run, verdicts?: string[] }} Evidence
 */

/** Returns the operations that a measure is about. As in the figures, the warm-up and the final reads do not count. @param {Run} run @param {Measure} measure */
function selected(run, { client, kind, during, faults, last }) {
    const { operations } = run;
    const clients = run.nodes.filter(({ name, service }) => service === null && (client ?? name) === name).map(({ name }) => name);
    const from = last ? run.duration - last * 1e9 : run.warmUp;
    const isInFault = (/** @type {number} */ time) => run.faults.some((fault) => fault.started && (faults?.includes(fault.id) ?? true) && fault.from <= time && time < fault.to);
    const counts = (/** @type {number} */ i) =>
        clients.includes(run.clients[operations.client[i]]) && operations.intended[i] >= from && (!kind || run.text(operations.kind[i]) === kind) && (!during || isInFault(operations.intended[i]));
    return Array.from({ length: operations.count }, (_, i) => i).filter(counts);
}

/** @param {Run} run @param {Measure} measure */
function answered(run, measure) {
    const all = selected(run, measure);
    return { all, served: all.filter((i) => run.operations.outcome[i] <= 1) };
}

const count = (/** @type {number} */ value) => ({ value, text: value.toLocaleString('en') });

const share = (/** @type {number} */ part, /** @type {number} */ whole) => ({ value: part / whole, text: shareText(part / whole) });

const outOf = (/** @type {number} */ part, /** @type {number} */ whole) => ({ value: part / whole, text: `${count(part).text} of ${count(whole).text}` });

/** @param {Run} run @param {Measure} measure */
const unanswered = (run, measure) => selected(run, measure).filter((i) => run.operations.outcome[i] > 1);

/** Returns a quantile of the latency of some operations, by nearest rank. @param {Run} run @param {number[]} operations @param {number} quantile */
function latency(run, operations, quantile) {
    const { completed, intended } = run.operations;
    const sorted = Float64Array.from(operations, (i) => completed[i] - intended[i]).sort();
    const nanoseconds = sorted[Math.ceil(quantile * sorted.length) - 1] ?? NaN;
    return { value: nanoseconds / 1e6, text: latencyText(nanoseconds) };
}

/**
 * Returns the successful reads and writes of each key, with their values. Every write has a value of its own.
 * @param {Run} run
 */
function accessesByKey(run) {
    const { count, outcome, kind, key, wrote, answer, invoked, completed } = run.operations;
    /** @type {Map<unknown, { index: number, isRead: boolean, value: string, from: number, to: number }[]>} */
    const byKey = new Map();
    for (let index = 0; index < count; index++) {
        if (outcome[index] !== 0) continue;
        const isRead = run.text(kind[index]) === 'read';
        const id = isRead ? answer[index] : wrote[index];
        if (id === null) continue;
        if (!byKey.has(key[index])) byKey.set(key[index], []);
        byKey.get(key[index])?.push({ index, isRead, value: run.text(id), from: invoked[index], to: completed[index] });
    }
    return [...byKey.values()];
}

/**
 * Counts the reads that return a value which had been seen, and then been replaced by an access that `proves` it.
 * @param {Run} run
 * @param {Measure} measure
 * @param {(access: { index: number, isRead: boolean }, read: number) => boolean} proves
 */
function outdatedReads(run, measure, proves) {
    const wanted = new Set(selected(run, measure));
    let found = 0;
    for (const accesses of accessesByKey(run)) {
        const firstSeen = new Map([['nil', -1]]);
        for (const { value, to } of accesses) firstSeen.set(value, Math.min(to, firstSeen.get(value) ?? to));
        for (const read of accesses.filter(({ isRead, index }) => isRead && wanted.has(index))) {
            const seen = firstSeen.get(read.value) ?? Infinity;
            if (accesses.some((other) => other.from > seen && other.to < read.from && other.value !== read.value && proves(other, read.index))) found++;
        }
    }
    return count(found);
}

/** @satisfies {Record<string, (evidence: Evidence, measure: any) => Measured>} */
const MEASURES = {
    served({ run }, measure) {
        const { all, served } = answered(run, measure);
        return share(served.length, all.length);
    },
    served_count({ run }, measure) {
        const { all, served } = answered(run, measure);
        return outOf(served.length, all.length);
    },
    served_total: ({ run }, measure) => count(answered(run, measure).served.length),
    failed({ run }, measure) {
        const { all, served } = answered(run, measure);
        return share(all.length - served.length, all.length);
    },
    unanswered: ({ run }, measure) => count(unanswered(run, measure).length),
    median: ({ run }, measure) => latency(run, answered(run, measure).served, 0.5),
    median_failure: ({ run }, measure) => latency(run, unanswered(run, measure), 0.5),
    p99: ({ run }, measure) => latency(run, answered(run, measure).served, 0.99),
    stale({ run }, measure) {
        const stale = new Set(run.operations.stale);
        return count(selected(run, measure).filter((i) => stale.has(i)).length);
    },
    reverted: ({ run }, measure) => outdatedReads(run, measure, () => true),
    missed_own_write({ run }, measure) {
        const { session } = run.operations;
        return outdatedReads(run, measure, ({ index, isRead }, read) => !isRead && session[index] === session[read]);
    },
    figure({ run }, { name }) {
        const figure = run.figures.find(({ label }) => label === name);
        if (!figure?.amount || figure.amount === 'never') return count(NaN);
        const value = magnitude(figure.amount);
        return figure.amount.unit ? { value, text: roundedFigure(figure) ?? '' } : count(Number(value.toFixed(2)));
    },
    check({ run }, { name }) {
        const check = run.checks.find((check) => check.name === name);
        return count(check?.verdict.name === 'holds' ? 0 : (check?.count ?? NaN));
    },
    messages: ({ run }) => count(Number(run.census.sent)),
    seeds: ({ verdicts = [] }) => outOf(verdicts.filter((verdict) => verdict === 'holds').length, verdicts.length),
};

/** @param {Evidence} evidence @param {Measure} measure @returns {Measured} */
export function measured(evidence, measure) {
    const { count, total } = evidence.run.operations;
    const found = MEASURES[measure.of](evidence, measure);
    if (Number.isNaN(found.value)) return { value: NaN, text: '–' };
    // The record of a very long run holds a sample of its operations.
    return count < total ? { ...found, text: `≈ ${found.text}` } : found;
}

/** Returns the index of the choice that a value supports, or -1. @param {import('./syllabus.js').Choice[]} choices @param {number} value */
export function supportedChoice(choices, value) {
    return choices.findIndex(({ range: [least, most] }) => least <= value && value <= (most ?? Infinity));
}
