// @ts-check
// The Break panel: adds a fault at the instant that the page shows, and lists the faults of the file.

import { element } from '../../report/page/web/bus.js';
import { DEFAULT_LENGTH, LENGTHS, actionsOn, clockOf, fileIn, inSeconds, inject, nodesOf, startOfFault } from './faults.js';
import { faultInWords } from './faultwords.js';
import { splitRow } from './split.js';
import { relocated } from './system.js';

/** @param {string} label @param {() => void} [onchange] */
const select = (label, onchange = () => {}) => /** @type {HTMLSelectElement} */ (element('select', { 'aria-label': label, onchange }));

/** Replaces the options, and keeps the choice if it is still among them. @param {HTMLSelectElement} list @param {string[]} names @param {string} chosen */
function fill(list, names, chosen = list.value) {
    list.replaceChildren(...names.map((name) => element('option', { selected: name === chosen }, name)));
}

/** @param {import('./desk.js').Desk} desk */
export function touch(desk) {
    const [node, peer, length] = [select('What to break', offer), select('The other end of the link', offer), select('For how long')];
    fill(length, Object.keys(LENGTHS), DEFAULT_LENGTH);
    const [onNode, onLink] = [element('span', { class: 'choices' }), element('span', { class: 'choices' })];
    const when = element('output', { class: 'instant', 'aria-live': 'off' });
    const faults = element('ul', { class: 'touches', 'aria-label': 'Faults of the scenario', tabindex: -1 });
    const place = element(
        'div',
        { class: 'touch' },
        element('p', { class: 'line' }, 'At ', when, ' for ', length, ' break ', node, ' ', onNode),
        element('p', { class: 'line' }, 'or its link to ', peer, ' ', onLink),
        splitRow(desk, (action) => inject(desk, action, startOfFault(desk), length.value)),
        faults,
    );
    /** @type {(() => void)[]} */
    let ends = [];

    /** @param {HTMLElement} row @param {import('./faults.js').Target} target */
    function buttons(row, target) {
        const actions = actionsOn(desk, target);
        const key = JSON.stringify(actions);
        // A button that was just pressed keeps the focus.
        if (row.dataset.actions === key) return;
        row.dataset.actions = key;
        row.replaceChildren(...actions.map((action) => element('button', { title: action.says, 'data-touch': action.label, onclick: () => inject(desk, action, startOfFault(desk), length.value) }, action.label)));
    }

    function offer() {
        fill(peer, nodesOf(desk).map(({ name }) => name).filter((name) => name !== node.value));
        buttons(onNode, { nodes: [node.value] });
        buttons(onLink, { between: [[node.value], [peer.value]] });
    }

    function showTime() {
        if (!place.hidden) when.textContent = inSeconds(startOfFault(desk));
    }

    /** Follows the clock that is on the screen. */
    function followClock() {
        // The same listener is added only once.
        clockOf(desk)?.addEventListener('time', showTime);
        showTime();
    }

    /** Follows the selection of a new page. */
    function follow() {
        ends.forEach((end) => end());
        const { page } = desk;
        if (!page) return;
        const names = nodesOf(desk).map(({ name }) => name);
        const choose = () => {
            const chosen = desk.bus?.get('selection');
            const name = chosen?.kind === 'node' ? desk.run?.nodes[chosen.index]?.name : undefined;
            fill(node, names, name);
            offer();
        };
        ends = page.buses.map((bus) => bus.on('selection', choose));
        followClock();
        choose();
    }

    function list() {
        const file = fileIn(desk.held.text);
        const written = Array.isArray(file.faults) ? file.faults : [];

        // Rows that are right stay, so that a click on one is not lost.
        const listed = [...faults.children].map((item) => item.getAttribute('data-fault'));
        if (`[${listed}]` === JSON.stringify(written)) return;

        const row = (/** @type {any} */ fault, /** @type {number} */ index) => {
            const words = faultInWords(fault);
            const remove = () => {
                faults.focus({ preventScroll: true });
                item.remove();
                void desk.change(({ text }) => {
                    const at = relocated(`/faults/${index}`, file, fileIn(text));
                    return at ? [{ at }] : [];
                });
            };
            const item = element('li', { 'data-fault': JSON.stringify(fault) }, `${words} `, element('button', { class: 'tool', 'aria-label': `Remove: ${words}`, onclick: remove }, '✕'));
            return item;
        };
        faults.replaceChildren(...written.map(row));
    }

    desk.on(['page'], follow);
    desk.on(['text'], list);
    desk.on(['viewed'], followClock);
    place.addEventListener('shown', followClock);
    follow();
    list();
    return place;
}
