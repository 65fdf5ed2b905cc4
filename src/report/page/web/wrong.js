// @ts-check
// Answers that were wrong, by the operations that got them.

/** What an operation of a refuted check is, by the name of the check. @type {Record<string, string>} */
const BY_CHECK = { lost_writes: 'lost', doubled: 'doubled' };

/** What the words mean. @type {Record<string, string>} */
export const WRONG = {
    stale: 'Stale: a newer value was there before this read began.',
    lost: 'Lost: acknowledged, and gone later.',
    doubled: 'Doubled: it took effect more than once.',
};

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
    for (const { name, operations, verdict } of run.checks) {
        const word = verdict.name === 'refuted' ? BY_CHECK[name.split(':')[0]] : undefined;
        // A lost write is named with the read that missed it.
        const are = operations.filter((operation) => run.text(run.operations.kind[operation]) !== 'read');
        if (word) are.forEach((operation) => wrong?.set(operation, word));
    }
    for (const operation of run.operations.lost) wrong.set(operation, 'lost');
    for (const operation of run.operations.stale) wrong.set(operation, 'stale');
    KNOWN.set(run, wrong);
    return wrong;
}
