// @ts-check
// The judgement of a design over many seeds.

/**
 * @typedef {import('./list.js').Challenge} Challenge
 * @typedef {import('./list.js').Goal} Goal
 * @typedef {{ name: string, kind: string, phase: string, verdict: { name: string } }} Checked
 *
 * A challenge, or the task of a lesson.
 * @typedef {{ name: string, goals: Pick<Goal, 'id' | 'check' | 'phase'>[] }} Judged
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

/** Returns the ids of the goals that a run did not meet. @param {Judged} challenge @param {Checked[]} checks */
export const unmetGoals = ({ goals }, checks) => goals.filter((goal) => checkOf(goal, checks)?.verdict.name !== 'holds').map(({ id }) => id);

/**
 * Runs a design with each seed, and reports each run as it ends.
 * @param {Pick<import('../engine.js').Engine, 'ask'>} engine
 * @param {Judged} challenge
 * @param {string} text
 * @param {(trial: Trial) => void} report
 */
export async function judge(engine, challenge, text, report) {
    const sweep = { of: { name: challenge.name, text }, first: '1', count: SEEDS };
    const reply = await engine.ask({ sweep }, ({ seed, verdict, checks }) => report({ seed, isPassed: verdict === 'holds', unmet: unmetGoals(challenge, checks) }));
    if (reply.problems) throw new Error(reply.problems[0].says);
}

/** @param {Challenge} challenge @param {number} price @param {Trial[]} trials */
export const isWon = ({ budget }, price, trials) => price <= budget && trials.length === SEEDS && trials.every(({ isPassed }) => isPassed);
