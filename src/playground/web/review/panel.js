// @ts-check
// The panel "Review": the goals of a design, the search for its weaknesses, and their repair.

import { element, withCode } from '../../../report/page/web/bus.js';
import { challengeOf } from '../challenges/list.js';
import { judgeReview } from '../challenges/reviewed.js';
import { isOver } from '../challenges/wins.js';
import { Stopped } from '../engine.js';
import { fileIn } from '../faults.js';
import { Schema } from '../schema.js';
import { isSameScenario, requestOf, withText } from '../state.js';
import { systemOf } from '../system.js';
import { changeList, isIntact, madeRepairs } from './changes.js';
import { Evidence } from './evidence.js';
import { goalsForm, showGoals } from './goals.js';
import { openFindings, pagePart, reviewSentence } from './result.js';

const INTRODUCTION =
    'A review breaks each part of your design in each way, one fault at a time, and reports the harm that should not happen. You can then watch each weakness here, and repair the design.';

const UNDONE = 'A change was undone, so the answers are unknown until the next review.';

/**
 * @typedef {import('./result.js').Review} Review
 * @typedef {import('./result.js').Finding} Finding
 * @typedef {import('./changes.js').MadeRepair} MadeRepair
 * @typedef {import('../state.js').Held} Held
 */

/** @param {import('../remedies.js').Edit[]} edits */
const changesOf = (edits) => edits.map(({ pointer, value }) => ({ at: pointer, value }));

class ReviewPanel {
    /** @param {import('../desk.js').Desk} desk */
    constructor(desk) {
        this.desk = desk;
        /** @type {import('../engine.js').Engine | null} */
        this.engine = null;
        /** @type {Schema | null} */
        this.schema = null;
        /** The design that the results of the panel are about. @type {Held | null} */
        this.design = null;
        /** Whether the user has asked for a review of this scenario, so that each change gets a new one. */
        this.isWanted = false;
        this.isSearching = false;
        /** Whether the panel is itself changing the design. */
        this.isEditing = false;
        /** The result of the last repair. @type {import('./changes.js').RepairedDesign | null} */
        this.repaired = null;
        /** The repairs that the buttons of the list refer to. @type {MadeRepair[]} */
        this.listed = [];

        this.goals = element('div', {});
        this.button = element('button', { class: 'review-start', onclick: () => this.toggle() });
        this.status = element('p', { class: 'review-status', role: 'status' });
        this.results = element('div', { class: 'review-results' });
        this.repairButton = element(
            'button',
            { class: 'review-repair', hidden: true, onclick: () => void this.repair() },
            'Repair the design',
        );
        const save = element('button', { class: 'tool', onclick: () => void this.saveDesign() }, 'Save the design');
        this.bar = element('progress', { hidden: true, 'aria-label': 'Progress of this step' });
        this.changes = element('div', {});
        this.evidence = new Evidence(desk, (changes, words) => void this.apply(changes, words));
        const summary = element(
            'div',
            { class: 'review-summary' },
            element('h2', {}, 'Review'),
            this.goals,
            element('div', { class: 'review-buttons' }, this.button, this.repairButton, save, this.bar),
            this.status,
            this.changes,
            this.results,
        );
        this.element = element('div', { class: 'design-review' }, summary, this.evidence.element);

        this.element.addEventListener('shown', () => this.follow());
        desk.on(['text'], () => this.follow());
        desk.on(['opened', 'hidden'], () => this.reset());
        desk.on(['undone'], () => this.isWanted && !this.isCurrent && this.forget(UNDONE));
        desk.on(['viewed'], () => (save.hidden = this.evidence.played === null));
        desk.on(['start-review'], () => void this.search());
    }

    get challenge() {
        return challengeOf(this.desk.held.name);
    }

    get isCurrent() {
        return isSameScenario(this.design, this.desk.design);
    }

    async saveDesign() {
        const { desk } = this;
        await desk.applied();
        await desk.save(desk.held, desk.seed);
    }

    /** Ends all searches, and forgets their results. */
    reset() {
        this.engine?.stop();
        this.design = null;
        this.isWanted = this.challenge?.isReviewed ?? false;
        this.evidence.show(element('p', { class: 'quiet' }, INTRODUCTION));
        this.results.replaceChildren();
        this.say('');
    }

    /** Clears the answers, and starts no review of the present design unless asked. @param {string} reason */
    forget(reason) {
        this.reset();
        this.desk.reviewed = null;
        this.design = this.desk.design;
        this.say(reason);
    }

    /** Brings the panel up to date with the design, if it is visible. */
    follow() {
        const { desk } = this;
        if (this.element.hidden || desk.history.isApplying || !desk.page || desk.problems.length > 0) return;
        if (desk.isValid) this.drawGoals();
        this.listChanges();
        if (this.isEditing || this.isCurrent) return;

        if (!this.isWanted) this.forget('');
        // In a challenge the load and the goals are fixed, so any two designs can be compared.
        else void this.search(this.challenge ? 'Your change' : '');
    }

    drawGoals() {
        const { desk } = this;
        const { hypothesis = {} } = fileIn(desk.held.text);
        showGoals(this.goals, goalsForm(hypothesis, this.challenge ? null : (changes) => void desk.change(changes)));
    }

    /** @param {string} says @param {string} [state] `searching`, or the verdict of a review */
    say(says, state = '') {
        this.isSearching = state === 'searching';
        this.element.dataset.state = state;
        this.button.textContent = this.isSearching ? 'Stop' : 'Find weaknesses';
        if (document.activeElement === this.repairButton) this.button.focus();
        this.repairButton.hidden =
            state !== 'refuted' || Boolean(this.challenge) || this.repaired?.after === this.desk.review;
        this.bar.hidden = !this.isSearching;
        this.status.textContent = says;

        // The matrix of the present design stays in sight while it is repaired or reviewed again.
        if (!this.desk.review) this.results.replaceChildren();
        this.results.inert = this.isSearching;
        this.changes.inert = this.isSearching;
    }

    toggle() {
        if (!this.isSearching) {
            this.desk.fail('');
            void this.search();
            return;
        }

        // A repair that is stopped has changed nothing, so the review before it still stands.
        const { review } = this.desk;
        this.forget('Stopped.');
        if (!review) return;
        this.draw(review, this.desk.design, 'Stopped.');
        this.evidence.showAnswers(review);
    }

    /** Makes a long request and shows its progress. Returns null if it was stopped or has failed. @param {'review' | 'repair'} task */
    async ask(task) {
        const { desk } = this;
        const { design } = desk;
        this.isWanted = true;
        this.design = design;
        if (this.evidence.element.contains(document.activeElement)) this.button.focus();
        this.say('Running the design without a fault …', 'searching');
        this.bar.removeAttribute('value');
        this.engine ??= desk.engine.twin();

        try {
            const reply = await this.engine.ask({ [task]: requestOf(design) }, ({ done, total, says }) => {
                if (!this.isSearching) return;
                this.status.textContent = `${says} …`;
                this.bar.setAttribute('value', String(done / Math.max(total, 1)));
            });
            if (reply.problems) throw new Error(reply.problems[0].says);

            // The user may have changed the design in another panel meanwhile.
            if (isSameScenario(desk.design, design)) return reply;
            this.say('');
            this.design = null;
        } catch (error) {
            if (!(error instanceof Stopped)) this.forget(`The ${task} cannot run. ${error}`);
        }
        return null;
    }

    /** @param {string} change the name of the change since the last review, if its effect is to be shown */
    async search(change = '') {
        const earlier = this.desk.reviewed;
        const watched = this.evidence.finding;
        this.evidence.show();

        /** @type {Review | null} */
        const review = await this.ask('review');
        if (!review) return;
        this.draw(review, this.desk.design);

        const open = openFindings(review);
        const gone = (earlier ? openFindings(earlier.review) : []).filter(({ id }) =>
            review.findings.every((it) => it.id !== id || it.level === 'note'),
        );
        if (change && earlier && gone.length > 0)
            this.evidence.showComparison(gone.find((it) => it === watched) ?? gone[0], earlier.of.text, change);
        else if (open.length > 0) this.showFinding(open[0]);
        else this.evidence.showAnswers(review);
    }

    /** Applies an action without the review that follows other changes. @param {import('../state.js').Action} action */
    async edit(action) {
        this.isEditing = true;
        try {
            return await this.desk.apply(action);
        } finally {
            this.isEditing = false;
        }
    }

    /** @param {import('../desk.js').Change[]} changes @param {string} words */
    async apply(changes, words) {
        if (await this.edit((state) => this.desk.changed(state, changes))) await this.search(words);
        else this.follow();
    }

    async repair() {
        const { desk } = this;
        const { design } = desk;
        desk.fail('');
        /** @type {import('./changes.js').RepairedDesign | null} */
        const result = await this.ask('repair');
        if (!result) return;

        // An action that still waits would make this the repair of another design.
        const made = madeRepairs(result, design.text);
        await this.edit((state) => {
            if (made.length === 0 || !isSameScenario(state.held, design)) return null;
            return { ...withText(state, result.text), repairs: [...state.repairs, ...made] };
        });
        const repaired = made.length > 0 ? { ...design, text: result.text } : design;
        if (!isSameScenario(desk.design, repaired)) return this.follow();

        this.repaired = { ...result, text: repaired.text };
        this.listChanges();
        this.draw(
            result.after,
            repaired,
            `${made.length || 'No'} ${made.length > 1 ? 'changes were' : 'change was'} made.`,
        );

        const watched = made.find(({ finding }) => finding);
        if (watched) this.watchRepair(watched);
        else if (made.length > 0) this.evidence.showAnswers(result.after);
    }

    listChanges() {
        const { state } = this.desk;
        const last = this.repaired?.text === state.held.text ? this.repaired : null;
        const list = changeList(state, last, {
            watch: (repair) => this.watchRepair(repair),
            undo: (repair) => void this.undoRepair(repair),
            apply: (edits) => void this.apply(changesOf(edits), 'Your decision'),
            offer: (ids) => this.evidence.replicationOffer(last?.after.findings.find(({ id }) => ids.includes(id))),
        });

        // A list that is the same stays, with its focus and its open folds.
        const isSame = list && list.textContent === this.changes.textContent && state.repairs === this.listed;
        this.listed = state.repairs;
        if (isSame) return;
        if (this.changes.contains(document.activeElement)) this.button.focus();
        this.changes.replaceChildren(list);
    }

    /** Compares the design before a repair with the present one, under the fault that the repair is about. @param {MadeRepair} repair */
    watchRepair({ finding, original, title }) {
        if (!finding) return;
        this.evidence.showComparison(finding, original, title);
        this.evidence.element.scrollIntoView({ block: 'nearest' });
    }

    /** @param {MadeRepair} repair */
    async undoRepair(repair) {
        const isUndone = await this.edit((state) => {
            if (!state.repairs.includes(repair) || !isIntact(repair, state.held.text)) return null;
            const repairs = state.repairs.filter((other) => other !== repair);
            return this.desk.changed({ ...state, repairs }, changesOf(repair.undo));
        });
        if (isUndone) this.forget(UNDONE);
    }

    /** Shows the review of a design. @param {Review} review @param {Held} design @param {string} lead */
    draw(review, design, lead = '') {
        const { desk, challenge } = this;
        this.design = design;
        desk.reviewed = { review, of: design };
        desk.tell('reviewed');

        const system = this.schema && systemOf(design.text, this.schema);
        const judgement = challenge && system ? judgeReview(challenge, system, review) : '';
        this.say(`${lead} ${reviewSentence(review)} ${judgement}`.trim(), review.verdict);

        const links = openFindings(review).map((finding) => {
            const trigger = review.experiments[finding.experiments[0]]?.description;
            return this.link(`\`${finding.id}\`${trigger ? ` if ${trigger}` : ''}`, 'review-link', () =>
                this.showFinding(finding),
            );
        });
        const matrix = pagePart(review.matrix_html);
        for (const cell of matrix.querySelectorAll('button')) {
            cell.addEventListener('click', () => this.choose(review, Number(cell.dataset.experiment)));
        }
        this.results.replaceChildren(
            ...links,
            matrix,
            this.link('Show the answers', 'tool', () => this.evidence.showAnswers(review)),
        );
    }

    /** Returns a button that shows some evidence. @param {string} label @param {string} style @param {() => void} show */
    link(label, style, show) {
        const onclick = () => {
            show();
            this.evidence.element.scrollIntoView({ block: 'nearest' });
        };
        return element('button', { class: style, onclick }, ...withCode(label));
    }

    /** A challenge offers the search for remedies only after an attempt. @param {Finding} finding */
    showFinding(finding) {
        const { challenge } = this;
        const compact = (/** @type {string} */ text) => JSON.stringify(fileIn(text));
        this.evidence.showFinding(
            finding,
            !challenge || isOver(challenge.name) || compact(this.desk.held.text) !== compact(challenge.text),
        );
    }

    /** The figures and the run of a finding are those of its first experiment. @param {Review} review @param {number} index of an experiment */
    choose({ findings, experiments }, index) {
        const own = findings.find((finding) => finding.experiments[0] === index);
        if (own) this.showFinding(own);
        else
            this.evidence.showExperiment(
                experiments[index],
                findings.find((finding) => finding.experiments.includes(index)),
            );
        this.evidence.element.scrollIntoView({ block: 'nearest' });
    }
}

/** @type {import('../dock.js').Panel} */
export function reviewPanel(desk) {
    const panel = new ReviewPanel(desk);
    return Object.assign(panel.element, {
        /** @param {import('../picker.js').Catalogue} catalogue */
        know(catalogue) {
            panel.schema = new Schema(catalogue.schema);
        },
        experiment: () => (panel.isCurrent ? panel.evidence.played : null),
        // The remedies of a review would give the other challenges away.
        isOffered() {
            const challenge = challengeOf(desk.held.name);
            return desk.page !== null && desk.problems.length === 0 && (!challenge || challenge.isReviewed === true);
        },
    });
}
