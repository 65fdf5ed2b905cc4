// @ts-check
// Many seeds: the share that holds, a seed that fails, and the smallest scenario that fails alike.

import { element, withCode } from '../../report/page/web/bus.js';
import { Stopped } from './engine.js';
import { failureWords, shrunkSummary } from './failures.js';
import { isSeed } from './share.js';

/** Runs of a sweep. */
const MANY = 100;

/** Runs until a search for a failing seed gives up. */
const MOST = 2000;

/** Seeds of a hunt. */
const HUNTED = 500;

/** Runs that shrinking may take. */
const BUDGET = 1000;

/** @param {import('./desk.js').Desk} desk */
export function seeds(desk) {
    const seed = /** @type {HTMLInputElement} */ (element('input', { class: 'seed', inputmode: 'numeric', pattern: '\\d+', 'aria-label': 'Seed', onchange: () => reseed(seed.value.trim()) }));
    const reseed = (/** @type {string} */ text) => void (isSeed(text) ? desk.reseed(text) : desk.fail(`A seed is a whole number below 2^64, not ${text}.`));
    const next = () => reseed(String(BigInt(desk.held.seed || 0) + 1n));
    const squares = element('div', { class: 'squares', 'aria-hidden': 'true' });
    const says = element('p', { class: 'found', role: 'status' });
    const button = (/** @type {string} */ label, /** @type {string} */ title, /** @type {() => void} */ act) => element('button', { class: 'tool', title, 'data-seeds': label, onclick: act }, label);
    const place = element(
        'div',
        { class: 'seeds' },
        element('p', { class: 'line' }, 'Seed ', seed, ' ', button('Next seed', 'The same scenario with other random draws', next), ' ', button(`Run ${MANY}`, 'The share of seeds that hold', () => sweep(false)), ' ', button('Find a failing seed', `Tries up to ${MOST} seeds with the faults of this scenario`, () => sweep(true)), ' ', button('Find a failure', 'Draws faults and loads of its own, and shrinks the first failure', () => hunt()), ' ', button('Shrink', 'The smallest scenario that fails as this run does', () => shrink())),
        says,
        squares,
    );
    /** The text that the results are about. */
    let about = desk.held.text;
    function show() {
        seed.value = desk.held.seed;
        if (desk.held.text === about) return;
        about = desk.held.text;
        says.replaceChildren();
        squares.replaceChildren();
    }
    desk.on(['text'], show);
    show();

    /** @param {() => Promise<void>} act */
    async function work(act) {
        desk.setBusy(true);
        squares.replaceChildren();
        try {
            await act();
        } catch (error) {
            says.textContent = error instanceof Stopped ? 'Stopped.' : String(error);
        }
        desk.setBusy(false);
    }

    /** @param {boolean} toFailure */
    function sweep(toFailure) {
        return work(async () => {
            // After a run that failed, a search means another one.
            const first = BigInt(desk.held.seed || 0) + BigInt(toFailure && desk.verdict === 'refuted');
            const of = { name: desk.held.name, text: desk.held.text };
            let [runs, held] = [0, 0];
            const reply = await desk.engine.ask({ sweep: { of, first: String(first), count: toFailure ? MOST : MANY, to_failure: toFailure } }, (run) => {
                runs += 1;
                held += Number(run.verdict === 'holds');
                says.textContent = `${held} of ${runs} seeds hold …`;
                const go = () => desk.reseed(run.seed);
                if (!toFailure) squares.append(element('button', { class: `square ${run.verdict}`, tabindex: -1, title: `seed ${run.seed}: ${run.verdict}`, onclick: go }));
            });
            if (reply.problems) {
                says.textContent = reply.problems[0].says;
                return;
            }
            const percent = (/** @type {number} */ share) => `${Number((share * 100).toFixed(1))}%`;
            const failures = reply.failures.map((/** @type {any} */ group) =>
                element('li', {}, `In ${group.runs} of ${runs} runs, ${failureWords(group.failure)}. `, element('button', { class: 'tool', 'data-seed': group.seed, onclick: () => desk.reseed(group.seed) }, `See seed ${group.seed}`)),
            );
            if (toFailure && reply.failures.length > 0) {
                await desk.reseed(reply.failures[0].seed);
                says.replaceChildren(`Seed ${reply.failures[0].seed} fails: ${failureWords(reply.failures[0].failure)}.`);
                return;
            }
            const [value, low, high] = reply.holding ?? [0, 0, 0];
            says.replaceChildren(`${held} of ${runs} seeds hold: ${percent(value)}, with 95% confidence between ${percent(low)} and ${percent(high)}.`, element('ul', {}, ...failures));
        });
    }

    function hunt() {
        return work(async () => {
            const { name, text } = desk.held;
            const reply = await desk.engine.ask({ hunt: { of: { name, text }, count: HUNTED } }, ({ runs }) => (says.textContent = `No failure in ${runs} of ${HUNTED} seeds …`));
            if (reply.problems) {
                says.textContent = reply.problems[0].says;
            } else if (reply.failure) {
                const shrunk = await shrunkFrom({ name, text: reply.text, seed: reply.seed });
                if (!shrunk || desk.held.text !== text) return;

                await desk.showFailure({ name: 'the failure', text: shrunk.text, seed: shrunk.seed });
                tellStory(shrunk, 'Run A is the failure, and run B is your unchanged design. ');
            } else {
                const head = reply.doubt ? `The search is inconclusive. ${reply.doubt}` : `No failure in ${reply.runs} seeds.`;
                const lines = reply.lines.map((/** @type {string[]} */ [label, line]) => element('li', {}, ...withCode(`${label}: ${line}`)));
                says.replaceChildren(...withCode(head), element('ul', {}, ...lines));
            }
        });
    }

    function shrink() {
        return work(async () => {
            const shrunk = await shrunkFrom(desk.held);
            if (!shrunk) return;

            await desk.write(shrunk.text, shrunk.seed);
            tellStory(shrunk, '');
        });
    }

    /** Shrinks a failing run, or says why it cannot and returns null. @param {{ name: string, text: string, seed: string }} of */
    async function shrunkFrom(of) {
        const reply = await desk.engine.ask({ shrink: { of, budget: BUDGET } }, ({ runs, left }) => (says.textContent = `${runs} runs; left: ${left}`));
        if (reply.problems || reply.refused) {
            says.textContent = reply.refused ?? reply.problems[0].says;
            return null;
        }
        return reply;
    }

    /** @param {import('./failures.js').Shrunk & { steps: string }} shrunk @param {string} opening */
    function tellStory(shrunk, opening) {
        says.replaceChildren(opening, ...withCode(shrunkSummary(shrunk)), element('pre', {}, ...withCode(shrunk.steps)));
    }
    return place;
}
