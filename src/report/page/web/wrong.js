// @ts-check
// The marks on operations whose answers were wrong.

/** The mark on the operations of a refuted check, by the kind of check. @type {Record<string, string>} */
const BY_CHECK = { lost_writes: 'lost', doubled: 'doubled' };

/** The meaning of each mark. @type {Record<string, string>} */
export const WRONG = {
    stale: 'Stale: a newer value was there before this read began.',
    lost: 'Lost: acknowledged, and gone later.',
    late: 'Late: acknowledged, and not yet stored when the run ended.',
    doubled: 'Doubled: it took effect more than once.',
};

/** The marks of each run, once computed. @type {WeakMap<import('./model.js').Run, Map<number, string>>} */
const KNOWN = new WeakMap();

/**
 * Returns the mark of each wrong operation, a key of `WRONG`, by the place of the operation.
 * @param {import('./model.js').Run} run
 */
export function wrongOf(run) {
    let wrong = KNOWN.get(run);
    if (wrong) return wrong;
    wrong = new Map();
    for (const check of run.checks) {
        const { kind, lateWrites, operations, verdict } = check;
        const word = verdict.name !== 'refuted' ? undefined : lateWrites > 0 ? 'late' : BY_CHECK[kind];
        // A lost write is named with the read that missed it.
        const are = operations.filter((operation) => run.text(run.operations.kind[operation]) !== 'read');
        if (word) are.forEach((operation) => wrong?.set(operation, word));
    }
    for (const operation of run.operations.lost) wrong.set(operation, 'lost');
    for (const operation of run.operations.stale) wrong.set(operation, 'stale');
    KNOWN.set(run, wrong);
    return wrong;
}
