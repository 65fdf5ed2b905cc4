// Wins and loses the challenges in Build: node challenges.mjs PLAYGROUND.html [test]

import assert from 'node:assert/strict';
import { unmetGoals } from '../../src/playground/web/challenges/judge.js';
import { CHALLENGES } from '../../src/playground/web/challenges/list.js';
import { brokenRule } from '../../src/playground/web/challenges/rules.js';
import { valueAt } from '../../src/playground/web/system.js';
import { after, open, runAlone, settled, showPanel } from './workbench.mjs';

const [ORDERS, RECOMMENDATIONS, FAILOVER, PARTITION] = CHALLENGES;

const SHOP = '/services/shop/handler';
const ADVICE = `${SHOP}/steps/1/by_request/reads/0`;
const LEDGER = '/services/ledger/primary_replica';

/** Returns the starting design with other values at some places; `undefined` removes a field. */
function design({ text }, changes) {
    const file = JSON.parse(text);
    for (const [at, value] of Object.entries(changes)) {
        const [, owner, field] = /^(.*)\/([^/]+)$/.exec(at);
        valueAt(file, owner)[field] = value;
    }
    return JSON.parse(JSON.stringify(file));
}

const tool = (page, key) => page.locator(`[data-challenge-tool="${key}"]`);

const choose = (page, at) => page.locator(`.build [data-at="${at}"]`).press('Enter');

const control = (page, key) => page.locator(`.chosen-part [data-key="${key}"]`);

const click = (page, key) => after(page, () => control(page, key).click());

async function type(page, key, text) {
    await control(page, key).fill(text);
    return after(page, () => control(page, key).press('Enter'));
}

const unmet = (page) => page.locator('.challenge .goals .unmet').evaluateAll((goals) => goals.map((goal) => goal.dataset.goal));

/** Has the design judged, and returns the result. */
async function judged(page) {
    await tool(page, 'judge').click();
    await page.locator('.challenge .trials[aria-valuenow="20"]').waitFor({ timeout: 120_000 });
    return page.locator('.challenge .result:has(strong)').textContent();
}

const write = (page, file) => after(page, () => page.evaluate((text) => window.playground.write(text), JSON.stringify(file)));

export const challenges = {
    async 'the orders are kept by a queue, within the budget once a machine goes'({ page }) {
        await page.locator('.pick').click();
        await page.getByRole('button', { name: /challenges/i }).first().click();
        await after(page, () => page.locator(`[data-challenge="${ORDERS.name}"]`).click());
        assert.deepEqual(await unmet(page), ['confirmed']);
        await choose(page, '/services/orders');
        await click(page, 'queue-before');
        // Two shops and two workers at $20, a queue at $10, and a database at $40.
        assert.match(await page.locator('[data-goal="budget"]').innerText(), /\$130$/);
        assert.match(await page.locator('.came.refuted').innerText(), /The design costs \$20 too much\.$/);
        assert.match(await judged(page), /^All 20 runs pass\. The design costs \$20 too much/);
        await choose(page, '/services/worker');
        await click(page, 'replicas-');
        assert.equal(await page.locator('.challenge .trials .met').count(), 0, 'a change needs a new judgement');
        assert.match(await judged(page), /^You win, at \$110 a month/);
        await after(page, () => tool(page, 'next').click());
        await page.reload();
        assert.match(await page.locator('.challenge h2').innerText(), /recommendations/);
        await tool(page, 'all').click();
        assert.deepEqual(await page.locator('.challenge-card .stake').allInnerTexts(), ['Won at $110', 'Budget $90', 'Budget $160', 'Budget $240', 'Budget $80']);
        await page.keyboard.press('Escape');
    },

    async 'the shop keeps selling with a fallback, a timeout and a bulkhead that is small enough'({ page }) {
        await open(page, RECOMMENDATIONS);
        assert.deepEqual(await unmet(page), ['orders', 'pages']);
        await choose(page, ADVICE);
        for (const guard of ['fallback', 'timeout', 'bulkhead']) {
            await click(page, `add-${guard}`);
            assert.deepEqual(await unmet(page), ['orders', 'pages'], `with a ${guard}`);
        }
        await tool(page, 'hint').click();
        assert.match(await page.locator('.challenge .result').innerText(), /smaller than the 20 threads/);
        const places = page.locator('.chosen-part').getByRole('textbox', { name: 'max concurrent' });
        await places.fill('15');
        await after(page, () => places.press('Enter'));
        assert.match(await judged(page), /^You win, at \$80 a month/);
    },

    async 'an asynchronous failover passes one run and fails others, and waiting for a replica wins'({ page }) {
        await after(page, () => page.evaluate((name) => (location.hash = `#play=${name}`), FAILOVER.name));
        assert.deepEqual(await unmet(page), ['served']);
        await choose(page, '/services/ledger');
        await click(page, 'replicas+');
        await click(page, 'failover');
        assert.deepEqual(await unmet(page), ['served'], 'the default failover comes too late');
        await type(page, 'failover/after', '1s');
        assert.deepEqual(await unmet(page), []);
        assert.match(await judged(page), /^\d+ of 20 runs fail\. The primary confirmed payments that no replica had/);
        await tool(page, 'watch').click();
        assert.equal((await settled(page)).verdict, 'refuted');
        await click(page, 'wait_for');
        assert.match(await judged(page), /^You win, at \$160 a month/);
    },

    async 'orders that are still in the queue at the end are late in the goal, the sentence and the picture'({ page }) {
        const queued = { '/services/inbox': { queue: { visibility_timeout: '1h' } }, [`${SHOP}/from`]: { queue: 'inbox', at_once: 4 }, '/clients/shoppers/calls': 'inbox' };
        await open(page, { name: ORDERS.name, text: JSON.stringify(design(ORDERS, queued)) });
        const [, late] = /^(\d+) late$/.exec(await page.locator('[data-goal="kept"].unmet b').innerText());
        // 30 orders a second arrive during the ten seconds of the outage.
        assert.ok(Math.abs(late - 300) < 60, late);
        const cause = 'The first of them was an unfinished message. Its last attempt was sent to orders-0, which was down: the fault "outage" (crash).';
        assert.equal(await page.locator('.came').innerText(), `At the end, ${late} acknowledged writes had not reached the store yet. ${cause}`);
        await page.locator('.build .rail input').press('End');
        await page.locator('.build [data-at="/clients/shoppers"]').filter({ hasText: `${late} late`, hasNotText: 'lost' }).waitFor();
    },

    async 'a goal is judged when the clients call different services'({ page }) {
        await open(page, RECOMMENDATIONS);
        await choose(page, '/services/shop');
        await click(page, 'queue-before');
        assert.equal(await page.locator('[data-goal="kept"].met b').innerText(), '0 lost');
        const checks = (...verdicts) => verdicts.map((name, place) => ({ name: `lost_writes:s${place}`, kind: 'lost_writes', phase: 'always', verdict: { name } }));
        assert.deepEqual([checks('holds', 'holds'), checks('holds', 'refuted'), checks()].map((all) => unmetGoals(RECOMMENDATIONS, all).includes('kept')), [false, true, true]);
    },

    async 'the lowest prices that the winner is told can be reached'({ page }) {
        for (const [challenge, changes] of [
            [ORDERS, { '/services/inbox': { queue: { visibility_timeout: '2s' } }, [`${SHOP}/replicas`]: 1, [`${SHOP}/from`]: { queue: 'inbox', at_once: 4 }, '/clients/shoppers/calls': 'inbox' }],
            [FAILOVER, { '/services/payments/handler/replicas': 1, [LEDGER]: { replicas: 2, failover: { after: '1s', witnesses: 1 }, wait_for: { else_after: '200ms' } } }],
        ]) {
            await open(page, { name: challenge.name, text: JSON.stringify(design(challenge, changes)) });
            assert.match(await judged(page), new RegExp(`^You win, at \\$${challenge.cheapest} `));
        }
    },

    async 'the cart and the stock need different quorums'({ page }) {
        const available = { replicas: 3, r: 1, w: 1, sloppy: false };
        const overlapping = { ...available, r: 2, w: 2 };
        for (const [cart, stock, goals] of [
            [available, available, ['fresh']],
            [overlapping, overlapping, ['shopping']],
            [{ ...available, versions: 'last_writer_wins' }, overlapping, ['kept']],
            [available, overlapping, []],
        ]) {
            await open(page, { name: PARTITION.name, text: JSON.stringify(design(PARTITION, { '/services/cart/quorum': cart, '/services/stock/quorum': stock })) });
            assert.deepEqual(await unmet(page), goals);
        }
        assert.match(await judged(page), /^You win, at \$240 /);
    },

    async 'labels stand beside their controls, and the names of faults cover no part'({ page }) {
        await open(page, PARTITION);
        await choose(page, '/services/cart');
        const label = await page.locator('.chosen-part .name', { hasText: /^r$/ }).boundingBox();
        assert.ok((await control(page, 'r-').boundingBox()).x - label.x < 40);

        await page.evaluate(() => window.partita.clock.seek(5e9));
        const badge = await page.locator('.build .active-faults span').first().boundingBox();
        assert.ok(badge.y + badge.height <= (await page.locator('.build [data-at="/clients/islanders"] .shell').boundingBox()).y);
    },

    async 'naive fixes lose, and the hint says why'({ page }) {
        for (const [challenge, changes, goals, hint] of [
            [ORDERS, { [`${SHOP}/steps/1/guards`]: [{ retry: { attempts: 10 } }] }, ['confirmed'], /Retries cannot bridge/],
            [ORDERS, { [`${SHOP}/steps/1/guards`]: [{ fallback: { writes: true } }] }, ['confirmed'], /stores no order/],
            [RECOMMENDATIONS, { [`${ADVICE}/guards`]: [{ fallback: {} }, { timeout: '50ms' }] }, ['complete'], /also reject healthy calls/],
            [RECOMMENDATIONS, { [`${ADVICE}/guards`]: [{ fallback: {} }, { timeout: '300ms' }], [`${SHOP}/replicas`]: 2 }, ['budget'], /costs \$10 too much/],
            [FAILOVER, { [LEDGER]: { replicas: 3, failover: { after: '1s' }, wait_for: { replicas: 2 } } }, ['served'], /more replicas than are left/],
        ]) {
            await open(page, { name: challenge.name, text: JSON.stringify(design(challenge, changes)) });
            await tool(page, 'hint').click();
            assert.deepEqual(await unmet(page), goals, String(hint));
            assert.match(await page.locator('.challenge .result').innerText(), hint);
        }
    },

    async 'a design that breaks a rule is refused in Build, and is not judged if it comes from the file'({ page }) {
        const { text } = await open(page, ORDERS);
        await choose(page, '/clients/shoppers/calls');
        await control(page, 'calls').selectOption('orders');
        await page.getByText('Every request of shoppers has to reach shop.').waitFor();
        assert.deepEqual([(await settled(page)).text, await control(page, 'calls').inputValue()], [text, 'shop']);
        await write(page, design(ORDERS, { '/faults/0/crash/for': '1ms' }));
        await showPanel(page, 'Build');
        await tool(page, 'judge').dispatchEvent('click');
        assert.match(await page.locator('.challenge .result').innerText(), /^The faults are fixed/);
        assert.equal(await page.locator('.challenge .trials').getAttribute('aria-valuenow'), '0');
        assert.equal((await after(page, () => tool(page, 'reset').click())).text, text);
    },

    'load, faults, goals, work and required calls cannot be changed'() {
        const sink = { handler: { steps: [] } };
        for (const [challenge, changes, rule] of [
            [ORDERS, { '/faults': undefined }, /faults are fixed/],
            [ORDERS, { '/hypothesis/during/0/availability/at_least': 0 }, /goals are fixed/],
            [ORDERS, { '/warm_up': '15s' }, /“warm_up” is fixed/],
            [ORDERS, { '/clients/shoppers/timeout': '20s' }, /load are fixed/],
            [ORDERS, { '/clients/more': { calls: 'shop' } }, /load are fixed/],
            [RECOMMENDATIONS, { '/clients/buyers': undefined }, /load are fixed/],
            [RECOMMENDATIONS, { '/clients/visitors/guards': ['fallback'] }, /load are fixed/],
            [ORDERS, { '/services/orders/host': undefined }, /machines of orders/],
            [ORDERS, { '/services/shop/host': { cores: 64 } }, /machines of shop/],
            [ORDERS, { '/services/other': { single: {} }, [`${SHOP}/steps/1/call`]: 'other' }, /has to do its work/],
            [ORDERS, { '/services/other': { single: {} } }, /nothing else/],
            [ORDERS, { '/services/big': { ...sink, host: { cores: 64 } } }, /standard machines/],
            [ORDERS, { [`${SHOP}/steps/0/work`]: '0s' }, /has to do its work/],
            [ORDERS, { [`${SHOP}/steps`]: [{ work: '5ms' }] }, /has to do its work/],
            [ORDERS, { [`${SHOP}/steps/1/optional`]: true }, /has to do its work/],
            [ORDERS, { '/services/sink': sink, [`${SHOP}/steps/2`]: { call: 'sink' } }, /has to do its work/],
            [ORDERS, { '/services/sink': sink, '/clients/shoppers/calls': 'sink' }, /has to reach shop/],
            [ORDERS, { '/services/inbox': { queue: {} }, [`${SHOP}/steps/1/call`]: 'inbox' }, /has to do its work/],
            [ORDERS, { '/services/inbox': { queue: {} }, '/services/sink': { handler: { from: 'inbox', steps: [] } }, [`${SHOP}/steps/1/call`]: 'inbox' }, /has to do its work/],
            [ORDERS, { '/services/loop': { handler: { steps: [{ call: 'loop' }] } }, [`${SHOP}/steps/1/call`]: 'loop' }, /has to do its work/],
            [ORDERS, { [`${SHOP}/steps/1`]: { by_request: { reads: [{ call: 'orders' }], writes: [] } } }, /has to do its work/],
            [RECOMMENDATIONS, { [`${SHOP}/max_concurrent`]: 1000 }, /“max concurrent” of shop/],
            [RECOMMENDATIONS, { [`${ADVICE}/call`]: 'orders' }, /has to do its work/],
            [RECOMMENDATIONS, { '/services/recommendations/handler/steps': [] }, /recommendations has to do its work/],
            [FAILOVER, { '/services/ledger': { raft: {} } }, /kind of ledger/],
            [FAILOVER, { '/services/payments': undefined, '/clients/customers/calls': 'ledger' }, /has to stay/],
        ]) {
            assert.match(brokenRule(challenge, design(challenge, changes)), rule, JSON.stringify(changes));
        }
        // The rules also see a file that is being written.
        for (const at of ['/services', '/clients', '/clients/buyers', SHOP, `${SHOP}/steps`, `${SHOP}/steps/1`, `${SHOP}/steps/1/by_request/reads`, ADVICE, '/services/new']) {
            for (const draft of [null, 3, 'text', {}, [], [null]]) assert.notEqual(brokenRule(RECOMMENDATIONS, design(RECOMMENDATIONS, { [at]: draft })), '', at);
        }
        for (const challenge of CHALLENGES) assert.equal(brokenRule(challenge, design(challenge, { '/seed': 7, '/note': 'mine', '/network/note': 'as given' })), '');
    },

    async 'a lesson replaces a challenge whose run is under way'({ browser, file }) {
        const { page, complaints } = await browser.open(file, { reveal: false, hash: '#play=challenges/failover', motion: 'reduce' });
        await page.locator('.in-challenge').waitFor();
        await settled(page);
        await page.evaluate((text) => {
            void window.playground.write(text);
            location.hash = '#lesson=1';
        }, design(FAILOVER, { [`${LEDGER}/replicas`]: 3 }));
        await page.locator('.lesson-picture [data-node]').first().waitFor();
        assert.equal(await page.locator('.dock').isVisible(), false);
        assert.deepEqual(complaints, []);
        await page.close();
    },
};

await runAlone(import.meta, 'the challenges', challenges);
