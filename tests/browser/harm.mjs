// The picture of a report shows what its verdict counts, where the cause lies, and an instant at which the cause holds.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { drawn, pageOf } from './browser.mjs';

const failure = (name) => `tests/browser/failures/${name}.json`;

const number = (text) => Number(text.replaceAll(',', ''));

async function openReport({ browser, folder }, name, ...options) {
    const { file, run } = pageOf(folder, name, ...options);
    return { run, ...(await browser.open(file, { width: 1366, height: 768, reveal: false })) };
}

/** Returns the label of each marked part. */
const sites = async (page) =>
    Object.fromEntries(
        await page
            .locator('[data-site]:visible')
            .evaluateAll((all) => all.map((it) => [it.dataset.site, it.textContent])),
    );

const slowArrows = (page) => page.locator('.route.is-slow').evaluateAll((all) => all.map((it) => it.dataset.edge));

/** Writes a scenario in which "api" has some steps in front of two stores, of which "db" is paused for a second. */
function application(folder, name, steps, operations, expectation) {
    const path = join(folder, `harm-${name}.json`);
    const scenario = {
        version: 1,
        title: name,
        duration: '3s',
        services: { db: { single: {} }, copy: { single: {} }, api: { handler: { steps } } },
        clients: { users: { calls: 'api', arrivals: { constant: '50/s' }, operations, guards: [] } },
        faults: [{ pause: { where: ['db-0'], at: '1s', for: '1s' } }],
        hypothesis: { always: [expectation] },
    };
    writeFileSync(path, JSON.stringify(scenario));
    return path;
}

export const harm = {
    async 'the counts in the picture are those of the finding, for each kind of check that counts'(context) {
        const app = (...settings) => [application(context.folder, ...settings)];
        const cached = (check) => [
            failure('bypassed-cache'),
            '--set',
            `/hypothesis/always=[${JSON.stringify(check)}]`,
        ];
        const timeout = { timeout: '100ms' };
        const resent = [{ call: 'db', guards: [{ retry: { attempts: 2, resend_writes: true } }, timeout] }];
        const first = ({ observed }) => Number.parseInt(observed, 10);
        const rest = ({ observed }) =>
            observed
                .match(/(\d+) of (\d+)/)
                .slice(1)
                .reduce((good, all) => all - good);

        // The count of each case is read from the sentences of the JSON report, which the page does not use.
        const cases = [
            [[failure('chain')], 'failed', rest],
            [[failure('small-pool')], 'poor', ({ explanation }) => Number(explanation.match(/(\d+) took longer/)[1])],
            [[failure('lost-update')], 'wrong', first],
            [[failure('bypassed-cache')], 'wrong', first],
            [cached({ of: 'cache', t_visibility: { after: '100ms', at_least: '90%' } }), 'wrong', rest],
            [app('doubled', resent, { append: 1 }, 'doubled'), 'wrong', first],
            [app('counter', resent, { add: 1, read: 1 }, 'counter_bounds'), 'wrong', first],
            [
                app(
                    'agree',
                    [{ call: 'db', guards: [timeout] }, { call: 'copy' }],
                    { insert: 1 },
                    { agree: { stores: ['db', 'copy'] } },
                ),
                'wrong',
                first,
            ],
            [
                app(
                    'degraded',
                    [{ call: 'db', guards: [{ fallback: {} }, timeout] }],
                    { read: 1 },
                    { degraded: { at_most: '1%' } },
                ),
                'poor',
                ({ observed }) => Number(observed.match(/\((\d+) of/)[1]),
            ],
        ];
        for (const [words, row, countOf] of cases) {
            const { page, run, complaints } = await openReport(context, ...words);
            const count = countOf(run.checks.find(({ verdict }) => verdict === 'refuted'));
            assert.ok(count > 0, words.join(' '));
            assert.doesNotMatch(await page.locator('.finding').innerText(), /(users|readers|admin)-\d|\d\.\d{3}ms/);

            await page.evaluate(() => window.partita.clock.seek(Infinity));
            await drawn(page);
            const ofClients = (await page.locator(`[data-count="${row}"]`).allTextContents()).map(number);
            const caption = (await page.locator('.picture-finding').innerText()).match(/: ([\d,]+)/)[1];
            assert.deepEqual(
                [number(caption), ofClients.reduce((sum, own) => sum + own), complaints],
                [count, count, []],
                words.join(' '),
            );
            await page.close();
        }
    },

    async 'a check that counts nothing is named in the picture, and no client claims to have no wrong answer'(
        context,
    ) {
        const { page } = await openReport(
            context,
            failure('bypassed-cache'),
            '--set',
            '/hypothesis/always=["linearizable"]',
        );
        assert.match(await page.locator('.picture-finding').innerText(), /not linearizable/);
        assert.ok(!(await page.locator('[data-count="wrong"]').allTextContents()).includes('0'));
        await page.close();
    },

    async 'late answers lead to the queue at the pool, or along the path to the slow service'(context) {
        const { page } = await openReport(context, failure('small-pool'));
        assert.match((await sites(page)).api, /connection pool/);

        // Three connections serve 58 requests a second, so waits of 0.1 to 0.6 s mean 6 to 35 requests.
        const waiting = Number.parseInt(await page.locator('.guard-queue text').textContent(), 10);
        assert.ok(waiting >= 6 && waiting <= 35, `${waiting} waiting`);
        assert.ok(await page.locator('#steps .says').isHidden(), 'the steps add nothing to this cause');
        await page.close();

        const { page: ads } = await openReport(context, failure('slow-ads'));
        assert.deepEqual(Object.keys(await sites(ads)), ['ads']);
        assert.deepEqual(await slowArrows(ads), ['users web', 'web ads']);
        await ads.close();
    },

    async 'a writer that bypasses a cache is named and marked'(context) {
        const { page } = await openReport(context, failure('bypassed-cache'));
        assert.deepEqual(Object.keys(await sites(page)), ['cache', 'admin']);
        assert.match(
            await page.locator('.finding-cause').innerText(),
            /"admin" writes past "cache", which keeps a value for 5s/,
        );
        await page.close();
    },

    async 'a report opens while its cause holds, and marks nothing before it'(context) {
        const { page } = await openReport(context, failure('no-majority'));
        assert.equal(await page.locator('.replica[data-state~="down"]').count(), 2);
        assert.deepEqual(await sites(page), { db: 'cause: no majority' });

        await page.evaluate(() => window.partita.clock.seek(0));
        await drawn(page);
        assert.deepEqual(await sites(page), {});
        await page.close();
    },

    async 'no request is drawn over a share of errors'(context) {
        const { page } = await openReport(context, failure('chain'));
        const shares = await page.locator('.error-share:visible').count();
        assert.ok(shares > 0);
        assert.equal(await page.locator('.traffic ~ g .error-share:visible').count(), shares);
        await page.close();
    },
};
