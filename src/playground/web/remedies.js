// @ts-check
// A search for remedies with its progress and its rows, as the panels "Why?" and "Review" show it.

import { element, withCode } from '../../report/page/web/bus.js';
import { challengeOf } from './challenges/list.js';
import { Stopped, Trapped } from './engine.js';
import { requestOf } from './state.js';

/**
 * The result of a search, as `search` in the JSON of `partita why`. If it has the text of a `design`, the edits refer to that.
 * `unreplicated` names a store that no setting repairs, because its kind has no replicas.
 * @typedef {{ pointer: string, value: any }} Edit
 * @typedef {{ change: string, edits: Edit[], design_edits?: Edit[], evidence_words: string }} Row
 * @typedef {Row & { confirmed: boolean, harm_words: string, price_words: string, hunt_words: string | null }} Remedy
 * @typedef {Row & { undecided: boolean, hunt?: object }} NearMiss
 * @typedef {{ remedies: Remedy[], closest: NearMiss[], runs: number, seeds_words: string, closing_words: string, design?: string, unreplicated?: string, panicked_runs?: number }} Search
 */

/**
 * Runs the search to its end. A panic ends the engine, so the search starts again without the trial that panicked.
 * @param {Pick<import('./engine.js').Engine, 'ask'>} engine
 * @param {import('./desk.js').Side} of
 * @param {(progress: { spent: number, search?: Search, runs?: number }) => void} tell
 */
export async function searchRemedies(engine, of, tell) {
    /** @type {number[]} */
    const panicked = [];
    for (;;) {
        let trial = -1;
        try {
            return await engine.ask({ why: { of, panicked } }, (progress) => {
                // The search for the repair of a weakness does not number its trials.
                trial = progress.trial ?? -1;
                if (trial >= (panicked.at(-1) ?? -1)) tell(progress);
            });
        } catch (error) {
            if (!(error instanceof Trapped) || trial < 0 || panicked.includes(trial)) throw error;
            panicked.push(trial);
        }
    }
}

export class Remedies {
    /**
     * @param {import('./engine.js').Engine} beside the search gets a twin of it, so the scenario can be changed meanwhile
     * @param {(changes: import('./desk.js').Change[], design: string | undefined, words: string) => void} apply
     * @param {() => void} start is called by the button that starts a search
     */
    constructor(beside, apply, start) {
        this.beside = beside;
        this.apply = apply;
        /** @type {import('./engine.js').Engine | null} */
        this.engine = null;
        /** The scenario that the rows are about. @type {import('./state.js').Held | null} */
        this.about = null;
        /** @type {Search | undefined} */
        this.found = undefined;

        const stop = element(
            'button',
            { class: 'tool', 'data-why': 'stop', onclick: () => this.engine?.stop() },
            'Stop the search',
        );
        this.bar = element('progress', { max: 1, 'aria-label': 'Share of the budget that is spent' });
        this.runs = element('span', { class: 'quiet' });
        this.working = element('p', { class: 'line', hidden: true }, this.bar, ' ', this.runs, ' ', stop);
        this.start = element('button', { class: 'tool', 'data-why': 'start', onclick: start }, 'Search for remedies');
        this.rows = element('ul', { class: 'remedies' });
        this.closing = element('p', { class: 'found', role: 'status' });
        this.element = element('div', {}, this.working, this.rows, this.closing, this.start);
    }

    clear() {
        this.engine?.stop();
        this.about = null;
        this.found = undefined;
        for (const part of [this.runs, this.rows, this.closing]) part.replaceChildren();
        this.working.hidden = true;
        this.start.hidden = false;
    }

    /** Searches and shows the result. Returns it too, unless another search has taken its place. @param {import('./state.js').Held} of */
    async search(of) {
        this.clear();
        this.about = of;
        this.working.hidden = false;
        this.start.hidden = true;
        this.bar.setAttribute('value', '0');
        this.engine ??= this.beside.twin();

        let failure = '';
        try {
            const reply = await searchRemedies(this.engine, requestOf(of), ({ spent, search, runs }) => {
                if (this.about !== of) return;
                this.bar.setAttribute('value', String(spent));
                this.runs.textContent = `${search?.runs ?? runs} runs`;
                this.draw(search);
            });
            if (this.about === of) this.draw(reply.search);
            if (!reply.search)
                failure = reply.problems?.[0].says ?? 'This run is not refuted, so it needs no remedy.';
        } catch (error) {
            if (this.about === of) this.start.hidden = false;
            if (!(error instanceof Stopped)) failure = String(error);
        }
        if (this.about !== of) return undefined;

        const { found } = this;
        const rules = challengeOf(of.name)
            ? ' The search knows neither the rules nor the prices of the challenge.'
            : '';
        const panics = found?.panicked_runs ? ` A panic ended ${found.panicked_runs} of its runs.` : '';
        this.working.hidden = true;
        const closing = failure || (found ? `${found.seeds_words} ${found.closing_words}${panics}${rules}` : '');
        this.closing.replaceChildren(...withCode(closing));
        return found;
    }

    /** @private @param {Search | undefined} search */
    draw(search) {
        this.found = search;
        if (!search) return;

        const closest = search.closest.map((near) =>
            this.row(
                'closest',
                near.undecided && !near.hunt ? 'Not confirmed' : 'Not enough',
                near,
                near.evidence_words,
            ),
        );
        const next = element('ul', {}, ...search.remedies.map((remedy) => this.remedyRow(remedy)), ...closest);
        // Unchanged rows stay, so that their buttons keep the focus.
        if (next.textContent !== this.rows.textContent) this.rows.replaceChildren(...next.childNodes);
    }

    /** @private @param {Remedy} remedy */
    remedyRow(remedy) {
        const facts = [remedy.evidence_words, remedy.hunt_words, `price: ${remedy.price_words}`]
            .filter(Boolean)
            .join('; ');
        if (remedy.harm_words) return this.row('trade-off', `Trade-off (${remedy.harm_words})`, remedy, facts);
        return remedy.confirmed
            ? this.row('confirmed', 'Remedy', remedy, facts)
            : this.row('unconfirmed', 'Not confirmed', remedy, facts);
    }

    /** @private @param {string} state @param {string} label @param {Row} row @param {string} facts */
    row(state, label, { change, edits, design_edits: ofDesign = edits }, facts) {
        const changes = ofDesign.map(({ pointer, value }) => ({ at: pointer, value }));
        const onclick = () => this.apply(changes, this.found?.design, change);
        const button = element(
            'button',
            { class: 'tool', 'data-why': 'apply', 'aria-label': `Apply: ${change}`, onclick },
            'Apply',
        );
        const words = element(
            'div',
            {},
            element('strong', {}, ...withCode(`${label}: `)),
            ...withCode(change),
            element('div', { class: 'quiet' }, ...withCode(facts)),
        );
        return element('li', { 'data-remedy': state }, button, words);
    }
}
