// @ts-check
// What a scenario offers to turn: choices, switches and sliders.

import { element } from '../../report/page/web/bus.js';

/** @typedef {import('./desk.js').Control} Control */

/** @param {import('./desk.js').Desk} desk @param {() => string[]} [only] the names of the controls to show; by default all */
export function controls(desk, only) {
    const place = element('div', { class: 'controls' });
    let shown = '';
    // A control shows the user's choice at once, even one that is refused or undone before the next drawing.
    place.addEventListener('change', () => (shown = ''));
    const draw = () => {
        if (!desk.currentReading && desk.reading) return;

        // What is held by a hand is not taken from it.
        const offered = desk.controls.filter(({ name }) => only?.().includes(name) ?? true);
        const now = JSON.stringify(offered);
        if (now === shown) return;
        shown = now;
        const focused = place.contains(document.activeElement) ? document.activeElement?.getAttribute('data-control') : null;
        place.replaceChildren(...(offered.length > 0 ? offered.map((control) => drawn(desk, control)) : [element('p', { class: 'quiet' }, 'This scenario names no controls. Break something, or change the file.')]));
        if (focused) /** @type {HTMLElement | null} */ (place.querySelector(`[data-control="${CSS.escape(focused)}"]`))?.focus();
    };
    desk.on(['text'], draw);
    draw();
    return place;
}

/** Marks a button at once, and until the run that it has started ends. @param {HTMLElement} button @param {Promise<unknown>} run */
async function showWaiting(button, run) {
    button.setAttribute('aria-busy', 'true');
    await run;
    button.removeAttribute('aria-busy');
}

/** @param {import('./desk.js').Desk} desk @param {Control} control */
function drawn(desk, control) {
    const { name, kind, states, now } = control;
    const set = (/** @type {number} */ state) => desk.setControls({ [name]: states[state].label });
    const key = (/** @type {number} */ state) => `${name}:${state}`;
    if (kind === 'switch') {
        const box = element('input', { type: 'checkbox', role: 'switch', checked: now === 1, 'data-control': key(0), onchange: (/** @type {Event} */ { target }) => set(Number(/** @type {HTMLInputElement} */ (target).checked)) });
        return element('label', { class: 'control' }, element('span', { class: 'name' }, name), box);
    }
    if (kind === 'choice') {
        const choice = (/** @type {import('./desk.js').Setting} */ { label }, /** @type {number} */ state) =>
            element('button', { 'aria-pressed': String(state === now), 'data-control': key(state), onclick: () => showWaiting(buttons[state], set(state)) }, label);
        /** @type {HTMLElement[]} */
        const buttons = states.map(choice);
        const onkeydown = (/** @type {KeyboardEvent} */ event) => {
            const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
            if (!step || event.altKey) return;
            event.preventDefault();
            event.stopPropagation();
            const next = buttons[buttons.findIndex((button) => button === event.target) + step];
            next?.focus();
            next?.click();
        };
        return element('div', { class: 'control', role: 'group', 'aria-label': name, onkeydown }, element('span', { class: 'name' }, name), element('span', { class: 'choices' }, ...buttons));
    }
    const value = element('output', {}, states[now]?.label ?? '');
    const slider = /** @type {HTMLInputElement} */ (
        element('input', { type: 'range', min: 0, max: states.length - 1, value: Math.max(now, 0), 'data-control': key(0), 'aria-label': name, 'aria-valuetext': states[now]?.label ?? '' })
    );
    slider.addEventListener('input', () => (value.textContent = states[Number(slider.value)].label));
    slider.addEventListener('change', () => set(Number(slider.value)));
    return element('label', { class: 'control' }, element('span', { class: 'name' }, name), slider, value);
}
