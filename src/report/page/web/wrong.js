// @ts-check
// The marks on operations whose answers were wrong.

/** The meaning of each mark. @type {Record<string, string>} */
export const WRONG = {
    stale: 'Stale: a newer value was there before this read began.',
    lost: 'Lost: acknowledged, and gone later.',
    late: 'Late: acknowledged, and not yet stored when the run ended.',
    doubled: 'Doubled: it took effect more than once.',
    incomplete: 'Incomplete: some of the compared stores lack it.',
    wrong: 'Wrong: the check counts this answer as a violation.',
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
    const groups = run.checks.flatMap(({ harm }) => harm).filter(({ row }) => row === 'wrong');
    for (const { word, operations } of groups) for (const operation of operations) wrong.set(operation, word);

    // The figures of a run show stale reads and lost writes even if no check refutes them.
    for (const word of /** @type {const} */ (['lost', 'stale'])) {
        if (groups.every((group) => group.word !== word)) for (const operation of run.operations[word]) wrong.set(operation, word);
    }
    KNOWN.set(run, wrong);
    return wrong;
}
