// Checks each action of Break by its effect on the run, and the sentences around it: node breaking.mjs PLAYGROUND.html [test]

import assert from 'node:assert/strict';
import { faultInWords } from '../../src/playground/web/faultwords.js';
import { DROP_CAUSES } from '../../src/report/page/web/model.js';
import { sampled } from './suite.mjs';
import { after, open, runAlone, showPanel } from './workbench.mjs';

const [MS, FROM, TO] = [1e6, 1e9, 1.5e9];

const client = (calls, operations = { write: 1 }, arrivals = { constant: '40/s' }) => ({ calls, arrivals, operations, timeout: '200ms', guards: [] });

const passing = (step) => ({ handler: { replicas: 1, steps: [step] } });

/** For each kind, a system in which `it-0` is of that kind and has traffic all the time. */
const SYSTEMS = {
    ...Object.fromEntries(['single', 'majority_register', 'primary_replica', 'quorum', 'raft', 'transactional'].map((kind) => [kind, { it: { [kind]: {} } }])),
    handler: { it: passing({ call: 'db' }), db: { single: {} } },
    cache: { it: { cache: { of: 'db', ttl: '1s' } }, db: { single: {} } },
    queue: { it: { queue: {} }, worker: { handler: { replicas: 1, from: 'it', steps: [] } } },
    topic: { it: { topic: {} }, worker: { handler: { replicas: 1, from: { topic: 'it', group: 'all' }, steps: [] } } },
    lock: { api: passing({ locked: { by: 'it', steps: [{ work: '1ms' }] } }), it: { lock: {} } },
    worker: { inbox: { queue: { visibility_timeout: '200ms' } }, it: { handler: { replicas: 1, from: { queue: 'inbox', at_once: 4 }, steps: [] } } },
};

function scenario(services, users = client(Object.keys(services)[0])) {
    // The tests count dropped messages, which TCP would deliver later.
    const file = { version: 1, title: 'To be broken', duration: '2s', settle: '100ms', network: { latency: '1ms', tcp: false }, services, clients: { users }, only_measures: true };
    return { name: 'mine', text: JSON.stringify(file) };
}

/** Stops the picture at the start of the fault. */
const seek = (page) =>
    page.evaluate((at) => {
        const { clock } = window.partita.runs.length > 1 ? window.partita.both : window.partita;
        clock.pause();
        clock.seek(at);
    }, FROM);

/** Presses a button of the panel in place of the previous fault, and returns the messages between two nodes and what the nodes did. */
async function press(page, label, node, peer) {
    await page.evaluate(() => window.playground.write(window.playground.came.text));
    await seek(page);
    await page.getByLabel('What to break').selectOption(node);
    if (peer) await page.getByLabel('The other end of the link').selectOption(peer);
    await after(page, () => page.locator(`[data-touch="${label}"]`).dispatchEvent('click'));
    const run = await page.evaluate((node) => {
        const [{ messages, nodes, lanes, operations }] = window.partita.runs;
        const message = (_, i) => ({ from: nodes[messages.from[i]].name, to: nodes[messages.to[i]].name, sent: messages.sent[i], took: messages.ended[i] - messages.sent[i], fate: messages.fate[i] });
        return { messages: Array.from({ length: messages.count }, message), lane: lanes[nodes.findIndex(({ name }) => name === node)], due: [...operations.intended] };
    }, node);
    const isOwn = ({ from, to }) => from !== to && [node, peer ?? node].every((end) => end === from || end === to);
    // The page lists the timeout of a call as an answer that takes no time.
    const during = run.messages.filter(({ sent, took, fate }) => sent > FROM && sent < TO - 2 * MS && (took > 0 || fate > 0));
    return { ...run, own: during.filter(isOwn), others: during.filter((message) => !isOwn(message)), later: run.messages.filter((message) => message.sent > TO && isOwn(message)) };
}

const isCut = ({ fate }) => DROP_CAUSES[fate - 1] === 'partition';

const spans = (list) => list.map(({ from, to }) => [from, to]);

const delays = (messages) => [...new Set(messages.filter(({ fate }) => fate === 0).map(({ took }) => took / MS))];

function assertCut({ own, others }, name) {
    assert.ok(own.length > 0 && own.every(isCut), `${name}: all of its ${own.length} messages are dropped`);
    assert.ok(!others.some(isCut), `${name}: no other message is dropped`);
}

/** The effect of each action on a replica named `it-0`. */
const EFFECTS = {
    Crash({ lane, own }, kind) {
        assert.deepEqual(spans(lane.down), [[FROM, TO]], kind);
        assert.ok(own.every(({ to, fate }) => to !== 'it-0' || fate > 0), `${kind} receives nothing`);
    },
    Pause({ lane, own, later }, kind) {
        assert.deepEqual([spans(lane.paused), lane.down], [[[FROM, TO]], []], kind);
        assert.ok(own.length > 0 && own.every(({ from, fate }) => from !== 'it-0' && fate === 0), `${kind} sends nothing, and loses nothing`);
        assert.ok(later.some(({ from }) => from === 'it-0'), `${kind} goes on`);
    },
    'Cut off': assertCut,
    'Slow down'({ own, others }, kind) {
        assert.deepEqual(delays(own), [10], kind);
        assert.ok(delays(others).every((delay) => delay <= 1), kind);
    },
};

const offered = (page) => page.locator('.touch .line').first().locator('button').allInnerTexts();

async function start(page, held) {
    await open(page, held);
    await showPanel(page, 'Break');
    await page.getByLabel('For how long').selectOption('500ms');
}

export const breaking = {
    async 'every action has its effect on every kind of replica'({ page }) {
        const kinds = await page.evaluate(async () => Object.keys((await window.playground.engine.ask({ catalogue: {} })).answers));
        assert.deepEqual(kinds.filter((kind) => !(kind in SYSTEMS)), [], 'kinds without a system here');
        for (const [kind, services] of sampled(Object.entries(SYSTEMS))) {
            await start(page, scenario(services));
            await page.getByLabel('What to break').selectOption('it-0');
            assert.deepEqual(await offered(page), [...Object.keys(EFFECTS), ...(services.it.handler ? ['Deploy', 'Deploy with drain'] : [])], kind);
            for (const [label, check] of Object.entries(EFFECTS)) check(await press(page, label, 'it-0'), kind);
        }
    },

    async 'clients can be cut off, and those with an open loop can triple their load'({ page }) {
        await start(page, scenario(SYSTEMS.handler));
        assertCut(await press(page, 'Cut off', 'users'), 'users');
        const { due } = await press(page, 'Triple the load', 'users');
        const count = (from, to) => due.filter((at) => at >= from && at < to).length;
        // 40 a second for half a second.
        assert.equal(count(FROM / 2, FROM), 20);
        assert.ok(Math.abs(count(FROM, TO) - 60) <= 1, `${count(FROM, TO)} operations`);
        await start(page, scenario(SYSTEMS.handler, client('it', { read: 1 }, { closed: { sessions: 2, think: '20ms' } })));
        assertCut(await press(page, 'Cut off', 'users'), 'a closed loop');
        assert.deepEqual(await offered(page), ['Cut off']);
    },

    async 'a link can be cut, delayed and made lossy'({ page }) {
        await start(page, scenario(SYSTEMS.handler, client('it', { read: 1 }, { constant: '400/s' })));
        assertCut(await press(page, 'Cut the link', 'it-0', 'db-0'), 'the link');
        const delayed = await press(page, 'Delay by 200 ms', 'it-0', 'db-0');
        assert.deepEqual([delays(delayed.own), delays(delayed.others)], [[201], [1]]);
        const { own, others } = await press(page, 'Lose 30%', 'it-0', 'db-0');
        // Of about 340 messages, the share has a standard deviation of 2.5 points.
        const lost = own.filter(({ fate }) => fate > 0).length / own.length;
        assert.ok(Math.abs(lost - 0.3) < 0.08 && others.every(({ fate }) => fate === 0), `${lost} are lost`);
    },

    async 'the menu breaks a service and an edge of the picture, and the focus returns to them'({ page }) {
        await start(page, scenario({ it: { handler: { replicas: 2, steps: [{ call: 'db' }] } }, db: { single: {} } }));
        const choose = async (selector, keys) => {
            await seek(page);
            await page.locator(`#system ${selector}`).first().press('Enter');
            for (const key of keys) await page.keyboard.press(key);
            await after(page, () => page.keyboard.press('Enter'));
            await page.waitForFunction((selector) => document.activeElement.matches(selector), selector);
            return page.evaluate(() => window.partita.runs[0].faults.at(-1)).then(({ kind, from, touched }) => ({ kind, from, isFelt: touched > 0 }));
        };
        assert.deepEqual(await choose('[data-edge]', ['ArrowDown']), { kind: 'latency', from: FROM, isFelt: true });
        assert.deepEqual(await choose('[data-node="0"]', ['ArrowDown']), { kind: 'pause', from: FROM, isFelt: true });
        assert.deepEqual(await choose('[data-part="it"]', []), { kind: 'crash', from: FROM, isFelt: true });
        assert.deepEqual(await page.evaluate(() => window.partita.runs[0].lanes.map(({ down }) => down.length)), [1, 1, 0, 0]);
        await page.locator('#system [data-node="2"]').press('Enter');
        await page.locator('.menu [data-deed="Details"]').click();
        assert.deepEqual(await page.evaluate(() => window.playground.bus.get('selection')), { kind: 'node', index: 2 });
    },

    async 'in a comparison a fault starts at the time of the shared clock'({ page }) {
        await start(page, scenario(SYSTEMS.handler));
        await after(page, () => page.evaluate(() => window.playground.change([{ at: '/network/latency', value: '2ms' }])));
        await page.evaluate(() => window.playground.compare());
        await seek(page);
        await page.waitForFunction(() => document.querySelector('.touch .instant').textContent === '1.00 s');
        await page.getByLabel('What to break').selectOption('db-0');
        await after(page, () => page.locator('[data-touch="Crash"]').click());
        assert.deepEqual(await page.evaluate(() => window.partita.runs.map(({ faults }) => faults.map(({ from }) => from))), [[], [FROM]]);
        assert.deepEqual(await page.locator('.touches li').allInnerTexts(), ['At 1s for 500ms: crash db-0 ✕']);
    },

    async 'after the end of the load a fault starts shortly before it'({ page }) {
        await start(page, scenario(SYSTEMS.single));
        await page.evaluate(() => (window.partita.clock.pause(), window.partita.clock.seek(window.partita.runs[0].end)));
        const shown = await page.locator('.touch .instant').innerText();
        await page.getByLabel('What to break').selectOption('it-0');
        const { text } = await after(page, () => page.locator('[data-touch="Crash"]').click());
        assert.equal(parseFloat(JSON.parse(text).faults[0].crash.at).toFixed(2), parseFloat(shown).toFixed(2));
    },

    'faults are listed with their sides and the names of their settings'() {
        const times = { at: '5s', for: '2s' };
        for (const [fault, words] of [
            [{ slow: { where: ['shop-0'], cpu: 10, disk: 2, ...times } }, 'slow shop-0 (cpu ×10, disk ×2)'],
            [{ id: 'split', partition: { groups: [['a-0', 'left'], ['a-1', 'a-2']], ...times } }, 'partition a-0, left | a-1, a-2'],
            [{ partition: { links: { of: ['shop-0'] }, ...times } }, 'partition shop-0 | all others'],
            [{ latency: { links: { between: [['a-0'], ['b-0']] }, add: '200ms', ...times } }, 'latency a-0 ↔ b-0 (add 200ms)'],
            [{ clog: { links: [{ from: ['users'], to: ['api-0'] }], ...times } }, 'clog users → api-0'],
            [{ may_miss: true, crash: { where: { minority: { of: 'store' } }, silent: true, ...times } }, 'crash a minority of store (silent)'],
        ]) {
            assert.equal(faultInWords(fault), `At 5s for 2s: ${words}`);
        }
        // The panel also lists a file that is being written.
        for (const draft of [null, 3, {}, { crash: null }, { partition: { groups: [null], links: { between: 1 } } }]) assert.equal(typeof faultInWords(draft), 'string');
    },
};

await runAlone(import.meta, 'Break', breaking);
