// @ts-check
// The form for the goals of a design. Each goal is an expectation under `always` in the file's hypothesis.

import { element } from '../../../report/page/web/bus.js';
import { fileIn } from '../faults.js';
import { entered, isBeingTyped } from '../fields.js';

/**
 * A goal with a `limit` has a field for that setting, which starts at `usual`. `fixed` has its other settings, each with the
 * spellings that mean the same. A review judges a goal that `isImplied` unless the file has a rule of that kind.
 * @typedef {{ kind: string, says: string, fixed: Record<string, any[]>, limit?: string, usual?: string, isImplied?: boolean }} GoalKind
 *
 * Changes the file. Its argument gets the scenario that the earlier actions have left.
 * @typedef {(changes: (held: import('../state.js').Held) => import('../desk.js').Change[]) => void} ChangeGoals
 */

const NONE = { at_most: [0, undefined] };

/** @type {GoalKind[]} */
const GOALS = [
    { kind: 'availability', says: 'Answer at least', fixed: {}, limit: 'at_least', usual: '99%' },
    {
        kind: 'latency',
        says: 'Answer 99% within',
        fixed: { quantile: ['99%', 0.99] },
        limit: 'at_most',
        usual: '500ms',
    },
    { kind: 'lost_writes', says: 'Lose no write', fixed: NONE, isImplied: true },
    { kind: 'stale_reads', says: 'No stale read', fixed: NONE },
];

/** Whether an expectation says exactly what a goal says. One that is about a single client does not. @param {GoalKind} goal @param {any} expectation */
function isStatedBy({ kind, fixed, limit }, expectation) {
    if (expectation === kind) return !limit;
    const settings = expectation[kind];
    if (!settings || Object.keys(expectation).length > 1) return false;

    const fields = [...Object.keys(settings), ...Object.keys(fixed)];
    return fields.every((field) => field === limit || fixed[field]?.includes(settings[field]));
}

/** @param {GoalKind} goal @param {string} typed the limit as the user wrote it */
function expectationOf({ kind, fixed, limit }, typed) {
    if (!limit) return kind;
    const settings = Object.fromEntries(Object.entries(fixed).map(([field, [value]]) => [field, value]));
    return { [kind]: { ...settings, [limit]: typed && Number.isFinite(Number(typed)) ? Number(typed) : typed } };
}

/** Whether every review judges a goal, because no expectation replaces it by a weaker one. @param {GoalKind} goal @param {Record<string, any>} hypothesis */
function isAlwaysJudged(goal, { always = [], during = [] }) {
    /** @type {any[]} */
    const expectations = [...always, ...(during.hold ?? during)];
    return Boolean(goal.isImplied) && expectations.every((it) => !it[goal.kind] || isStatedBy(goal, it));
}

/** @param {GoalKind} goal */
function impliedField({ kind, says }) {
    const box = element('input', { type: 'checkbox', checked: true, disabled: true, 'data-goal-field': kind });
    return element('div', {}, element('label', {}, box, `${says} (always)`));
}

/** Returns the change that states a goal in a text, or without an expectation takes it out. @param {string} text @param {GoalKind} goal @param {any} [expectation] */
function goalChange(text, goal, expectation) {
    const { hypothesis = {} } = fileIn(text);
    /** @type {any[]} */
    const always = Array.isArray(hypothesis?.always) ? hypothesis.always : [];
    const stated = always.findIndex((it) => it && isStatedBy(goal, it));
    const others = always.filter((_, place) => place !== stated);
    return { at: '/hypothesis', value: { ...hypothesis, always: expectation ? [...others, expectation] : others } };
}

/** @param {GoalKind} goal @param {any[]} always @param {ChangeGoals | null} change */
function goalField(goal, always, change) {
    const { kind, says, limit, usual } = goal;
    const stated = always.find((expectation) => isStatedBy(goal, expectation));

    const value = limit && (stated?.[kind][limit] ?? usual);
    const field = /** @type {HTMLInputElement} */ (
        element('input', { value, 'aria-label': says, 'data-goal-field': `${kind}-limit`, spellcheck: 'false' })
    );
    const set = (/** @type {boolean} */ isWanted) => {
        const expectation = isWanted ? expectationOf(goal, entered(field)) : undefined;
        change?.(({ text }) => [goalChange(text, goal, expectation)]);
    };
    field.addEventListener('change', () => set(true));

    const box = /** @type {HTMLInputElement} */ (
        element('input', { type: 'checkbox', checked: Boolean(stated), 'data-goal-field': kind })
    );
    box.addEventListener('change', () => set(box.checked));
    return element('div', {}, element('label', {}, box, says), limit && field);
}

/**
 * @param {Record<string, any>} hypothesis of a valid file
 * @param {ChangeGoals | null} change null if the goals are fixed
 */
export function goalsForm(hypothesis, change) {
    /** @type {any[]} */
    const always = hypothesis.always ?? [];
    const stated = GOALS.filter((goal) => always.some((expectation) => isStatedBy(goal, expectation)));
    const hasOthers =
        always.length > stated.length || ['before', 'during', 'after'].some((phase) => hypothesis[phase]);

    return element(
        'fieldset',
        { class: 'review-goals', disabled: !change },
        element('legend', {}, change ? 'Your goals' : 'The goals are fixed'),
        ...GOALS.map((goal) =>
            isAlwaysJudged(goal, hypothesis)
                ? impliedField(goal)
                : (change || stated.includes(goal)) && goalField(goal, always, change),
        ),
        hasOthers && element('p', { class: 'quiet' }, 'The file has further expectations, which stay as they are.'),
    );
}

/** Shows a form. The fields of a like one stay and get its values, so that neither a click nor a keystroke is lost. @param {HTMLElement} place @param {HTMLElement} form */
export function showGoals(place, form) {
    if (form.textContent !== place.textContent) {
        const focused = document.activeElement?.getAttribute('data-goal-field');
        place.replaceChildren(form);
        /** @type {HTMLElement | null} */ (place.querySelector(`[data-goal-field="${focused}"]`))?.focus();
        return;
    }

    const wanted = form.querySelectorAll('input');
    for (const [index, field] of place.querySelectorAll('input').entries()) {
        const { checked, value } = wanted[index];
        if (field.type === 'checkbox') field.checked = checked;
        else if (!isBeingTyped(field)) Object.assign(field, { value, defaultValue: value });
    }
}
