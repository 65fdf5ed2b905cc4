// @ts-check
// Answers that were wrong, by the operations that got them.

/** What an operation of a refuted check is, by the name of the check. @type {Record<string, string>} */
const BY_CHECK = { lost_writes: 'lost', doubled: 'doubled' };

/** What the words mean. @type {Record<string, string>} */
export const WRONG = {
    stale: 'Stale: a newer value was there before this read began.',
    lost: 'Lost: acknowledged, and gone later.',
    late: 'Late: acknowledged, and not yet stored when the run ended.',
    doubled: 'Doubled: it took effect more than once.',
};

/** Returns the number of writes that refute a check because they were still on their way at the end. @param {import('./model.js').Check} check */
export const lateWrites = ({ observed }) => Number(/(\d+) acknowledged writes? late$/.exec(observed)?.[1] ?? 0);

/** By run, the wrong ones. @type {WeakMap<import('./model.js').Run, Map<number, string>>} */
const KNOWN = new WeakMap();

/**
 * What is wrong with which operations: a word of `WRONG` by their places.
 * @param {import('./model.js').Run} run
 */
export function wrongOf(run) {
    let wrong = KNOWN.get(run);
    if (wrong) return wrong;
    wrong = new Map();
    for (const check of run.checks) {
        const { name, operations, verdict } = check;
        const word = verdict.name !== 'refuted' ? undefined : lateWrites(check) > 0 ? 'late' : BY_CHECK[name.split(':')[0]];
        // A lost write is named with the read that missed it.
        const are = operations.filter((operation) => run.text(run.operations.kind[operation]) !== 'read');
        if (word) are.forEach((operation) => wrong?.set(operation, word));
    }
    for (const operation of run.operations.lost) wrong.set(operation, 'lost');
    for (const operation of run.operations.stale) wrong.set(operation, 'stale');
    KNOWN.set(run, wrong);
    return wrong;
}
