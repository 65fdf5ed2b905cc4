// Searches for remedies with "Why?", and applies one: node remedies.mjs PLAYGROUND.html [test]

import assert from 'node:assert/strict';
import { CHALLENGES } from '../../src/playground/web/challenges/list.js';
import { Trapped } from '../../src/playground/web/engine.js';
import { searchRemedies } from '../../src/playground/web/why.js';
import { after, open, runAlone, showPanel } from './workbench.mjs';

const tab = (page) => page.locator('[data-panel="Why?"]');

const control = (page, name) => page.locator(`[data-why="${name}"]`);

export const remedies = {
    async 'only a refuted run offers Why?, and its remedy can be applied and undone'({ page }) {
        await open(page, { name: 'first/one-node' });
        assert.equal(await tab(page).isVisible(), false);
        await open(page, { name: 'raft/duplicate-append' });
        await showPanel(page, 'Why?');
        const remedy = page.locator('[data-remedy="confirmed"]').first();
        await remedy.waitFor({ timeout: 120_000 });
        const applied = await after(page, () => remedy.locator('[data-why="apply"]').click());
        assert.equal(applied.verdict, 'holds');
        assert.deepEqual(JSON.parse(applied.text).services.store.raft.without, []);
        assert.equal(await tab(page).isVisible(), false);
        assert.equal((await after(page, () => page.locator('[data-dock="Undo"]').click())).verdict, 'refuted');
        assert.equal(await tab(page).isVisible(), true);
    },

    async 'the search leaves the desk free, and can be stopped'({ page }) {
        await open(page, { name: 'patterns/rate-limit-for-all' });
        await showPanel(page, 'Why?');
        await page.waitForFunction(() => document.querySelector('.why progress').value > 0);
        assert.equal(await page.evaluate(() => window.playground.busy), false);
        await control(page, 'stop').click();
        await control(page, 'start').waitFor();
        assert.equal(await control(page, 'stop').isVisible(), false);
        assert.notEqual(await page.locator('.why [role="status"]').textContent(), '');
    },

    async 'a challenge offers Why? only after it is given up'({ browser, file }) {
        const { page } = await browser.open(file, { reveal: false, hash: '#play=first/one-node', motion: 'reduce' });
        assert.equal((await open(page, { name: CHALLENGES[0].name })).verdict, 'refuted');
        assert.equal(await tab(page).isVisible(), false);
        await page.locator('[data-challenge-tool="give-up"]').click();
        assert.equal(await tab(page).getAttribute('aria-expanded'), 'true');
        await page.close();
    },

    async 'a panic ends only its candidate'() {
        const engine = {
            async ask({ why: { panicked } }, tell) {
                for (let trial = 0; trial < 5; trial++) {
                    tell({ trial });
                    if (trial % 2 === 1 && !panicked.includes(trial)) throw new Trapped({ trap: 'unreachable', panic: { says: 'oops', refutes: false } });
                }
                return { skipped: [...panicked] };
            },
        };
        assert.deepEqual(await searchRemedies(engine, {}, () => {}), { skipped: [1, 3] });
    },
};

await runAlone(import.meta, 'Why?', remedies);
