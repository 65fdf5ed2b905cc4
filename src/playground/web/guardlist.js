// @ts-check
// The guards of a call or an entry: each with its most important value, and those that could be added.

import { element } from '../../report/page/web/bus.js';
import { guardSign } from '../../report/page/web/picture/signs.js';
import { svg } from '../../report/page/web/plot.js';
import { addGuard, moveOut, removeGuard, set } from './acts.js';
import { turned } from './fields.js';
import { GUARDS, spoken } from './guards.js';

/** @typedef {import('./system.js').Guard} Guard */

/** @param {string} kind */
export const signOf = (kind) => svg('svg', { class: 'sign', width: 16, height: 16, viewBox: '0 0 16 16', 'aria-hidden': 'true' }, svg('path', { d: guardSign(kind) }));

/**
 * @param {Guard[]} guards
 * @param {string} guarded the place of the list
 * @param {string[]} kinds those that may be there
 * @param {import('./build.js').Do} act
 * @returns {HTMLElement[]}
 */
export function guardList(guards, guarded, kinds, act) {
    const missing = kinds.filter((kind) => !guards.some((guard) => guard.kind === kind));
    const rows = guards.map((guard, place) => row(guard, place, act));
    const offer = (/** @type {string} */ kind) =>
        element(
            'li',
            {},
            element('button', { class: 'offered', 'data-key': `add-${kind}`, title: `It ${GUARDS[kind].does}.`, onclick: () => act((system) => addGuard(system, guarded, kind)) }, signOf(kind), spoken(kind)),
        );
    return [
        ...(rows.length > 0 ? [element('ol', { class: 'guards', 'aria-label': 'Guards, the outermost first' }, ...rows)] : []),
        element('p', { class: 'caption' }, rows.length > 0 ? 'Add another guard' : 'Add a guard'),
        element('ul', { class: 'offers-of-guards' }, ...missing.map(offer)),
    ];
}

/** @param {Guard} guard @param {number} place @param {import('./build.js').Do} act */
function row(guard, place, act) {
    const { kind, at, settings } = guard;
    const { does, harms, main } = GUARDS[kind] ?? { does: '', harms: '', main: undefined };
    const own = `${at}/${kind}`;
    const key = `guard-${kind}`;
    const value =
        main === null
            ? turned({ field: '', sort: 'duration', usual: settings }, { key, label: 'after', value: settings, set: (next) => act((system, now) => set(system, now(own), '', next)) })
            : main && turned(main, { key, value: settings?.[main.field], set: (next) => act((system, now) => set(system, now(own), main.field, next)) });
    const name = spoken(kind);
    return element(
        'li',
        { 'data-guard': kind, title: does && `It ${does}; ${harms}.` },
        element(
            'div',
            { class: 'head' },
            signOf(kind),
            element('b', {}, name),
            value,
            element('button', { class: 'tool', 'data-key': `out-${kind}`, disabled: place === 0, 'aria-label': `Put ${name} outside of the guard before it`, title: 'Further out', onclick: () => act((system, now) => moveOut(system, { ...guard, at: now(at) })) }, '↑'),
            element('button', { class: 'tool', 'data-key': `remove-${kind}`, 'aria-label': `Take ${name} away`, title: 'Take away', onclick: () => act((system, now) => removeGuard(system, { ...guard, at: now(at) })) }, '✕'),
        ),
        does && element('p', {}, `It ${does}; ${harms}.`),
    );
}
