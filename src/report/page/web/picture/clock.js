// @ts-check
// The clock of one or more pictures: it plays runs at their pace, up to a limit.

import { prefersStillness } from '../plot.js';
import { troubleAt } from './conditions.js';
import { journeysOf, usualLatency } from './journeys.js';
import { paceOf, paceOfJourney } from './pace.js';
import { instantOfViolation, instantsOfFinding, mostTelling } from './still.js';
import { wrongAnswers } from './tally.js';

/** @typedef {import('../model.js').Run} Run */

/** With reduced motion, playing shows each stop for this many milliseconds. */
const SLIDE = 2000;

/** A message that crosses the screen in fewer milliseconds than this cannot be followed. */
const FOLLOWABLE = 100;

/** A frame that comes late advances the playback by no more than this, in milliseconds. */
const LONGEST_FRAME = 120;

/**
 * Returns the instant up to which a run can be shown without giving its outcome away: the start of its first fault. If it has
 * none, or one from the start, that is before the first trouble and within the first third.
 * @param {Run} run
 */
export function beforeOutcome(run) {
    const starts = run.faults.filter(({ started }) => started).map(({ from }) => from);
    const first = Math.min(...starts.filter((from) => from > run.warmUp));
    if (starts.length > 0 && starts.every((from) => from >= first)) return first;
    const { outcome, invoked, completed, count } = run.operations;
    const { wrong } = wrongAnswers(run);
    let limit = Math.min(first, run.warmUp + (Math.min(run.duration, run.end) - run.warmUp) / 3);
    for (let i = 0; i < count && invoked[i] < limit; i++) {
        if (invoked[i] >= run.warmUp && (outcome[i] > 1 || wrong.get(i) === completed[i])) limit = Math.min(limit, invoked[i] + (completed[i] - invoked[i]) / 4);
    }
    const troubled = run.levels.at.findIndex((at) => at > run.warmUp && at <= limit && troubleAt(run, at) > 0);
    return troubled < 0 ? limit : run.levels.at[troubled] - 1;
}

/** Events: `time` in each frame; `state` when it starts, stops or gets another limit; `rest` when it has reached the limit or the end. */
export class Clock extends EventTarget {
    /** @param {Run[]} runs */
    constructor(runs) {
        super();
        this.runs = runs;
        this.last = Math.max(...runs.map((run) => run.end));
        this.first = Math.min(...runs.map((run) => (run.warmUp < run.end ? run.warmUp : 0)));
        const { pace, journeys } = paceOf(runs, this.last);
        this.usualPace = pace;
        this.pace = pace;
        this.journeys = journeys;
        this.latency = usualLatency(runs[0]);
        this.time = this.first;
        /** The place in the playback, in milliseconds. It is finer than `time`, which stands still at a fault. */
        this.position = pace.positionOf(this.time);
        this.isPlaying = false;
        /** The latest instant that may be shown. */
        this.bound = this.last;
        /** Where the part that is being played ends. */
        this.until = Infinity;
        /** @type {{ run: Run, journey: import('./journeys.js').Journey } | null} */
        this.followed = null;
        /** The pictures that are on the screen. Without one, the clock waits. @type {Set<object>} */
        this.viewers = new Set();
        this.frame = 0;
    }

    /** Plays; with reduced motion, shows the most telling still instead. @param {{ at: number, to: number } | null} [fault] what the still must show */
    start(fault) {
        if (prefersStillness()) this.seek(this.worst(fault));
        else this.play();
    }

    /** Rests on the most telling still, unless the outcome is kept back or nothing happens to the runs. */
    open() {
        const isEventful = this.runs.some(({ verdict, faults }) => verdict.name === 'refuted' || faults.some(({ started }) => started));
        if (isEventful && this.bound === this.last) this.seek(this.instantOfFinding() ?? this.worst());
        else this.start();
    }

    /** Returns the most telling instant at which the cause of the only refuted run holds, or null. */
    instantOfFinding() {
        const [run, other] = this.runs.filter(({ verdict }) => verdict.name === 'refuted');
        if (!run || other) return null;

        const instants = instantsOfFinding(run);
        return instantOfViolation(run) ?? (instants.length > 0 ? mostTelling([run], 0, instants) : null);
    }

    /** Plays from here, or from the beginning if it has reached the limit. */
    play() {
        if (this.followed && this.time >= Math.min(this.until, this.bound)) this.seek(this.time);
        if (this.time >= this.bound) this.seek(this.first);
        this.setPlaying(true);
    }

    pause() {
        this.setPlaying(false);
    }

    toggle() {
        if (this.isPlaying) this.pause();
        else this.play();
    }

    /** Goes to an instant, and stops following a request. @param {number} time */
    seek(time) {
        [this.pace, this.followed, this.until] = [this.usualPace, null, Infinity];
        this.show(Math.max(0, Math.min(time, this.bound)));
    }

    /** @param {number | null} time the latest instant that may be shown */
    limit(time) {
        this.bound = Math.min(time ?? Infinity, this.last);
        if (this.time > this.bound) this.seek(this.bound);
        this.dispatchEvent(new Event('state'));
    }

    /** Plays a part, and rests at its end. @param {number} from @param {number} to */
    playPart(from, to) {
        this.seek(prefersStillness() ? to : from);
        this.until = to;
        this.setPlaying(!prefersStillness());
    }

    /** Plays one request closely. Without its legs on the page, plays its part of the run. @param {Run} run @param {number} operation */
    follow(run, operation) {
        const journey = journeysOf(run).find((journey) => journey.operation === operation);
        if (!journey) return this.playPart(run.operations.invoked[operation], run.operations.completed[operation]);
        if (journey.start > this.bound) return;
        [this.pace, this.followed, this.until] = [paceOfJourney(journey), { run, journey }, journey.end];
        this.show(journey.start);
        this.setPlaying(true);
    }

    /** Returns the instants worth a look, in ascending order: faults, moments and sampled requests; or the steps of a followed request. */
    stops() {
        const ofRun = (/** @type {Run} */ run) => [
            ...run.faults.filter(({ started }) => started).slice(0, 8).flatMap(({ from, to }) => [from, to]),
            ...run.moments.slice(0, -1).map(({ at }) => at),
            ...[1, 2, 3, 4, 5].map((sixth) => this.first + ((this.last - this.first) * sixth) / 6),
        ];
        const end = Math.min(this.bound, this.until);
        const all = this.followed ? this.followed.journey.hops.map(({ start, end }) => (start + end) / 2) : [this.first, ...this.runs.flatMap(ofRun)];
        return [...new Set([...all.filter((at) => at < end), end])].sort((a, b) => a - b);
    }

    /** Goes to the next or the previous stop. @param {1 | -1} direction */
    step(direction) {
        const stops = this.stops();
        const next = direction > 0 ? stops.find((at) => at > this.time) : stops.findLast((at) => at < this.time);
        if (next !== undefined) this.show(next);
    }

    /** Returns the instant within the limit at which the most trouble is visible. @param {{ at: number, to: number } | null} [fault] it must be active then */
    worst(fault) {
        const isLimited = this.bound < this.last;
        const sampled = (/** @type {number} */ from, /** @type {number} */ to) => [...this.runs[0].levels.at].filter((at) => at >= from && at < to);
        if (fault && fault.at < this.bound) {
            const to = Math.min(fault.to, this.bound);
            const instants = sampled(fault.at, to);
            return instants.length > 0 ? mostTelling(this.runs, fault.at, instants) : (fault.at + to) / 2;
        }

        const proven = isLimited || this.runs.length > 1 ? null : instantOfViolation(this.runs[0]);
        if (proven !== null) return proven;

        // Trouble before the fault, such as a first election, is not what a whole run is about.
        const from = isLimited ? this.first : Math.min(...this.runs.map(beforeOutcome));
        const instants = [...sampled(from, this.bound), ...(isLimited ? [this.bound] : [])];
        return instants.length > 0 ? mostTelling(this.runs, from, instants) : this.first;
    }

    /** Returns the nanoseconds of the run that pass in a millisecond of the playback now. */
    rate() {
        return this.pace.timeAt(this.position + 1) - this.pace.timeAt(this.position);
    }

    /** Returns whether time passes between the sampled requests, and faster than messages could be followed. */
    isSkipping() {
        const isUnderway = (/** @type {import('./journeys.js').Journey} */ { start, answered }) => start <= this.time && this.time < answered;
        return !this.followed && this.rate() * FOLLOWABLE > this.latency && !this.journeysOfAll().some(isUnderway);
    }

    /** Returns the journeys that the playback shows, those of each run in the order of time. */
    journeysOfAll() {
        return [...this.journeys.values()].flat();
    }

    /** Returns the journeys to draw for a run. @param {Run} run */
    journeysIn(run) {
        if (this.followed) return this.followed.run === run ? [this.followed.journey] : [];
        return this.journeys.get(run) ?? [];
    }

    /** Notes whether a picture is on the screen. @param {object} viewer @param {boolean} isVisible */
    setViewer(viewer, isVisible) {
        if (isVisible) this.viewers.add(viewer);
        else this.viewers.delete(viewer);
        this.schedule();
    }

    end() {
        this.pause();
    }

    /** @param {number} time @param {number} position */
    show(time, position = this.pace.positionOf(time)) {
        [this.time, this.position] = [time, position];
        this.dispatchEvent(new Event('time'));
    }

    /** @param {boolean} isPlaying */
    setPlaying(isPlaying) {
        if (this.isPlaying === isPlaying) return;
        this.isPlaying = isPlaying;
        this.schedule();
        this.dispatchEvent(new Event('state'));
    }

    schedule() {
        cancelAnimationFrame(this.frame);
        if (!this.isPlaying || this.viewers.size === 0) return;
        const isStill = prefersStillness();
        let last = performance.now();
        const tick = (/** @type {number} */ now) => {
            this.frame = requestAnimationFrame(tick);
            if (isStill && now - last < SLIDE) return;
            const end = Math.min(this.bound, this.until);
            const position = this.position + Math.max(0, Math.min(now - last, LONGEST_FRAME));
            last = now;
            if (isStill) this.step(1);
            else if (position < this.pace.positionOf(end)) this.show(this.pace.timeAt(position), position);
            else this.show(end);
            if (this.time < end) return;
            if (!this.followed) this.until = Infinity;
            this.pause();
            this.dispatchEvent(new Event('rest'));
        };
        this.frame = requestAnimationFrame(tick);
    }
}
