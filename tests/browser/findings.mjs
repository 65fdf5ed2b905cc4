// What a report shows when it opens: what failed, why, and the frame in which it can be seen.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { drawn, pageOf, partita } from './browser.mjs';

/** Half of the requests are writes, which need a database that is down from 3 s to 7 s. */
const SHOP = {
    version: 1,
    title: 'A shop',
    question: 'What fails?',
    duration: '8s',
    network: { latency: '1ms' },
    services: {
        front: { handler: { steps: [{ by_request: { reads: [{ call: 'pages' }], writes: [{ call: 'orders' }] } }] } },
        pages: { handler: { steps: [{ wait: '1ms' }] } },
        orders: { handler: { steps: [{ call: 'db', guards: [{ timeout: '20ms' }] }] } },
        db: { single: {} },
    },
    clients: {
        users: { calls: 'front', arrivals: { constant: '200/s' }, operations: { read: 1, write: 1 }, guards: [] },
    },
    faults: [{ crash: { where: ['db-0'], at: '3s', for: '4s' } }],
    hypothesis: { during: [{ availability: { at_least: '99%' } }] },
};

/** A replica takes over at about 3 s, before any request. The old primary then answers a read on its own. */
const TWO_PRIMARIES = {
    version: 1,
    title: 'Two primaries',
    duration: '8s',
    network: { latency: '1ms' },
    services: { db: { primary_replica: { replicas: 3, failover: { after: '2s' } } } },
    clients: {
        writer: {
            calls: 'db',
            prefer: 'db-1',
            operations: { script: [{ number: 0, at: '5s', write: { key: 0, value: 7 } }] },
        },
        reader: { calls: 'db', prefer: 'db-0', operations: { script: [{ number: 0, at: '6s', read: { key: 0 } }] } },
    },
    faults: [{ partition: { groups: [['db-0', 'reader'], 'rest'], at: '1s', for: '6s' } }],
    hypothesis: { always: ['linearizable'] },
};

/** Returns a test that gets the report of a scenario as a reader opens it, with motion. */
const onOpening =
    (scenario, act) =>
    async ({ browser, folder }) => {
        const name = scenario.title ? join(folder, `${scenario.title.replace(' ', '-')}.json`) : scenario;
        if (scenario.title) writeFileSync(name, JSON.stringify(scenario));

        const settings = { reveal: false, motion: 'no-preference', width: 1366, height: 768 };
        const { page, complaints } = await browser.open(pageOf(folder, name).file, settings);
        await drawn(page);
        const { y, height } = await page.locator('.finding').boundingBox();
        assert.ok(y + height < settings.height && !(await page.evaluate(() => window.partita.clock.isPlaying)));

        await act(page, await page.locator('.finding').innerText());
        assert.deepEqual(complaints, []);
        await page.close();
    };

const failingEdges = (page) =>
    page.locator('.route[data-state~="failing"]').evaluateAll((all) => all.map(({ dataset }) => dataset.edge));

export const findings = {
    'the finding of an application has its failing path, with shares and without values': onOpening(
        SHOP,
        async (page, finding) => {
            assert.match(finding, /% of the requests were answered.*at least 99%.*Why:.*db-0, which was down/s);
            assert.deepEqual(await failingEdges(page), ['users front', 'front orders', 'orders db']);
            assert.equal(await page.locator('.held-value:visible').count(), 0);

            // The share of 200 requests has a standard deviation of 3.5 points.
            const [atClient, ...behind] = (await page.locator('.error-share:visible').allTextContents()).map(
                parseFloat,
            );
            assert.ok(Math.abs(atClient - 50) < 12, `${atClient}`);
            assert.deepEqual(behind, [100, 100]);

            await page.evaluate(() => window.partita.clock.seek(2.9e9));
            assert.deepEqual(await failingEdges(page), []);
        },
    ),

    'the finding of a stale read shows two primaries, and its narration tells the election': onOpening(
        TWO_PRIMARIES,
        async (page, finding) => {
            assert.match(finding, /not linearizable.*Why:.*db-0/s);
            assert.equal(await page.locator('#system .replica[data-state~="leads"]').count(), 2);
            // The read takes one round trip.
            assert.equal(await page.evaluate(() => window.partita.clock.time), 6.002e9);

            await page.locator('[data-narration="next"]').dispatchEvent('click');
            assert.match(
                await page.locator('.narrated-caption').innerText(),
                /^db-[12] becomes the new primary, while db-0 still/,
            );
        },
    ),

    'the finding of a false invariant rests where it became false': onOpening(
        'raft/forgotten-vote',
        async (page, finding) => {
            const [, milliseconds] = /At ([\d.]+)ms, on store-1: replicas 0 and 1 both lead/.exec(finding);
            const time = await page.evaluate(() => window.partita.clock.time);
            assert.ok(Math.abs(time / 1e6 - Number(milliseconds)) < 1, `${time}`);

            const leaders = page.locator('#system .replica[data-state~="leads"]');
            assert.equal(await leaders.count(), 2);
            await page.evaluate((time) => window.partita.clock.seek(time - 1e6), time);
            assert.equal(await leaders.count(), 1);
        },
    ),

    'the finding of a failover counts as many lost writes as its chart': onOpening(
        'tests/browser/failover.json',
        async (page, finding) => {
            const [, lost] = /^(\d+) lost writes.*Why: .*failover/s.exec(finding);
            const bars = await page.evaluate(
                () =>
                    window.partita.views.charts.charts.charts.find(({ id }) => id === 'lost-writes').strands[0]
                        .values,
            );
            assert.equal(
                bars.reduce((sum, count) => sum + count),
                Number(lost),
            );
            assert.equal(await page.locator('#system .wall').count(), 1);
        },
    ),

    'below the finding, a service has one colour and a request has its endpoint': onOpening(
        'systems/online-boutique',
        async (page) => {
            const strands = await page.evaluate(() =>
                window.partita.views.charts.charts.charts.flatMap(({ strands }) => strands),
            );
            const tones = strands.filter(({ name }) => name === 'catalog').map(({ tone }) => tone);
            assert.ok(tones.length > 1 && new Set(tones).size === 1, `${tones}`);

            const requests = await page.locator('button.request').allInnerTexts();
            assert.ok(
                requests.length > 0 && requests.every((text) => /^shoppers-a?\d{1,4}\s.*\w: /s.test(text)),
                `${requests}`,
            );
        },
    ),

    'the finding that a sweep never loses availability is one sentence'({ folder }) {
        const [path, report] = ['healthy.json', 'healthy.html'].map((name) => join(folder, name));
        for (const faults of [[], SHOP.faults]) {
            writeFileSync(path, JSON.stringify({ ...SHOP, faults, hypothesis: { always: SHOP.hypothesis.during } }));
            partita(
                'sweep',
                path,
                '--seeds',
                '0..2',
                '--jobs',
                '1',
                '--vary',
                '/services/front/handler/replicas=[1,2]',
                '--report',
                report,
            );

            const html = readFileSync(report, 'utf8');
            const isPlotted = html
                .match(/<figure class="paper-plot">.*?<\/figure>/gs)
                .some((plot) => /availability/i.test(plot));
            assert.deepEqual(
                [html.includes('The availability is 100%'), isPlotted],
                [faults.length === 0, faults.length > 0],
            );
        }
    },
};
