// @ts-check
// The outcome of a changed scenario in a few sentences. The answer in the file describes only the unchanged scenario.

import { checkLabel, measuredValue } from '../../report/page/web/head.js';
import { lateWrites } from '../../report/page/web/wrong.js';

/** @typedef {import('../../report/page/web/model.js').Check} Check */

/**
 * Returns the main measurement of a run, followed by the cause if an expectation is not met.
 * @param {import('../../report/page/web/model.js').Run} run
 * @param {string} met the last sentence if all expectations are met
 */
export function outcome(run, met = `${run.checks.length === 1 ? 'The expectation is' : 'All expectations are'} met.`) {
    const named = (/** @type {string} */ name) => run.checks.filter(({ verdict }) => verdict.name === name);
    const [refuted] = named('refuted');
    // The cause has the number of late writes already.
    if (refuted && lateWrites(refuted) > 0) return cause(refuted);
    if (refuted) return `${finding(refuted)}${refuted.observed.includes(refuted.expected) ? '' : ` Expected: ${refuted.expected}.`} ${cause(refuted)}`;
    if (run.verdict.name === 'holds') {
        const served = run.checks.filter(({ name }) => name.startsWith('availability'));
        const lead = served.find(({ phase }) => phase === 'during') ?? served.find(({ phase }) => phase !== 'before') ?? run.checks.find(measuredValue);
        // An outage that the hypothesis permits is still the news.
        const [, during] = run.asked.find(([name]) => name === 'availability during faults') ?? [];
        const first = during ? `${during} of the requests were answered during the faults. ` : lead ? `${finding(lead)} ` : '';
        return `${first}${met}`;
    }
    const [why] = named('inconclusive').map(({ explanation, observed }) => explanation || observed);
    return `This run is inconclusive. ${capital(why ?? run.notes[0] ?? '')}`;
}

/** Returns what a check observed, as a sentence. @param {Check} check */
function finding(check) {
    const [kind, subject] = check.name.split(':');
    const when = check.phase === 'always' ? '' : ` ${check.phase} the faults`;
    const requests = `the requests${subject ? ` of ${subject}` : ''}`;
    const value = measuredValue(check);
    if (kind === 'availability') return `${value} of ${requests} were answered${when}.`;
    if (kind === 'latency' && value === 'never') return `Too many of ${requests} were never answered${when}.`;
    const isBare = value && !/^\d+ [a-z]/.test(check.observed);
    return isBare ? `${capital(checkLabel(check))} ${kind === 'degraded' || kind === 'hits' ? 'are' : 'is'} ${value}.` : `${capital(check.observed)}${when}.`;
}

/** Returns the first paragraph of a check's explanation. Generated values have thirteen digits, so letters stand for them. @param {Check} check */
function cause({ explanation }) {
    const [first] = explanation.split('\n');
    const values = [...new Set(first.match(/\b\d{13}\b/g))].slice(0, 26);
    return values.reduce((text, value, place) => text.replaceAll(value, `“${String.fromCharCode(65 + place)}”`), first);
}

/** Key names such as `k0` stay as they are. @param {string} text */
function capital(text) {
    return text.replace(/^[a-z](?=[a-z ])/, (letter) => letter.toUpperCase());
}
