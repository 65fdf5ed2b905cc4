// @ts-check
// The controls of a form.

import { element } from '../../report/page/web/bus.js';
import { deed, turned } from './fields.js';
import { spoken } from './guards.js';

/**
 * @typedef {import('./form.js').Row} Row
 * @typedef {import('./form.js').Option} Option
 * @typedef {import('./desk.js').Change} Change
 */

/**
 * Draws the rows within the root of a form. The key of each control is its path from that root, after the prefix.
 * @param {Row} root
 * @param {import('./build.js').Do} act
 * @param {string} [prefix]
 */
export function formView(root, act, prefix = '') {
    const apply = (/** @type {Change[]} */ changes) => act((_, now) => ({ changes: changes.map((change) => ({ ...change, at: now(change.at) })) }));
    const keyOf = (/** @type {Row} */ { at }) => prefix + at.slice(root.at.length + 1);

    /** @param {Row} row @returns {HTMLElement} */
    function body(row) {
        const key = keyOf(row);
        const { offers, addEntry, isList } = row;
        const more = offers.length > 0 && select(`${key}:more`, isList ? 'Add to the list' : 'More settings', [{ label: isList ? 'Add …' : 'More settings …', changes: [] }, ...offers], 0);
        if (more) more.classList.add('more');
        return element('div', { class: row === root ? 'settings' : 'settings within' }, ...row.rows.flatMap(drawn), more, addEntry && nameInput(`${key}:entry`, (name) => apply(addEntry(name))));
    }

    /** @param {Row} row @returns {HTMLElement[]} */
    function drawn(row) {
        const { options, chosen, toggle, scalar, removal, moveUp, meaning } = row;
        const [key, label] = [keyOf(row), spoken(row.label)];
        const line = scalar
            ? turned(scalar.field, { key, label, meaning, value: scalar.value, set: (value) => apply(scalar.write(value ?? undefined)) })
            : element(toggle && !removal ? 'label' : 'div', { class: 'turned', title: meaning }, element('span', { class: 'name' }, label));
        if (options.length > 0) line.firstChild?.after(select(scalar ? `${key}:form` : key, label, options, chosen));
        if (toggle) line.append(element('input', { type: 'checkbox', role: 'switch', checked: toggle.isOn, 'aria-label': label, 'data-key': key, onchange: () => apply(toggle.changes) }));
        if (moveUp) line.append(deed(`${key}:up`, '↑', () => apply(moveUp), `Move ${label} up`));
        if (removal) line.append(deed(`${key}:remove`, '✕', () => apply(removal), `Remove ${label}`));
        return row.rows.length + row.offers.length > 0 || row.addEntry ? [line, body(row)] : [line];
    }

    /** @param {string} key @param {string} label @param {Option[]} options @param {number} chosen */
    function select(key, label, options, chosen) {
        const items = options.map(({ label, meaning }, index) => element('option', { value: label, selected: index === chosen, title: meaning }, spoken(label)));
        const list = /** @type {HTMLSelectElement} */ (element('select', { 'aria-label': label, 'data-key': key }, ...items));
        list.addEventListener('change', () => {
            const { changes } = options[list.selectedIndex];
            // The file decides what is shown, and it may refuse the change.
            list.selectedIndex = chosen;
            if (changes.length > 0) apply(changes);
        });
        return list;
    }

    return body(root);
}

/** A field in which a new name is typed. @param {string} key @param {(name: string) => void} add @param {string} [label] */
export function nameInput(key, add, label = 'Add a name …') {
    const input = /** @type {HTMLInputElement} */ (element('input', { class: 'new-name', placeholder: label, 'aria-label': label, 'data-key': key, pattern: '[^\\/~]+', spellcheck: 'false', autocomplete: 'off' }));
    input.addEventListener('change', () => {
        const name = input.value.trim();
        if (name && input.reportValidity()) add(name);
    });
    return input;
}
