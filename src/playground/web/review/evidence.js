// @ts-check
// The right side of the Review panel: the run of a finding or an experiment, a fault before and after a change, or the answers.

import { element, withCode } from '../../../report/page/web/bus.js';
import { readDocument } from '../../../report/page/web/model.js';
import { Stage } from '../course/stage.js';
import { Stopped } from '../engine.js';
import { fileIn } from '../faults.js';
import { Remedies } from '../remedies.js';
import { pagePart, paragraph } from './result.js';

/**
 * @typedef {import('./result.js').Finding} Finding
 * @typedef {import('../../../report/page/web/model.js').Run} Run
 */

/** Says whether a design has met the goals of an experiment. @param {Run} run @param {number} side */
function sideCaption({ verdict }, side) {
    const result = verdict.name === 'holds' ? '✓ survives' : verdict.name === 'refuted' ? '✕ fails' : 'undecided';
    return element(
        'figcaption',
        { 'data-verdict': verdict.name },
        element('strong', {}, `${side === 0 ? 'Before' : 'After'}: ${result}`),
    );
}

export class Evidence {
    /** @param {import('../desk.js').Desk} desk @param {(changes: import('../desk.js').Change[], words: string) => void} change applies a remedy */
    constructor(desk, change) {
        this.desk = desk;
        this.change = change;
        /** It runs the scenario of a finding, so the design stays on the desk. @type {import('../engine.js').Engine | null} */
        this.engine = null;
        /** The finding that is shown. @type {Finding | null} */
        this.finding = null;
        /** The scenario that plays. Of two, it is the one after the change. @type {import('../state.js').Held | null} */
        this.played = null;
        this.stage = new Stage();
        this.remedies = new Remedies(
            desk.engine,
            (changes, _, words) => this.apply(changes, words),
            () => void this.searchRemedies(),
        );
        this.element = element('div', { class: 'review-evidence' });

        // A click in this picture must not add a fault to the design.
        this.element.addEventListener('break', (event) => event.stopPropagation());
    }

    /** Replaces what is shown. @param {...(Node | string)} parts */
    show(...parts) {
        this.engine?.stop();
        this.finding = null;
        this.remedies.clear();
        this.stage.clear();
        this.element.replaceChildren(...parts);
        this.setPlayed(null);
    }

    /** @private @param {string | null} text */
    setPlayed(text) {
        this.played = text === null ? null : { ...this.sideOf(text), seed: '' };
        this.desk.tell('viewed');
    }

    /** @param {import('./result.js').Review} review */
    showAnswers({ answers_html: answers, findings, remarks }) {
        const notes = findings
            .filter(({ level }) => level === 'note')
            .map(({ description }) => `Note: ${description}`);
        this.show(pagePart(answers), ...[...notes, ...remarks].map(paragraph));
    }

    /** @param {import('./result.js').Experiment} experiment @param {Finding} [finding] one that another experiment has shown first */
    showExperiment({ description, hunt, cell }, finding) {
        const outcome = finding ? `This fault triggers \`${finding.id}\` too.` : cell.outcome;
        this.show(
            element('h3', {}, `If ${description}: ${cell.grade}`),
            paragraph(hunt ? `${outcome} The picture shows one run of this kind.` : outcome),
            this.stage.element,
        );
        if (cell.scenario) this.playScenario(cell.scenario, false);
    }

    /** @param {Finding} finding @param {boolean} offersSearch */
    showFinding(finding, offersSearch) {
        const { level, description, cause, doubt, scenario } = finding;
        const search = offersSearch
            ? this.replicationOffer(finding) || this.remedies.element
            : paragraph('Try a change of your own in Build. After that, you can search for remedies here.');
        this.show(
            element('h3', {}, ...withCode(description)),
            paragraph(cause),
            paragraph(doubt),
            this.stage.element,
            level === 'weakness' ? search : '',
        );
        this.finding = finding;
        this.playScenario(scenario, true);
    }

    /** Plays the fault of a finding with the design that had it, and with the present one. @param {Finding} finding @param {string} design @param {string} change */
    showComparison({ description, scenario }, design, change) {
        this.show(
            element('h3', {}, ...withCode(change)),
            paragraph(`The weakness was: ${description}`),
            this.stage.element,
        );
        const [experiment, before, changed] = [scenario, design, this.desk.held.text].map((text) =>
            this.sideOf(text),
        );
        void this.play({ replay: { experiment, design: before, changed } }, true);
    }

    /** The scenario of an experiment has its own seed. @private @param {string} text */
    sideOf(text) {
        return { name: this.desk.held.name, text };
    }

    /** The heading has the verdict before the picture plays, so Save has the scenario at once. @private @param {string} text @param {boolean} showsFinding */
    playScenario(text, showsFinding) {
        this.setPlayed(text);
        void this.play({ run: { sides: [this.sideOf(text)] } }, showsFinding);
    }

    /** @private @param {object} request @param {boolean} showsFinding */
    async play(request, showsFinding) {
        this.engine ??= this.desk.engine.twin();
        this.stage.element.append('Running this experiment …');
        try {
            const reply = await this.engine.ask(request);
            if (reply.problems) throw new Error(reply.problems[0].says);

            const runs = readDocument(reply.page);
            this.stage.play(runs, { captions: runs.length > 1 ? runs.map(sideCaption) : [], showsFinding });
            this.setPlayed(reply.sides.at(-1).text);
        } catch (error) {
            if (!(error instanceof Stopped))
                this.stage.element.replaceChildren(`This experiment cannot be shown. ${error}`);
        }
    }

    /** The fault of an experiment is no part of the design, so a change of it is left out. @private @param {import('../desk.js').Change[]} changes @param {string} words */
    apply(changes, words) {
        const hasOwnFaults = this.finding?.id === 'health:design.own_faults';
        this.change(
            changes.filter(({ at }) => hasOwnFaults || !at.startsWith('/faults')),
            words,
        );
    }

    /** @private */
    async searchRemedies() {
        const found =
            this.finding && (await this.remedies.search({ ...this.sideOf(this.finding.scenario), seed: '' }));
        if (found?.unreplicated && !this.element.querySelector('.review-replicate'))
            this.remedies.closing.append(' ', this.replicationButton(found.unreplicated));
    }

    /** Returns the button for a finding about the loss of a single server, and otherwise nothing. @param {Finding} [finding] */
    replicationOffer(finding) {
        return finding?.question === 'redundancy' ? this.replicationButton(finding.part) : '';
    }

    /**
     * Returns a button that replaces a single server by a cluster, or nothing for another kind of store. Searches change only
     * settings, so this is a proposal, which the next review tests.
     * @private @param {string} store
     */
    replicationButton(store) {
        if (!fileIn(this.desk.held.text).services?.[store]?.single) return '';

        const changes = [
            { at: `/services/${store}/raft`, value: { replicas: 3 } },
            { at: `/services/${store}/single` },
        ];
        const onclick = () => this.apply(changes, `${store}: three replicas with Raft`);
        return element('button', { class: 'review-replicate', onclick }, 'Try three replicas with Raft');
    }
}
