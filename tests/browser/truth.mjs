// Checks that the tiles, the outcome and Shrink say what the run did: node truth.mjs PLAYGROUND.html [test]

import assert from 'node:assert/strict';
import { failureWords, shrunkSummary } from '../../src/playground/web/failures.js';
import { outcome } from '../../src/report/page/web/outcome.js';
import { tilesOf } from '../../src/report/page/web/tiles.js';
import { after, open, runAlone, showPanel } from './workbench.mjs';

function check(kind, phase, verdict, values) {
    const none = { subject: null, measured: null, count: null, noun: null, limit: null, percentile: null, lateWrites: 0, statesExpected: false, cause: [], mainCause: [] };
    return { ...none, kind, phase, verdict: { name: verdict }, ...values };
}

const percent = (number) => ({ number, unit: '%' });

const served = (share, verdict, values) => check('availability', 'during', verdict, { measured: percent(share), limit: percent(99), expected: 'at least 99%', ...values });

const availability = (share, subject, during) => ({ name: 'availability', subject, during, amount: percent(share) });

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
        assert.doesNotMatch(await page.locator('#page main').innerText(), /[0-9a-f]{16}/);
    },

    'a figure has one tile, and rounding does not move it onto its limit'() {
        assert.deepEqual(tiles([availability(19.1, null, true)], served(19.13, 'refuted')), ['19.1% availability during the faults']);
        assert.deepEqual(tiles([availability(19.1, 'buyers', true)], served(19.13, 'refuted', { subject: 'readers' })), ['19.1% availability of buyers during faults', '19.1% availability of readers during the faults']);
        assert.deepEqual(tiles([availability(70, null, false)], served(19.13, 'refuted')), ['70% availability', '19.1% availability during the faults']);
        assert.deepEqual([98.96, 99.99, 0.02].flatMap((share) => tiles([], served(share, 'refuted'))).map(parseFloat), [98.96, 99.99, 0.02]);
        assert.deepEqual(tiles([], served(99.06, 'refuted', { limit: percent(99.08) })).map(parseFloat), [99.06], '99.1% would meet the limit');
        const amount = { number: 1234, unit: '' };
        const lost = check('lost_writes', 'always', 'refuted', { measured: amount, count: 1234, noun: 'lost writes' });
        assert.deepEqual(tiles([{ name: 'lost_writes', subject: 'store', during: false, amount }], lost), ['1234 lost writes']);
    },

    'the outcome of a changed run begins with what was measured'() {
        const of = (name, check, options) => outcome({ verdict: { name }, checks: [{ ...check, result: check.observed }], notes: [], asked: [] }, options);
        assert.deepEqual(of('holds', served(99.44, 'holds')), { lead: '99.4% of the requests were answered during the faults.', rest: 'The expectation is met.' });
        const stale = check('linearizable', 'always', 'refuted', { observed: 'k0 is not linearizable', statesExpected: true, cause: ['One.', 'Two.'] });
        assert.deepEqual(of('refuted', stale), { lead: 'k0 is not linearizable.', rest: 'One. Two.' });
        const down = served(50, 'refuted', { cause: ['One.', 'Two.'], mainCause: ['One.'] });
        assert.equal(of('refuted', down, { isBrief: true }).rest, 'Expected: at least 99%. One.');
    },

    'failures and shrunk scenarios are described in sentences'() {
        const failure = (refutation, kind, subject = null, anomaly = null) => ({ class: refutation, kind, subject, anomaly });
        assert.deepEqual([failure('safety', 'linearizable', 'db', 'stale read'), failure('liveness', 'lost_writes'), failure('inconclusive', 'stale_reads')].map(failureWords), [
            'the history is not linearizable (db, stale read)',
            'acknowledged writes are not stored in time',
            'the check “stale reads” is inconclusive',
        ]);
        const size = { faults: 1, messages: 0, operations: 2, clients: 1, replicas: 3 };
        assert.equal(
            shrunkSummary({ failure: failure('safety', 'lost_writes'), size, irrelevant: [{ words: '3 of 5 operations' }, { network: 'loss' }, { field: 'ties' }], runs: 9, exhausted: false }),
            'With 1 fault, 2 operations, 1 client and 3 replicas, acknowledged writes are lost. These made no difference: 3 of 5 operations, the network setting `loss` and the order of simultaneous events. Shrinking took 9 runs.',
        );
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
