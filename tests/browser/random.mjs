// Random actions on the desk while its engine answers late. The screen, the address and the saved file have to equal a model.
// PARTITA_BROWSER_SEED=7 repeats one seed, or tries a new one.

import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';
import { heldBy } from '../../src/playground/web/share.js';
import { elapsed } from './browser.mjs';
import {
    answerLate,
    editorText,
    eventually,
    idle,
    linkTo,
    randomOf,
    reload,
    saved,
    typeBurst,
    withPlayground,
} from './late.mjs';
import { IS_FULL } from './suite.mjs';
import { showPanel } from './workbench.mjs';

const OWN_SEED = Number(process.env.PARTITA_BROWSER_SEED);
const SEEDS = OWN_SEED ? [OWN_SEED] : IS_FULL ? [1, 2, 3, 4] : [1];
const STEPS = IS_FULL || OWN_SEED ? 60 : 24;

/** The longest delay of an edit in the engine, in milliseconds. Several actions fit into it. */
const LATENESS = 300;

/** After a pause of this many milliseconds, typing is a new step of Undo. */
const PAUSE = 350;

const GOALS = { availability: { availability: { at_least: '99%' } }, stale_reads: 'stale_reads' };

/** Each crash loses writes unless the store syncs them, and each costs more than 1% of the requests. */
const START = {
    title: 'T',
    seed: 1,
    chosenSeed: null,
    syncs: true,
    goals: [],
    crashes: ['200ms', '400ms', '600ms', '800ms'],
};

const seedOf = ({ seed, chosenSeed }) => chosenSeed ?? seed;

function fileOf({ title, seed, syncs, goals, crashes }) {
    const without = ['sync_before_ack'];
    return {
        title,
        seed,
        version: 1,
        duration: '1s',
        services: { store: { single: { without: syncs ? [] : without } } },
        clients: { users: { calls: 'store', arrivals: { poisson: '100/s' }, operations: { read: 1, write: 1 } } },
        faults: crashes.map((at) => ({ crash: { where: ['store-0'], at, for: '50ms' } })),
        hypothesis: { always: ['lost_writes', ...goals.map((goal) => GOALS[goal])] },
        controls: { Sync: { at: '/services/store/single/without', values: { off: without, on: [] } } },
    };
}

/** Returns a file with one field on each line, so that the editor shows all of it. */
function textOf(file) {
    const lines = Object.entries(file).map(([name, value]) => `  "${name}": ${JSON.stringify(value)}`);
    return `{\n${lines.join(',\n')}\n}\n`;
}

/** What the user has done: a list of states, and a place in it. */
class Model {
    states = [START];
    place = 0;
    /** Whether Stop was pressed since the state last changed. */
    isStopped = false;

    get state() {
        return this.states[this.place];
    }

    /** Each change is one step, and so are keystrokes without a pause. */
    change(fields) {
        const next = { ...this.state, ...fields };
        this.place += 1;
        this.states = [...this.states.slice(0, this.place), next];
        this.isStopped = false;
    }

    move(by) {
        if (!this.states[this.place + by]) return;
        this.place += by;
        this.isStopped = false;
    }

    /** A reload keeps the state, but no steps. */
    reload() {
        Object.assign(this, new Model(), { states: [this.state] });
    }
}

/** Clicks without waiting for the element to rest, as a fast hand does. A drawing may replace it just then, so it is found and clicked at once. */
const click = (page, selector) => page.evaluate((selector) => document.querySelector(selector)?.click(), selector);

/** Puts the cursor at the end of the value in a line of the editor, once that line shows the earlier actions. */
async function moveCursor(page, number, value) {
    const line = async () => (await editorText(page)).split('\n')[number].split(': ')[1];
    await eventually(line, `${JSON.stringify(value)},`, 'the editor');

    await page.locator('.cm-content').focus();
    const back = typeof value === 'string' ? ['ArrowLeft', 'ArrowLeft'] : ['ArrowLeft'];
    for (const key of ['Control+Home', ...Array(number).fill('ArrowDown'), 'End', ...back])
        await page.keyboard.press(key);
}

async function typeAfterPause(page, keys) {
    await elapsed(page, PAUSE);
    await typeBurst(page, keys);
}

const someKeys = (random) => Array.from({ length: 1 + random(3) }, () => 'abcdefghij'[random(10)]).join('');

const ACTIONS = {
    async type(page, model, random) {
        const { title } = model.state;
        if (title.length > 40) return;

        await moveCursor(page, 1, title);
        for (let bursts = 1 + random(2); bursts > 0; bursts--) {
            const keys = someKeys(random);
            await typeAfterPause(page, keys);
            model.change({ title: model.state.title + keys });
        }
    },

    async 'type and reload at once'(page, model, random) {
        const { title } = model.state;
        const keys = someKeys(random);
        await page.evaluate(() => window.playground.applied());
        await moveCursor(page, 1, title);
        await reload(page, () => typeBurst(page, keys, true));
        model.change({ title: title + keys });
        model.reload();
    },

    async 'edit the seed'(page, model, random) {
        const { seed } = model.state;
        if (seed > 1e9) return;

        const digit = random(10);
        await moveCursor(page, 2, seed);
        await typeAfterPause(page, String(digit));
        model.change({ seed: seed * 10 + digit, chosenSeed: null });
    },

    async 'next seed'(page, model) {
        await showPanel(page, 'Seeds');
        await click(page, '[data-seeds="Next seed"]');
        model.change({ chosenSeed: seedOf(model.state) + 1 });
    },

    async 'tick goals'(page, model, random) {
        await showPanel(page, 'Review');
        for (let count = 1 + random(2); count > 0; count--) {
            const goal = Object.keys(GOALS)[random(2)];
            const { goals } = model.state;
            const box = `[data-goal-field="${goal}"]`;
            await eventually(() => page.locator(box).isChecked(), goals.includes(goal), box);
            await click(page, box);
            model.change({ goals: goals.includes(goal) ? goals.filter((it) => it !== goal) : [...goals, goal] });
        }
    },

    async 'flip the control'(page, model) {
        const { syncs } = model.state;
        await showPanel(page, 'Change');
        await click(page, `[data-control="Sync:${Number(!syncs)}"]`);
        model.change({ syncs: !syncs });
    },

    async 'remove faults'(page, model, random) {
        await showPanel(page, 'Break');
        for (let count = 1 + random(2); count > 0 && model.state.crashes.length > 1; count--) {
            const { crashes } = model.state;
            const at = crashes[random(crashes.length)];
            const selector = `.touches [aria-label^="Remove: At ${at}"]`;
            await eventually(() => page.locator(selector).count(), 1, selector);
            await click(page, selector);
            model.change({ crashes: crashes.filter((it) => it !== at) });
        }
    },

    async undo(page, model) {
        await click(page, '[data-dock="Undo"]');
        model.move(-1);
    },

    async 'undo twice and redo'(page, model) {
        for (const by of [-1, -1, 1]) {
            await click(page, `[data-dock="${by < 0 ? 'Undo' : 'Redo'}"]`);
            model.move(by);
        }
    },

    async stop(page, model) {
        await click(page, '[data-dock="Stop the run"]');
        model.isStopped = true;
    },

    async reload(page, model) {
        const { state } = model;
        const linked = async () => {
            const { text, seed } = await heldBy(await page.evaluate(() => location.hash));
            return { ...JSON.parse(text), ...(seed && { seed: Number(seed) }) };
        };

        // An undo that waits behind an edit can leave the address as it is now, after it has had that edit.
        await page.evaluate(() => window.playground.applied?.());
        await eventually(linked, fileOf({ ...state, seed: seedOf(state) }), 'the address');
        await reload(page);
        model.reload();
    },
};

/** A run that the page presents as current has to be that of the model. */
async function checkHead(page, { state }) {
    const head = await page.evaluate(() => {
        const isCurrent = !/Running|has not run/.test(document.querySelector('.status-line').textContent);
        return isCurrent && ['.hero h1', '.byline'].map((part) => document.querySelector(part).textContent);
    });
    if (head) assert.deepEqual(head, [state.title, `mine · seed ${seedOf(state)}`], 'the run that is shown');
}

/** Compares the saved file and the editor with the model, and the verdict with that of the program. Returns the verdict. */
async function checkAll(page, model, folder) {
    const { state } = model;

    // Save is an action like the others, so nothing waits for the engine before it.
    const { file, verdict, digest } = await saved(page, folder);
    assert.deepEqual(file, fileOf({ ...state, seed: seedOf(state) }), 'the saved file');
    await idle(page);
    assert.deepEqual(JSON.parse(await editorText(page)), fileOf(state), 'the editor');

    if (await page.getByText('This file has not run.').isVisible()) {
        assert.ok(model.isStopped, 'only Stop keeps a file from running');
        assert.equal(await page.locator('.judgement').isVisible(), false, 'the verdict of an earlier file');
        await click(page, '[data-dock="Run this file"]');
        await idle(page);
    }
    assert.match(await page.locator('.judgement').innerText(), new RegExp(`${verdict}$`));
    assert.equal(await page.evaluate(() => window.partita.runs[0].digest), digest);
    return verdict;
}

async function actRandomly(page, folder, seed) {
    const random = randomOf(seed * 7919);
    const model = new Model();
    const log = [];
    await answerLate(page, seed, LATENESS);

    try {
        for (let step = 1; step <= STEPS; step++) {
            const name = Object.keys(ACTIONS)[random(Object.keys(ACTIONS).length)];
            log.push(name);
            await ACTIONS[name](page, model, random);
            await wait(random(4) === 0 ? random(2 * LATENESS) : 0);
            await checkHead(page, model);

            // A check directly after Stop finds the page without a run.
            if (step % 12 === 0 || (name === 'stop' && random(2) === 0))
                log.push(`[${await checkAll(page, model, folder)}]`);
        }
    } catch (error) {
        throw new Error(
            `after ${log.join(', ')}:\n${error.message}\n${JSON.stringify(error.actual)}\n${JSON.stringify(error.expected)}`,
        );
    }
    return log;
}

export const randomActions = Object.fromEntries(
    SEEDS.map((seed) => [
        `random actions with a late engine leave the page equal to a model, seed ${seed}`,
        async (context) =>
            withPlayground(context, await linkTo(textOf(fileOf(START))), async (page) => {
                const log = await actRandomly(page, context.folder, seed);
                if (OWN_SEED) console.log(log.join(', '));
            }),
    ]),
);
