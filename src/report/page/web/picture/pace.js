// @ts-check
// The pace at which a run is played: slow while a sampled request travels, and fast in between.
// There is one clock, so each frame shows a single instant of the run.

import { lowerBound } from '../model.js';
import { journeysOf, usualLatency } from './journeys.js';

/**
 * @typedef {import('./journeys.js').Journey} Journey
 * @typedef {{ from: number, to: number, lasts: number }} Demand A stretch of the run that is to last at least so many milliseconds.
 */

/** How long things last on the screen, in milliseconds. A journey aims at `journey`, with hops between the two bounds. */
const LASTS = { quickestHop: 190, slowestHop: 600, journey: 2800, beforeFault: 6000, afterwards: 42_000, pause: 420, fault: 1100, moment: 1200, wholeRun: 11_000 };

/** A run with at most this many operations shows them all, however long that takes. */
const COUNTABLE = 24;

/** A followed request is this many times slower. */
const CLOSER = 2;

/** A monotonic mapping between the time of a run, in nanoseconds, and the position in its playback, in milliseconds. */
export class Pace {
    /** @param {Demand[]} demands where they overlap, the slowest counts */
    constructor(demands) {
        this.times = Float64Array.from(new Set(demands.flatMap(({ from, to }) => [from, to]))).sort();
        const slowness = new Float64Array(this.times.length);
        for (const { from, to, lasts } of demands) {
            for (let i = lowerBound(this.times, from); this.times[i] < to; i++) slowness[i] = Math.max(slowness[i], lasts / (to - from));
        }
        this.positions = new Float64Array(this.times.length);
        for (let i = 1; i < this.times.length; i++) this.positions[i] = this.positions[i - 1] + slowness[i - 1] * (this.times[i] - this.times[i - 1]);
        this.length = this.positions.at(-1) ?? 0;
    }

    /** @param {number} time */
    positionOf(time) {
        return interpolated(this.times, this.positions, time);
    }

    /** @param {number} position */
    timeAt(position) {
        return interpolated(this.positions, this.times, position);
    }
}

/** @param {Float64Array} xs @param {Float64Array} ys @param {number} x */
function interpolated(xs, ys, x) {
    const i = lowerBound(xs, x);
    if (i === 0 || i === xs.length || xs[i] === x) return ys[Math.min(i, xs.length - 1)] ?? 0;
    return ys[i - 1] + ((ys[i] - ys[i - 1]) * (x - xs[i - 1])) / (xs[i] - xs[i - 1]);
}

/** Returns the time that a journey needs to be followed by eye. @param {Journey} journey @returns {Demand[]} */
function demandsOf({ hops, stays, start, answered }, slower = 1) {
    const moving = hops.filter(({ stretch }) => stretch !== 'held').map(({ start, end, cargo }) => ({ from: start, to: end, lasts: cargo === 'copy' ? 0.7 : 1 }));
    const resting = stays.filter(({ kind, start, end }) => (kind === 'work' || kind === 'wait') && end > start).map(({ start, end, kind }) => ({ from: start, to: end, lasts: kind === 'wait' ? 0.7 : 0.35 }));
    const all = [...moving, ...resting, { from: start, to: Math.max(answered, start + 1), lasts: 0.7 }];
    const hop = Math.max(LASTS.quickestHop, Math.min(LASTS.slowestHop, LASTS.journey / new Pace(all).length));
    return all.map((demand) => ({ ...demand, lasts: demand.lasts * hop * slower }));
}

/** Returns the journeys of a run that fit into its playback. @param {import('../model.js').Run} run */
function shownJourneys(run) {
    const isCountable = run.operations.total - run.operations.finalReads <= COUNTABLE;
    /** @type {Journey[]} */
    const shown = [];
    const fault = Math.min(...run.faults.filter(({ started, from }) => started && from > run.warmUp).map(({ from }) => from));
    const budgets = [{ left: LASTS.beforeFault, isUsed: false }, { left: LASTS.afterwards, isUsed: false }];
    for (const journey of journeysOf(run)) {
        const { length } = new Pace(demandsOf(journey));
        const isCompanion = shown.some(({ start, answered }) => start <= journey.start && journey.start < answered);
        const budget = budgets[journey.start < fault && fault < Infinity ? 0 : 1];
        // Journeys that overlap share some of their time, but long ones hardly do.
        if (isCompanion && length > 1.5 * LASTS.journey && !isCountable) continue;
        const cost = isCompanion ? length / 2 : length;
        if (cost > budget.left && budget.isUsed && !isCountable) continue;
        Object.assign(budget, { left: budget.left - cost, isUsed: true });
        shown.push(journey);
    }
    return shown.sort((a, b) => a.start - b.start);
}

/**
 * Returns the pace of runs on one clock, and the journeys that each shows.
 * @param {import('../model.js').Run[]} runs
 * @param {number} end
 */
export function paceOf(runs, end) {
    const journeys = new Map(runs.map((run) => [run, shownJourneys(run)]));
    const all = [...journeys.values()].flat();
    const instant = (/** @type {number} */ at, /** @type {number} */ lasts) => ({ from: at, to: at + 1, lasts });
    const demands = [{ from: 0, to: end, lasts: LASTS.wholeRun }, ...all.flatMap((journey) => demandsOf(journey))];
    // The time between two journeys lets the outcome of the first be seen.
    let busy = 0;
    for (const { start, answered } of all.toSorted((a, b) => a.start - b.start)) {
        if (busy > 0 && start > busy) demands.push({ from: busy, to: start, lasts: LASTS.pause });
        busy = Math.max(busy, answered);
    }
    for (const run of runs) {
        const latency = usualLatency(run);
        for (const { from } of run.faults.filter(({ started, from }) => started && from > 0).slice(0, 6)) demands.push(instant(from, LASTS.fault));
        // The last messages before a moment lead to it, such as the votes of an election.
        for (const { at, chosen } of run.moments.slice(0, -1)) if (!chosen) demands.push({ from: Math.max(0, at - 3 * latency), to: at + 1, lasts: LASTS.moment });
    }
    return { pace: new Pace(demands.filter(({ from, to }) => from < to && from < end).map((demand) => ({ ...demand, to: Math.min(demand.to, end) }))), journeys };
}

/** Returns the pace for following one journey. @param {Journey} journey */
export const paceOfJourney = (journey) => new Pace([...demandsOf(journey, CLOSER), { from: journey.start, to: journey.end + 1, lasts: LASTS.journey }]);
