// @ts-check
// The choice of the operations that a narration follows, and its last sentence.

import { plainValue } from '../holdings.js';

/**
 * @typedef {import('../model.js').Run} Run
 * @typedef {{ check: import('../model.js').Check | null, requests: import('../model.js').Requested[] }} Cast The requests are in the order of invocation.
 */

/** With at most this many operations on the object, a narration follows them all. */
export const MOST_NARRATED = 6;

/** Returns the operations that show the first safety violation, or all of a small run without one; null unless the page has the legs of every operation. @param {Run} run @returns {Cast | null} */
export function castOf(run) {
    const { key, total, finalReads, invoked } = run.operations;
    const check = run.checks.find(({ verdict, operations }) => verdict.name === 'refuted' && verdict.class === 'safety' && operations.length > 0);
    const loaded = total - finalReads;
    const known = run.sampled.filter(({ operation }) => operation < loaded);
    const inOrder = (/** @type {Cast['requests']} */ requests) => requests.sort((a, b) => invoked[a.operation] - invoked[b.operation] || a.operation - b.operation);
    if (loaded === 0 || known.length < loaded) return null;
    if (!check) return loaded <= MOST_NARRATED ? { check: null, requests: inOrder(known) } : null;

    const lost = check.lostWrite;
    const witnesses = lost === null ? check.operations : [lost];
    const related = known.filter(({ operation }) => witnesses.some((witness) => key[witness] === key[operation] || key[witness] === null));
    const chosen = related.length <= MOST_NARRATED ? related : related.filter((request) => witnesses.includes(request.operation) || (lost !== null && erases(run, request, lost)));
    if (chosen.length === 0 || chosen.length > MOST_NARRATED) return null;
    return { check, requests: inOrder(chosen) };
}

/** Whether a replica was serving a request at an instant. @param {import('../model.js').Requested} request @param {number} node @param {number} time */
export const isServing = ({ legs }, node, time) => legs.some((leg) => leg.kind === 'serve' && leg.node === node && leg.start <= time && time <= leg.end);

/** Whether a request removed the value of a write from the first replica that lost it. @param {Run} run @param {import('../model.js').Requested} request @param {number} write */
function erases(run, request, write) {
    const wrote = run.operations.wrote[write];
    const has = (/** @type {string | null | undefined} */ value) => wrote !== null && Boolean(value?.match(/-?\w+/g)?.some((number) => number === run.text(wrote)));
    const losses = [...(run.values?.replicas ?? [])].flatMap(([node, changes]) => changes.filter(({ value }, i) => value !== null && has(changes[i - 1]?.value) && !has(value)).map(({ at }) => ({ node, at })));
    const [first] = losses.sort((a, b) => a.at - b.at);
    return Boolean(first) && isServing(request, first.node, first.at);
}

/**
 * Returns the sentence that states the anomaly, and the operation that it is about. `usesIds` says that the sentence is the check's own,
 * which names operations by their ids.
 * @param {Run} run @param {Cast} cast
 */
export function conclusionOf(run, { check, requests }) {
    if (!check) return { says: '', operation: -1, usesIds: false };

    const { kind, wrote, answer } = run.operations;
    const followed = requests.map(({ operation }) => operation);
    const number = (/** @type {number} */ operation) => followed.indexOf(operation) + 1;
    const lost = check.lostWrite ?? -1;
    if (check.kind === 'lost_writes' && check.lateWrites === 0 && followed.includes(lost)) {
        return { says: `Request ${number(lost)} was acknowledged, but its write is lost.`, operation: lost, usesIds: false };
    }

    const { read = -1, newer = -1 } = check.outdatedRead ?? {};
    if (followed.includes(read) && followed.includes(newer)) {
        const isRead = run.text(kind[newer]) === 'read';
        const value = plainValue(run.text(wrote[newer] ?? answer[newer]));
        const proof = isRead ? `request ${number(newer)} had returned ${value}` : `the write of ${value} had been acknowledged`;
        const old = run.text(answer[read]);
        const found = old === 'nil' ? 'found nothing' : `returned the older value ${old}`;
        return { says: `Request ${number(read)} began after ${proof}, and yet it ${found}.`, operation: read, usesIds: false };
    }
    return { says: check.leadWithIds ?? check.observed, operation: -1, usesIds: true };
}
