// @ts-check
// The first column of the Build panel in a challenge: the task, the goals, the price, and the judgement.

import { element } from '../../../report/page/web/bus.js';
import { answerText } from '../../../report/page/web/model.js';
import { outcome } from '../../../report/page/web/outcome.js';
import { measuredValue, shareInTime, undecidedWords } from '../../../report/page/web/tiles.js';
import { Stopped } from '../engine.js';
import { reviewSentence } from '../review/result.js';
import { SEEDS, checkOf, isWon, judge, unmetGoals } from './judge.js';
import { CHALLENGES, challengeOf, taskOf } from './list.js';
import { openChallenges, startChallenge } from './picker.js';
import { PRICE_LIST, priceOf } from './price.js';
import { judgeReview } from './reviewed.js';
import { brokenRule } from './rules.js';
import { giveUp, isOver, recordWin } from './wins.js';

/**
 * @typedef {import('./list.js').Challenge} Challenge
 * @typedef {import('./judge.js').Trial} Trial
 * @typedef {import('../system.js').System} System
 */

/** @param {string} key @param {string} label @param {() => void} onclick */
const barButton = (key, label, onclick) => element('button', { class: 'tool', 'data-challenge-tool': key, onclick }, label);

/** @param {string} id @param {boolean | 'undecided' | undefined} isMet undefined while unknown @param {string} says @param {string} value */
function goalRow(id, isMet, says, value) {
    const [state, mark] = isMet === undefined ? ['open', '·'] : isMet === 'undecided' ? [isMet, '?'] : isMet ? ['met', '✓'] : ['unmet', '✕'];
    return element('li', { class: state, 'data-goal': id }, element('span', { class: 'mark', role: 'img', 'aria-label': state }, mark), says, value && element('b', {}, value));
}

/** From this many parts on, the picture needs the width of two columns. */
const MANY_PARTS = 5;

/** Returns the value beside a goal. @param {import('../../../report/page/web/model.js').Check} check */
function goalValue(check) {
    if (check.lateWrites > 0) return `${check.lateWrites} late`;
    if (check.inTime) return `${shareInTime(check)} in time`;
    const value = measuredValue(check);
    return value && check.kind === 'lost_writes' ? `${value} lost` : value || 'unknown';
}

export class ChallengeBar {
    /** @param {import('../desk.js').Desk} desk @param {import('../hand.js').Hand} hand */
    constructor(desk, hand) {
        this.desk = desk;
        this.hand = hand;
        /** Judges beside the runs of the desk. @type {import('../engine.js').Engine | null} */
        this.engine = null;
        /** The design that the trials and the hint are about. */
        this.text = '';
        /** @type {Trial[]} */
        this.trials = [];
        this.isJudging = false;
        this.wantsHint = false;
        this.failure = '';
        this.task = element('div', { class: 'task' });
        this.goals = element('ul', { class: 'goals', 'aria-label': 'Goals' });
        this.seeds = element('div', { class: 'trials', role: 'progressbar', 'aria-label': 'Runs judged', 'aria-valuemax': SEEDS });
        this.judgeButton = element('button', { class: 'judge', 'data-challenge-tool': 'judge', onclick: () => void this.judge() });
        this.result = element('p', { class: 'result', role: 'status' });
        this.giveUpButton = barButton('give-up', 'Give up', () => this.giveUp());
        const tools = [barButton('hint', 'Hint', () => this.toggleHint()), this.giveUpButton, barButton('reset', 'Start over', () => void desk.write(this.challenge?.text ?? desk.held.text)), barButton('all', 'All challenges', () => openChallenges(desk))];
        this.element = element('section', { class: 'challenge', 'aria-label': 'The challenge', hidden: true }, this.task, this.goals, element('div', { class: 'judging' }, this.judgeButton, this.seeds), this.result, element('div', { class: 'helps' }, ...tools));
        hand.addEventListener('system', () => this.draw());
        desk.on(['text', 'reviewed'], () => this.draw());
        desk.on(['page'], () => {
            this.draw();
            // A challenge that was just opened has nothing to undo or redo.
            if (this.challenge && !desk.isChanged && desk.history.past.length + desk.history.future.length === 0) desk.tell('build');
        });
    }

    get challenge() {
        return challengeOf(this.desk.held.name);
    }

    toggleHint() {
        this.wantsHint = !this.wantsHint;
        this.draw();
    }

    /** Opens "Why?", which a challenge does not offer before. */
    giveUp() {
        giveUp(this.desk.held.name);
        this.desk.tell('why');
        this.draw();
    }

    async judge() {
        await this.desk.applied();
        const { challenge, text, hand: { system } } = this;
        if (!challenge || !system || this.isJudging || this.obstacle(challenge, system)) return;
        if (challenge.isReviewed) return this.desk.tell('review');

        Object.assign(this, { trials: [], isJudging: true, wantsHint: false, failure: '' });
        this.draw();
        try {
            await judge((this.engine ??= this.desk.engine.twin()), challenge, text, (trial) => {
                this.trials.push(trial);
                this.draw();
            });
            if (isWon(challenge, priceOf(system), this.trials)) recordWin(challenge.name, priceOf(system));
        } catch (error) {
            if (error instanceof Stopped) return;
            this.failure = error instanceof Error ? error.message : String(error);
        }
        this.isJudging = false;
        this.draw();
        this.result.scrollIntoView({ block: 'nearest' });
    }

    /** Returns why the design cannot be judged, or an empty text. @param {Challenge} challenge @param {System} system */
    obstacle(challenge, system) {
        if (!this.hand.isRead || this.desk.problems.length > 0) return 'The file has an error.';
        return brokenRule(challenge, system.file);
    }

    draw() {
        const { challenge, hand } = this;
        const { text } = this.desk.held;
        if (text !== this.text) {
            this.engine?.stop();
            Object.assign(this, { text, trials: [], isJudging: false, wantsHint: false, failure: '' });
        }
        this.element.hidden = !challenge || !hand.system;
        this.element.parentElement?.classList.toggle('in-challenge', !this.element.hidden);
        if (!challenge || !hand.system) return;
        this.element.parentElement?.style.setProperty('--parts', String(hand.system.parts.length));
        this.element.parentElement?.classList.toggle('many-parts', hand.system.parts.length >= MANY_PARTS);
        const { title, story } = taskOf(challenge);
        const obstacle = this.obstacle(challenge, hand.system);
        const price = priceOf(hand.system);
        this.task.replaceChildren(element('h2', {}, title), element('p', {}, story));
        this.goals.replaceChildren(...challenge.goals.map((goal) => this.goal(goal, obstacle !== '')), goalRow('budget', price <= challenge.budget, `At most $${challenge.budget} a month`, `$${price}`));
        if (challenge.isReviewed) this.goals.prepend(goalRow('review', this.desk.review ? this.desk.review.verdict === 'holds' : undefined, 'A review finds no weakness', ''));
        this.judgeButton.textContent = challenge.isReviewed ? 'Find weaknesses' : `Test ${SEEDS} runs`;
        this.seeds.hidden = challenge.isReviewed === true;
        this.goals.lastElementChild?.setAttribute('title', PRICE_LIST);
        this.seeds.setAttribute('aria-valuenow', String(this.trials.length));
        this.seeds.replaceChildren(...Array.from({ length: SEEDS }, (_, place) => element('span', { class: this.trials[place] ? (this.trials[place].isPassed ? 'met' : 'unmet') : 'open' })));
        this.giveUpButton.hidden = isOver(challenge.name) || this.desk.verdict !== 'refuted';
        this.judgeButton.setAttribute('aria-disabled', String(this.isJudging || obstacle !== ''));
        this.element.classList.toggle('won', isWon(challenge, price, this.trials));
        const parts = obstacle ? [`${obstacle} Undo the change, or start over.`] : this.resultOf(challenge, hand.system);
        // An unchanged result is not announced again, and its buttons keep the focus.
        const next = element('p', {}, ...parts);
        if (next.textContent !== this.result.textContent) this.result.replaceChildren(...next.childNodes);
    }

    /**
     * Returns the outcome of a run and the verdict that colours it. In a challenge, the rules and the budget count too.
     * @param {import('../../../report/page/web/model.js').Run} run
     */
    outcomeOf(run) {
        const { challenge, hand: { system } } = this;
        const verdict = run.verdict.name;
        if (!challenge || !system) return { verdict, says: answerText(outcome(run)) };
        // The length of a run is fixed, so advice to change it would mislead. There is room for the main cause only.
        if (verdict !== 'holds') return { verdict, says: answerText(outcome(run, { isBrief: true })) };
        const excess = priceOf(system) - challenge.budget;
        const flaw = brokenRule(challenge, system.file) ? 'breaks a rule' : excess > 0 ? `costs $${excess} too much` : '';
        const met = flaw ? `The design ${flaw}.` : challenge.isReviewed ? 'This run has no fault; the review adds them.' : `The run with seed ${run.seed} meets the goals.`;
        return { verdict: flaw ? 'refuted' : verdict, says: answerText(outcome(run, { met })) };
    }

    /** Returns the line below the goals of a challenge that a review judges. @param {Challenge} challenge @param {System} system */
    reviewResult(challenge, system) {
        const { review } = this.desk;
        const unmet = review?.questions.filter(({ answer }) => answer === 'no').map(({ question }) => question) ?? [];
        const hint = this.wantsHint ? challenge.hint(system, unmet) : '';
        return review ? [element('strong', {}, reviewSentence(review)), ` ${judgeReview(challenge, system, review) || hint}`] : [hint].filter(Boolean);
    }

    /** The checks of the run on the page, if that is a run of the present design. */
    get checks() {
        const { desk } = this;
        return desk.isCurrent ? desk.page?.runs.at(-1)?.checks : undefined;
    }

    /** Shows a goal over the judged runs, or else in the run on the page. @param {import('./list.js').Goal} goal @param {boolean} isVoid */
    goal(goal, isVoid) {
        const { trials, checks } = this;
        const met = trials.filter(({ unmet }) => !unmet.includes(goal.id)).length;
        if (trials.length > 0) return goalRow(goal.id, met === trials.length, goal.says, `${met}/${trials.length}`);
        const check = checks && !isVoid ? checkOf(goal, checks) : undefined;
        if (check?.verdict.name === 'inconclusive') return goalRow(goal.id, 'undecided', goal.says, undecidedWords(check));
        return goalRow(goal.id, check && check.verdict.name === 'holds', goal.says, check ? goalValue(check) : '');
    }

    /** Returns the line below the goals. @param {Challenge} challenge @param {System} system @returns {(Node | string)[]} */
    resultOf(challenge, system) {
        const { trials, desk, checks } = this;
        if (challenge.isReviewed) return this.reviewResult(challenge, system);
        if (this.failure) return [`The design cannot be judged: ${this.failure}`];
        if (this.isJudging) return [`Testing the design with ${SEEDS} seeds …`];
        const price = priceOf(system);
        const failed = trials.filter(({ isPassed }) => !isPassed);
        const unmet = trials.length > 0 ? failed.flatMap((trial) => trial.unmet) : unmetGoals(challenge, checks ?? []);
        const overBudget = price > challenge.budget ? `The design costs $${price - challenge.budget} too much. ${PRICE_LIST} Which machine can it do without?` : '';
        const hint = unmet.length > 0 ? challenge.hint(system, unmet) : overBudget;
        if (trials.length === 0) return this.wantsHint && checks ? [hint || `This run meets the goals. Test whether all ${SEEDS} do.`] : [];
        if (failed.length > 0) {
            const watch = barButton('watch', `Watch seed ${failed[0].seed}`, () => void desk.reseed(failed[0].seed));
            return [element('strong', {}, `${failed.length} of ${SEEDS} runs ${failed.length === 1 ? 'fails' : 'fail'}.`), ` ${hint} `, watch];
        }
        if (overBudget) return [element('strong', {}, `All ${SEEDS} runs pass.`), ` ${overBudget}`];
        const next = CHALLENGES[CHALLENGES.indexOf(challenge) + 1];
        const cheaper = price > challenge.cheapest ? ` It can be done for $${challenge.cheapest}.` : '';
        return [element('strong', {}, `You win, at $${price} a month.`), ` ${challenge.moral}${cheaper} `, next ? barButton('next', 'Next challenge', () => void startChallenge(desk, next)) : ''];
    }
}
