// @ts-check
// Building by hand: a picture of the system that the file describes. What is done to it changes the file, and the picture follows.

import { element, withCode } from '../../report/page/web/bus.js';
import { ADDED, BLANK, add } from './acts.js';
import { ChallengeBar } from './challenges/bar.js';
import { detailsOfCall, detailsOfPart } from './details.js';
import { deed } from './fields.js';
import { Hand } from './hand.js';
import { Schema } from './schema.js';
import { Sketch } from './sketch.js';

/** Does something to the system as it is then. @typedef {(deed: import('./hand.js').Deed) => void} Do */

/** @param {import('./desk.js').Desk} desk */
export function build(desk) {
    const hand = new Hand(desk);
    /** The operations that each kind of store answers. @type {Record<string, string[]>} */
    let answers = {};
    let chosen = '';
    /** What was chosen in the last picture. */
    let drawn = '';
    /** The parts of the last picture, so that new ones can be told, and whose they were. @type {Set<string>} */
    let known = new Set();
    let owner = '';
    const sketch = new Sketch(desk, choose, () => enter());
    const { paper } = sketch;
    const details = element('section', { class: 'chosen-part', 'aria-label': 'What is chosen' });
    const says = element('p', { class: 'says-of-build', role: 'status' });
    const tools = element('p', { class: 'deeds' }, 'Add ', ...ADDED.map((what) => deed(`add-${what}`, what, () => act((system) => add(system, what)))), element('span', { class: 'room' }), fresh(desk), deed('review', 'Goals and weaknesses', () => desk.tell('review')));
    const bar = new ChallengeBar(desk, hand);
    const place = element('div', { class: 'build' }, bar.element, element('div', { class: 'bench' }, tools, paper, sketch.controls, says), details);

    /** @type {Do} */
    const act = async (wanted) => {
        const next = await hand.do(wanted);
        await desk.applied();
        if (next) choose(next);
    };

    /** @param {string} at @param {string} [guard] the one that was pointed at */
    function choose(at, guard) {
        chosen = at;
        draw();
        const near = /** @type {const} */ ({ block: 'nearest', inline: 'nearest' });
        paper.querySelector('.chosen')?.scrollIntoView(near);
        if (guard) details.querySelector(`[data-guard="${CSS.escape(guard)}"]`)?.scrollIntoView(near);
        else details.scrollTop = 0;

        // On a narrow screen the form is below the picture.
        if (at && !guard && details.getBoundingClientRect().top >= paper.getBoundingClientRect().bottom) details.scrollIntoView(near);
    }

    /** From the picture to what can be done, for a hand on the keys. */
    const enter = () => /** @type {HTMLElement | null} */ (details.querySelector('select, input, button:enabled'))?.focus();

    /** And back; from the picture itself, nothing is chosen any more. @param {boolean} isInPicture */
    function leave(isInPicture) {
        const back = /** @type {SVGElement | null} */ (paper.querySelector('.chosen'));
        if (back && !isInPicture) back.focus();
        else choose('');
    }

    function draw() {
        const { system } = hand;
        if (place.hidden || !system) return;
        const focused = place.contains(document.activeElement) ? document.activeElement : null;
        const [key, at] = ['data-key', 'data-at'].map((name) => focused?.getAttribute(name));
        const folds = () => /** @type {NodeListOf<HTMLDetailsElement>} */ (details.querySelectorAll('details'));
        const folded = chosen === drawn ? [...folds()].map(({ open }) => open) : [];
        drawn = chosen;
        const part = system.parts.find((part) => part.at === chosen);
        const call = system.calls.find((call) => call.at === chosen && !part);
        const all = new Set(system.parts.map(({ at }) => at));
        if (owner !== desk.held.name) [owner, known] = [desk.held.name, all];
        sketch.draw(system, chosen, known);
        known = all;
        details.replaceChildren(...(part ? detailsOfPart(system, part, answers, act, bar.challenge) : call ? detailsOfCall(system, call, act, bar.challenge) : [hint()]).filter((child) => child instanceof Node));
        folds().forEach((fold, place) => (fold.open = folded[place] ?? fold.open));
        const again = key ? `[data-key="${CSS.escape(key)}"]` : at ? `[data-at="${CSS.escape(at)}"]` : null;
        // What had the focus may be gone.
        if (again) /** @type {HTMLElement} */ (place.querySelector(again) ?? paper).focus({ preventScroll: true });
    }

    function tell() {
        place.classList.toggle('unread', !hand.isRead);
        const unread = hand.isRead ? '' : 'The file cannot be read at the moment. This is the last system that it described.';
        const wrong = desk.failure || unread || (hand.isWrong ? hand.says : '');
        const { run } = desk;
        // What came of the changes; a question that came with the file stays open.
        const came = run && !run.question && !desk.isOutdated ? bar.outcomeOf(run) : null;
        says.replaceChildren(...(wrong ? [element('span', { class: 'wrong' }, ...withCode(wrong))] : [...withCode(hand.says && `${hand.says} `), came ? element('span', { class: `came ${came.verdict}` }, ...withCode(came.says)) : '']));
    }

    hand.addEventListener('system', () => {
        draw();
        tell();
    });
    // A new run changes only the picture: a form that is being filled in stays.
    desk.on(['page', 'text'], () => {
        if (place.hidden || !hand.system || sketch.isUpToDate) return;
        const at = paper.contains(document.activeElement) ? document.activeElement?.getAttribute('data-at') : null;
        sketch.draw(hand.system, chosen, known);
        if (at) /** @type {SVGElement | null} */ (paper.querySelector(`[data-at="${CSS.escape(at)}"]`))?.focus({ preventScroll: true });
    });
    hand.addEventListener('says', tell);
    desk.on(['text', 'page'], tell);
    place.addEventListener('shown', draw);
    place.addEventListener('keydown', (event) => {
        const at = event.target instanceof Element ? event.target.closest('[data-at]')?.getAttribute('data-at') : null;
        if (event.key === 'Escape' && chosen) leave(Boolean(at));
        else if (at && (event.key === 'Delete' || event.key === 'Backspace')) {
            choose(at);
            /** @type {HTMLElement | null} */ (details.querySelector('[data-key="remove"]'))?.click();
        } else return;
        event.preventDefault();
    });
    const know = (/** @type {import('./picker.js').Catalogue} */ catalogue) => {
        ({ answers } = catalogue);
        hand.know(new Schema(catalogue.schema));
    };
    return Object.assign(place, { know });
}

function hint() {
    return element('p', { class: 'quiet' }, 'Choose a service, its clients or an arrow. On arrows there are guards: what a call does when the other side is slow or gone.');
}

/** Starts from nothing. What was changed here would be gone, so it asks. @param {import('./desk.js').Desk} desk */
function fresh(desk) {
    const [plain, sure] = ['New', 'Leave the changes, start anew'];
    const button = deed('new', plain, () => {
        if (desk.isChanged && button.textContent === plain) {
            button.textContent = sure;
            return;
        }
        button.textContent = plain;
        void desk.open({ name: 'mine', seed: null, text: BLANK });
    }, 'An own system: one store and its clients');
    button.addEventListener('blur', () => (button.textContent = plain));
    return button;
}
