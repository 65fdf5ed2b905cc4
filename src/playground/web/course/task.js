// @ts-check
// The task of a lesson: its scenario, its solution, and the judgement of a setting on the seeds that the challenges use.

import { element } from '../../../report/page/web/bus.js';
import { SEEDS, runSeeds } from '../challenges/judge.js';
import { Stopped } from '../engine.js';
import { seedSquares } from './screens.js';

/**
 * @typedef {import('./syllabus.js').Task} Task
 * @typedef {import('./syllabus.js').Goal} Goal
 */

/** @param {Task} task */
function hypothesisOf({ goals }) {
    /** @type {Record<string, any>} */
    const hypothesis = {};
    for (const { phase, within, expect } of goals) {
        hypothesis[phase] ??= phase === 'after' || (phase === 'during' && within) ? { within, hold: [] } : [];
        (hypothesis[phase].hold ?? hypothesis[phase]).push(expect);
    }
    return hypothesis;
}

/** Returns the scenario of a task, with its goals as the hypothesis. @param {Task} task @returns {import('./syllabus.js').Variant} */
export const variantOfTask = (task) => ({ scenario: task.scenario, set: { ...task.set, '/hypothesis': hypothesisOf(task) } });

/** Whether some controls have these settings. @param {import('../desk.js').Control[]} controls @param {Record<string, string>} labels by the name of the control */
export function isSetTo(controls, labels) {
    return controls.every(({ name, states, now }) => !(name in labels) || states[now]?.label === labels[name]);
}

/**
 * Whether a run meets a goal. The expectations of one phase are in the order of its goals.
 * @param {Task} task @param {Goal} goal @param {{ phase: string, holds: boolean }[]} expectations
 */
function isGoalMet({ goals }, goal, expectations) {
    const place = goals.filter(({ phase }) => phase === goal.phase).indexOf(goal);
    return expectations.filter(({ phase }) => phase === goal.phase)[place]?.holds === true;
}

/** Shows for each goal of a task on how many seeds a setting meets it. */
export class TaskJudge {
    /** @param {import('../engine.js').Engine} engine */
    constructor(engine) {
        this.engine = engine;
        this.element = element('div', { class: 'task-goals' });
    }

    /**
     * Runs a setting with each seed. Returns whether all of them meet all goals, or null if another judgement has replaced this one.
     * @param {Task} task @param {string} text the scenario
     */
    async judge(task, text) {
        /** For each seed that has run, the results of its expectations. @type {{ phase: string, holds: boolean }[][]} */
        const trials = [];
        const outcomesOf = (/** @type {Goal} */ goal) => trials.map((expectations) => isGoalMet(task, goal, expectations));
        const draw = () => this.element.replaceChildren(...task.goals.map((goal) => goalLine(goal.says, outcomesOf(goal))));
        this.element.setAttribute('aria-busy', 'true');
        draw();
        // A link may hold a scenario with another hypothesis.
        const judged = JSON.stringify({ ...JSON.parse(text), hypothesis: hypothesisOf(task) });
        try {
            await runSeeds(this.engine, task.scenario, judged, ({ expectations }) => (trials.push(expectations), draw()));
        } catch (error) {
            if (error instanceof Stopped) return null;
            this.element.replaceChildren(`The seeds cannot run. ${error}`);
        }
        this.element.setAttribute('aria-busy', 'false');
        return trials.length === SEEDS && task.goals.every((goal) => outcomesOf(goal).every(Boolean));
    }

    stop() {
        this.engine.stop();
    }
}

/** @param {string} says @param {boolean[]} outcomes of the seeds that have run */
function goalLine(says, outcomes) {
    const met = outcomes.filter(Boolean).length;
    const squares = seedSquares(Array.from({ length: SEEDS }, (_, seed) => (seed >= outcomes.length ? 'open' : outcomes[seed] ? 'holds' : 'refuted')));
    return element('div', { class: 'task-goal', 'data-met': met }, element('p', {}, element('b', {}, outcomes.length > 0 ? `${met} of ${outcomes.length}` : 'Testing'), `${outcomes.length > 0 ? '' : ' which'} seeds ${says}`), squares);
}
