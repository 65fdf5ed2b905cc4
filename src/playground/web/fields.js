// @ts-check
// Fields of a panel: a value between a smaller and a larger one, a choice, a switch.

import { element } from '../../report/page/web/bus.js';
import { spoken } from './guards.js';
import { stepped, typed } from './values.js';

/** @typedef {import('./values.js').Field} Field */

/**
 * A setting that can be turned.
 * @param {Field} field
 * @param {{ key: string, label?: string, value: any, meaning?: string, set: (value: any) => void }} options `key` tells it apart; a value of null takes the setting out
 */
export function turned(field, { key, label = spoken(field.field), value, meaning, set }) {
    let now = value === undefined ? field.usual : value;
    const name = element('span', { class: 'name' }, label);
    if (field.sort === 'switch') {
        const box = element('input', { type: 'checkbox', role: 'switch', checked: now === true, 'data-key': key, onchange: () => set(now !== true) });
        return element('label', { class: 'turned', title: meaning }, name, box);
    }
    if (field.sort === 'choice') return element('label', { class: 'turned', title: meaning }, name, chosen(field.of ?? [], { key, label, now, set }));
    const input = /** @type {HTMLInputElement} */ (element('input', { value: now ?? '', placeholder: 'not set', 'aria-label': label, 'data-key': key, spellcheck: 'false', autocomplete: 'off' }));
    input.addEventListener('change', () => {
        const text = input.value.trim();
        if (text || field.usual === null) set(text ? typed(field, text) : null);
        else input.value = String(now);
    });
    const step = (/** @type {boolean} */ isUp) => {
        const act = () => {
            // The next click may come before the picture does.
            now = stepped(field, now, isUp);
            input.value = String(now);
            set(now);
        };
        return element('button', { 'aria-label': `${isUp ? 'More' : 'Less'}: ${label}`, 'data-key': `${key}${isUp ? '+' : '-'}`, disabled: stepped(field, now, isUp) === now, onclick: act }, isUp ? '+' : '−');
    };
    return element('div', { class: 'turned', role: 'group', 'aria-label': label, title: meaning }, name, element('span', { class: `stepper ${field.sort}` }, ...(field.sort === 'text' ? [input] : [step(false), input, step(true)])));
}

/** @param {any[]} of @param {{ key: string, label: string, now: any, set: (value: any) => void }} options */
function chosen(of, { key, label, now, set }) {
    const told = (/** @type {any} */ value) => (typeof value === 'object' && value ? Object.entries(value).map(([name, inner]) => `${spoken(name)} ${typeof inner === 'object' ? '' : inner}`).join(' ') : spoken(String(value)));
    const same = (/** @type {any} */ a, /** @type {any} */ b) => JSON.stringify(a) === JSON.stringify(b);
    const all = of.some((value) => same(value, now)) ? of : [now, ...of];
    const select = /** @type {HTMLSelectElement} */ (element('select', { 'aria-label': label, 'data-key': key, onchange: () => set(all[select.selectedIndex]) }, ...all.map((value) => element('option', { selected: same(value, now) }, told(value)))));
    return select;
}

/** A list of names that does something with the one that is picked. @param {string} key @param {string} label @param {string[]} names @param {(name: string) => void} act */
export function picked(key, label, names, act) {
    const select = /** @type {HTMLSelectElement} */ (element('select', { 'aria-label': label, 'data-key': key, onchange: () => select.value && act(select.value) }, element('option', { value: '' }, label), ...names.map((name) => element('option', {}, name))));
    return select;
}

/** @param {string} key @param {string} label @param {() => void} act @param {string} [title] */
export const deed = (key, label, act, title) => element('button', { class: 'tool', 'data-key': key, title, onclick: act }, label);

/** Whether the user is typing a value into a field within some element, and has not entered it yet. A drawing would erase it. @param {Element} place */
export function isBeingTyped(place) {
    const field = document.activeElement;
    return field instanceof HTMLInputElement && field.type === 'text' && place.contains(field) && field.value !== field.defaultValue;
}

/** Returns the value of a field that the user has entered, which ends `isBeingTyped`. @param {HTMLInputElement} field */
export function entered(field) {
    field.defaultValue = field.value;
    return field.value.trim();
}
