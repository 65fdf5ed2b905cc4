// @ts-check
// The course as a sequence of screens, and the address of each screen.

import cap from '../../../course/cap.json';
import resilience from '../../../course/resilience.json';

/**
 * A bundled scenario with changed values by JSON Pointer. `label` names it in a comparison.
 * @typedef {{ scenario: string, set?: Record<string, any>, label?: string }} Variant
 *
 * A prediction. It is right if the first measure of the last side lies in `range`: a share from 0 to 1, a count, or
 * milliseconds; null is no limit. `right` is what the teacher's notes say, which a test compares with the run.
 * @typedef {{ says: string, range: [number, number | null], right?: boolean }} Choice
 *
 * A question with the run, the comparison or the sweep of `seeds` that answers it. `versus` inherits from `run`.
 * In a `tradeoff` neither side is the fix, so each shows its own numbers. Texts name settings as `{/json/pointer}`.
 * @typedef {{ ask: string, choices: Choice[], run: Variant, versus?: Partial<Variant>, seeds?: number, tradeoff?: boolean,
 *   measures: import('./measure.js').Measure[], explain: string }} Experiment
 *
 * Free play with some controls of a scenario.
 * @typedef {{ says: string, scenario: string, controls: string[], measures: import('./measure.js').Measure[] }} Play
 *
 * `aliases` are the names under which services appear. Names do not affect a run.
 * @typedef {{ number: number, title: string, minutes: number, about: string, aliases?: Record<string, string>,
 *   experiments: Experiment[], play: Play, discuss: string }} Lesson
 * @typedef {{ name: string, title: string, lessons: Lesson[] }} Half
 *
 * `index` is that of the experiment whose runs the screen shows.
 * @typedef {{ kind: 'intro' | 'predict' | 'result' | 'play' | 'discuss' | 'end', index: number }} Screen
 *
 * Where a learner is. `step` counts from 0, `half` is set if only that half is taught, and `picks` holds the
 * predictions in this lesson by experiment. `tried` is the packed scenario of a "Try it" screen on which something was changed.
 * @typedef {{ lesson: Lesson, step: number, half: Half | null, picks: (number | null)[], tried?: string }} Position
 */

export const HALVES = /** @type {Half[]} */ (/** @type {unknown} */ ([cap, resilience]));

export const LESSONS = HALVES.flatMap(({ lessons }) => lessons);

/** Returns the first screen of a lesson. @param {Lesson} lesson @param {Half | null} [half] @returns {Position} */
export const startOf = (lesson, half = null) => ({ lesson, step: 0, half, picks: [] });

/** Returns the place of a lesson in its half. Its `number` only identifies it, and is not in order. @param {Lesson} lesson */
export function placeOf(lesson) {
    const { title, lessons } = HALVES.find(({ lessons }) => lessons.includes(lesson)) ?? HALVES[0];
    return `${title} · ${lessons.indexOf(lesson) + 1} of ${lessons.length}`;
}

/** Returns the screens of the current lesson. The last lesson ends with the challenges. @param {Position} position @returns {Screen[]} */
export function screensOf({ lesson, half }) {
    const screen = (/** @type {Screen['kind']} */ kind, /** @type {number} */ index) => ({ kind, index });
    const isLast = lesson === (half?.lessons ?? LESSONS).at(-1);
    return [
        screen('intro', 0),
        ...lesson.experiments.flatMap((_, index) => [screen('predict', index), screen('result', index)]),
        screen('play', 0),
        screen('discuss', 0),
        ...(isLast ? [screen('end', lesson.experiments.length - 1)] : []),
    ];
}

/** Returns the next or the previous position, or null at either end. @param {Position} position @param {1 | -1} by @returns {Position | null} */
export function moved(position, by) {
    const step = position.step + by;
    if (screensOf(position)[step]) return { ...position, step, tried: '' };
    const lessons = position.half?.lessons ?? LESSONS;
    const lesson = lessons[lessons.indexOf(position.lesson) + by];
    if (!lesson) return null;
    const start = startOf(lesson, position.half);
    return by > 0 ? start : { ...start, step: screensOf(start).length - 1 };
}

/** Returns the sides of an experiment, each complete. @param {Experiment} experiment @returns {Variant[]} */
export function variantsOf({ run, versus }) {
    return versus ? [run, { ...run, ...versus, set: { ...run.set, ...versus.set } }] : [run];
}

/** Returns the first screen of the first lesson that uses a scenario. @param {string} name */
export function lessonWith(name) {
    const lesson = LESSONS.find(({ experiments }) => experiments.flatMap(variantsOf).some(({ scenario }) => scenario === name));
    return lesson ? startOf(lesson) : null;
}

/** Returns a position as parameters of the address, such as `lesson=7.3&half=resilience&picks=2`. @param {Position} position */
export function queryOf({ lesson, step, half, picks, tried }) {
    const picked = Array.from(picks, (pick) => pick ?? '-').join('');
    return `lesson=${lesson.number}.${step + 1}${half ? `&half=${half.name}` : ''}${picked ? `&picks=${picked}` : ''}${tried ? `&try=${tried}` : ''}`;
}

/** Returns the position in an address, or null if it names a lesson or a half that does not exist. @param {string} hash @returns {Position | null} */
export function positionIn(hash) {
    const query = new URLSearchParams(hash.replace(/^#/, ''));
    const half = HALVES.find(({ name }) => name === query.get('half')) ?? null;
    if (!query.has('lesson')) return query.has('half') && !half ? null : startOf((half?.lessons ?? LESSONS)[0], half);
    const [number, step] = (query.get('lesson') ?? '').split('.').map(Number);
    const lesson = LESSONS.find((lesson) => lesson.number === number);
    if (!lesson) return null;
    const start = startOf(lesson, half?.lessons.includes(lesson) ? half : null);
    const picks = [...(query.get('picks') ?? '')].map((pick, index) => (lesson.experiments[index]?.choices[Number(pick)] ? Number(pick) : null));
    return { ...start, step: screensOf(start)[step - 1] ? step - 1 : 0, picks: picks.slice(0, lesson.experiments.length), tried: query.get('try')?.replaceAll(/[^\w-]/g, '') };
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
    return text.replaceAll(/\{(.+?)\}/g, (_, inner) => {
        const [value, subtracted] = inner.split(' - ').map(setting);
        return String(subtracted === undefined ? value : value - subtracted).replace(/^(\d+)(m?s)$/, '$1\u00a0$2');
    });
}
