// @ts-check
// Many seeds: the share that holds, a seed that fails, and the smallest scenario that fails alike.

import { element, withCode } from '../../report/page/web/bus.js';
import { Stopped } from './engine.js';
import { failureWords, shrunkSummary } from './failures.js';
import { entered, isBeingTyped } from './fields.js';
import { isSeed } from './share.js';
import { FAILURE, requestOf, withText } from './state.js';

/**
 * @typedef {import('./engine.js').Engine} Engine
 * @typedef {import('./state.js').State} State
 */

/** Runs of a sweep. */
const MANY = 100;

/** Runs until a search for a failing seed gives up. */
const MOST = 2000;

/** Seeds of a hunt. */
const HUNTED = 500;

/** Runs that shrinking may take. */
const BUDGET = 1000;

const FAILURE_BESIDE = 'Run A is the failure, and run B is your unchanged design.';

/** @param {string} label @param {string} title @param {() => void} onclick */
const button = (label, title, onclick) =>
    element('button', { class: 'tool', title, 'data-seeds': label, onclick }, label);

const percent = (/** @type {number} */ share) => `${Number((share * 100).toFixed(1))}%`;

/** @param {string[]} story the summary of a shrunk scenario, and its steps */
const storyParts = ([summary = '', steps]) => [
    ...withCode(summary),
    steps ? element('pre', {}, ...withCode(steps)) : '',
];

class SeedsPanel {
    /** @param {import('./desk.js').Desk} desk */
    constructor(desk) {
        this.desk = desk;
        /** The text that the results are about, and the failure beside it. @type {{ text: string, failure: import('./state.js').Held | null }} */
        this.about = { text: '', failure: null };
        /** Counts the searches, so that one which was replaced says nothing more. */
        this.turn = 0;

        const field = { class: 'seed', inputmode: 'numeric', pattern: '\\d+', 'aria-label': 'Seed' };
        this.seed = /** @type {HTMLInputElement} */ (
            element('input', { ...field, onchange: () => this.enterSeed() })
        );
        this.squares = element('div', { class: 'squares', 'aria-hidden': 'true' });
        this.says = element('p', { class: 'found', role: 'status' });

        const next = () => desk.reseed((seed) => String(BigInt.asUintN(64, BigInt(seed) + 1n)));
        const buttons = [
            button('Next seed', 'The same scenario with other random draws', next),
            button(`Run ${MANY}`, 'The share of seeds that hold', () =>
                this.work((engine, state) => this.sweep(engine, state, false)),
            ),
            button('Find a failing seed', `Tries up to ${MOST} seeds with the faults of this scenario`, () =>
                this.work((engine, state) => this.sweep(engine, state, true)),
            ),
            button('Find a failure', 'Draws faults and loads of its own, and shrinks the first failure', () =>
                this.work((engine, state) => this.hunt(engine, state)),
            ),
            button('Shrink', 'The smallest scenario that fails as this run does', () =>
                this.work((engine, state) => this.shrink(engine, state)),
            ),
        ];
        const line = element('p', { class: 'line' }, 'Seed ', this.seed, ...buttons.flatMap((it) => [' ', it]));
        this.element = element('div', { class: 'seeds' }, line, this.says, this.squares);

        desk.on(['text'], () => this.follow());
    }

    enterSeed() {
        const text = entered(this.seed);
        if (isSeed(text)) void this.desk.reseed(String(BigInt(text)));
        else this.desk.fail(`A seed is a whole number below 2^64, not ${text}.`);
    }

    /** Shows the seed, and drops the results of another scenario. */
    follow() {
        const { seed, held, foundFailure: failure, state } = this.desk;
        if (!isBeingTyped(this.element)) Object.assign(this.seed, { value: seed, defaultValue: seed });
        if (held.text === this.about.text && failure === this.about.failure) return;

        this.about = { text: held.text, failure };
        this.turn += 1;
        this.squares.replaceChildren();
        this.says.replaceChildren(...(failure ? [`${FAILURE_BESIDE} `, ...storyParts(state.story)] : []));
    }

    /** @param {(engine: Engine, state: State) => Promise<void>} task */
    async work(task) {
        let turn = ++this.turn;
        try {
            await this.desk.search((engine, state) => {
                turn = ++this.turn;
                this.squares.replaceChildren();
                return task(engine, state);
            });
        } catch (error) {
            if (turn !== this.turn) return;
            if (error instanceof Stopped) this.says.textContent = 'Stopped.';
            else this.says.replaceChildren(...withCode(error instanceof Refused ? error.message : String(error)));
        }
    }

    /** Takes the result of a search, unless the user has acted since it began. @param {State} state @param {State} next */
    async conclude(state, next) {
        await this.desk.apply((present) => (present === state ? next : null));
        await this.desk.applied();
        return this.desk.held.text === next.held.text && this.desk.held.seed === next.held.seed;
    }

    /** @param {Engine} engine @param {State} state @param {boolean} toFailure */
    async sweep(engine, state, toFailure) {
        const { desk, says } = this;
        const { name, text } = state.held;
        const present = state.held.seed || (await ask(engine, { read: { name, text } })).seed;

        // After a run that failed, a search means another one.
        const first = String(BigInt.asUintN(64, BigInt(present) + BigInt(toFailure && desk.verdict === 'refuted')));
        const sweep = { of: { name, text }, first, count: toFailure ? MOST : MANY, to_failure: toFailure };
        let runs = 0;
        let holding = 0;
        const reply = await ask(engine, { sweep }, ({ seed, verdict }) => {
            runs += 1;
            holding += Number(verdict === 'holds');
            says.textContent = `${holding} of ${runs} seeds hold …`;

            const square = { class: `square ${verdict}`, tabindex: -1, title: `seed ${seed}: ${verdict}` };
            if (!toFailure) this.squares.append(element('button', { ...square, onclick: () => desk.reseed(seed) }));
        });

        /** @type {{ failure: import('./failures.js').Failure, runs: number, seed: string }[]} */
        const groups = reply.failures;
        if (toFailure && groups.length > 0) {
            const [{ seed, failure }] = groups;
            says.textContent = `Seed ${seed} fails: ${failureWords(failure)}.`;
            await this.conclude(state, withText(state, text, seed));
            return;
        }

        const failures = groups.map(({ failure, runs: count, seed }) => {
            const see = { class: 'tool', 'data-seed': seed, onclick: () => desk.reseed(seed) };
            const words = `In ${count} of ${runs} runs, ${failureWords(failure)}. `;
            return element('li', {}, words, element('button', see, `See seed ${seed}`));
        });
        const [value, low, high] = (reply.holding ?? [0, 0, 0]).map(percent);
        says.replaceChildren(
            `${holding} of ${runs} seeds hold: ${value}, with 95% confidence between ${low} and ${high}.`,
            element('ul', {}, ...failures),
        );
    }

    /** @param {Engine} engine @param {State} state */
    async hunt(engine, state) {
        const { name, text } = state.held;
        const reply = await ask(engine, { hunt: { of: { name, text }, count: HUNTED } }, ({ runs }) => {
            this.says.textContent = `No failure in ${runs} of ${HUNTED} seeds …`;
        });

        if (reply.failure) {
            const shrunk = await this.shrunk(engine, { name, text: reply.text, seed: reply.seed });
            const before = { name: FAILURE, text: shrunk.text, seed: shrunk.seed };
            const [summary, steps] = shrunk.story;
            const story = [reply.without_faults ? `${summary} ${reply.without_faults}` : summary, steps];
            this.says.replaceChildren(`${FAILURE_BESIDE} `, ...storyParts(story));
            await this.conclude(state, { ...state, before, story });
            return;
        }

        let head = `No failure in ${reply.runs} seeds.`;
        if (reply.without_faults) head = `${reply.without_faults} No further failure in ${reply.runs} seeds.`;
        else if (reply.doubt) head = `The search is inconclusive. ${reply.doubt}`;
        const lines = reply.lines.map((/** @type {string[]} */ [label, line]) =>
            element('li', {}, ...withCode(`${label}: ${line}`)),
        );
        this.says.replaceChildren(...withCode(head), element('ul', {}, ...lines));
    }

    /** @param {Engine} engine @param {State} state */
    async shrink(engine, state) {
        const { text, seed, story } = await this.shrunk(engine, state.held);
        if (await this.conclude(state, withText(state, text, seed))) this.says.replaceChildren(...storyParts(story));
    }

    /** @param {Engine} engine @param {import('./state.js').Held} held @returns {Promise<{ text: string, seed: string, story: string[] }>} */
    async shrunk(engine, held) {
        const reply = await ask(engine, { shrink: { of: requestOf(held), budget: BUDGET } }, ({ runs, left }) => {
            this.says.textContent = `${runs} runs; left: ${left}`;
        });
        return { text: reply.text, seed: reply.seed, story: [shrunkSummary(reply), reply.steps] };
    }
}

/** The engine's reason for not making a search. */
class Refused extends Error {}

/** @param {Engine} engine @param {object} request @param {(progress: any) => void} [tell] */
async function ask(engine, request, tell) {
    const reply = await engine.ask(request, tell);
    if (reply.problems || reply.refused) throw new Refused(reply.refused ?? reply.problems[0].says);
    return reply;
}

/** @type {import('./dock.js').Panel} */
export const seeds = (desk) => new SeedsPanel(desk).element;
