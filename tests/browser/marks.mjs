// The marks of a report stand where they belong, and its figures say what the verdict says.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pageOf, partita } from './browser.mjs';
import { overlapsOf } from './overlaps.mjs';

const DURING = { at: '2s', for: '4s' };

const clientOf = (calls, prefer) => ({
    calls,
    prefer,
    arrivals: { constant: '50/s' },
    operations: { read: 2, write: 1 },
    keys: { uniform: { count: 3 } },
    timeout: '500ms',
});

/** Gives `act` the page and the JSON report of a scenario, and checks that no text of its picture covers another. */
async function withReport({ browser, folder }, title, fields, act) {
    const path = join(folder, `marks-${title}.json`);
    writeFileSync(path, JSON.stringify({ version: 1, title, duration: '8s', ...fields }));
    const { file, run } = pageOf(folder, path);
    const { page, complaints } = await browser.open(file, { width: 1366, height: 768, reveal: false });

    await act(page, run);
    assert.deepEqual([await overlapsOf(page, '.picture'), complaints], [[], []]);
    await page.close();
}

async function centreOf(locator) {
    const { x, y, width, height } = await locator.boundingBox();
    return { x: x + width / 2, y: y + height / 2 };
}

const struckNodes = (page) =>
    page.locator('[data-state~="struck"]').evaluateAll((all) => all.map((it) => it.dataset.label));

export const marks = {
    async 'the label of a cause stands on the side of the wall that it describes'(context) {
        const cases = [
            ['majority', { raft: { replicas: 3, first_leader: 1 } }, { availability: { at_least: '99%' } }],
            ['stale', { quorum: { replicas: 3, r: 1, w: 1 } }, 'stale_reads'],
        ];
        for (const [title, store, expectation] of cases) {
            const fields = {
                warm_up: '1s',
                services: { db: store },
                clients: {
                    few: { ...clientOf('db', 'db-0'), operations: { read: 1 } },
                    many: clientOf('db', 'db-1'),
                },
                faults: [{ partition: { groups: [['db-0', 'few'], 'rest'], ...DURING } }],
                hypothesis: { always: [expectation] },
            };
            await withReport(context, title, fields, async (page) => {
                const label = await centreOf(page.locator('[data-site="db"]'));
                const distanceTo = async (name) => {
                    const { x, y } = await centreOf(page.locator(`[data-label="${name}"] .rim`));
                    return Math.hypot(x - label.x, y - label.y);
                };
                const majority = Math.min(await distanceTo('db-1'), await distanceTo('db-2'));
                assert.ok((await distanceTo('db-0')) < majority, title);
            });
        }
    },

    async 'a fault of the links of one node marks that node, and its label stays at its box'(context) {
        const fields = {
            services: {
                images: { handler: { replicas: 3, steps: [] } },
                web: { handler: { steps: [{ call: 'images' }] } },
            },
            clients: { users: { calls: 'web', arrivals: { constant: '50/s' }, operations: { read: 1 } } },
            faults: [{ latency: { links: { of: ['images-1'] }, add: '300ms', ...DURING } }],
            hypothesis: { always: [{ latency: { quantile: 0.9, at_most: '200ms' } }] },
        };
        await withReport(context, 'links', fields, async (page) => {
            assert.deepEqual(await struckNodes(page), ['images-1']);
            assert.match(await page.locator('.active-faults').innerText(), /\+300\sms: links of images-1/);

            const web = await page.locator('[data-part="web"] .shell').boundingBox();
            const label = await page.locator('[data-site="images"]').boundingBox();
            assert.ok(label.x > web.x + web.width);
        });
    },

    async 'a wrong clock shows its offset, and the writes that it leaves undecided are named'(context) {
        const fields = {
            services: { db: { quorum: { replicas: 3, r: 2, w: 2, versions: 'last_writer_wins' } } },
            clients: { phone: clientOf('db', 'db-0'), laptop: clientOf('db', 'db-1') },
            faults: [{ clock_offset: { where: ['db-1'], by: '-3s', ...DURING } }],
            hypothesis: { always: ['lost_writes', 'stale_reads'] },
        };
        await withReport(context, 'clock', fields, async (page, run) => {
            assert.match(await page.locator('[data-label="db-1"] .clock-error').textContent(), /^clock −3\ss$/);

            const [{ count }] = run.checks[0].not_judged;
            assert.equal(await page.locator('.figure.inconclusive dd').innerText(), `${count} undecided`);
        });
    },

    async 'a latency whose quantile was never answered gives the share that was in time'(context) {
        // The store is down for four of eight seconds, and requests have one attempt.
        const fields = {
            services: { db: { single: {} } },
            clients: { users: { ...clientOf('db'), guards: [] } },
            faults: [{ crash: { where: ['db-0'], ...DURING } }],
            hypothesis: { always: [{ latency: { quantile: 0.9, at_most: '200ms' } }] },
        };
        await withReport(context, 'never', fields, async (page) => {
            const share = await page.locator('.figure dd').innerText();
            assert.ok(Math.abs(Number.parseFloat(share) - 50) < 1, share);
            assert.match(await page.locator('.finding-result').innerText(), /% of the requests were answered within/);
        });
    },

    async 'a pass that leaves out the failures during a fault shows them as not judged'(context) {
        const fields = {
            duration: '12s',
            services: { db: { single: {} } },
            clients: { users: { ...clientOf('db'), guards: [] } },
            faults: [{ crash: { where: ['db-0'], ...DURING } }],
            hypothesis: { after: { within: '1s', hold: [{ availability: { at_least: '90%' } }] } },
        };
        await withReport(context, 'partial', fields, async (page) => {
            const lines = await page.locator('.tally text').allTextContents();
            assert.match(lines.join(), /,0 failed,.*\d+ not judged/);
            assert.match(await page.locator('.picture-finding').innerText(), /from 1s after the faults/);
        });
    },

    async 'a card counts the answers of a fallback, and no text of a comparison covers another'({ browser, folder }) {
        const [path, file] = ['json', 'html'].map((ending) => join(folder, `marks-fallback.${ending}`));
        const scenario = {
            version: 1,
            title: 'Fallback',
            duration: '8s',
            services: { db: { single: {} }, web: { handler: { steps: [{ call: 'db', guards: [] }] } } },
            clients: { users: { ...clientOf('web'), operations: { read: 1 }, guards: [] } },
            faults: [{ crash: { where: ['db-0'], ...DURING } }],
            hypothesis: { always: [{ availability: { at_least: '99%' } }] },
        };
        writeFileSync(path, JSON.stringify(scenario));
        const fallback = '/services/web/handler/steps/0/guards=[{"fallback":{}}]';
        const report = partita('compare', path, '--set-b', fallback, '--report', file);
        assert.match(report, /^degraded.* (49|50)(\.\d+)?%$/m);

        const { page } = await browser.open(file, { width: 1366, height: 680, reveal: false });
        const lines = await page.locator('.beside .card').last().locator('.tally text').allTextContents();
        assert.match(lines.join(), /[1-9]\d* degraded/);
        assert.deepEqual(await overlapsOf(page, '.beside'), []);
        await page.close();
    },

    async 'a cache that loses writes shows its failures and its losses, as its twin shows its failures'(context) {
        const fields = {
            services: { db: { single: {} }, cache: { cache: { of: 'db', ttl: '60s', writes: { behind: '5s' } } } },
            clients: { users: { ...clientOf('cache'), guards: [] } },
            faults: [{ crash: { where: ['cache-0'], ...DURING } }],
            hypothesis: { always: ['lost_writes'] },
        };
        await withReport(context, 'behind', fields, async (page) => {
            // The outage fails 200 requests.
            const failed = Number(await page.locator('[data-count="failed"]').textContent());
            assert.ok(failed > 50, `${failed}`);

            // The lost writes were acknowledged before the crash, so their bars are left of those of the failures.
            const [lost, failures] = await Promise.all(
                ['wrong', 'failed'].map((kind) => page.locator(`.bars.is-${kind}`).boundingBox()),
            );
            assert.ok(lost.x + lost.width / 2 < failures.x - 5, JSON.stringify([lost, failures]));
        });
    },

    async 'an outage that has doubled writes is an earlier cause once it is over'(context) {
        const guards = [{ retry: { attempts: 9, resend_writes: true } }, { timeout: '1s' }];
        const fields = {
            services: {
                ledger: { primary_replica: { deduplicate: false } },
                api: { handler: { steps: [{ call: 'ledger', guards }] } },
            },
            clients: { users: { ...clientOf('api'), operations: { append: 1 }, guards: [], timeout: '9s' } },
            faults: [{ pause: { where: ['ledger-0'], ...DURING } }],
            hypothesis: { always: ['doubled'] },
        };
        await withReport(context, 'doubled', fields, async (page) => {
            const labelOf = (name) => page.locator(`[data-site="${name}"]`).textContent();
            assert.match(await labelOf('ledger'), /^earlier\s*cause/);
            assert.match(await labelOf('api'), /^cause:\s*resends/);
        });
    },

    async 'a comparison says what is undecided, and its charts count up to the instant'({ browser, folder }) {
        const [path, file] = ['json', 'html'].map((ending) => join(folder, `marks-beside.${ending}`));
        const scenario = {
            version: 1,
            title: 'Beside',
            duration: '8s',
            services: { db: { quorum: { replicas: 3, r: 2, w: 2, versions: 'last_writer_wins' } } },
            clients: { phone: clientOf('db', 'db-0'), laptop: clientOf('db', 'db-1') },
            faults: [{ clock_offset: { where: ['db-1'], by: '-3s', ...DURING } }],
            hypothesis: { always: ['lost_writes'] },
        };
        writeFileSync(path, JSON.stringify(scenario));
        partita('compare', path, '--set-b', '/faults=[]', '--report', file);
        const { page } = await browser.open(file, { width: 1366, height: 768, reveal: false });

        assert.match(await page.locator('.beside .picture-finding').first().innerText(), /\d+ undecided/);

        const key = await page.locator('.races .key').first().innerText();
        const [, charted, all] = key.match(/(\d+) \((\d+) in all/);
        const lines = await page.locator('.beside .card').first().locator('.tally text').allTextContents();
        const answered = lines.filter((line) => line.endsWith('answered')).map((line) => Number.parseInt(line, 10));
        assert.deepEqual([Number(charted), Number(all)], [answered[0] + answered[1], 2 * 50 * 8]);
        await page.close();
    },

    async 'a comparison with a permanent crash does not lead with the share during the faults'({ browser, folder }) {
        const [path, file] = ['json', 'html'].map((ending) => join(folder, `marks-permanent.${ending}`));
        const scenario = {
            version: 1,
            title: 'Gone',
            duration: '8s',
            services: { db: { single: {} } },
            clients: { users: { ...clientOf('db'), guards: [] } },
            faults: [
                { latency: { links: { of: ['db-0'] }, add: '10ms', at: '1s', for: '1s' } },
                { crash: { where: ['db-0'], at: '4s', permanent: true } },
            ],
        };
        writeFileSync(path, JSON.stringify(scenario));
        partita('compare', path, '--set-b', '/faults/0/latency/add="1s"', '--report', file);
        const { page } = await browser.open(file, { reveal: false });

        assert.match(await page.locator('.lead-figures .contrast').innerText(), /50% → 3\d%\s+served(?! during)/);
        await page.close();
    },

    async 'a changed scenario does not ask the question of the original'({ browser, folder }) {
        const file = join(folder, 'marks-changed.html');
        const change = '/faults/0/crash/where=["store-1","store-2","store-3"]';
        for (const [command, flag] of [
            ['compare', '--set-b'],
            ['run', '--set'],
        ]) {
            partita(command, 'first/ten-requests', flag, change, '--report', file);
            const { page } = await browser.open(file, { reveal: false, hash: '#question' });
            assert.match(await page.locator('.asked:visible').innerText(), /A and B differ|the changed system/);
            await page.close();
        }
    },
};
