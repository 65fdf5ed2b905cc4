// A playground whose engine answers late, and what a user can see and do there. Nothing here reads the state of the page's scripts.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { addressOf } from '../../src/playground/web/share.js';
import { partita } from './browser.mjs';
import { showPanel } from './workbench.mjs';

/** How long the page may take to show an action, in milliseconds. */
const PATIENCE = 15_000;

/** Returns a function that draws whole numbers below a bound. It is Park and Miller's generator. */
export function randomOf(seed) {
    let state = seed;
    return (bound) => {
        state = (state * 48271) % 2147483647;
        return state % bound;
    };
}

/** Runs in the page: each request reaches its engine after a random time of up to `most` milliseconds, and a run later still. */
function delayRequests(random, most) {
    const { postMessage } = Worker.prototype;
    Worker.prototype.postMessage = function (message) {
        if (!message.request) return postMessage.call(this, message);
        const delay = random(most) + (message.request.startsWith('{"run"') ? most : 0);
        setTimeout(() => postMessage.call(this, message), delay);
    };
}

export const linkTo = (file, name = 'mine') =>
    addressOf({ name, seed: null, text: typeof file === 'string' ? file : JSON.stringify(file, null, 2) });

/** Gives `act` a page with an address, and checks afterwards that the page has complained of nothing. */
export async function withPlayground({ browser, file }, hash, act) {
    const { page, complaints } = await browser.open(file, { hash, reveal: false, motion: 'reduce' });
    try {
        await act(page);
        assert.deepEqual(complaints, []);
    } finally {
        await page.close();
    }
}

/** Makes the engine answer late from now on, also after a reload. */
export async function answerLate(page, seed, most) {
    const script = `(${delayRequests})((${randomOf})(${seed}), ${most})`;
    await page.addInitScript(script);
    await page.evaluate(script);
}

/** Waits until something on the screen has a value, and fails with the last one otherwise. */
export async function eventually(read, expected, what = 'the screen') {
    const deadline = Date.now() + PATIENCE;
    let seen = await read();
    while (!isDeepStrictEqual(seen, expected) && Date.now() < deadline) {
        await wait(25);
        seen = await read();
    }
    assert.deepEqual(seen, expected, what);
}

export const idle = (page) => page.locator('.dock:not(.busy)').waitFor({ timeout: 120_000 });

export async function reload(page, start = () => page.reload()) {
    await Promise.all([page.waitForEvent('load'), start()]);
    await page.locator('#page main').waitFor();
    await idle(page);
}

/** Returns the text in the editor. */
export async function editorText(page) {
    await showPanel(page, 'File');
    await page.locator('.cm-line').first().waitFor();
    return (await page.locator('.cm-line').allTextContents()).join('\n');
}

/** Types keys into the focused editor within one task, so that even a busy machine makes no pause between them. */
export const typeBurst = (page, keys, thenReloads = false) =>
    page.evaluate(
        async ([keys, thenReloads]) => {
            for (const key of keys) {
                document.execCommand('insertText', false, key);
                await Promise.resolve();
            }
            if (thenReloads) location.reload();
        },
        [keys, thenReloads],
    );

/** Presses Save, and returns the file with the result of `partita run`. */
export async function saved(page, folder, save = page.locator('[data-dock^="The scenario as a file"]')) {
    const [download] = await Promise.all([page.waitForEvent('download'), save.dispatchEvent('click')]);
    const path = join(folder, download.suggestedFilename());
    await download.saveAs(path);

    const { verdict, digest } = JSON.parse(partita('run', path, '--format', 'json'));
    return { file: JSON.parse(readFileSync(path, 'utf8')), verdict, digest };
}
