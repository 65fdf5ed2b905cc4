// @ts-check
// The Break menu: it opens beside a node or an edge of the picture, and offers the faults that can start there now.

import { element } from '../../report/page/web/bus.js';
import { DEFAULT_LENGTH, actionsOn, inSeconds, inject, startOfFault } from './faults.js';

/** The attributes by which an element of the picture is found again in the picture of the next run. */
const IDENTITIES = ['data-node', 'data-part', 'data-edge'];

/** The distance of the menu from what was clicked, and from the edge of the window, in pixels. */
const GAP = 10;

/** Names nodes briefly: several replicas by their service. @param {import('./desk.js').Desk} desk @param {string[]} names */
function title(desk, names) {
    return names.length === 1 ? names[0] : (desk.run?.nodes.find(({ name }) => name === names[0])?.service ?? names.join(', '));
}

/** Returns a selector for the elements that stand for the same node or edge. @param {Element} clicked */
function selectorOf(clicked) {
    const name = IDENTITIES.find((name) => clicked.hasAttribute(name));
    return name ? `[${name}="${CSS.escape(clicked.getAttribute(name) ?? '')}"][tabindex]` : null;
}

/** @param {Element | null | undefined} target */
const focus = (target) => /** @type {HTMLElement | null | undefined} */ (target)?.focus({ preventScroll: true });

/** Returns the menu, which listens to the `break` events of the desk's pictures. @param {import('./desk.js').Desk} desk */
export function menu(desk) {
    const place = element('div', { class: 'menu', role: 'dialog', 'aria-label': 'Break it', hidden: true });
    /** @type {Element | null} */
    let opener = null;

    function close() {
        place.hidden = true;
        focus(opener);
    }

    /** The new run replaces the picture, so the focus moves to the same place in the new one. @param {() => Promise<unknown>} change */
    async function run(change) {
        const selector = opener && selectorOf(opener);
        close();
        await change();
        if (!selector || document.activeElement !== document.body) return;
        // The new picture is laid out in the next frame.
        await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
        if (document.activeElement === document.body) focus([...desk.place.querySelectorAll(selector)].at(-1));
    }

    /** @param {string} name */
    function details(name) {
        const { page } = desk;
        const index = desk.run?.nodes.findIndex((node) => node.name === name) ?? -1;
        if (!page || page.shown >= page.runs.length || index < 0) return null;
        const show = () => {
            close();
            desk.bus?.set('selection', { kind: 'node', index });
            document.getElementById('diagram')?.scrollIntoView({ block: 'start' });
        };
        return element('button', { title: 'What it did, beside the space-time diagram', 'data-deed': 'Details', onclick: show }, 'Details');
    }

    desk.place.addEventListener('break', (event) => {
        const { at: wanted, ...target } = /** @type {CustomEvent} */ (event).detail;
        const actions = actionsOn(desk, target);
        if (actions.length === 0 || !(event.target instanceof Element)) return;
        event.preventDefault();
        opener = event.target;
        const at = startOfFault(desk, wanted);
        /** @type {string[][]} */
        const ends = target.between ?? [target.nodes];
        place.replaceChildren(
            element('p', {}, element('strong', {}, ends.map((names) => title(desk, names)).join(' ↔ ')), ` at ${inSeconds(at)}, for ${DEFAULT_LENGTH}`),
            ...actions.map((action) => element('button', { title: action.says, 'data-deed': action.label, onclick: () => run(() => inject(desk, action, at, DEFAULT_LENGTH)) }, action.label)),
            (target.nodes?.length === 1 && details(target.nodes[0])) || '',
        );
        place.hidden = false;
        const box = opener.getBoundingClientRect();
        const [x, y] = target.between ? [box.left + box.width / 2, box.top + box.height / 2] : [box.right, box.top];
        const within = (/** @type {number} */ wish, /** @type {number} */ room) => Math.max(GAP, Math.min(wish + GAP, room - GAP));
        place.style.left = `${window.scrollX + within(x, window.innerWidth - place.offsetWidth)}px`;
        place.style.top = `${window.scrollY + within(y, window.innerHeight - place.offsetHeight)}px`;
        focus(place.querySelector('button'));
    });
    place.addEventListener('keydown', (event) => {
        const items = [...place.querySelectorAll('button')];
        const step = { ArrowDown: 1, ArrowUp: -1, Tab: event.shiftKey ? -1 : 1 }[event.key];
        if (step) focus(items.at((items.findIndex((item) => item === document.activeElement) + step) % items.length));
        else if (event.key === 'Escape') close();
        else return;
        event.preventDefault();
    });
    document.addEventListener('pointerdown', (event) => {
        if (!(event.target instanceof Node && place.contains(event.target))) place.hidden = true;
    });
    desk.on(['page'], () => (place.hidden = true));
    return place;
}
