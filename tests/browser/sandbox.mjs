// The sandbox on the first screen and in lessons. Alice reaches two of three replicas, and Bob the third.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { violationsOf } from './access.mjs';
import { drawn, partita, ROOT, smallTexts, withFolder } from './browser.mjs';

const idle = (page) => page.locator('.sandbox[aria-busy="false"]').waitFor();

const valuesOf = (page) => page.locator('.sandbox-value').allTextContents();

/** Presses some buttons with the keyboard, without waiting for their runs, and returns the last sentence. */
async function press(page, ...names) {
    for (const name of names) await page.getByRole('button', { name, exact: true }).press('Enter');
    await idle(page);
    return page.locator('.sandbox-sentence').innerText();
}

/** Returns a test that gets a page with a sandbox. */
const inSandbox =
    (hash, act) =>
    async ({ browser, file }) => {
        const { page, complaints } = await browser.open(file, { hash, reveal: false, motion: 'reduce' });
        try {
            await idle(page);
            await act(page);
            assert.deepEqual(complaints, []);
        } finally {
            await page.close();
        }
    };

/** Saves the actions, and returns the names of the checks that the program refutes for that file. */
function refutedBySavedFile(page) {
    return withFolder(async (folder) => {
        const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save as file')]);
        const path = join(folder, 'sandbox.json');
        await download.saveAs(path);
        const { checks } = JSON.parse(partita('run', path, '--format', 'json'));
        return checks.filter(({ verdict }) => verdict === 'refuted').map(({ name }) => name);
    });
}

export const sandbox = {
    'overlapping quorums are solved only by reading the value that was written behind the wall': inSandbox(
        '#lesson=17.1&part=2',
        async (page) => {
            const start = ['Start over', 'Raise the wall', 'Write as Alice'];
            for (const detour of [['Take the wall down', 'Write as Alice'], ['Write as Bob']]) {
                assert.match(await press(page, ...start, ...detour, 'Read as Bob'), /^Bob reads.* 30/);
                assert.equal(await page.locator('[data-heading="Solved"]').count(), 0);
            }
            await press(page, ...start, 'R = 2, W = 2', 'Take the wall down', 'Read as Bob');
            assert.equal(await page.locator('[data-heading="Solved"]').count(), 1);
        },
    ),

    'the consistent store says why an old copy does no harm': inSandbox('', async (page) => {
        assert.match(
            await press(page, 'Consistent store', 'Raise the wall', 'Write as Alice', 'Take the wall down'),
            /still hold 20 and 10.*asks a majority/,
        );
    }),

    'lesson 16 keeps the drawing of the sandbox, and a step says whose request it is': inSandbox(
        '#lesson=16.1&part=3',
        async (page) => {
            await page.evaluate(() => location.assign('#lesson=16.3&part=17'));
            await page.getByText(/^Bob reads 10/).waitFor();
            await drawn(page);
            const boxes = (selector) =>
                page.locator(selector).evaluateAll((all) => all.map((it) => it.getBoundingClientRect().toJSON()));
            const [[alice, bob], [wall], [value], [digit]] = await Promise.all(
                ['.client', '.wall', '.held-value text', '.digit'].map((it) => boxes(`.picture ${it}`)),
            );
            assert.ok(
                alice.right < wall.x && wall.right < bob.x && wall.height > wall.width && value.height > digit.height,
            );
        },
    ),

    'in the sandbox the same actions end in a stale read or a refusal, as they do on the command line': inSandbox(
        '',
        async (page) => {
            assert.match(await press(page, 'Raise the wall', 'Read as Bob'), /^Bob reads the last saved value, 10/);
            assert.equal(await page.locator('.is-solved').count(), 0);

            assert.match(
                await press(page, 'Undo', 'Write as Alice', 'Read as Bob'),
                /^Bob reads the old value 10, because Alice's 20/,
            );
            assert.deepEqual(
                [await valuesOf(page), await page.locator('.is-solved').count()],
                [['20', '20', '10'], 1],
            );
            assert.deepEqual(await refutedBySavedFile(page), ['stale_reads']);

            // The switch goes back to the read, which is the last action that ends differently.
            assert.match(await press(page, 'Take the wall down'), /all replicas hold 20\.$/);
            assert.match(
                await press(page, 'Consistent store'),
                /^Earlier, at step 4 of 5: Bob's read is refused.* 1 of the 3 replicas/,
            );
            assert.deepEqual(await refutedBySavedFile(page), ['availability']);
            assert.match(await press(page, 'Read as Bob'), /^Bob reads the last saved value, 20/);
        },
    ),

    'in the sandbox the later of two conflicting writes wins, and the actions have a limit': inSandbox(
        '',
        async (page) => {
            await press(page, 'Raise the wall', 'Write as Alice', 'Write as Bob');
            assert.deepEqual(await valuesOf(page), ['20', '20', '30']);
            assert.match(await press(page, 'Take the wall down'), /all replicas hold 30, so Alice's 20 is gone/);

            assert.match(await press(page, ...Array(16).fill('Write as Bob')), /^Bob has saved 190/);
            assert.match(await press(page, 'Read as Bob'), /holds 20 actions/);
            await press(page, 'Start over');
            assert.deepEqual(await valuesOf(page), ['10', '10', '10']);
        },
    ),

    'the sandbox fits a phone, a laptop and a projector, and is accessible in both themes': inSandbox(
        '',
        async (page) => {
            await press(page, 'Show me');
            for (const [width, height] of [
                [390, 664],
                [1366, 650],
                [1920, 1080],
            ]) {
                await page.setViewportSize({ width, height });
                await drawn(page);
                const box = await page.locator('.sandbox').boundingBox();
                assert.ok(
                    box.y + box.height <= height &&
                        (await page.evaluate(() => document.documentElement.scrollWidth)) <= width,
                );
                assert.deepEqual(await smallTexts(page, '.sandbox'), []);
            }

            for (const theme of ['light', 'dark']) {
                await page.evaluate((theme) => document.documentElement.setAttribute('data-theme', theme), theme);
                assert.deepEqual(await violationsOf(page), []);
            }
        },
    ),

    'the sandbox marks the replicas of a write and of a read, which overlap only if R + W > N': inSandbox(
        '#lesson=17.1&part=2',
        async (page) => {
            const marked = (hasText) =>
                page.locator('.sandbox-replica', { hasText }).locator('.sandbox-name').allTextContents();
            const heading = () => page.locator('.lesson-sentence').getAttribute('data-heading');

            assert.match(
                await press(page, 'Raise the wall', 'Write as Alice', 'Take the wall down', 'Read as Bob'),
                /old value 10: no replica/,
            );
            assert.deepEqual(
                [await marked('confirmed'), await marked('answered'), await heading()],
                [['store-0', 'store-1'], ['store-2'], 'Try it'],
            );

            const [, shared] = /last saved value, 20: (store-[01]) confirmed/.exec(await press(page, 'R = 2, W = 2'));
            assert.deepEqual([await marked('answered'), await heading()], [[shared, 'store-2'], 'Solved']);
        },
    ),

    'a course file brings a sandbox of its own, whose text stays text': inSandbox('', async (page) => {
        const manual = readFileSync(join(ROOT, 'docs/courses.md'), 'utf8');
        const [course, task] = manual
            .split('```json')
            .slice(1)
            .map((block) => JSON.parse(block.split('```')[0]));
        task.says = '<b>Try</b>';
        const buffer = Buffer.from(JSON.stringify({ ...course, sandbox: task }));
        await page
            .locator('.welcome input[type="file"]')
            .setInputFiles({ name: 'own.json', mimeType: 'application/json', buffer });

        await page.getByText(task.says).waitFor();
        assert.match(await press(page, 'Show me'), /^Bob's write of 20 .* 2 of the 5 replicas/);
        await page.getByText(task.found).waitFor();
    }),
};
