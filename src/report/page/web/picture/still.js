// @ts-check
// The choice of the instant that stands for a run when the picture does not move.

import { faultsAt, groupLagOf, openBreakers, troubleAt } from './conditions.js';
import { harmUntil, instantsOfCause, isLasting, periodOfCause, refutedChecks } from './finding.js';
import { tallyOf } from './tally.js';

/** @typedef {import('../model.js').Run} Run */

/** Beside another run, a run with a smaller share of its failed and wrong operations counts as healthy. */
const NEGLIGIBLE_HARM = 0.1;

/** An open circuit breaker is the fix at work, so this outweighs what it counts as trouble. */
const OPEN_BREAKER = 4;

/** @param {Run} run @param {number} time */
function hasOpenBreaker(run, time) {
    const nodes = [...run.nodes.keys()];
    return openBreakers(run, nodes, nodes, time).size > 0;
}

/** Counts the operations of all clients that failed, were late or became wrong in a period. @param {Run} run @param {number} from @param {number} to */
function harmIn(run, from, to) {
    const counts = run.nodes.flatMap(({ service }, node) => (service === null ? [tallyOf(run, node).between(from, to)] : []));
    return counts.reduce((sum, { failed, poor, wrong }) => sum + failed + poor + wrong, 0);
}

/** Whether each refuted check of safety has counted something by an instant, if it counts at all. @param {Run} run @param {number} time */
function showsDamage(run, time) {
    return refutedChecks(run).every(({ verdict, harm }) => verdict.class !== 'safety' || harm.length === 0 || harmUntil(run, harm, time) > 0);
}

/**
 * Returns the instant with the most visible trouble. A client counts a failure only when its timeout has passed, so the choice
 * is among the instants by which each run has shown half of its failed and wrong operations.
 * @param {Run[]} runs
 * @param {number} from
 * @param {number[]} instants in ascending order, at least one
 */
export function mostTelling(runs, from, instants) {
    const totals = runs.map((run) => harmIn(run, from, instants[instants.length - 1]));
    const isHarmed = totals.map((total) => total > NEGLIGIBLE_HARM * Math.max(...totals));
    const halfway = instants.filter((at) => runs.every((run, side) => !isHarmed[side] || 2 * harmIn(run, from, at) >= totals[side]));

    // A few lost writes must not go unseen behind many stale reads.
    const damaged = halfway.filter((at) => runs.every((run) => showsDamage(run, at)));
    const late = damaged.length > 0 ? damaged : halfway;
    const scores = late.map((at) => {
        const troubles = runs.map((run) => troubleAt(run, at) + Math.min(1, faultsAt(run, at).length));
        // In a trade-off both sides must show their trouble.
        if (runs.length === 1 || isHarmed.every(Boolean)) return troubles.reduce((sum, trouble) => sum + trouble);
        // Beside a fix, the instant at which the two differ tells most.
        return 2 * Math.max(...troubles) - Math.min(...troubles) + (runs.some((run) => hasOpenBreaker(run, at)) ? OPEN_BREAKER : 0);
    });
    const highest = Math.max(...scores);
    const best = late.filter((_, i) => scores[i] >= highest * 0.95);
    return best[best.length >> 1];
}

/**
 * Returns the instant at which the leading invariant became false, or the end of the outdated read that refutes a run, unless other
 * operations suffer too. The sampled instants would miss both.
 * @param {Run} run
 */
export function instantOfViolation(run) {
    const violatedAt = refutedChecks(run)[0]?.violatedAt ?? null;
    if (violatedAt !== null) return violatedAt;

    const outdated = run.checks.find(({ outdatedRead }) => outdatedRead)?.outdatedRead;
    return outdated && harmIn(run, 0, run.end) <= 1 ? run.operations.completed[outdated.read] : null;
}

/**
 * Returns the end of the operations that show an anomaly, if the run has no sampled instants, as with real processes.
 * @param {Run} run @param {import('../model.js').Check} check
 */
function endOfWitness(run, { operations }) {
    if (run.levels.at.length > 0 || operations.length === 0) return [];
    return [Math.max(...operations.map((i) => run.operations.completed[i]))];
}

/** Returns the instants at which the cause of a run's finding holds, as far as the finding tells. @param {Run} run */
export function instantsOfFinding(run) {
    const [check] = refutedChecks(run);
    if (!check) return [];

    if (check.kind === 'lag') {
        const members = [...run.nodes.keys()].filter((node) => !check.subject || run.nodes[node].service === check.subject);
        const lags = run.levels.at.map((at) => groupLagOf(run, members, at));
        if (lags.some(Boolean)) return [run.levels.at[lags.indexOf(Math.max(...lags))]];
    }

    const sighted = instantsOfCause(run, check);
    const { from, to } = periodOfCause(run, check);
    const sampled = run.levels.at.filter((at) => at > run.warmUp && from <= at && at <= to);
    const isFaulty = (/** @type {number} */ at) => faultsAt(run, at).some(({ id }) => check.faults.includes(id));
    const showsHarm = (/** @type {number} */ at) => harmUntil(run, check.harm, at) > 0;

    // A single slow request is counted only at its end, when the last sighting of its cause has passed.
    const ofCounts = [sighted.filter((at) => showsHarm(at) && isFaulty(at)), sighted.filter(showsHarm), [...sampled, to].filter((at) => showsHarm(at) && (check.faults.length === 0 || isFaulty(at))), sighted];
    const ofOthers = [sighted.length > 1 ? sighted : [], sampled.filter(isFaulty), from > 0 ? sampled : []];
    const chosen = (check.harm.length > 0 ? ofCounts : ofOthers).find(({ length }) => length > 0) ?? endOfWitness(run, check);

    // A crash loses its writes at once, and fails requests only later. A still of the loss alone would look healthier than that of a
    // store that loses nothing.
    const later = check.harm.some(isLasting) ? sampled.filter((at) => showsHarm(at) && isFaulty(at)) : [];
    const harmBy = (/** @type {number[]} */ instants) => harmIn(run, 0, instants.at(-1) ?? 0);
    return 2 * harmBy(chosen) < harmBy(later) ? later : chosen;
}
