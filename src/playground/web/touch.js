// @ts-check
// Breaking something by hand while it plays: each touch is a fault of the file at that instant.

import { element } from '../../report/page/web/bus.js';
import { LENGTHS, act, cut, deeds, instant } from './deeds.js';

/** As many characters of a fault are shown. */
const MOST = 70;

/** A value of the file in words. @param {any} value @returns {string} */
function spoken(value) {
    if (Array.isArray(value)) return value.map(spoken).join(', ');
    if (typeof value !== 'object' || value === null) return String(value);
    return Object.entries(value).map(([key, value]) => `${key.replaceAll('_', ' ')} ${spoken(value)}`).join(' ');
}

/** @param {import('./desk.js').Desk} desk */
export function touch(desk) {
    const nodes = /** @type {HTMLSelectElement} */ (element('select', { 'aria-label': 'What to break', onchange: () => choose() }));
    const others = /** @type {HTMLSelectElement} */ (element('select', { 'aria-label': 'The other end of the link' }));
    const lengths = /** @type {HTMLSelectElement} */ (element('select', { 'aria-label': 'For how long' }, ...Object.keys(LENGTHS).map((length) => element('option', { selected: length === '2s' }, length))));
    const choices = element('span', { class: 'choices' });
    const when = element('output', { class: 'instant' });
    const done = element('ul', { class: 'touches' });
    const place = element(
        'div',
        { class: 'touch' },
        element('p', { class: 'line' }, 'At ', when, ' break ', nodes, ' for ', lengths, ': ', choices),
        element('p', { class: 'line' }, 'Cut the link to ', others, ' ', element('button', { class: 'tool', 'data-touch': 'link', onclick: () => cut(desk, lengths.value, [nodes.value, others.value]) }, 'Cut')),
        done,
    );
    /** @type {(() => void)[]} */
    let ends = [];
    /** The offers, and their targets. */
    let shown = '';

    function choose() {
        const { run } = desk;
        if (!run) return;
        const offered = deeds(desk, nodes.value);
        const now = [nodes.value, ...offered.map(({ label }) => label)].join();
        const button = (/** @type {import('./deeds.js').Deed} */ { label, says, fault }) =>
            element('button', { title: says, 'data-touch': label, onclick: () => act(desk, lengths.value, (times) => fault(nodes.value, times)) }, label);
        // A button that was just pressed keeps the focus.
        if (now !== shown) choices.replaceChildren(...offered.map(button));
        shown = now;
        const end = others.value;
        others.replaceChildren(...run.nodes.filter(({ name }) => name !== nodes.value).map(({ name }) => element('option', { selected: name === end }, name)));
    }

    /** Follows the selection and the play head of the page. */
    function follow() {
        ends.forEach((end) => end());
        const { run, bus } = desk;
        if (!run || !bus) return;
        const last = nodes.value;
        nodes.replaceChildren(...run.nodes.map(({ name }) => element('option', { selected: name === last }, name)));
        const select = () => {
            const chosen = bus.get('selection');
            if (chosen?.kind === 'node' && run.nodes[chosen.index]) nodes.value = run.nodes[chosen.index].name;
            choose();
        };
        const tell = () => (when.textContent = `${(instant(desk) / 1e9).toFixed(2)} s`);
        ends = [bus.on('selection', select), bus.on('playhead', tell), bus.on('window', tell)];
        tell();
        select();
    }

    /** The faults of the file, each to be taken out again. */
    function list() {
        /** @type {Record<string, any>[]} */
        let faults = [];
        try {
            faults = JSON.parse(desk.held.text).faults ?? [];
        } catch {
            // A file that is being written.
        }
        const row = (/** @type {Record<string, any>} */ fault, /** @type {number} */ index) => {
            const kind = Object.keys(fault).find((key) => key !== 'id' && key !== 'note') ?? '?';
            const { at, for: lasts, ...what } = fault[kind] ?? {};
            const words = `${kind.replaceAll('_', ' ')} ${spoken(Object.values(what))}`;
            const gone = element('button', { class: 'tool', 'aria-label': `Take out ${words}`, onclick: () => desk.change([{ at: `/faults/${index}` }]) }, '✕');
            return element('li', {}, `${typeof at === 'string' ? `At ${at}` : 'Triggered'}${typeof lasts === 'string' ? ` for ${lasts}` : ''}: ${words.length > MOST ? `${words.slice(0, MOST)}…` : words} `, gone);
        };
        done.replaceChildren(...faults.map(row));
    }

    desk.on(['page'], follow);
    desk.on(['text'], list);
    follow();
    list();
    return place;
}
