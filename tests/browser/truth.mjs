// Checks that the tiles, the outcome and Shrink say what the run did: node truth.mjs PLAYGROUND.html [test]

import assert from 'node:assert/strict';
import { failureWords, shrunkWords } from '../../src/playground/web/failures.js';
import { outcome } from '../../src/playground/web/outcome.js';
import { tilesOf } from '../../src/report/page/web/head.js';
import { after, open, runAlone, showPanel } from './workbench.mjs';

function check(name, phase, verdict, observed, measured, expected, explanation = '') {
    return { name, phase, verdict: { name: verdict }, observed, measured, expected, explanation };
}

const served = (measured, verdict, name = 'availability') => check(name, 'during', verdict, `${measured} (1 of 2)`, measured, 'at least 99%');

const tiles = (asked, ...checks) => tilesOf({ asked, checks }).map(({ value, says }) => `${value} ${says}`);

/** Every request takes 2 ms on the network and 300 ms in the service. */
const SLOW = JSON.stringify({
    version: 1,
    title: 'Slow',
    duration: '5s',
    network: { latency: '1ms' },
    services: { api: { handler: { steps: [{ wait: '300ms' }] } } },
    clients: { users: { calls: 'api', arrivals: { constant: '50/s' }, operations: { read: 1 }, guards: [] } },
    hypothesis: { always: [{ latency: { quantile: 0.99, at_most: '50ms' } }] },
});

export const truth = {
    async 'the latency tile shows the measured time, and neither a class nor a digest is in sight'({ page }) {
        await open(page, { name: 'mine', text: SLOW });
        assert.match(await page.locator('.figure').innerText(), /^302\sms\s+latency p99\s+expected at most 50ms$/);
        assert.match(await page.locator('.judgement').innerText(), /refuted$/);
        assert.doesNotMatch(await page.locator('main').innerText(), /[0-9a-f]{16}/);
    },

    'a figure has one tile, and rounding does not move it onto its limit'() {
        assert.deepEqual(tiles([['availability during faults', '19.1%']], served('19.13%', 'refuted')), ['19.1% availability during the faults']);
        assert.deepEqual(tiles([['availability of buyers during faults', '19.1%']], served('19.13%', 'refuted', 'availability:readers')), ['19.1% availability of buyers during faults', '19.1% availability of readers during the faults']);
        assert.deepEqual(tiles([['availability', '70%']], served('19.13%', 'refuted')), ['70% availability', '19.1% availability during the faults']);
        assert.deepEqual(['98.96%', '99.99%', '0.02%'].flatMap((share) => tiles([], served(share, 'refuted'))).map(parseFloat), [98.96, 99.99, 0.02]);
        assert.deepEqual(tiles([['lost writes of store', '1234']], check('lost_writes', 'always', 'refuted', '1234 lost writes', '1234', 'no lost write')), ['1234 lost writes']);
    },

    'the outcome of a changed run begins with what was measured'() {
        const of = (name, ...checks) => outcome({ verdict: { name }, checks, notes: [], asked: [] });
        assert.equal(of('holds', served('99.44%', 'holds')), '99.4% of the requests were answered during the faults. The expectation is met.');
        const stale = check('linearizable', 'always', 'refuted', 'k0 is not linearizable', 'k0 is not linearizable', 'linearizable', 'a writes 1000000000001, b reads 1000000000002, c reads 1000000000001.');
        assert.equal(of('refuted', stale), 'k0 is not linearizable. a writes “A”, b reads “B”, c reads “A”.');
    },

    'failures and shrunk scenarios are described in sentences'() {
        assert.deepEqual(['safety by linearizable:db (stale read)', 'liveness by lost_writes', 'inconclusive by stale_reads'].map(failureWords), [
            'the history is not linearizable (db, stale read)',
            'acknowledged writes are not stored in time',
            'the check “stale reads” is inconclusive',
        ]);
        assert.deepEqual(shrunkWords('safety by lost_writes, shrunk in 9 runs\nbefore     1 fault, 5 operations\nafter      1 fault, 1 operation\nirrelevant 4 of 5 operations; "warm_up"\n\n  1. a step\n'), {
            summary: 'With 1 fault and 1 operation, acknowledged writes are lost. These made no difference: 4 of 5 operations and the warm-up. Shrinking took 9 runs.',
            steps: '  1. a step\n',
        });
    },

    async 'names in backticks are code, and Present closes the open panel until it ends'({ page }) {
        await open(page, { name: 'mine', text: JSON.stringify({ ...JSON.parse(SLOW), story: 'Users call `<b>api</b>`.' }) });
        assert.equal(await page.locator('.hero .story code').innerText(), '<b>api</b>');
        await showPanel(page, 'Seeds');
        for (const isOpen of [false, true]) {
            await page.locator('.present').click();
            assert.equal(await page.locator('.dock .seeds').isVisible(), isOpen);
        }
    },

    async 'Shrink keeps the failure when it moves to another seed'({ page }) {
        const before = await open(page, { name: 'fallacies/1-reliable' });
        await showPanel(page, 'Seeds');
        const shrunk = await after(page, () => page.locator('[data-seeds="Shrink"]').click());
        assert.notEqual(shrunk.seed, before.seed);
        assert.deepEqual([shrunk.verdict, shrunk.seed], ['refuted', String(JSON.parse(shrunk.text).seed)]);
        await page.locator('.seeds .found pre').waitFor();
        assert.match(await page.locator('.seeds .found').innerText(), /^With \d.* Shrinking took \d+ runs/);
        const undone = await after(page, () => page.locator('[data-dock="Undo"]').click());
        assert.deepEqual([undone.text, undone.seed], [before.text, before.seed]);
        assert.equal(await page.locator('.seeds .found').innerText(), '', 'the result was about another scenario');
    },

    async 'a step about waiting requests agrees with its table'({ page }) {
        // The service finishes 10 of the 50 requests that arrive each second.
        await open(page, { name: 'mine', text: SLOW.replace('{"steps":[{"wait":"300ms"}]}', '{"replicas":1,"deadlines":"ignore","steps":[{"work":"100ms"}]}') });
        const { says, replicas } = await page.evaluate(() => window.partita.runs[0].moments.find(({ says }) => says.includes('wait for a processor')));
        const [, inProgress] = /^(\d+) requests in progress$/.exec(replicas[0][1]['waits for']);
        const waiting = parseInt(says.replaceAll(',', ''));
        assert.ok(Math.abs(inProgress - waiting) < waiting / 10, `${inProgress} in progress: ${says}`);
    },
};

await runAlone(import.meta, 'the sentences', truth);
