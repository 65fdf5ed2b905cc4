// @ts-check
// The outcome of a run in a few sentences, for a scenario that has no written answer or has been changed.

import { amountText } from './amounts.js';
import { checkLabel, measuredValue, shareInTime, windowWords } from './tiles.js';

/** @typedef {import('./model.js').Check} Check */

/**
 * Returns the main measurement of a run, followed by the cause if an expectation is not met.
 * @param {import('./model.js').Run} run
 * @param {{ met?: string, isBrief?: boolean }} options `met` is the last sentence if all expectations are met; a brief outcome has
 *   only the main cause, and no advice
 * @returns {import('./model.js').Answer}
 */
export function outcome(
    run,
    { met = `${run.checks.length === 1 ? 'The expectation is' : 'All expectations are'} met.`, isBrief = false } = {},
) {
    const causeOf = (/** @type {Check} */ check) => (isBrief ? check.mainCause : check.cause);
    const first = (/** @type {string} */ name) => run.checks.find(({ verdict }) => verdict.name === name);
    const refuted = first('refuted');
    // The cause has the number of late writes already.
    if (refuted && refuted.lateWrites > 0) return answerOf(causeOf(refuted));
    if (refuted)
        return answerOf([
            resultSentence(refuted),
            ...(refuted.statesExpected ? [] : [`Expected: ${refuted.expected}.`]),
            ...causeOf(refuted),
        ]);
    if (run.verdict.name === 'holds') {
        const served = run.checks.filter(({ kind }) => kind === 'availability');
        const lead =
            served.find(({ phase }) => phase === 'during') ??
            served.find(({ phase }) => phase !== 'before') ??
            run.checks.find(({ measured }) => measured !== null);
        // An outage that the hypothesis permits is still the news.
        const during = run.asked.find(
            ({ name, subject, during }) => name === 'availability' && subject === null && during,
        );
        return answerOf([
            ...(during
                ? [`${during.text} of the requests were answered during the faults.`]
                : lead
                  ? [resultSentence(lead)]
                  : []),
            met,
        ]);
    }
    const untested = first('inconclusive');
    const why = untested ? causeOf(untested).join(' ') || untested.observed : (run.notes[0] ?? '');
    return answerOf(['This run is inconclusive.', capital(why)]);
}

/** @param {string[]} sentences */
const answerOf = ([lead, ...rest]) => ({ lead, rest: rest.join(' ') });

/** Returns the result of a check as a sentence. @param {Check} check */
export function resultSentence(check) {
    const { kind, subject, measured, count } = check;
    const when = windowWords(check);
    const requests = `the requests${subject ? ` of ${subject}` : ''}`;
    if (kind === 'availability') return `${measuredValue(check)} of ${requests} were answered${when}.`;
    // The name of an anomaly, such as `internal`, is no sentence by itself.
    if (kind === 'isolation' && check.verdict.name === 'refuted')
        return `The transactions show the anomaly "${check.result}".`;
    if (check.inTime && check.limit)
        return `${shareInTime(check)} of ${requests} were answered within ${amountText(check.limit)}${when}.`;
    // The checks that count say what they count, except for the length of a queue.
    const needsLabel = measured !== null && (count === null || kind === 'waiting');
    return needsLabel
        ? `${capital(checkLabel(check))} ${kind === 'degraded' || kind === 'hits' ? 'are' : 'is'} ${measuredValue(check)}.`
        : `${capital(check.result)}${when}.`;
}

/** Capitalises a phrase for the start of a sentence. Key names such as `k0` stay as they are. @param {string} phrase */
function capital(phrase) {
    return phrase.replace(/^[a-z](?=[a-z ])/, (letter) => letter.toUpperCase());
}
