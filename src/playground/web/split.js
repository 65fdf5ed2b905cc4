// @ts-check
// The row of the Break panel that splits the system into two sides.

import { element } from '../../report/page/web/bus.js';
import { nodesOf } from './faults.js';

/**
 * Returns the row. A click moves a replica or a client to the other side.
 * @param {import('./desk.js').Desk} desk
 * @param {(action: import('./faults.js').Action) => void} add adds a fault
 */
export function splitRow(desk, add) {
    /** The names on the second side. @type {Set<string>} */
    const moved = new Set();
    const row = element('p', { class: 'line split' });

    /** @param {string} name */
    function move(name) {
        if (!moved.delete(name)) moved.add(name);
        draw();
        [...row.querySelectorAll('button')].find(({ dataset }) => dataset.move === name)?.focus();
    }

    /** @param {string[]} names @param {number} place */
    function side(names, place) {
        const buttons = names.map((name) => element('button', { class: 'tool', 'data-move': name, title: 'Move to the other side', onclick: () => move(name) }, name));
        return element('span', { class: 'split-side', role: 'group', 'aria-label': `Side ${place + 1}` }, ...(buttons.length > 0 ? buttons : ['click a name to move it here']));
    }

    function draw() {
        const names = nodesOf(desk).map(({ name }) => name);
        const groups = [false, true].map((isMoved) => names.filter((name) => moved.has(name) === isMoved));
        const action = { label: 'Split', says: 'Drops all messages between the two sides', kind: 'partition', settings: { groups } };
        const disabled = groups.some((group) => group.length === 0);
        row.replaceChildren('or into two sides', ...groups.map(side), element('button', { class: 'tool', title: action.says, disabled, onclick: () => add(action) }, action.label));
    }

    desk.on(['page'], draw);
    draw();
    return row;
}
