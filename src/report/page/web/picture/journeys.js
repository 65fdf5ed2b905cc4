// @ts-check
// The sampled requests of a run as journeys: the messages that carry each, and the places where it stays.

import { plainValue } from '../holdings.js';
import { DROP_CAUSES, lowerBound } from '../model.js';
import { isHeld } from './conditions.js';
import { wrongAnswers } from './tally.js';

/**
 * @typedef {import('../model.js').Run} Run
 * @typedef {import('../model.js').Leg} Leg
 * @typedef {'request' | 'copy' | 'answered' | 'failed' | 'poor' | 'wrong'} Cargo `copy` is a message between replicas
 * @typedef {{ from: number, to: number, start: number, end: number, cargo: Cargo, stretch: 'whole' | 'until' | 'held' | 'onwards', death: string, label?: string }} Hop
 *   A message between two nodes. It covers the whole way, the way `until` an obstacle, or the way `onwards` from there; in between it is `held`.
 *   `label` says what it carries.
 * @typedef {{ operation: number, client: number, start: number, answered: number, end: number, outcome: Cargo, hops: Hop[], stays: Leg[] }} Journey
 *   `answered` is when the client learned the outcome; the work on a queued message goes on until `end`.
 */

/** @type {WeakMap<Run, Journey[]>} */
const JOURNEYS = new WeakMap();

/** Returns the journeys of the sampled requests, the most important first. @param {Run} run */
export function journeysOf(run) {
    let known = JOURNEYS.get(run);
    if (known) return known;
    const [{ wrong }, latency] = [wrongAnswers(run), usualLatency(run)];
    JOURNEYS.set(run, (known = run.sampled.map((request) => journeyOf(run, request, wrong.get(request.operation) === run.operations.completed[request.operation], latency))));
    return known;
}

/** Returns the median time that a message takes. @param {Run} run */
export function usualLatency({ messages: { sent, ended, count } }) {
    const step = Math.ceil(count / 200);
    const times = Float64Array.from({ length: Math.floor(count / step) || 0 }, (_, i) => ended[i * step] - sent[i * step]).sort();
    return Math.max(times[times.length >> 1] ?? 0, 1);
}

/** Returns the message that a node sent to another at an instant, or -1. @param {Run} run @param {number} a @param {number} b @param {number} time */
function sentAt({ messages: { sent, from, to, count } }, a, b, time) {
    for (let i = lowerBound(sent, time); i < count && sent[i] === time; i++) if (from[i] === a && to[i] === b) return i;
    return -1;
}

/**
 * @param {Run} run
 * @param {import('../model.js').Requested} request
 * @param {boolean} isWrong
 * @param {number} latency stands in for the time of a message whose end the page does not have
 * @returns {Journey}
 */
function journeyOf(run, { operation, legs }, isWrong, latency) {
    const { node, invoked, completed, outcome, kind, request, answer } = run.operations;
    /** @type {Hop[]} */
    const hops = [];
    /** @type {Leg[]} */
    const stays = [];
    /** By leg: when a caller above it gave up. What happens later is of no use to anyone, and is not shown. @type {number[]} */
    const abandoned = [];
    /** Returns what the messages of a call carry. Only the request's own answer is known. @param {Leg} call @returns {Partial<Record<Cargo, string>>} */
    const labelsOf = (call) => {
        const isAlike = (/** @type {Leg} */ other) => other.kind === 'call' && other.parent === call.parent && run.nodes[other.peer]?.service === run.nodes[call.peer]?.service;
        const isRetry = legs.some((other) => other !== call && isAlike(other) && other.failure && other.end <= call.start);
        const asked = call.parent === null ? plainValue(run.text(request[operation])) : call.said.replaceAll('_', ' ');
        const said = run.text(answer[operation]);
        const result = call.parent !== null || call.end !== completed[operation] || outcome[operation] !== 0 ? '' : said === 'nil' && run.text(kind[operation]) !== 'read' ? 'ok' : plainValue(said);
        return { request: isRetry ? `retry: ${asked}` : asked, answered: result, wrong: result };
    };
    legs.forEach((leg, place) => {
        const labels = leg.kind === 'call' ? labelsOf(leg) : {};
        const above = leg.parent === null ? Infinity : abandoned[leg.parent];
        const until = (abandoned[place] = leg.kind === 'call' && leg.error === 'timeout' ? Math.min(above, leg.end) : above);
        /** @param {number} from @param {number} to @param {number} start @param {number} end @param {Cargo} cargo */
        const hop = (from, to, start, end, cargo, death = '') => {
            if (from === to || start >= until) return;
            const whole = { from, to, start, end: Math.max(end, start + 1), cargo, death, label: labels[cargo] };
            if (!isHeld(run, from, to, start)) return void hops.push({ ...whole, stretch: death ? 'until' : 'whole' });
            const [reached, freed] = [Math.min(start + latency, whole.end), Math.max(whole.end - latency, start + latency)];
            hops.push({ ...whole, end: reached, stretch: 'until', death: '' }, { ...whole, start: reached, end: Math.min(freed, until), stretch: 'held', death: '' });
            if (freed < Math.min(until, whole.end)) hops.push({ ...whole, start: freed, stretch: 'onwards' });
        };
        /** A message that reached no process. @param {number} from @param {number} to @param {number} start @param {Cargo} cargo @param {number} latest */
        const lost = (from, to, start, cargo, latest) => {
            const i = sentAt(run, from, to, start);
            const [end, fate] = i < 0 ? [Math.min(start + latency, latest), 0] : [run.messages.ended[i], run.messages.fate[i]];
            hop(from, to, start, i < 0 && isHeld(run, from, to, start) ? Infinity : end, cargo, DROP_CAUSES[fate - 1] ?? leg.death ?? '');
            return end;
        };
        if (leg.kind === 'message') hop(leg.node, leg.peer, leg.start, leg.end, 'copy', leg.death ?? '');
        else if (leg.kind === 'call') {
            const serve = legs.find((other) => other.parent === place && other.kind === 'serve');
            const isAnswered = leg.error !== 'timeout' && leg.error !== 'crashed' && leg.end < run.end;
            const isLast = leg.parent === null && leg.end === completed[operation];
            const cargo = leg.failure ? 'failed' : isWrong && isLast ? 'wrong' : 'answered';
            if (serve) hop(leg.node, leg.peer, leg.start, serve.start, 'request');
            const left = serve?.end ?? lost(leg.node, leg.peer, leg.start, 'request', isAnswered ? (leg.start + leg.end) / 2 : Infinity);
            if (isAnswered && left <= leg.end) hop(leg.peer, leg.node, left, leg.end, cargo);
            else if (serve && leg.death !== null) lost(leg.peer, leg.node, left, 'answered', Infinity);
        } else if (leg.start < until) {
            if (leg.kind === 'delivery') hop(leg.peer, leg.node, Math.max(leg.start - latency, invoked[operation]), leg.start, 'request');
            stays.push({ ...leg, end: Math.min(leg.end, until) });
        }
    });
    const end = [...hops, ...stays].reduce((latest, { end }) => Math.max(latest, Math.min(end, run.end)), completed[operation]);
    const isPoor = run.checks.some(({ harm }) => harm.some(({ row, operations }) => row === 'poor' && operations.includes(operation)));
    const result = outcome[operation] > 1 ? 'failed' : isWrong ? 'wrong' : isPoor ? 'poor' : 'answered';
    return { operation, client: node[operation], start: invoked[operation], answered: completed[operation], end, outcome: result, hops, stays };
}
