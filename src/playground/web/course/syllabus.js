// @ts-check
// The course as a sequence of screens, and the address of each screen.

import workshop from '../../../course/workshop.json';

/**
 * A scenario with changed values by JSON Pointer. `label` names it in a comparison.
 * @typedef {{ scenario: string, set?: Record<string, any>, label?: string }} Variant
 *
 * A prediction. It is right if the first measure of the last side lies in `range`: a share from 0 to 1, a count, or
 * milliseconds; null is no limit. `right` is what the teacher's notes say, which a test compares with the run.
 * @typedef {{ says: string, range: [number, number | null], right?: boolean }} Choice
 *
 * A question with the run, the comparison or the sweep of `seeds` that answers it. `versus` inherits from `run`.
 * In a `tradeoff` neither side is the fix, so each shows its own numbers. Texts name settings as `{/json/pointer}`.
 * If it is `narrated`, the result is followed by the narration of `run`, shrunk if need be.
 * @typedef {{ ask: string, choices: Choice[], run: Variant, versus?: Partial<Variant>, seeds?: number, tradeoff?: boolean, narrated?: boolean,
 *   measures: import('./measure.js').Measure[], explain: string }} Experiment
 *
 * An expectation of a scenario file that a task has to meet. `says` continues "20 of 20 seeds"; `within` is for the phases `during` and `after`.
 * @typedef {{ says: string, phase: string, within?: string, expect: any }} Goal
 *
 * A problem to solve with some controls of a scenario. `solution` and `wrong` have a label by the name of a control, and `found` is the
 * closing sentence. If the task is `impossible`, `solution` is the closest attempt.
 * @typedef {Variant & { says: string, controls: string[], measures: import('./measure.js').Measure[], goals: Goal[], impossible?: boolean,
 *   solution: Record<string, string>, wrong: Record<string, string>, found: string }} Task
 *
 * `aliases` are the names under which services appear. Names do not affect a run. `words` are the definitions of its terms.
 * @typedef {{ number: number, title: string, minutes: number, about: string, aliases?: Record<string, string>,
 *   sandboxes?: import('../sandbox/sandbox.js').SandboxTask[], experiments: Experiment[], task?: Task, discuss?: string, words?: Record<string, string> }} Lesson
 *
 * Some lessons that are taught together, perhaps with a challenge at the end.
 * @typedef {{ name: string, title: string, lessons: Lesson[], minutes: number, challenge?: string }} Route
 *
 * `index` is that of the experiment whose runs the screen shows.
 * @typedef {{ kind: 'intro' | 'predict' | 'result' | 'task' | 'discuss' | 'end', index: number }} Screen
 *
 * Where a learner is. `step` counts the screens from 0. `part` is 0 for the screen itself; after a result it counts the steps of the
 * narration, after an introduction the tasks in the sandbox, and 1 is the solution of a task. With `showsAll`, a narration has all its
 * steps and not only the deciding ones. `route` is null in the whole course, and `picks` holds the predictions in this lesson by
 * experiment. `tried` is the packed scenario of a task in which something was changed, or the packed actions of a sandbox.
 * @typedef {{ lesson: Lesson, step: number, part: number, route: Route | null, picks: (number | null)[], tried?: string, showsAll?: boolean }} Position
 */

/** Our own course. `src/course/format.rs` describes the fields. @type {any} */
export const WORKSHOP = workshop;

/** The course that is open. @type {{ title: string, scenarios?: Record<string, object>, sandbox?: import('../sandbox/sandbox.js').SandboxTask, lessons: Lesson[], routes?: any[] }} */
export let COURSE;

/** @type {Lesson[]} */
export let LESSONS;

/** @type {Route[]} */
export let ROUTES;

/** Opens a course that the engine has checked. @param {typeof COURSE} course */
export function useCourse(course) {
    COURSE = course;
    LESSONS = course.lessons;
    ROUTES = (course.routes ?? []).map(({ name, title, lessons: numbers, discussion = 0, challenge }) => {
        /** @type {Lesson[]} */
        const lessons = numbers.map((/** @type {number} */ wanted) => LESSONS.find(({ number }) => number === wanted));
        const minutes = lessons.reduce((sum, { minutes }) => sum + minutes, discussion + (challenge?.minutes ?? 0));
        return { name, title, lessons, minutes, challenge: challenge?.name };
    });
}

/** Returns the first screen of a lesson. @param {Lesson} lesson @param {Route | null} [route] @returns {Position} */
export const startOf = (lesson, route = null) => ({ lesson, step: 0, part: 0, route, picks: [] });

/** Whether a challenge follows the last lesson: that of the route, or outside a route any, if the course uses challenges. @param {Position} position */
export const endsWithChallenge = ({ route }) => (route ? [route] : ROUTES).some(({ challenge }) => challenge);

/** @param {Route} route */
export const routeSummary = ({ lessons, challenge, minutes }) => `${lessons.length} lesson${lessons.length > 1 ? 's' : ''}${challenge ? ' and a challenge' : ''} · ${minutes} min`;

/** @param {Lesson} lesson */
export const sandboxCount = (lesson) => lesson.sandboxes?.length ?? 0;

/** Returns the number that a learner sees: the place of the lesson on the route, or else its own number. @param {Position} position */
export const shownNumber = ({ lesson, route }) => (route ? route.lessons.indexOf(lesson) + 1 : lesson.number);

/** Returns the screens of the current lesson. The last lesson has a closing screen. @param {Position} position @returns {Screen[]} */
export function screensOf({ lesson, route }) {
    const screen = (/** @type {Screen['kind']} */ kind, /** @type {number} */ index) => ({ kind, index });
    const isLast = lesson === (route?.lessons ?? LESSONS).at(-1);
    return [
        screen('intro', 0),
        ...lesson.experiments.flatMap((_, index) => [screen('predict', index), screen('result', index)]),
        ...(lesson.task ? [screen('task', 0)] : []),
        ...(lesson.discuss ? [screen('discuss', 0)] : []),
        ...(isLast ? [screen('end', lesson.experiments.length - 1)] : []),
    ];
}

/** Returns the next or the previous position, or null at either end. @param {Position} position @param {1 | -1} by @returns {Position | null} */
export function moved(position, by) {
    const step = position.step + by;
    const part = step === 0 ? sandboxCount(position.lesson) : 0;
    if (screensOf(position)[step]) return { ...position, step, part, tried: '', showsAll: false };
    const lessons = position.route?.lessons ?? LESSONS;
    const lesson = lessons[lessons.indexOf(position.lesson) + by];
    if (!lesson) return null;
    const start = startOf(lesson, position.route);
    return by > 0 ? start : { ...start, step: screensOf(start).length - 1 };
}

/** Returns the sides of an experiment, each complete. @param {Experiment} experiment @returns {Variant[]} */
export function variantsOf({ run, versus }) {
    return versus ? [run, { ...run, label: '', ...versus, set: { ...run.set, ...versus.set } }] : [run];
}

/** Returns the first screen of the first lesson that uses a scenario. @param {string} name */
export function lessonWith(name) {
    const lesson = LESSONS.find(({ experiments }) => experiments.flatMap(variantsOf).some(({ scenario }) => scenario === name));
    return lesson ? startOf(lesson) : null;
}

/** Returns a position as parameters of the address, such as `lesson=7.3&route=resilience&picks=2`. @param {Position} position */
export function queryOf({ lesson, step, part, route, picks, tried, showsAll }) {
    const picked = Array.from(picks, (pick) => pick ?? '-').join('');
    return `lesson=${lesson.number}.${step + 1}${route ? `&route=${route.name}` : ''}${part ? `&part=${part}` : ''}${part && showsAll ? '&steps=all' : ''}${picked ? `&picks=${picked}` : ''}${tried ? `&try=${tried}` : ''}`;
}

/** Returns the position in an address, or null if it names a lesson or a route that does not exist. @param {string} hash @returns {Position | null} */
export function positionIn(hash) {
    const query = new URLSearchParams(hash.replace(/^#/, ''));
    // Links of earlier releases say `half`.
    const routeName = query.get('route') ?? query.get('half');
    const route = ROUTES.find(({ name }) => name === routeName) ?? null;
    if (!query.has('lesson')) return routeName !== null && !route ? null : startOf((route?.lessons ?? LESSONS)[0], route);
    const [number, step] = (query.get('lesson') ?? '').split('.').map(Number);
    const lesson = LESSONS.find((lesson) => lesson.number === number);
    if (!lesson) return null;
    const start = startOf(lesson, route?.lessons.includes(lesson) ? route : null);
    const picks = [...(query.get('picks') ?? '')].map((pick, index) => (lesson.experiments[index]?.choices[Number(pick)] ? Number(pick) : null));
    const { kind, index = 0 } = screensOf(start)[step - 1] ?? {};
    const mostParts = kind === 'task' ? 1 : kind === 'intro' ? sandboxCount(lesson) : kind === 'result' && lesson.experiments[index].narrated ? Infinity : 0;
    const part = Math.max(0, Math.min(parseInt(query.get('part') ?? '') || 0, mostParts));
    return { ...start, step: kind ? step - 1 : 0, part, showsAll: query.get('steps') === 'all', picks: picks.slice(0, lesson.experiments.length), tried: query.get('try')?.replaceAll(/[^\w-]/g, '') };
}

/**
 * Replaces each `{/json/pointer}` with that setting of a scenario, and `{/a - /b}` with the difference of two.
 * A list reads as its length.
 * @param {string} text
 * @param {any} file
 */
export function withSettings(text, file) {
    const setting = (/** @type {string} */ pointer) => {
        const value = pointer.split('/').slice(1).reduce((part, key) => part?.[key], file);
        return Array.isArray(value) ? value.length : value;
    };
    return text.replaceAll(/\{(\/.*?)\}/g, (_, inner) => {
        const [value, subtracted] = inner.split(' - ').map(setting);
        return String(subtracted === undefined ? value : value - subtracted).replace(/^(\d+)(m?s)$/, '$1\u00a0$2');
    });
}
