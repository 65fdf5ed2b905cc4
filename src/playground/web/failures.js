// @ts-check
// Sentences for a failure and for a shrunk scenario.

/**
 * The way in which a run failed: the class of the refutation or `inconclusive`, the kind of check and its subject, and the anomaly.
 * @typedef {{ class: string, kind: string, subject: string | null, anomaly: string | null }} Failure
 *
 * A part that shrinking has removed: a field of the scenario, a field of its `network`, or another part in a few words.
 * @typedef {{ field: string } | { network: string } | { words: string }} IrrelevantPart
 *
 * `exhausted` says that the budget ended the search.
 * @typedef {{ failure: Failure, size: Record<string, number>, irrelevant: IrrelevantPart[], runs: number, exhausted: boolean }} Shrunk
 */

/** The failure of each check whose name does not say it. @type {Record<string, string>} */
const FAILURES = {
    availability: 'too few requests are answered',
    conflicting_reads: 'reads conflict',
    convergence: 'the replicas do not converge',
    degraded: 'too many answers are degraded',
    determinism: 'two runs with one seed differ',
    doubled: 'writes take effect twice',
    invariants: 'an invariant is violated',
    latency: 'answers take too long',
    linearizable: 'the history is not linearizable',
    liveness: 'the system does not recover in time',
    lost_writes: 'acknowledged writes are lost',
    stale_reads: 'reads are stale',
};

/** Returns a failure as a clause. @param {Failure} failure */
export function failureWords({ class: refutation, kind, subject, anomaly }) {
    const named = `the check “${kind.replaceAll('_', ' ')}”`;
    const isLate = refutation === 'liveness' && kind === 'lost_writes';
    const what = refutation === 'inconclusive' ? `${named} is inconclusive` : isLate ? 'acknowledged writes are not stored in time' : (FAILURES[kind] ?? `${named} fails`);
    const details = [subject, anomaly].filter(Boolean).join(', ');
    return details ? `${what} (${details})` : what;
}

/** The fields that shrinking can remove. @type {Record<string, string>} */
const REMOVED = {
    hosts: 'the settings of the machines',
    ties: 'the order of simultaneous events',
    scheduling: 'the scheduling settings',
};

/** @param {IrrelevantPart} part */
function partWords(part) {
    if ('field' in part) return REMOVED[part.field] ?? `the setting \`${part.field}\``;
    if ('network' in part) return part.network === 'between' ? 'the settings of individual links' : `the network setting \`${part.network}\``;
    return part.words;
}

const listed = (/** @type {string[]} */ items) => new Intl.ListFormat('en-GB').format(items);

const counted = (/** @type {number} */ count, /** @type {string} */ noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Summarises a shrunk scenario: its size, its failure, and the parts that were removed. @param {Shrunk} shrunk */
export function shrunkSummary({ failure, size, irrelevant, runs, exhausted }) {
    const messages = size.messages > 0 ? [counted(size.messages, 'single message')] : [];
    const left = [counted(size.faults, 'fault'), ...messages, counted(size.operations, 'operation'), counted(size.clients, 'client'), counted(size.replicas, 'replica')];
    const without = irrelevant.length > 0 ? ` These made no difference: ${listed(irrelevant.map(partWords))}.` : '';
    const budget = exhausted ? ' (the budget was spent: perhaps more can be removed)' : '';
    return `With ${listed(left)}, ${failureWords(failure)}.${without} Shrinking took ${counted(runs, 'run')}${budget}.`;
}
