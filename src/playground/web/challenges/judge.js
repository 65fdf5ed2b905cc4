// @ts-check
// The judgement of a design over many seeds.

/**
 * @typedef {import('./list.js').Challenge} Challenge
 * @typedef {import('./list.js').Goal} Goal
 * @typedef {{ name: string, kind: string, phase: string, verdict: { name: string } }} Checked
 *
 * The run with one seed; `unmet` has the ids of the goals that it missed.
 * @typedef {{ seed: string, isPassed: boolean, unmet: string[] }} Trial
 */

/** A design is judged with the seeds from 1 to this one. */
export const SEEDS = 20;

/**
 * Returns the check that decides a goal. If the clients call several services, each has a check such as `lost_writes:inbox`,
 * and the worst one decides.
 * @template {Checked} C @param {Pick<Goal, 'check' | 'phase'>} goal @param {C[]} checks
 */
export function checkOf({ check, phase }, checks) {
    const own = checks.filter((other) => other.phase === phase && (other.name === check || other.kind === check));
    return own.find(({ verdict }) => verdict.name === 'refuted') ?? own.find(({ verdict }) => verdict.name !== 'holds') ?? own.at(0);
}

/** Returns the ids of the goals that a run did not meet. @param {Challenge} challenge @param {Checked[]} checks */
export const unmetGoals = ({ goals }, checks) => goals.filter((goal) => checkOf(goal, checks)?.verdict.name !== 'holds').map(({ id }) => id);

/**
 * Runs a scenario with each seed, and reports each run as it ends.
 * @param {Pick<import('../engine.js').Engine, 'ask'>} engine
 * @param {string} name
 * @param {string} text
 * @param {(run: { seed: string, verdict: string, checks: Checked[], expectations: { phase: string, holds: boolean }[] }) => void} report
 */
export async function runSeeds(engine, name, text, report) {
    const reply = await engine.ask({ sweep: { of: { name, text }, first: '1', count: SEEDS } }, report);
    if (reply.problems) throw new Error(reply.problems[0].says);
}

/**
 * Judges a design with each seed.
 * @param {Pick<import('../engine.js').Engine, 'ask'>} engine
 * @param {Challenge} challenge
 * @param {string} text
 * @param {(trial: Trial) => void} report
 */
export function judge(engine, challenge, text, report) {
    return runSeeds(engine, challenge.name, text, ({ seed, verdict, checks }) => report({ seed, isPassed: verdict === 'holds', unmet: unmetGoals(challenge, checks) }));
}

/** @param {Challenge} challenge @param {number} price @param {Trial[]} trials */
export const isWon = ({ budget }, price, trials) => price <= budget && trials.length === SEEDS && trials.every(({ isPassed }) => isPassed);
