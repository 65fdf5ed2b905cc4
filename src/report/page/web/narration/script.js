// @ts-check
// The narration of a run with few operations, such as a shrunk one: a caption and a still picture for each step.
//
// It reads the legs of the requests, the faults, the roles, and the values and logs that the replicas report.

import { castOf, conclusionOf } from './cast.js';
import { catchUpBeats, holdingsSentence, logBeats, ownerBeats, standInBeats } from './copies.js';
import { requestBeats } from './requests.js';
import { changeBeats, electionBeats, faultBeats, leaseBeats } from './surroundings.js';

/**
 * @typedef {import('../model.js').Run} Run
 * @typedef {{ at: number, says: string, messages: import('../picture/messages.js').ShownMessage[] }} NarrationStep
 *
 * `operations` are those that it follows, and `culprit` is the one that the step `blamedAt` is about, or -1. With `usesIds`, that step
 * names operations by their ids.
 * @typedef {{ steps: NarrationStep[], operations: number[], culprit: number, blamedAt: number, usesIds: boolean }} Script
 */

/** A run that needs more steps has no narration. */
const MOST_NARRATION_STEPS = 30;

/** @type {WeakMap<Run, Script | null>} */
const SCRIPTS = new WeakMap();

/** Returns the narration of a run, or null if it has too many operations. @param {Run} run */
export function scriptOf(run) {
    if (!SCRIPTS.has(run)) SCRIPTS.set(run, writeScript(run));
    return SCRIPTS.get(run) ?? null;
}

/** @param {Run} run @returns {Script | null} */
function writeScript(run) {
    const cast = castOf(run);
    if (!cast) return null;
    const { invoked, completed, kind } = run.operations;
    const operations = cast.requests.map(({ operation }) => operation);
    const conclusion = conclusionOf(run, cast);
    const begin = invoked[operations[0]];
    const own = cast.requests.flatMap((request, place) => requestBeats(run, request, place + 1));
    const changes = [...changeBeats(run, cast.requests), ...standInBeats(run)].filter(({ at }) => at >= begin);
    // A wrong read ends the story. A missing write shows only in the state that the replicas reach.
    const endsWithRead = conclusion.operation >= 0 && run.text(kind[conclusion.operation]) === 'read';
    // Without an anomaly, or with requests after it, the story is the whole run: it also tells how the replicas come to agree.
    const isWhole = !cast.check || (endsWithRead && operations.some((operation) => invoked[operation] > completed[conclusion.operation]));
    if (isWhole) changes.push(...ownerBeats(run, begin - 1), ...operations.flatMap((operation) => logBeats(run, operation)), ...catchUpBeats(run));
    const end = endsWithRead && !isWhole ? completed[conclusion.operation] : Math.max(...[...own, ...changes].map(({ at }) => at));
    const isAboutState = !endsWithRead && cast.check?.operations.every((operation) => run.text(kind[operation]) !== 'read');
    const around = [...faultBeats(run, begin), ...electionBeats(run, begin), ...leaseBeats(run).filter(({ at }) => at >= begin)];
    const beats = [...around.filter(({ at }) => at <= end || isAboutState), ...[...changes, ...own].filter(({ at }) => at <= end)].sort((a, b) => a.at - b.at);
    /** @type {import('./requests.js').Beat[]} */
    const joined = [];
    for (const beat of beats) {
        const last = joined.at(-1);
        if (last?.at === beat.at && last.says === beat.says) continue;
        if (beat.isChange && last && last.node === beat.node) joined[joined.length - 1] = { ...last, at: beat.at, says: `${last.says} ${beat.says}`, node: undefined };
        else joined.push(beat);
    }
    if (joined.length >= MOST_NARRATION_STEPS) return null;
    const steps = joined.map(({ at, says, messages = [] }, place) => {
        const underway = joined.slice(0, place + 1).flatMap(({ lasting = [] }) => lasting).filter(({ until }) => until > at);
        const isFree = (/** @type {import('../picture/messages.js').ShownMessage} */ { from, to }) => !messages.some((other) => [from, to].includes(other.from) && [from, to].includes(other.to));
        // A fault may begin before the replicas have started, so the last step before the first request shows the state that this request finds.
        const shown = at < begin && joined[place + 1]?.at >= begin ? begin - 1 : at;
        return { at: shown, says, messages: [...underway.filter(isFree), ...messages] };
    });

    const ending = isWhole ? [{ at: run.end, says: holdingsSentence(run, run.end), messages: [] }] : [];
    if (!cast.check) return { steps: [...steps, ...ending], operations, culprit: -1, blamedAt: -1, usesIds: false };

    const blamedAt = isWhole ? joined.findIndex(({ answers }) => answers === conclusion.operation) + 1 : steps.length;
    const last = steps[blamedAt - 1];
    const client = run.operations.node[conclusion.operation];
    const marked = last.messages.map((message) => (message.to === client ? { ...message, fate: /** @type {const} */ ('wrong') } : message));
    // If the run is long past its last operation, the replicas have settled by its end.
    const closing = { at: endsWithRead || !isAboutState || run.operations.total > operations.length + run.operations.finalReads ? last.at : run.end, says: conclusion.says, messages: endsWithRead ? marked : [] };
    return { steps: [...steps.toSpliced(blamedAt, 0, closing), ...ending], operations, culprit: conclusion.operation, blamedAt, usesIds: conclusion.usesIds };
}
