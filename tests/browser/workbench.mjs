// What tests do with the playground's workbench: open a scenario, change it, and wait for its run.

import { Browser } from './browser.mjs';
import { runTests } from './suite.mjs';

/** Waits until the desk is idle, and returns what it holds. */
export async function settled(page) {
    await page.waitForFunction(() => window.playground && !window.playground.busy);
    return page.evaluate(() => {
        const { held, seed, verdict, failure, problems, history } = window.playground;
        return { text: held.text, seed, verdict, failure, problems, steps: history.past.length };
    });
}

/** Does something that changes the file, and waits for the run. */
export async function after(page, act) {
    const text = await page.evaluate(() => window.playground.held.text);
    await act();
    await page.waitForFunction((text) => window.playground.held.text !== text && !window.playground.busy, text);
    return settled(page);
}

/** Opens a scenario; without a text, the bundled one. */
export async function open(page, { name, text = null }) {
    await page.evaluate((held) => window.playground.open(held), { name, text, seed: null });
    return settled(page);
}

export async function showPanel(page, title) {
    const tab = page.locator(`[data-panel="${title}"]`);
    if ((await tab.getAttribute('aria-expanded')) !== 'true') await tab.click();
}

/** Runs tests in a workbench of their own, and returns how many failed. Its picture does not play, which saves processor time. */
export async function runInWorkbench(browser, file, title, tests, only) {
    const { page, complaints } = await browser.open(file, { reveal: false, hash: '#play=first/one-node', motion: 'reduce' });
    const failed = await runTests(title, tests, { browser, file, page }, complaints, only);
    await page.close();
    return failed;
}

/** Runs the tests of a module if it is the program: node MODULE PLAYGROUND.html [test] */
export async function runAlone({ filename }, title, tests) {
    if (process.argv[1] !== filename) return;
    const browser = await Browser.start();
    process.exitCode = (await runInWorkbench(browser, process.argv[2], title, tests, process.argv[3])) ? 1 : 0;
    await browser.stop();
}
