// Uses the playground as a participant of a workshop would: node playground.mjs PLAYGROUND.html [test | --images | --times]

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Browser, GOLDEN, ROOT, drawn, withFolder } from './browser.mjs';
import { breaking } from './breaking.mjs';
import { build, buildPage } from './build.mjs';
import { challenges } from './challenges.mjs';
import { course } from './course.mjs';
import { editor, editorPage } from './editor.mjs';
import { layout } from './layout.mjs';
import { runTests } from './suite.mjs';
import { remedies } from './remedies.mjs';
import { sandbox } from './sandbox.mjs';
import { screens } from './screens.mjs';
import { keeping } from './keeping.mjs';
import { randomActions } from './random.mjs';
import { weaknesses } from './weaknesses.mjs';
import { truth } from './truth.mjs';
import { runInWorkbench, showPanel } from './workbench.mjs';

/** Without an address the playground opens the course. */
const DESK = '#play=first/majority-register';

/** What the desk shows, once it has nothing to do. */
async function settled(page) {
    await page.waitForFunction(() => window.playground && !window.playground.busy);
    return page.evaluate(() => {
        const { held, seed, verdict, digest, failure, problems, controls } = window.playground;
        return { ...held, seed, verdict, digest, failure, problems, controls };
    });
}

/** Does something and waits for the run that follows. */
async function after(page, act) {
    await page.evaluate(() => {
        window.hasRun = false;
        window.playground.addEventListener('page', () => (window.hasRun = true), { once: true });
    });
    await act();
    await page.waitForFunction(() => window.hasRun);
    return settled(page);
}

const open = (page, name) => after(page, () => page.evaluate((name) => void window.playground.open({ name, seed: null, text: null }), name));

/** Reveals the whole run, and stops its picture at an instant. */
const stopAt = (page, time) =>
    page.evaluate((time) => {
        window.partita.tell(true);
        window.partita.clock.pause();
        window.partita.clock.seek(time);
    }, time);

const offer = (page, name) => page.locator(`.offer[data-name="${name}"]`).last();

/** Runs in a worker: its module ends at the first request as one that panics does. No bundled kind has a known panic. */
function trapping(panic, refutes) {
    const { instantiate } = WebAssembly;
    WebAssembly.instantiate = async (module, { env }) => {
        const { exports } = await instantiate(module, { env });
        const answer = () => {
            const at = exports.reserve(panic.length);
            new TextEncoder().encodeInto(panic, new Uint8Array(exports.memory.buffer, at));
            if (panic) env.panicked(at, panic.length, Number(refutes));
            throw new WebAssembly.RuntimeError('unreachable');
        };
        return { exports: { ...exports, answer } };
    };
}

const tests = {
    async 'every bundled scenario gives the digest of the native program'({ page }) {
        assert.ok(GOLDEN.size > 150);
        const differ = await page.evaluate(async (golden) => {
            const todo = [...golden];
            const wrong = [];
            const work = async (engine) => {
                for (let next = todo.pop(); next; next = todo.pop()) {
                    const [name, { verdict, digest }] = next;
                    let run = null;
                    const { problems } = await engine.ask({ sweep: { of: { name }, count: 1 } }, (told) => (run = told));
                    if (run?.verdict !== verdict || run?.digest !== digest) wrong.push({ name, run, problems });
                }
                engine.end();
            };
            const { engine } = window.playground;
            await Promise.all([work(engine.twin()), work(engine.twin())]);
            return wrong;
        }, [...GOLDEN]);
        assert.deepEqual(differ, []);
    },

    async 'the page groups the replicas of a shard, and shows their state'({ page }) {
        const text = JSON.stringify({
            version: 1, title: 'Shards', duration: '1s',
            services: { db: { primary_replica: { replicas: 2 }, shards: { count: 3 } } },
            clients: { users: { calls: 'db', arrivals: { constant: '20/s' }, operations: { write: 1 }, keys: { uniform: { count: 20 } } } },
            faults: [{ crash: { where: ['db-3'], at: '300ms', for: '300ms' } }],
        });
        await page.evaluate((held) => window.playground.open(held), { name: 'mine', text, seed: null });
        await settled(page);
        await page.evaluate(() => window.partita.reveal());
        await page.locator('[data-step=next]').click();
        const column = (place) => page.locator(`.held tbody td:nth-child(${place})`).allTextContents();
        assert.deepEqual([await column(1), await column(2)], [['0', '', '1', '', '2', ''], ['db-0', 'db-1', 'db-2', 'db-3', 'db-4', 'db-5']]);
        assert.ok((await page.locator('.held th').allTextContents()).includes('log end'));
        assert.equal(await page.locator('#system .shard').count(), 3);
    },

    async 'a control changes the verdict, and its link shows the same elsewhere'({ browser, file, page }) {
        const before = await open(page, 'patterns/no-bulkhead');
        await showPanel(page, 'Change');
        const changed = await after(page, () => page.getByLabel('Bulkhead for buyers').click());
        assert.deepEqual([before.verdict, changed.verdict], ['refuted', 'holds']);
        const { page: other } = await browser.open(file, { hash: await page.evaluate(() => window.playground.address()), reveal: false });
        const again = await settled(other);
        assert.deepEqual([again.digest, again.text, again.seed], [changed.digest, changed.text, changed.seed]);
        await other.close();
    },

    async 'a saved scenario has the same digest on the command line'({ page, folder }) {
        await open(page, 'first/unsynced');
        await after(page, () => page.evaluate(() => void window.playground.change([{ at: '/services/store/single/without', value: [] }])));
        for (const seed of ['77', '18446744073709551615']) {
            const here = await after(page, () => page.evaluate((seed) => void window.playground.reseed(seed), seed));
            const [saved] = await Promise.all([page.waitForEvent('download'), page.locator('[data-dock^="The scenario as a file"]').click()]);
            const path = join(folder, saved.suggestedFilename());
            await saved.saveAs(path);
            const run = JSON.parse(execFileSync(process.env.PARTITA ?? 'partita', ['run', path, '--format', 'json'], { encoding: 'utf8', maxBuffer: 1 << 28 }));
            assert.deepEqual([run.digest, run.verdict], [here.digest, here.verdict]);
        }
    },

    async 'a file from disk is the same run in any encoding'({ page }) {
        const { text, digest } = await open(page, 'first/unsynced');
        const marked = (encoding) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, encoding);
        for (const buffer of [marked('utf8'), marked('utf16le'), marked('utf16le').swap16()]) {
            const opened = await after(page, () => page.locator('.picker input[type="file"]').setInputFiles({ name: 'mine.json', mimeType: '', buffer }));
            assert.equal(opened.digest, digest);
        }
    },

    async 'the scenario under the pointer starts early, and the chosen one is shown'({ page }) {
        for (const chosen of ['first/one-node', 'first/unsynced']) {
            await page.locator('.pick').click();
            await offer(page, 'first/one-node').hover();
            await page.waitForFunction(() => window.playground.engine.expected?.text.includes('one-node'));
            const { digest } = await after(page, () => offer(page, chosen).dispatchEvent('click'));
            assert.equal(digest, GOLDEN.get(chosen).digest);
        }
    },

    async 'a click on a replica crashes it from there on, and undo brings it back'({ page }) {
        const before = await open(page, 'first/majority-register');
        const sentBy = (instant) => page.evaluate((instant) => window.partita.runs[0].messages.sent.filter((sent) => sent < instant).join(), instant);
        const past = await sentBy(12e9);
        await stopAt(page, 12e9);
        await page.locator('#system [data-node="1"]').click();
        const broken = await after(page, () => page.locator('.menu [data-deed="Crash"]').click());
        assert.equal(broken.verdict, 'refuted', 'three of five replicas are down');
        assert.equal(await sentBy(12e9), past, 'the past stays what it was');
        // The faults of the two runs differ in their times, so the whole runs are compared: about 2 of 28 seconds are lost.
        assert.match(await page.locator('.status-line p').first().innerText(), /→ 9\d(\.\d)?% served$/);
        const back = await after(page, () => page.locator('[data-dock="Undo"]').click());
        assert.deepEqual([back.digest, back.text], [before.digest, before.text]);
    },

    async 'more load overloads a service, and a feature that is turned off saves it'({ page }) {
        const before = await open(page, 'patterns/rush');
        await showPanel(page, 'Break');
        await stopAt(page, 5e9);
        await page.getByLabel('What to break').selectOption('shop-0');
        await page.getByLabel('For how long').selectOption('30s');
        const saved = await after(page, () => page.locator('[data-touch="Turn off advice"]').click());
        assert.deepEqual([before.verdict, saved.verdict], ['refuted', 'holds']);
        await stopAt(page, 5e9);
        await page.getByLabel('What to break').selectOption('shoppers');
        const loaded = await after(page, () => page.locator('[data-touch="Triple the load"]').click());
        assert.equal(loaded.verdict, 'refuted');
    },

    async 'a control shows before and after, and the page stays where it is'({ page }) {
        await open(page, 'first/majority-register');
        await showPanel(page, 'Change');
        await page.locator('.reveal').click();
        await page.evaluate(() => window.scrollTo({ top: 30, behavior: 'instant' }));
        await after(page, () => page.getByRole('button', { name: 'a majority', exact: true }).click());
        assert.equal(await page.evaluate(() => window.scrollY), 30);
        // Without a majority almost nothing is served.
        assert.match(await page.locator('.status-line').innerText(), /(100|99(\.\d)?)% → \d(\.\d)?% served during faults/);
        await after(page, () => page.locator('[data-dock="Undo"]').click());
        await after(page, () => page.getByRole('button', { name: '7', exact: true }).click());
        await after(page, () => page.getByRole('button', { name: 'Compare' }).click());
        assert.deepEqual(await page.locator('#both h3').allInnerTexts(), ['replicas: 5', 'replicas: 7']);
    },

    async 'a link to a changed scenario does not show the written answer of the original'({ browser, file, page }) {
        await open(page, 'first/majority-register');
        await after(page, () => page.evaluate(() => void window.playground.change([{ at: '/faults/0/crash/where', value: { all: { of: 'store' } } }])));
        const { page: other } = await browser.open(file, { hash: await page.evaluate(() => window.playground.address()) });
        assert.doesNotMatch(await other.locator('.answer').innerText(), /Almost nothing/);
        assert.ok(await other.locator('[data-course="return"]').isHidden(), 'no lesson uses this scenario');
        await other.close();
    },

    async 'a mistake in the file is told with its line, and the last run stays'({ page }) {
        const before = await open(page, 'first/unsynced');
        await page.evaluate(() => window.playground.write(window.playground.held.text.replace('"warm_up"', '"warmup"')));
        const wrong = await settled(page);
        assert.equal(wrong.digest, before.digest);
        assert.match(await page.locator('.status-line').innerText(), /line \d+.*warmup/is);
        await page.evaluate(() => window.playground.undo());
        assert.deepEqual((await settled(page)).problems, []);
    },

    async 'the work before is a step back away, and a draft outlives a reload'({ browser, file }) {
        const { page, complaints } = await browser.open(file, { hash: DESK, reveal: false });
        await settled(page);
        const changed = await after(page, () => page.getByRole('button', { name: 'a majority', exact: true }).click());
        await open(page, 'first/one-node');
        const again = await after(page, () => page.goBack());
        assert.deepEqual([again.name, again.text, again.digest], [changed.name, changed.text, changed.digest]);
        const draft = again.text.replace('"title"', '"titel"');
        await page.evaluate((draft) => window.playground.write(draft), draft);
        await page.waitForFunction(async () => location.hash.startsWith(await window.playground.address()));
        await page.reload();
        await page.locator('#page main').waitFor();
        const kept = await settled(page);
        assert.deepEqual([kept.text, kept.problems.length], [draft, 2]);
        await page.locator('.sheet .problems').getByText('unknown field').waitFor();
        assert.deepEqual(complaints, []);
        await page.close();
    },

    async 'what is no scenario is told, and nothing breaks'({ browser, file }) {
        const { page, complaints } = await browser.open(file, { hash: DESK, reveal: false });
        await settled(page);
        const choose = (name, buffer) => page.locator('.picker input[type="file"]').setInputFiles({ name, mimeType: '', buffer });
        await choose('huge.json', Buffer.alloc(3 << 20, ' '));
        await page.locator('.status-line').getByText('at most 2 MB').waitFor();
        assert.equal((await settled(page)).name, 'first/majority-register');
        for (const [name, text, says] of [['notes.txt', 'Dear all', 'not JSON'], ['empty.json', '', 'empty'], ['packed.docx', 'PK\x03\x04', 'not JSON']]) {
            await choose(name, Buffer.from(text));
            await page.locator('h1').getByText(name).waitFor();
            assert.match(await page.locator('.status-line').innerText(), new RegExp(says));
            assert.ok(await page.locator('.sheet').isVisible());
        }
        for (const [hash, says] of [['#play=first/one-node~42~dama', 'The link is damaged'], ['#play=%E0%A4%A', 'The link is damaged'], ['#play=no/such', 'no scenario of this name']]) {
            await page.goto('about:blank');
            await page.goto(`file://${resolve(file)}${hash}`);
            await page.locator('.status-line, #page main').getByText(says).waitFor();
            assert.ok(await page.locator('.pick').isVisible());
        }
        assert.deepEqual(complaints.filter((said) => !said.includes('about:blank')), []);
        await page.close();
    },

    async 'a phone and a projector have room for every tool'({ browser, file }) {
        for (const [width, height, isPresented] of [[390, 844, false], [1024, 768, true]]) {
            const { page } = await browser.open(file, { hash: DESK, width, height, reveal: false });
            await settled(page);
            if (isPresented) await page.keyboard.press('p');
            await showPanel(page, 'Change');
            await after(page, () => page.getByRole('button', { name: 'a majority', exact: true }).click());
            const cut = await page.locator('.bar button, .dock button').evaluateAll((all) => all.filter((button) => button.checkVisibility() && !button.matches('.skip') && button.getBoundingClientRect().right > innerWidth).map((button) => button.textContent));
            assert.deepEqual(cut, []);
            const taken = await page.locator('.dock').evaluate((dock) => dock.offsetHeight / innerHeight);
            assert.ok(taken < 0.3, `${width}: the dock takes ${taken} of the window`);
            // A new run is as large as the one before.
            assert.equal(await page.evaluate(() => window.partita.buses[0].get('presenting')), isPresented);
            await page.close();
        }
    },

    async 'keys alone reach the panels and the menu of a replica'({ browser, file }) {
        const { page } = await browser.open(file, { hash: DESK, reveal: false });
        await settled(page);
        await page.emulateMedia({ reducedMotion: 'reduce' });
        const focused = () => page.evaluate(() => document.activeElement.textContent);
        await page.keyboard.press('Tab');
        await page.keyboard.press('Enter');
        assert.equal(await focused(), 'Change');
        const hidden = await page.evaluate(() => [...document.querySelectorAll('main :is(button, summary, input, select)')].filter((stop) => {
            stop.focus();
            return document.activeElement === stop && stop.getBoundingClientRect().top >= document.querySelector('.dock').getBoundingClientRect().top;
        }).map((stop) => stop.textContent));
        assert.deepEqual(hidden, [], 'no tab stop lies behind the dock');
        await page.locator('[data-panel="Change"]').press('Escape');
        assert.equal(await page.locator('.drawer').isVisible(), false);
        await page.locator('#system [data-node="1"]').press('Enter');
        assert.equal(await focused(), 'Crash');
        const place = await page.evaluate(() => window.scrollY);
        await page.keyboard.press('Escape');
        assert.equal(await page.locator('.menu').isVisible(), false);
        assert.equal(await page.evaluate(() => document.activeElement.dataset.node), '1');
        assert.equal(await page.evaluate(() => window.scrollY), place, 'the picture stays');
        await page.close();
    },

    async 'many seeds, a failing one, and its cause'({ page }) {
        await open(page, 'first/read-write-back');
        await showPanel(page, 'Seeds');
        await after(page, () => page.locator('[data-seeds="Find a failing seed"]').click());
        assert.equal((await settled(page)).verdict, 'refuted');
        const size = (text) => JSON.parse(text).clients;
        const whole = size((await settled(page)).text);
        const small = await after(page, () => page.locator('[data-seeds="Shrink"]').click());
        assert.equal(small.verdict, 'refuted');
        assert.notDeepEqual(size(small.text), whole);
        await page.locator('[data-seeds="Next seed"]').click();
    },

    async 'a panic of a node refutes, another end of the engine does not, and the next run has a new one'({ page, file }) {
        const [, worker] = readFileSync(file, 'utf8').match(/id="worker">(.*?)<\/script>/s);
        const { digest } = await open(page, 'first/one-node');
        // The file does not decide: a node can panic in the kernel, and a report in a store.
        const ends = [['panicked at src/kernel/time.rs:1:1: oops', true, /^Refuted: the code of a node panicked.*oops/], ['panicked at src/store/lib.rs:1:1: oops', false, /^No verdict.*defect/], ['', false, /^No verdict.*memory/]];
        for (const [panic, refutes, says] of ends) {
            await page.evaluate((script) => {
                const { engine } = window.playground;
                engine.end();
                engine.worker = new engine.constructor(engine.module, URL.createObjectURL(new Blob([script]))).worker;
                return window.playground.reseed('77');
            }, `(${trapping})(${JSON.stringify(panic)}, ${refutes});${worker}`);
            assert.match((await settled(page)).failure, says);
            assert.equal((await open(page, 'first/one-node')).digest, digest);
        }
    },

    async 'a long run can be stopped, and the page goes on'({ page }) {
        await page.evaluate(() => void window.playground.open({ name: 'soak/raft', seed: null, text: null }));
        await page.locator('[data-dock="Stop the run"]').click();
        assert.equal((await open(page, 'first/one-node')).verdict, 'holds');
    },
};

const [file, only] = process.argv.slice(2);

/** Renews docs/images/playground.png: a replica that was crashed by hand. */
async function picture(browser, file) {
    const { page } = await browser.open(file, { hash: DESK, reveal: false, width: 1240, height: 920 });
    await open(page, 'cap/partition-raft');
    await showPanel(page, 'Break');
    await stopAt(page, 5e9);
    await after(page, () => page.locator('[data-touch="Crash"]').click());
    await stopAt(page, 6e9);
    await drawn(page);
    await page.screenshot({ path: join(ROOT, 'docs/images/playground.png') });
    const { page: lesson } = await browser.open(file, { hash: '#lesson=16.3&part=11', reveal: false, width: 1240, height: 700, motion: 'reduce' });
    await lesson.locator('.course[aria-busy="false"]').waitFor();
    await drawn(lesson);
    await lesson.screenshot({ path: join(ROOT, 'docs/images/playground-narration.png') });

    await lesson.evaluate(() => (location.hash = ''));
    await lesson.getByRole('button', { name: 'Show me' }).click();
    await lesson.locator('.is-solved').waitFor();
    await lesson.screenshot({ path: join(ROOT, 'docs/images/playground-sandbox.png') });

    for (const name of ['Review a design', 'Repair the design', 'Watch: shop: limit the wait']) await lesson.getByRole('button', { name }).click({ timeout: 120_000 });
    await lesson.locator('.review-evidence figcaption').first().waitFor();
    await drawn(lesson);
    await lesson.screenshot({ path: join(ROOT, 'docs/images/playground-review.png') });
}

/** Prints the time from opening the file to its first picture, and from a click to the next: at once, and after the pointer has rested. */
async function times(browser, file) {
    const pictured = (page) => page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(() => resolve(performance.now())))));
    for (const rest of [0, 300, 0, 300, 0, 300, 0, 300, 0, 300]) {
        const { page } = await browser.open(file, { hash: '#lesson=1', reveal: false });
        await page.locator('.lesson-picture [data-node]').first().waitFor();
        const first = await pictured(page);
        await page.locator('.lesson-title').click();
        const raft = offer(page, 'cap/partition-raft');
        await raft.scrollIntoViewIfNeeded();
        // The time to read the list.
        await page.waitForTimeout(2000);
        if (rest) await raft.hover().then(() => page.waitForTimeout(rest));
        const begin = await raft.evaluate((button) => new Promise((resolve) => {
            const begin = performance.now();
            window.playground.addEventListener('page', () => resolve(begin));
            button.click();
        }));
        console.log(`first run ${first.toFixed()} ms; cap/partition-raft after a rest of ${rest} ms: ${((await pictured(page)) - begin).toFixed()} ms`);
        await page.close();
    }
}

const browser = await Browser.start();
const task = { '--images': picture, '--times': times }[only];
if (task) {
    browser.motion = 'no-preference';
    await task(browser, file);
    await browser.stop();
    process.exit();
}
const failed = await withFolder(async (folder) => {
    // A picture that plays would take the processor from the runs.
    const { page, complaints } = await browser.open(file, { hash: DESK, motion: 'reduce' });
    const failed = await runTests('the playground', tests, { browser, file, folder, page }, complaints, only);
    const building = await buildPage(browser, file);
    const unbuilt = await runTests('building by hand', build, { browser, file, page: building.page }, building.complaints, only);
    const alone = await browser.open(await editorPage(folder));
    const unwritten = await runTests('the editor', editor, { browser, folder, page: alone.page }, alone.complaints, only);
    await Promise.all([page, building.page, alone.page].map((done) => done.close()));
    const untaught = await runTests('the course', { ...sandbox, ...course, ...screens }, { browser, file }, [], only);
    const resized = await browser.open(file, { reveal: false, motion: 'reduce' });
    const unreadable = await runTests('the layout', layout, { page: resized.page, resize: (size) => resized.page.setViewportSize(size) }, resized.complaints, only);
    await resized.page.close();
    const untrue = await runInWorkbench(browser, file, 'Break, the tiles, Why? and the challenges', { ...breaking, ...truth, ...remedies, ...challenges, ...weaknesses }, only);
    const unkept = await runTests('keeping the work', { ...randomActions, ...keeping }, { browser, file, folder }, [], only);
    return failed + untaught + unbuilt + unwritten + unreadable + untrue + unkept;
});
await browser.stop();
process.exitCode = failed ? 1 : 0;
