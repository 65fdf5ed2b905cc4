// @ts-check
// The finding from which a picture is drawn: what its check has counted up to an instant, and when its cause holds.

import { lowerBound } from '../model.js';
import { checkLabel, measuredValue, undecidedWords, windowWords } from '../tiles.js';
import { thousands } from './marks.js';

/**
 * `src/report/page/harm.rs` writes these.
 * @typedef {import('../model.js').Run} Run
 * @typedef {import('../model.js').Check} Check
 * @typedef {{ row: 'failed' | 'poor' | 'wrong', word: string, noun: string, client: number | null, count: number, step: number,
 *   at: number[], operations: number[] }} HarmGroup
 *   The counted items of one kind and client. Each time in `at` stands for `step` items. A poor answer is late or degraded.
 * @typedef {{ nodes: number[], label: string, labelAfterFaults: string | null, at: number[], isSlow: boolean,
 *   waiting: { callee: string, step: number, lengths: number[] } | null }} Site
 */

/** Returns the refuted checks, those of damaged data first. The first one leads the page. @param {Run} run */
export function refutedChecks({ checks }) {
    const rank = (/** @type {Check} */ { verdict }) => Number(verdict.class !== 'safety');
    return checks.filter(({ verdict }) => verdict.name === 'refuted').sort((a, b) => rank(a) - rank(b));
}

/** Whether a check counts failed requests. @param {Check} check */
export const isOfService = ({ kind }) => ['availability', 'latency'].includes(kind);

/** Returns the only check of failed requests, if it holds although it leaves some of them out. @param {Run} run */
function partialPass(run) {
    const [check, ...others] = run.checks.filter(isOfService);
    if (check?.verdict.name !== 'holds' || others.length > 0) return undefined;

    const { outcome, intended, count } = run.operations;
    const judged = new Set(check.tolerated.flatMap(({ operations }) => operations));
    const isLeftOut = (/** @type {number} */ i) => outcome[i] > 1 && intended[i] >= run.warmUp && !judged.has(i);
    const isPartial = check.phase !== 'always' || check.subject !== null;
    return isPartial && Array.from({ length: count }, (_, i) => i).some(isLeftOut) ? check : undefined;
}

/**
 * Returns the check whose result a picture states. That is the finding of its run. Beside another run, it is otherwise its own result
 * of the check that the other one fails, or else an undecided check.
 * @param {Run} run @param {Run[]} all
 */
export function shownCheck(run, all) {
    const [failed] = [run, ...all].flatMap(refutedChecks);
    if (failed && run.checks.includes(failed)) return failed;
    if (all.length <= 1) return partialPass(run);

    const isSame = (/** @type {Check} */ check) =>
        check.name === failed?.name && check.phase === failed.phase && check.expected === failed.expected;
    return run.checks.find(isSame) ?? run.checks.find(({ verdict }) => verdict.name === 'inconclusive');
}

/**
 * Returns the instant from which a write counts as lost. That is no sooner than the next of the faults that may have lost it.
 * @param {import('../model.js').Fault[]} faults @param {number} acknowledged
 */
export function instantOfLoss(faults, acknowledged) {
    const later = faults.filter(({ started, from, to }) => started && Math.max(from, to) >= acknowledged);
    return later.length > 0 ? Math.max(acknowledged, Math.min(...later.map(({ from }) => from + 1))) : acknowledged;
}

/** Whether the items of a group are damaged writes, which stay damaged. @param {HarmGroup} group */
export const isLasting = ({ word }) => ['lost', 'doubled'].includes(word);

/** @type {WeakMap<HarmGroup, number[]>} */
const HARM_TIMES = new WeakMap();

/** Returns the instants from which the items of a group count. @param {Run} run @param {HarmGroup} group */
function timesOfHarm(run, group) {
    let times = HARM_TIMES.get(group);
    if (!times) {
        // A write is acknowledged before a fault loses or doubles it. A lost update needs no fault, so it does not wait for one.
        const waits =
            isLasting(group) && run.checks.some(({ harm, faults }) => harm.includes(group) && faults.length > 0);
        times = group.at
            .map((at) => Math.min(run.end, waits ? instantOfLoss(run.faults, at) : at))
            .sort((a, b) => a - b);
        HARM_TIMES.set(group, times);
    }
    return times;
}

/** Counts the items of some groups up to an instant. @param {Run} run @param {HarmGroup[]} groups @param {number} time */
export function harmUntil(run, groups, time) {
    const counts = groups.map((group) =>
        Math.min(group.count, group.step * lowerBound(timesOfHarm(run, group), Math.floor(time) + 1)),
    );
    return counts.reduce((sum, count) => sum + count, 0);
}

/** Returns the instants at which the cause of a check is known to hold, or else some at which harm occurs. @param {Run} run @param {Check} check */
export function instantsOfCause(run, { sites, harm }) {
    const sighted = sites.find(({ at }) => at.length > 0)?.at;
    if (sighted) return sighted;

    const times = harm.flatMap((group) => timesOfHarm(run, group)).sort((a, b) => a - b);
    return times.filter((_, place) => place % Math.ceil(times.length / 16) === 0);
}

/** Returns the time for which the sites of a check are marked. Damaged data stays damaged. @param {Run} run @param {Check} check */
export function periodOfCause(run, check) {
    const ends = check.harm
        .map((group) => timesOfHarm(run, group))
        .flatMap((times) => [times[0], times[times.length - 1]]);
    const known = [...instantsOfCause(run, check), ...ends];
    const starts = run.faults.filter(({ id }) => check.faults.includes(id)).map(({ from }) => from);

    const first = [known, starts, [0]].find(({ length }) => length > 0) ?? [];
    return {
        from: Math.min(...first),
        to: ends.length > 0 && check.verdict.class !== 'safety' ? Math.max(...known) : run.end,
    };
}

/** Returns the label of a site as it is true at an instant. @param {Run} run @param {Check} check @param {Site} site @param {number} time */
export function labelAt(run, check, site, time) {
    const ends = run.faults.filter(({ id }) => check.faults.includes(id)).map(({ to }) => to);
    const isOver = ends.length > 0 && time > Math.max(...ends, ...site.at);
    return (isOver && site.labelAfterFaults) || site.label;
}

/** States the result of a check, with its counts up to an instant. @param {Run} run @param {Check} check @param {number} time */
export const findingCaption = (run, check, time) =>
    captionWith(check, (groups) => {
        const [now, all] = [time, run.end].map((until) => thousands(harmUntil(run, groups, until)));
        return now === all ? all : `${now} so far, ${all} in all`;
    });

/** Returns a text that is as long as the caption of a check can be. @param {Run} run @param {Check} check */
export const longestCaption = (run, check) =>
    captionWith(check, (groups) => {
        const all = thousands(harmUntil(run, groups, run.end));
        return `${all} so far, ${all} in all`;
    });

/** @param {Check} check @param {(groups: HarmGroup[]) => string} countOf */
function captionWith(check, countOf) {
    if (check.verdict.name === 'inconclusive') {
        const isOfIdleFault = check.kind === 'touched';
        return isOfIdleFault
            ? `? undecided: the fault "${check.subject}" had no effect`
            : `? ${checkLabel(check)}: ${undecidedWords(check)}`;
    }

    if (check.harm.length === 0) {
        const value = check.count === null ? measuredValue(check) : '';
        const words = value
            ? `${checkLabel(check)}: ${value}`
            : check.noun === check.kind.replaceAll('_', ' ')
              ? check.result
              : `${check.kind.replaceAll('_', ' ')}: ${check.result}`;
        return `${check.verdict.name === 'holds' ? '✓' : '✕'} ${words}${['lag', 'waiting'].includes(check.kind) ? ' at the peak' : ''}`;
    }

    const counts = [...new Set(check.harm.map(({ noun }) => noun))].map((noun) => {
        const groups = check.harm.filter((group) => group.noun === noun);
        return `${noun}: ${countOf(groups)}`;
    });
    const isOfOldest = ['age', 't_visibility'].includes(check.kind);
    const scope = [
        check.subject,
        isOfOldest && 'only those beyond the limit',
        windowWords(check) && `counted only${windowWords(check)}`,
    ]
        .filter(Boolean)
        .join(', ');
    return `✕ ${counts.join('; ')}${scope ? ` (${scope})` : ''}`;
}
