// Uses the playground in Firefox: node firefox.mjs PLAYGROUND.html [test]
// Playwright drives only its own build of Firefox, and Puppeteer any.

import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import puppeteer from 'puppeteer-core';
import { findBrowser, GOLDEN } from './browser.mjs';
import { layout } from './layout.mjs';
import { runTests } from './suite.mjs';

const address = pathToFileURL(process.argv[2]).href;
const browser = await puppeteer.launch({
    browser: 'firefox',
    executablePath: findBrowser('firefox-esr', 'firefox'),
    // Without a graphics card, a picture that plays takes most of the processor.
    extraPrefsFirefox: { 'ui.prefersReducedMotion': 1 },
    defaultViewport: { width: 1366, height: 768 },
});
const page = await browser.newPage();
const complaints = [];
page.on('pageerror', (error) => complaints.push(error.message));
page.setDefaultTimeout(150_000);
await page.goto(address);
await page.waitForSelector('.welcome h1');

const tests = {
    async 'the sandbox shows a stale read'() {
        await page.locator('.welcome-prompt button').click();
        await page.waitForSelector('.sandbox-sentence[data-ends="stale"]');
    },

    async 'the shop is reviewed and repaired'() {
        await page.locator('.welcome-review').click();
        await page.locator('.review-repair:not([hidden])').click();
        await page.waitForSelector('.review-evidence [data-verdict="holds"] + * .replica');
    },

    async 'a run has the digest of the native program'() {
        const name = 'cap/one-key-raft';
        await page.evaluate((name) => window.playground.open({ name, text: null, seed: null }), name);
        assert.equal(await page.evaluate(() => window.playground.digest), GOLDEN.get(name).digest);
    },
};

const context = { page, resize: (size) => page.setViewport(size) };
process.exitCode = (await runTests('Firefox', { ...tests, ...layout }, context, complaints, process.argv[3])) ? 1 : 0;
await browser.close();
