// The playground keeps the user's work, and shows a result as current only for the state that it belongs to.
// `random.mjs` covers typing, ticking, seeds, undo and Stop.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BLANK } from '../../src/playground/web/acts.js';
import { addressOf, heldBy } from '../../src/playground/web/share.js';
import { shareText } from '../../src/report/page/web/contrast.js';
import { elapsed, GOLDEN, partita, ROOT } from './browser.mjs';
import {
    answerLate,
    editorText,
    eventually,
    idle,
    linkTo,
    reload,
    saved,
    typeBurst,
    withPlayground,
} from './late.mjs';
import { IS_FULL } from './suite.mjs';
import { showPanel } from './workbench.mjs';

const PATIENT = { timeout: 120_000 };

const read = (path) => readFileSync(join(ROOT, path), 'utf8');

const button = (page, name) => page.getByRole('button', { name, exact: typeof name === 'string' }).first();

const hashOf = (page) => page.evaluate(() => location.hash);

const runsOf = (page) =>
    page.evaluate(() =>
        window.partita.runs.map(({ seed, verdict, digest }) => ({
            seed: String(seed),
            verdict: verdict.name,
            digest,
        })),
    );

const courseIsReady = (page) => page.locator('.course[aria-busy="false"]:not(.is-running)').waitFor(PATIENT);

const heading = (page) => () => page.locator('.lesson-sentence').getAttribute('data-heading');

/** Presses a key, and waits for the screen of the course that it leads to. */
async function turn(page, key) {
    const before = await hashOf(page);
    await page.keyboard.press(key);
    await page.waitForFunction((before) => location.hash !== before, before);
    await courseIsReady(page);
    return hashOf(page);
}

async function reviewed(page) {
    await page.locator('.design-review:is([data-state="refuted"], [data-state="holds"])').waitFor(PATIENT);
    return page.locator('.review-status').innerText();
}

/** A repair gives the service a second replica and a balancer, but no setting saves the store. */
const ONE_SERVER = {
    version: 1,
    title: 'One server',
    duration: '5s',
    services: {
        api: { handler: { replicas: 1, steps: [{ call: 'store' }] } },
        store: { single: {} },
    },
    clients: { users: { calls: 'api', arrivals: { poisson: '20/s' }, operations: { read: 1, write: 1 } } },
    hypothesis: { always: [{ availability: { at_least: '99%' } }] },
};

/** Only the full tier has time for these. Most of that time goes into searches. */
const rare = {
    async 'the remedy of a shrunk run is compared under the seed that failed'(context) {
        const design = JSON.parse(read('scenarios/first/read-write-back.json'));
        await withPlayground(context, await linkTo({ ...design, duration: '5s', seed: 1 }), async (page) => {
            await showPanel(page, 'Seeds');
            await button(page, 'Find a failing seed').click();
            await page.getByText(/^Seed \d+ fails/).waitFor(PATIENT);
            await idle(page);
            const [{ seed }] = await runsOf(page);

            await button(page, 'Shrink').click();
            await page.locator('.seeds pre').waitFor(PATIENT);
            await idle(page);
            assert.notEqual((await runsOf(page))[0].seed, seed, 'shrinking moves on to another seed');

            await showPanel(page, 'Why?');
            const apply = page.locator('[data-remedy="confirmed"] [data-why="apply"]').first();
            await apply.waitFor(PATIENT);
            assert.match(await page.locator('.why').innerText(), /^[^`]*read_write_back[^`]*$/);
            await apply.click();
            await idle(page);

            const sides = (await runsOf(page)).map((run) => `${run.seed} ${run.verdict}`);
            assert.deepEqual(sides, [`${seed} refuted`, `${seed} holds`]);
        });
    },

    async 'repairs and their Undo stay through later changes'(context) {
        await withPlayground(context, await linkTo(ONE_SERVER), async (page) => {
            const undos = () =>
                page
                    .locator('.review-changes [aria-label^="Undo"]')
                    .evaluateAll((all) => all.map((it) => it.ariaLabel));
            await showPanel(page, 'Review');
            await button(page, 'Find weaknesses').click();
            await reviewed(page);
            await button(page, 'Repair the design').click();
            await page.locator('[data-change="made"]').first().waitFor(PATIENT);
            const repairs = await undos();
            assert.match(repairs.join(), /api/);

            await page.locator('.review-changes .review-replicate').click();
            await page.locator('.design-review[data-state="searching"]').waitFor();
            await reviewed(page);
            assert.deepEqual(await undos(), repairs);

            // The second replica has no Undo of its own, because the balancer builds on it.
            await button(page, repairs[0]).click();
            const { services, clients } = (await saved(page, context.folder)).file;
            assert.deepEqual(
                [services.store, clients, await undos()],
                [{ raft: { replicas: 3 } }, ONE_SERVER.clients, []],
            );

            // Another repair adds to the list, and the dock's Undo takes both steps back.
            const titles = () => page.locator('[data-change="made"] summary').allTextContents();
            const left = await titles();
            await button(page, 'Find weaknesses').click();
            await button(page, 'Repair the design').click(PATIENT);
            await page.getByText(/changes? (was|were) made/).waitFor(PATIENT);
            const all = await titles();
            assert.ok(all.length > left.length && left.every((title, place) => all[place] === title), all.join());

            for (const _ of [1, 2]) await page.locator('[data-dock="Undo"]').click();
            await eventually(undos, repairs, 'the list of changes');
        });
    },

    async 'a review counts the experiments that the command line counts, and belongs to one seed'(context) {
        // A failover loses writes before the hunt begins, so the hunt is listed but does not run.
        const design = {
            version: 1,
            title: 'Failover',
            duration: '3s',
            services: { store: { primary_replica: { replicas: 3, failover: { after: '1s' } } } },
            clients: { users: { calls: 'store', arrivals: { poisson: '20/s' }, operations: { write: 1 } } },
            hypothesis: { always: ['lost_writes'] },
        };
        const path = join(context.folder, 'counted.json');
        writeFileSync(path, JSON.stringify(design));
        const [counted] = / in \d+ experiments/.exec(partita('weaknesses', path).trim().split('REFUTED').at(-1));

        await withPlayground(context, await linkTo(design), async (page) => {
            await showPanel(page, 'Review');
            await page.locator('[data-goal-field="latency-limit"]').fill('soon');
            await page.keyboard.press('Enter');
            await page.locator('.status-line .wrong').waitFor();
            await button(page, 'Find weaknesses').click();
            assert.match(await reviewed(page), new RegExp(counted));
            assert.equal(await page.locator('.status-line .wrong').count(), 0, 'the error of the refused goal');

            await showPanel(page, 'Seeds');
            await button(page, 'Next seed').click();
            await idle(page);
            const state = await page.locator('[data-panel="Review"]').evaluate((tab) => {
                tab.click();
                return document.querySelector('.design-review').dataset.state;
            });
            assert.equal(state, 'searching');
        });
    },

    async 'the dock shows only figures that differ, with the digits of their tiles'(context) {
        await withPlayground(context, '#play=cap/partition-raft', async (page) => {
            await button(page, /Show the answer/).click();
            await showPanel(page, 'Seeds');
            await button(page, 'Next seed').click();
            await idle(page);

            const figures = await page.locator('.status-line .amount').allTextContents();
            const pairs = figures.map((figure) => figure.split(' → '));
            assert.ok(pairs.length > 0 && pairs.every(([before, after]) => before !== after), figures.join());
            assert.ok((await page.locator('.figure dd').allTextContents()).includes(pairs[0][1]), figures.join());
        });
    },

    async 'a slow click on a goal counts, although it enters the limit of another'(context) {
        await withPlayground(context, await linkTo(ONE_SERVER), async (page) => {
            await showPanel(page, 'Review');
            await page.locator('[data-goal-field="availability-limit"]').fill('90%');
            await page.locator('[data-goal-field="stale_reads"]').hover();
            await page.mouse.down();
            await idle(page);
            await page.mouse.up();

            const { hypothesis } = (await saved(page, context.folder)).file;
            assert.deepEqual(hypothesis.always, [{ availability: { at_least: '90%' } }, 'stale_reads']);
        });
    },

    async 'a file with processes is sent to the command line'(context) {
        await withPlayground(context, '#play=first/one-node', async (page) => {
            await page
                .locator('.picker input[type="file"]')
                .setInputFiles(join(ROOT, 'examples/processes/sentinel.json'));
            await page.locator('#page h1', { hasText: 'sentinel.json' }).waitFor();
            assert.match(
                await page.locator('#page .story').innerText(),
                /needs the command line: partita run sentinel.json/,
            );
            assert.equal(await editorText(page), read('examples/processes/sentinel.json'));
        });
    },

    'the first screen keeps its sandbox, whose conclusion survives another store but no undo': (context) =>
        withPlayground(context, '', async (page) => {
            const isSolved = () => page.getByText('That is CAP').isVisible();
            await button(page, 'Show me').click();
            await eventually(isSolved, true);
            await button(page, 'Consistent store').click();
            await page.getByText(/Bob's read is refused/).waitFor();
            assert.ok(await isSolved());

            await page.reload();
            await eventually(isSolved, true, 'after a reload');
            await page.getByText(/Bob's read is refused/).waitFor();
            await button(page, 'Undo').click();
            await eventually(isSolved, false, 'after an undo');
        }),

    'the left arrow leads back through a narration': (context) =>
        withPlayground(context, '#lesson=16.3', async (page) => {
            await courseIsReady(page);
            const captions = [];
            while ((await turn(page, 'ArrowRight')).includes('part=')) captions.push(await heading(page)());
            assert.ok(captions.length > 1);

            for (const caption of captions.toReversed()) {
                await turn(page, 'ArrowLeft');
                assert.equal(await heading(page)(), caption);
            }
            assert.equal(await turn(page, 'ArrowLeft'), '#lesson=16.3');
        }),
};

export const keeping = {
    ...(IS_FULL ? rare : {}),

    async 'each edit in File is a step of Undo, and a reload keeps the last keys'(context) {
        await withPlayground(context, await linkTo(ONE_SERVER), async (page) => {
            const text = await editorText(page);
            const placeCursor = async () => {
                await page.locator('.cm-content').focus();
                await page.keyboard.press('Control+End');
            };

            // The file is broken, mended, and broken again.
            await placeCursor();
            for (const edit of [
                () => typeBurst(page, '12'),
                () => page.keyboard.press('Control+Backspace'),
                () => typeBurst(page, '34'),
            ]) {
                await edit();
                await elapsed(page, 350);
            }
            for (const end of ['', '12', '']) {
                await page.locator('[data-dock="Undo"]').click();
                await eventually(() => editorText(page), text + end, 'the editor');
            }

            // These keys wait behind a change that the engine has yet to answer.
            await answerLate(page, 1, 2000);
            await placeCursor();
            await page.evaluate(() => void window.playground.change([]));
            await reload(page, () => typeBurst(page, '567', true));
            assert.equal(await editorText(page), `${text}567`);
            assert.equal((await heldBy(await hashOf(page))).text, `${text}567`);

            // Another address wins over the scenario that was on the screen.
            const leave = () => {
                history.replaceState(null, '', '#play=first/one-node');
                location.reload();
            };
            await reload(page, () => page.evaluate(leave));
            assert.equal((await runsOf(page))[0].digest, GOLDEN.get('first/one-node').digest);
        });
    },

    async 'Back right after typing, and then Forward, keep the last keys'(context) {
        await withPlayground(context, '#play=first/one-node', async (page) => {
            await page.evaluate((hash) => (location.hash = hash), await linkTo(ONE_SERVER));
            await eventually(async () => (await editorText(page)).includes(ONE_SERVER.title), true);
            await idle(page);
            const text = await editorText(page);

            // These keys wait behind a change that the engine has yet to answer, so the address cannot have them.
            await answerLate(page, 1, 2000);
            await page.locator('.cm-content').focus();
            await page.keyboard.press('Control+End');
            await page.evaluate(() => void window.playground.change([]));
            await typeBurst(page, '567');
            await page.goBack();
            await eventually(async () => (await editorText(page)).includes(ONE_SERVER.title), false);

            await page.goForward();
            await eventually(() => editorText(page), `${text}567`, 'the editor');
        });
    },

    async 'a value that is typed but not entered dims the result, and holds back a reload'(context) {
        await withPlayground(context, await linkTo(ONE_SERVER), async (page) => {
            const isDimmed = () => page.locator('#page main').evaluate((main) => getComputedStyle(main).opacity < 1);
            const holdsBack = () =>
                page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
            await showPanel(page, 'Seeds');
            await idle(page);

            await page.locator('input.seed').fill('7');
            await eventually(isDimmed, true);
            assert.equal(await holdsBack(), true);

            await page.keyboard.press('Enter');
            await eventually(async () => (await runsOf(page))[0].seed, '7');
            await eventually(isDimmed, false);
            assert.equal(await holdsBack(), false);
        });
    },

    async 'Review saves the run that it plays or the design, and lists no weakness of another seed'(context) {
        const { folder } = context;
        await withPlayground(context, await linkTo(ONE_SERVER), async (page) => {
            await showPanel(page, 'Review');
            await button(page, 'Find weaknesses').click();
            await reviewed(page);
            assert.match(await page.locator('.review-evidence h3').innerText(), /100% of all requests fail/);
            assert.equal((await saved(page, folder)).verdict, 'refuted');
            const design = await saved(page, folder, button(page, 'Save the design'));
            assert.deepEqual([design.file, design.verdict], [ONE_SERVER, 'holds']);

            await showPanel(page, 'Seeds');
            assert.deepEqual((await saved(page, folder)).file, ONE_SERVER);
            await button(page, 'Next seed').click();
            await idle(page);
            const listed = await page.locator('[data-panel="Review"]').evaluate((tab) => {
                tab.click();
                return document.querySelectorAll('.review-link, .review-matrix').length;
            });
            assert.equal(listed, 0);

            // Of two runs, Save gives the one after the change.
            await button(page, 'Repair the design').click(PATIENT);
            const after = page.locator('.review-evidence figcaption').nth(1);
            const verdict = await after.getAttribute('data-verdict', PATIENT);
            const run = await saved(page, folder);
            const repaired = await saved(page, folder, button(page, 'Save the design'));
            assert.deepEqual([run.verdict, run.file.faults.length > 0], [verdict, true]);
            assert.deepEqual(
                [run, repaired].map(({ file }) => file.services.api.handler.replicas),
                [2, 2],
            );
            assert.equal(repaired.file.faults, undefined);
        });
    },

    'a task hides the numbers of its last setting at once, and its story uses the names of its picture': (context) =>
        withPlayground(context, '#lesson=7.10', async (page) => {
            await courseIsReady(page);
            const choice = page.locator('.course .choices [aria-pressed="false"]').first();
            const isShown = await choice.evaluate((choice) => {
                choice.click();
                return document.querySelector('.task-run').checkVisibility({ visibilityProperty: true });
            });
            assert.equal(isShown, false);
            await page.locator('.task-run').waitFor(PATIENT);

            await button(page, 'Explore').click();
            await page.locator('#page main').waitFor(PATIENT);
            const { story, services } = (await saved(page, context.folder)).file;
            assert.ok(/the service `(\w+)`/.exec(story)[1] in services, story);
        }),

    async 'a lead figure reads as all or nothing only if it is'() {
        assert.deepEqual([0, 0.0004, 0.004, 0.996, 0.9996, 1].map(shareText), [
            '0%',
            '0.1%',
            '0.4%',
            '99.6%',
            '99.9%',
            '100%',
        ]);
    },

    async 'a found failure is the same screen after a reload, and can be saved'(context) {
        const design = {
            version: 1,
            title: 'Unsynced',
            duration: '2s',
            services: { store: { single: { without: ['sync_before_ack'] } } },
            clients: { users: { calls: 'store', arrivals: { poisson: '50/s' }, operations: { read: 1, write: 1 } } },
            hypothesis: { always: ['lost_writes'] },
        };
        await withPlayground(context, await linkTo(design), async (page) => {
            const screen = () =>
                page
                    .locator('.hero:visible, #both h3, .tabs, .seeds .found:visible, .acts [data-dock^="The"]')
                    .allInnerTexts();
            await showPanel(page, 'Seeds');
            await button(page, 'Find a failure').click();
            await page.locator('.seeds pre').waitFor(PATIENT);
            await idle(page);
            await page.waitForFunction(() => location.hash.includes('failure'));
            const found = await screen();

            await reload(page);
            assert.deepEqual(await screen(), found);
            assert.match(found.join(), /refuted.*Why\?/s);

            const [failure, unchanged] = await runsOf(page);
            const first = await saved(page, context.folder);
            assert.deepEqual([first.verdict, first.digest], ['refuted', failure.digest]);
            await page.locator('[data-run="1"]').click();
            const second = await saved(page, context.folder);
            assert.deepEqual([second.file, second.verdict, second.digest], [design, 'holds', unchanged.digest]);

            await page.locator('[data-run="2"]').click();
            assert.deepEqual(await page.locator('#both h3').allInnerTexts(), [
                'Unsynced: the failure',
                'Unsynced: the unchanged design',
            ]);

            // A link opens on the run that was chosen.
            for (const choice of ['A beside B', 'B']) {
                await button(page, choice).click();
                await withPlayground(context, await hashOf(page), async (other) => {
                    assert.equal(await other.locator('[data-run][aria-pressed="true"]').innerText(), choice);
                });
            }
        });
    },

    async 'links of earlier releases open, with the seed that they repeat and with a failure'(context) {
        const failure = { name: 'the failure', seed: '42', text: read('scenarios/first/unsynced.json') };
        const hash = await addressOf({ name: 'first/one-node', seed: '42', text: null, before: failure });
        await withPlayground(context, hash, async (page) => {
            const digests = ['first/unsynced', 'first/one-node'].map((name) => GOLDEN.get(name).digest);
            assert.deepEqual(
                (await runsOf(page)).map(({ digest }) => digest),
                digests,
            );
            assert.ok(await button(page, 'Why?').isVisible());
        });
    },

    async 'quick clicks in Build remove the guards that they were aimed at'(context) {
        const design = { ...JSON.parse(BLANK), duration: '2s' };
        const guards = [{ retry: { attempts: 2 } }, { timeout: '200ms' }, { bulkhead: { max_concurrent: 5 } }];
        design.clients.users.guards = guards;

        await withPlayground(context, await linkTo(design), async (page) => {
            await showPanel(page, 'Build');
            await page.locator('.sketch [data-at="/clients/users/calls"]').press('Enter');
            await answerLate(page, 1, 200);
            await page.evaluate(() => {
                for (const kind of ['retry', 'timeout'])
                    document.querySelector(`[data-key="remove-${kind}"]`).click();
            });
            assert.deepEqual((await saved(page, context.folder)).file.clients.users.guards, guards.slice(2));
        });
    },

    "a lesson's sandbox keeps its actions, and is solved until they are undone": (context) =>
        withPlayground(context, '#lesson=16.1&part=1', async (page) => {
            const screen = async () => [await heading(page)(), await page.locator('.sandbox-history').textContent()];
            await courseIsReady(page);
            await button(page, 'Solution').click();
            await eventually(heading(page), 'Solved');
            const solved = await screen();

            await page.reload();
            await eventually(screen, solved, 'after a reload');
            await courseIsReady(page);
            await turn(page, 'PageDown');
            assert.equal(await heading(page)(), 'Try it');
            await turn(page, 'PageUp');
            await eventually(screen, solved, 'after Next and Back');

            await page.locator('.sandbox').getByRole('button', { name: 'Undo' }).click();
            await eventually(heading(page), 'Try it');
        }),

    'the solution of a task gives way to the task when it is undone': (context) =>
        withPlayground(context, '#lesson=1.8&part=1', async (page) => {
            await courseIsReady(page);
            assert.equal(await heading(page)(), 'Solution');
            await button(page, 'Undo').click();
            await eventually(heading(page), 'Try it');
            await eventually(() => hashOf(page), '#lesson=1.8');

            await button(page, 'Solution').click();
            await eventually(heading(page), 'Solution');
            await courseIsReady(page);
            assert.equal(await page.locator('.course .choices [aria-pressed="true"]').innerText(), '7');
        }),

    'a course file stays through a reload, and a tab without it asks for the file': (context) =>
        withPlayground(context, '', async (page) => {
            const own = read('docs/courses.md').split('```json')[1].split('```')[0];
            const file = { name: 'own.json', mimeType: 'application/json', buffer: Buffer.from(own) };
            const title = () => page.locator('.lesson-title').textContent();
            const lesson = `1. ${JSON.parse(own).lessons[0].title}`;

            await page.locator('.welcome input[type="file"]').setInputFiles(file);
            await page.locator('.welcome h1', { hasText: JSON.parse(own).title }).waitFor();
            await page.locator('.is-course .welcome-card').first().click();
            await eventually(title, lesson);
            await page.reload();
            await eventually(title, lesson, 'after a reload');

            await page.evaluate(() => sessionStorage.clear());
            await page.reload();
            await page.getByText('This link belongs to the course file own.json').waitFor();
            await page.locator('.welcome input[type="file"]').setInputFiles(file);
            await eventually(title, lesson, 'after the file was opened again');
        }),
};
