// @ts-check
// The panel "Why?": searches for remedies of a refuted run or of a hunt's failure, and applies one to the design.

import { element } from '../../report/page/web/bus.js';
import { challengeOf } from './challenges/list.js';
import { isOver } from './challenges/wins.js';
import { Stopped, Trapped } from './engine.js';

/**
 * The result of a search, as `search` in the JSON of `partita why`. If it has the text of a `design`, the edits refer to that.
 * @typedef {{ change: string, edits: { pointer: string, value: any }[], evidence_words: string }} Row
 * @typedef {Row & { confirmed: boolean, harm_words: string, price_words: string, hunt_words: string | null }} Remedy
 * @typedef {Row & { undecided: boolean, hunt?: object }} NearMiss
 * @typedef {{ remedies: Remedy[], closest: NearMiss[], runs: number, seeds_words: string, closing_words: string, design?: string }} Search
 */

/**
 * Runs the search to its end. A panic ends the engine, so the search starts again without the trial that panicked.
 * @param {Pick<import('./engine.js').Engine, 'ask'>} engine
 * @param {import('./desk.js').Held} of
 * @param {(progress: { spent: number, search: Search }) => void} tell
 */
export async function searchRemedies(engine, of, tell) {
    /** @type {number[]} */
    const panicked = [];
    for (;;) {
        let trial = -1;
        try {
            return await engine.ask({ why: { of, panicked } }, (progress) => {
                trial = progress.trial;
                if (trial >= (panicked.at(-1) ?? 0)) tell(progress);
            });
        } catch (error) {
            if (!(error instanceof Trapped) || trial < 0 || panicked.includes(trial)) throw error;
            panicked.push(trial);
        }
    }
}

/** @param {import('./desk.js').Desk} desk */
export function why(desk) {
    /** It works beside the desk's engine, so the scenario can be changed meanwhile. @type {import('./engine.js').Engine | null} */
    let engine = null;
    /** The scenario that the results are about. @type {import('./desk.js').Held | null} */
    let about = null;
    const bar = /** @type {HTMLProgressElement} */ (element('progress', { max: 1, 'aria-label': 'Share of the budget that is spent' }));
    const runs = element('span', { class: 'quiet' });
    const working = element('p', { class: 'line', hidden: true }, bar, ' ', runs, ' ', element('button', { class: 'tool', 'data-why': 'stop', onclick: () => engine?.stop() }, 'Stop the search'));
    const again = element('button', { class: 'tool', 'data-why': 'start', onclick: () => void start() }, 'Search for remedies');
    const cause = element('p', { class: 'found' });
    const rows = element('ul', { class: 'remedies' });
    const closing = element('p', { class: 'found', role: 'status' });
    const place = element('div', { class: 'why' }, cause, working, rows, closing, again);
    /** The design that the search changes, if it is about a kept failure. @type {string | undefined} */
    let design;
    const subject = () => desk.foundFailure ?? desk.held;
    const isCurrent = () => about?.name === subject().name && about.text === subject().text && about.seed === subject().seed;

    /** @param {Row['edits']} edits */
    function apply(edits) {
        const changes = edits.map(({ pointer, value }) => ({ at: pointer, value }));
        void (design && !desk.foundFailure ? desk.changeDesign(design, changes) : desk.change(changes));
    }

    /** @param {string} state @param {string} label @param {Row} row @param {string} facts */
    function rowOf(state, label, { change, edits }, facts) {
        const button = element('button', { class: 'tool', 'data-why': 'apply', 'aria-label': `Apply: ${change}`, onclick: () => apply(edits) }, 'Apply');
        return element('li', { 'data-remedy': state }, button, element('div', {}, element('strong', {}, `${label}: `), change, element('div', { class: 'quiet' }, facts)));
    }

    /** @param {Remedy} remedy */
    function ofRemedy(remedy) {
        const facts = [remedy.evidence_words, remedy.hunt_words, `price: ${remedy.price_words}`].filter(Boolean).join('; ');
        if (remedy.harm_words) return rowOf('trade-off', `Trade-off (${remedy.harm_words})`, remedy, facts);
        return remedy.confirmed ? rowOf('confirmed', 'Remedy', remedy, facts) : rowOf('unconfirmed', 'Not confirmed', remedy, facts);
    }

    /** @param {NearMiss} near */
    function ofNearMiss(near) {
        return rowOf('closest', near.undecided && !near.hunt ? 'Not confirmed' : 'Not enough', near, near.evidence_words);
    }

    /** @param {Search} search */
    function drawRows(search) {
        const { remedies, closest } = search;
        design = search.design;
        const next = element('ul', {}, ...remedies.map(ofRemedy), ...closest.map(ofNearMiss));
        // Unchanged rows stay, so that their buttons keep the focus.
        if (next.textContent !== rows.textContent) rows.replaceChildren(...next.childNodes);
    }

    function clear() {
        engine?.stop();
        about = null;
        [cause, rows, closing].forEach((part) => part.replaceChildren());
        [working.hidden, again.hidden] = [true, false];
    }

    async function start() {
        clear();
        const of = (about = { ...subject() });
        const isShown = !desk.foundFailure || desk.before === desk.foundFailure;
        const run = isShown ? desk.page?.runs.at(desk.foundFailure ? 0 : -1) : undefined;
        cause.textContent = run?.checks.find(({ verdict }) => verdict.name === 'refuted')?.mainCause.join(' ') ?? '';
        [working.hidden, again.hidden, bar.value, runs.textContent] = [false, true, 0, ''];
        /** @type {Search | undefined} */
        let search;
        let failure = '';
        try {
            const reply = await searchRemedies((engine ??= desk.engine.twin()), of, (progress) => {
                if (about !== of) return;
                search = progress.search;
                [bar.value, runs.textContent] = [progress.spent, `${search.runs} runs`];
                drawRows(search);
            });
            [search, failure] = [reply.search, reply.problems?.[0].says ?? ''];
        } catch (error) {
            if (about === of) again.hidden = false;
            if (!(error instanceof Stopped)) failure = String(error);
        }
        if (about !== of) return;
        working.hidden = true;
        if (search) drawRows(search);
        const rules = challengeOf(of.name) ? ' The search knows neither the rules nor the prices of the challenge.' : '';
        closing.textContent = failure || (search ? `${search.seeds_words} ${search.closing_words}${rules}` : '');
    }

    desk.on(['text', 'hidden'], () => about && !(isCurrent() && desk.isShown) && clear());
    place.addEventListener('shown', () => isCurrent() || void start());
    const isOffered = () => desk.page !== null && (desk.verdict === 'refuted' || desk.foundFailure !== null) && desk.problems.length === 0 && (!challengeOf(desk.held.name) || isOver(desk.held.name));
    return Object.assign(place, { isOffered });
}
