// @ts-check
// The share of errors among the recent calls between two parts of an application.

import { replyOf } from '../exchanges.js';
import { lowerBound, splitLabel, TAG } from '../model.js';

/**
 * @typedef {import('../model.js').Run} Run
 * @typedef {{ all: number[], failed: number[] }} CallEnds The instants at which the calls of one link have ended.
 */

/** Calls are recent for this share of the load's duration, and for at least a second. */
const RECENT_SHARE = 0.05;

/** Fewer recent calls than this give no share, and a smaller share than this is not shown. */
const FEWEST_CALLS = 5;
const LEAST_ERROR_SHARE = 0.01;

/** @type {WeakMap<Run, Map<string, CallEnds>>} */
const CALL_ENDS = new WeakMap();

/** Whether the event that ends a call is a timeout, a broken connection or an error. @param {Run} run @param {number} event */
function isFailedCall(run, event) {
    const { tag, label } = run.events;
    if (tag[event] === TAG.call_timeout || splitLabel(run.text(label[event]))[0] !== 'reply') return true;

    const { status, isRedirect } = replyOf(run, event);
    return status === 'Unknown' || (status === 'NotDone' && !isRedirect);
}

/** Returns the ends of the calls by caller and callee. @param {Run} run */
function gatherCallEnds(run) {
    /** @type {Map<string, CallEnds>} */
    const links = new Map();

    const hasPath = run.services.length > 1 && run.services.some(({ kind }) => kind === 'handler');

    // Stores that clients call directly have no path to mark, and a sample of the events would give wrong shares.
    if (!hasPath || run.events.count < run.eventsTotal) return links;

    const { t, tag, node, peer } = run.events;
    for (const events of run.callEvents.values()) {
        const end = events.find((event) => tag[event] === TAG.answer || tag[event] === TAG.call_timeout);
        if (end === undefined) continue;

        const link = `${node[end]} ${peer[end]}`;
        const ends = links.get(link) ?? { all: [], failed: [] };
        links.set(link, ends);
        ends.all.push(t[end]);
        if (isFailedCall(run, end)) ends.failed.push(t[end]);
    }
    return links;
}

/** @param {Run} run */
function callEndsOf(run) {
    const links = CALL_ENDS.get(run) ?? gatherCallEnds(run);
    CALL_ENDS.set(run, links);
    return links;
}

/** Whether an arrow may show a share of errors at some instant. @param {Run} run */
export const hasFailedCalls = (run) => [...callEndsOf(run).values()].some(({ failed }) => failed.length > 0);

/** Prints a share of errors, as 100% only if all calls failed. @param {number} share */
export const errorShareWords = (share) => `${share < 1 ? Math.min(99, Math.round(100 * share)) : 100}%`;

export class CallErrors {
    /** @param {Run} run @param {number[]} callers @param {number[]} callees */
    constructor(run, callers, callees) {
        const links = callEndsOf(run);
        const own = callers.flatMap((caller) => callees.flatMap((callee) => links.get(`${caller} ${callee}`) ?? []));
        this.all = Float64Array.from(own.flatMap(({ all }) => all)).sort();
        this.failed = Float64Array.from(own.flatMap(({ failed }) => failed)).sort();
        this.recent = Math.max(1e9, run.duration * RECENT_SHARE);
    }

    /** Returns the share of errors among the calls that ended shortly before an instant, or 0. @param {number} time */
    shareAt(time) {
        const [all, failed] = [this.all, this.failed].map(
            (ends) => lowerBound(ends, time) - lowerBound(ends, time - this.recent),
        );
        return all >= FEWEST_CALLS && failed / all >= LEAST_ERROR_SHARE ? failed / all : 0;
    }
}
