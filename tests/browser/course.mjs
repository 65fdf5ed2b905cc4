// The course of the playground, as a learner and a teacher use it.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { contrastOfTags, violationsOf } from './access.mjs';
import { GOLDEN, ROOT, drawn, elapsed, smallTexts, withFolder } from './browser.mjs';
import { LEAST_PICTURE } from './layout.mjs';
import { sampled } from './suite.mjs';

const { lessons: LESSONS, routes: ROUTES } = JSON.parse(readFileSync(join(ROOT, 'src/course/workshop.json'), 'utf8'));

/** A phone, a laptop and a projector. */
const SIZES = [[390, 844], [1366, 650], [1920, 1080]];

const ready = (page) => page.locator('.course[aria-busy="false"]:not(.is-running)').waitFor({ timeout: 90_000 });

const hashOf = (page) => page.evaluate(() => location.hash);

/** Returns the text of elements, with every kind of space as one blank. */
const textsOf = async (page, selector) => (await page.locator(selector).allTextContents()).map((text) => text.replace(/\s+/g, ' ').trim());

/** Returns the rectangles of the visible elements. */
const boxesOf = (page, selector) => page.locator(selector).evaluateAll((all) => all.map((shape) => shape.getBoundingClientRect().toJSON()).filter(({ width }) => width > 0));

/** Does something that leads to another screen, and waits for it. */
async function turn(page, act = () => page.locator('.lesson-next').dispatchEvent('click')) {
    const before = await page.evaluate(() => window.course.turn);
    await act();
    await page.waitForFunction((before) => window.course.turn > before, before);
    await ready(page);
}

const visit = (page, screen) => turn(page, () => page.evaluate((screen) => (location.hash = `#lesson=${screen}`), screen));

/** Returns the time of the pictures, and the states and counts of their clients. */
async function stillOf(page) {
    await drawn(page);
    await drawn(page);
    const states = await page.locator('.course .station.client').evaluateAll((all) => all.map(({ dataset }) => dataset.state));
    return { time: await page.evaluate(() => window.course.stage.clock.time), states, counts: await textsOf(page, '.course .tally') };
}

/** Gives `act` a page with this address, and checks afterwards that the page complained of nothing. */
async function withCourse({ browser, file }, hash, act, options = {}) {
    const { page, complaints } = await browser.open(file, { hash, reveal: false, ...options });
    try {
        await ready(page);
        await act(page);
        assert.deepEqual(complaints, []);
    } finally {
        await page.close();
    }
}

/**
 * Checks that at each size all parts of the screen are inside the window, none covers another, and the pictures have room.
 * Only a phone may scroll, and only while a picture is at its least height.
 */
async function assertFits(page) {
    // Starting with the current size saves a resize.
    for (const [width, height] of page.viewportSize().width === SIZES[0][0] ? SIZES : SIZES.toReversed()) {
        await page.setViewportSize({ width, height });
        await drawn(page);
        const faults = await page.evaluate(async (least) => {
            // A judgement can change the layout between two frames. A new observer runs after the picture's own, as the frame is painted.
            await new Promise((done) => new ResizeObserver((_, observer) => done(observer.disconnect())).observe(document.body));
            const box = (part) => part.getBoundingClientRect();
            const all = (selector) => [...document.querySelectorAll(selector)].filter((part) => part.checkVisibility());
            const course = document.querySelector('.course');
            course.scrollTop = 0;
            const mayScroll = innerWidth < innerHeight && all('.course .picture > svg').some(({ clientHeight, style }) => clientHeight === parseInt(style.minHeight));
            const end = mayScroll ? course.scrollHeight : innerHeight;
            const isOutside = ({ left, top, right, bottom }) => left < 0 || top < 0 || right > innerWidth || bottom > end;
            const rows = ['header', '.lesson-text', '.lesson-stage', 'footer'].flatMap((row) => all(`.course > ${row}`));
            const { scrollWidth, scrollHeight } = document.documentElement;
            return [
                ...(scrollWidth > innerWidth || scrollHeight > innerHeight || course.scrollHeight > end ? ['the page scrolls'] : []),
                ...all('.course :is(header, footer) button, .lesson-sentence, .contrast p, .feedback, .control').filter((part) => isOutside(box(part))).map((part) => `outside: ${part.textContent}`),
                ...rows.filter((row, index) => index > 0 && box(row).top < box(rows[index - 1]).bottom).map((row) => `covered: ${row.className}`),
                ...all('.lesson-side figcaption').filter((part) => part.scrollWidth > part.clientWidth).map((part) => `cut off: ${part.textContent}`),
                ...all('.course :is(.picture, .sandbox-scene)').filter((part) => box(part).height < least).map((part) => `a picture of ${box(part).height} px`),
                ...(all('.course :is(.picture, .sandbox-scene)').length === 0 ? ['no picture'] : []),
            ];
        }, LEAST_PICTURE);
        assert.deepEqual([...faults, ...(await smallTexts(page, '.course'))], [], `${await hashOf(page)} at ${width}x${height}`);
    }
    const [words] = await textsOf(page, '.lesson-text');
    assert.doesNotMatch(`${words} ${await textsOf(page, '.lesson-side figcaption, .lesson-input')}`, /undefined|NaN|[{}≈–]|\d{13}|refuted|digest/, await hashOf(page));
}

/** Predicts what the teacher's notes say, and checks that the run agrees. */
async function walkExperiment(page, { choices, run, versus, narrated }) {
    await assertFits(page);
    const right = choices.findIndex(({ right }) => right);
    assert.equal(choices.filter(({ right }) => right).length, 1);
    await page.locator('.prediction').nth(right).dispatchEvent('click');
    await turn(page);
    await assertFits(page);
    assert.equal(await page.locator('[data-answer]').getAttribute('data-answer'), String(right), `${await hashOf(page)}: ${await textsOf(page, '.contrast')}`);
    const labels = await textsOf(page, '.lesson-side figcaption > strong');
    assert.equal(new Set(labels).size, versus ? 2 : 0, `the sides have different labels: ${labels}`);
    // Aliases do not change a run.
    if (!run.set) assert.equal(await page.evaluate(() => window.course.results[0].run.digest), GOLDEN.get(run.scenario).digest);
    await turn(page);
    assert.equal((await hashOf(page)).includes('part=1'), Boolean(narrated));
    while ((await hashOf(page)).includes('part=')) {
        await assertFits(page);
        await turn(page);
    }
}

const headingOf = (page) => page.locator('.lesson-sentence').getAttribute('data-heading');

/** Waits for the twenty seeds of a task, and returns how many meet each goal. */
async function judged(page) {
    await ready(page);
    await page.locator('.task-goals[aria-busy="false"]').waitFor({ timeout: 90_000 });
    return page.locator('.task-goal').evaluateAll((goals) => goals.map(({ dataset }) => Number(dataset.met)));
}

/** Resets a task, and sets its controls by their labels as a learner does. */
async function attempt(page, labels) {
    await page.locator('[data-course="reset"]').dispatchEvent('click');
    for (const [name, label] of Object.entries(labels)) {
        await ready(page);
        const { kind, now, states } = await page.evaluate((name) => window.course.bench.controls.find((control) => control.name === name), name);
        const state = states.findIndex((state) => state.label === label);
        assert.ok(state >= 0, `${name} has no setting ${label}`);
        const control = page.locator(`.course [data-control="${name}:${kind === 'choice' ? state : 0}"]`);
        if (state !== now) await (kind === 'range' ? control.fill(String(state)) : control.click());
    }
    return judged(page);
}

/** Plays the start, the wrong attempt and the solution of the teacher's notes, and goes on to the discussion. */
async function walkTask(page, { controls, says, wrong, solution, impossible, found }) {
    const meetsAll = (counts) => counts.every((count) => count === 20);
    assert.deepEqual((await textsOf(page, '.course .control .name')).sort(), [...controls].sort());
    assert.ok(!meetsAll(await judged(page)), 'the task starts unsolved');
    await assertFits(page);
    assert.ok(!meetsAll(await attempt(page, wrong)), 'the wrong attempt fails');
    assert.deepEqual([await headingOf(page), ...(await textsOf(page, '.lesson-sentence'))], ['Try it', says]);
    const counts = await attempt(page, solution);
    assert.equal(meetsAll(counts), !impossible, `the solution meets the goals with ${counts} seeds`);
    if (impossible) {
        await turn(page, () => page.getByRole('button', { name: 'Solution' }).click());
        assert.deepEqual(await judged(page), counts);
    }
    assert.deepEqual([await headingOf(page), ...(await textsOf(page, '.lesson-sentence'))], [impossible ? 'No solution' : 'Solved', found]);
    await assertFits(page);
    await turn(page);
    assert.equal(await headingOf(page), 'Discuss');
}

async function walkSandbox(page, { says, found }) {
    assert.deepEqual([await headingOf(page), ...(await textsOf(page, '.lesson-sentence'))], ['Try it', says]);
    await page.getByRole('button', { name: 'Solution' }).click();
    await page.locator('.sandbox[aria-busy="false"]').waitFor();
    assert.deepEqual([await headingOf(page), ...(await textsOf(page, '.lesson-sentence'))], ['Solved', found]);
    await assertFits(page);
    await turn(page);
}

async function walkLesson(page, { sandboxes = [], experiments, task }) {
    await assertFits(page);
    await turn(page);
    for (const sandbox of sandboxes) await walkSandbox(page, sandbox);
    for (const experiment of experiments) await walkExperiment(page, experiment);
    if (task) await walkTask(page, task);
    await assertFits(page);
    await turn(page);
}

/** A test for each lesson. They share a page, in which each leads to the next and the last to the challenges. */
function walksOf(lessons) {
    let opened = null;
    const walk = async ({ browser, file }, lesson, next) => {
        const hash = `#lesson=${lesson.number}.1`;
        const { page, complaints } = (opened ??= await browser.open(file, { hash, reveal: false, motion: 'reduce' }));
        // After a lesson that failed or was left out.
        if ((await hashOf(page)) !== hash) await turn(page, () => page.evaluate((hash) => (location.hash = hash), hash));
        await ready(page);
        await walkLesson(page, lesson);
        assert.deepEqual(complaints.splice(0), []);
        if (next) return assert.equal(await hashOf(page), `#lesson=${next.number}.1`);
        await assertFits(page);
        await page.getByRole('button', { name: 'Challenges' }).click();
        await page.locator('dialog[open]').waitFor();
        await page.close();
    };
    return lessons.map((lesson, index) => [`lesson ${lesson.number} fits every screen, its runs show the right choices, and its task has the stated solution`, (context) => walk(context, lesson, lessons[index + 1])]);
}

export const course = {
    ...Object.fromEntries(sampled(walksOf(LESSONS))),

    'a course file is opened, saved as one page and played there, and its text stays text': ({ browser, file }) =>
        withFolder(async (folder) => {
            const own = JSON.parse(readFileSync(join(ROOT, 'docs/courses.md'), 'utf8').split('```json')[1].split('```')[0]);
            own.title = '</script><!-- <b>Quorums</b> $& {x}';
            own.lessons[0].words = { 'C++ (': '<i>a term</i>' };
            const { page } = await browser.open(file, { reveal: false });
            const choose = (content) => {
                writeFileSync(join(folder, 'own.json'), JSON.stringify(content));
                return page.locator('.picker input[type="file"]').setInputFiles(join(folder, 'own.json'));
            };
            await page.locator('.welcome input[type="file"]').setInputFiles({ name: 'empty.json', mimeType: 'application/json', buffer: Buffer.from('') });
            await page.locator('.welcome').getByText('empty.json was not opened.').waitFor();
            await choose({ ...own, titel: '' });
            await page.getByText(/Line 1: .*titel/).waitFor();
            await choose(own);
            const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Save with this course' }).click()]);
            await download.saveAs(join(folder, 'own.html'));
            await page.close();

            const saved = await browser.open(join(folder, 'own.html'), { reveal: false, motion: 'reduce' });
            assert.equal(await saved.page.locator('.welcome h1').innerText(), own.title);
            await turn(saved.page, () => saved.page.getByRole('button', { name: 'The short tour' }).click());
            assert.deepEqual(await textsOf(saved.page, '.lesson-sentence'), ['A write waits for 3 replicas.']);
            await visit(saved.page, '1.3');
            assert.deepEqual(await textsOf(saved.page, '.feedback'), ['The run shows: Hardly any']);
            await turn(saved.page);
            assert.deepEqual([await judged(saved.page), await attempt(saved.page, { W: '2' })], [[0], [20]]);

            // Its route has no challenge, so the last screen promises none.
            await turn(saved.page);
            assert.deepEqual(await textsOf(saved.page, '.lesson-sentence'), ['That was the last lesson.']);
            await saved.page.getByRole('button', { name: 'First screen' }).click();
            await saved.page.locator('.welcome h1').waitFor();
            assert.deepEqual(saved.complaints, []);
            await saved.page.close();
        }),

    'the CAP lesson tells what each store does behind the wall, and after it': (context) =>
        withCourse(context, '#lesson=16', async (page) => {
            const story = async (screen) => {
                const steps = [];
                for (await visit(page, `${screen}&part=1&steps=all`); (await hashOf(page)).includes('part='); await turn(page)) {
                    steps.push(`${await textsOf(page, '.lesson-sentence')} [${await page.locator('.log-entry.is-uncommitted').count()}]`);
                }
                return steps.join(' ');
            };
            assert.match(await story('16.3'), /2 of 5 logs there is no majority[^[]*\[2\].*request 3: 10.*heals.*is gone there.*request 4: 10/);
            assert.match(await story('16.5'), /stands in.*keeps 20.*acknowledges request 2.*older value 10.*heals.*gets 20 from store-1.*request 4: 20/);
        }, { motion: 'reduce' }),

    'the steps of the CAP lesson give their reasons': (context) =>
        withCourse(context, '#lesson=16', async (page) => {
            const reasons = [
                ['16.3&part=1', /leader of term 1; each election begins a new term/],
                ['16.3&part=6', /has told store-1, store-2, store-3 and store-4 that the entry is committed/],
                ['16.3&part=9', /The one to store-1 is on its way/],
                ['16.3&part=11', /leader of term 2, with 3 of 5 votes/],
                ['16.3&part=12', /opens term 2 .* 3 of 5 logs have it/],
                ['16.3&part=14', /not committed.* still in the logs of store-0 and store-1/],
                ['16.3&part=16', /has to confirm that it still leads/],
                ['16.3&part=21', /a majority \(3 of 5, with itself\), so it does not wait for store-2 and store-4/],
                ['16.5&part=3', /has sent 10 to store-2 and store-3.* store-3 has confirmed it.* write quorum of 2/],
                ['16.5&part=5', /asks store-0 to write k0 = 20.* now holds 20 instead of 10/],
                ['16.5&part=7', /from the owner store-2, so store-1 stands in/],
                ['16.5&part=8', /store-1 has confirmed it.* write quorum of 2.* a stand-in counts/],
                ['16.5&part=9', /store-0 itself keeps a hint for store-3/],
                ['16.5&part=12', /the read quorum \(2 copies, with its own\)/],
                ['16.5&part=13', /Only store-0 and store-1 hold 20/],
                ['16.5&part=16', /store-2 confirms.* no longer a stand-in/],
                ['16.5&part=17', /store-0 kept a hint for it.*hinted handoff/],
                ['16.5&part=18', /store-0 drops its hint for store-3/],
                ['16.7', /ended in an error may still take effect/],
            ];
            for (const [screen, reason] of reasons) {
                await visit(page, `${screen}&steps=all`);
                assert.match((await textsOf(page, '.lesson-sentence'))[0], reason);
            }
        }, { motion: 'reduce' }),

    'each step of the CAP lesson names the replicas whose value changes, and covers no words': (context) =>
        withCourse(context, '#lesson=16', async (page) => {
            for (const screen of ['16.3', '16.5']) {
                let before = null;
                for (await visit(page, `${screen}&part=1&steps=all`); (await hashOf(page)).includes('part='); await turn(page)) {
                    await drawn(page);
                    const [says] = await textsOf(page, '.lesson-sentence');
                    const values = await textsOf(page, '.course .replica .held-value');
                    const unnamed = values.filter((value, replica) => before && value !== before[replica] && !(says.includes(`store-${replica}`) && says.includes(value)));
                    assert.deepEqual(unnamed, [], says);
                    before = values;

                    const words = await boxesOf(page, '.course .replica .words');
                    const labels = await boxesOf(page, '.course .message-label rect');
                    const areApart = (a, b) => a.right <= b.left || b.right <= a.left || a.bottom <= b.top || b.bottom <= a.top;
                    assert.ok(labels.every((label) => words.every((word) => areApart(label, word))), says);
                }
            }

            await visit(page, '16.3&part=11');
            assert.deepEqual(await textsOf(page, '.message-label'), ['vote', 'vote']);
        }, { motion: 'reduce', width: 1366, height: 768 }),

    'the pictures of the CAP lesson align logs, name stand-ins, and can be read on a phone': (context) =>
        withCourse(context, '#lesson=16.3&part=10', async (page) => {
            const isDown = () => page.evaluate(() => window.course.stage.narrator.picture.drawing.plan.isDown);
            await drawn(page);
            const before = await isDown();
            await turn(page);
            await drawn(page);
            assert.equal(await isDown(), before);

            const places = await page.locator('.log-entry').evaluateAll((all) => all.map((entry) => `${entry.textContent.split(' ')[0]} ${Math.round(entry.getBoundingClientRect().left)}`));
            assert.equal(new Set(places).size, 2, `${places}`);
            assert.deepEqual(await textsOf(page, '.log-earlier'), Array(5).fill('…'));

            await visit(page, '16.5&part=8');
            await drawn(page);
            assert.deepEqual(await textsOf(page, '.replica .words:not(.second)'), ['', 'stand-in', '', '', 'non-owner']);
            assert.equal(await page.locator('.message .shaft:not([mask])').count(), 0);

            await page.setViewportSize({ width: 390, height: 664 });
            await visit(page, '16.3&part=12');
            await drawn(page);
            assert.deepEqual(await textsOf(page, '.course .digit:visible'), ['0', '1', '2', '3', '4']);

            // One side is shown at a time, with the values of the key's three owners.
            await visit(page, '16.7');
            for (const label of ['Write acknowledged', 'Write not acknowledged']) {
                await page.locator('.course .held-value:visible').nth(2).waitFor();
                assert.deepEqual(await textsOf(page, '.lesson-side:has(.picture:visible) figcaption > strong'), [label]);
                await page.getByRole('button', { name: 'Show this side' }).click();
            }
        }, { motion: 'reduce', width: 390, height: 844 }),

    'a narration leads through its deciding steps, and opens the others on request': (context) =>
        withCourse(context, '#lesson=16.5&part=1', async (page) => {
            const steps = [];
            for (; (await hashOf(page)).includes('part='); await turn(page)) steps.push(...(await textsOf(page, '.lesson-sentence')));
            assert.match(steps.join(' '), /A partition.*stands in.*acknowledges request 2 of Alice.*Bob reads 10.*older value 10\.$/);
            assert.ok(steps.length <= 8 && steps.every((says) => !says.includes('. ')), steps.join('\n'));

            await visit(page, '16.5&part=1');
            await turn(page, () => page.getByRole('button', { name: /^All \d+ steps/ }).click());
            assert.match((await textsOf(page, '.lesson-sentence'))[0], /own the key/);
            await turn(page, () => page.getByRole('button', { name: 'Key steps' }).click());
            await turn(page, () => page.locator('.lesson-back').click());
            assert.equal(await hashOf(page), '#lesson=16.5');
        }, { motion: 'reduce' }),

    'a route numbers its lessons by position, and tells overlap from linearizability': (context) =>
        withCourse(context, '#lesson=17.5&route=cap', async (page) => {
            assert.deepEqual(await textsOf(page, '.lesson-title'), ['3. R + W > N']);
            assert.ok((await textsOf(page, '.lesson-terms dfn')).includes('linearizable'));
            const values = await page.evaluate(() => window.course.results.flatMap(({ run }) => [...run.values.replicas.values()].flat().map(({ value }) => value)));
            assert.ok(values.length > 0 && values.every((value) => !value?.includes('|')));
        }, { motion: 'reduce' }),

    'a task answers a click at once, counts no seed before it has run, and keeps Next in its place': (context) =>
        withCourse(context, '#lesson=1.8', async (page) => {
            assert.deepEqual(await textsOf(page, '.lesson-onward button'), ['Solution', 'Next']);
            const [waits, goal] = await page.locator('[data-control="Replicas:2"]').evaluate((button) => new Promise((done) => {
                button.click();
                const waits = button.ariaBusy;
                window.course.bench.on(['page'], () => done([waits, document.querySelector('.task-goal').textContent]));
            }));
            assert.equal(waits, 'true');
            assert.match(goal, /^Testing which seeds/);
        }, { motion: 'reduce' }),

    'the menu keeps the route for a lesson that is on it': (context) =>
        withCourse(context, '#lesson=1.1&route=cap', async (page) => {
            for (const [number, hash] of [[16, '#lesson=16.1&route=cap'], [7, '#lesson=7.1']]) {
                await page.locator('.lesson-title').click();
                await turn(page, () => page.locator('.offer', { hasText: new RegExp(`^${number}\\. `) }).click());
                assert.equal(await hashOf(page), hash);
            }
        }, { motion: 'reduce' }),

    'the route to the partition challenge defines version vectors': (context) =>
        withCourse(context, '#lesson=4.7&route=cap', async (page) => {
            assert.ok((await textsOf(page, '.lesson-terms dfn')).includes('version vector'));
        }, { motion: 'reduce' }),

    'an arrow key turns the page after a click on a control': (context) =>
        withCourse(context, '#lesson=1.8', async (page) => {
            await page.locator('[data-control="Replicas:2"]').click();
            await page.locator('[data-control="Replicas:2"][aria-pressed="true"]').waitFor();
            await turn(page, () => page.keyboard.press('ArrowRight'));
            assert.equal(await hashOf(page), '#lesson=1.9');
        }, { motion: 'reduce' }),

    'an arrow key on a choice moves to the next value': (context) =>
        withCourse(context, '#lesson=1.8', async (page) => {
            await page.locator('[data-control="Replicas:2"]').press('ArrowRight');
            await page.locator('[data-control="Replicas:3"][aria-pressed="true"]').waitFor();
            assert.match(await hashOf(page), /^#lesson=1\.8/);
        }, { motion: 'reduce' }),

    async 'the texts of a lesson are single sentences without typed numbers'() {
        for (const { about, experiments, task, discuss } of LESSONS) {
            const labels = experiments.flatMap(({ run, versus, measures }) => [run.label, versus?.label, ...measures.map(({ label }) => label)]);
            for (const text of [about, task?.says ?? '', task?.found ?? '', discuss, ...experiments.flatMap(({ ask, explain }) => [ask, explain]), ...labels.filter(Boolean)]) {
                assert.doesNotMatch(text.replaceAll(/\{.+?\}|p99/g, ''), /\d|[.?!] /, text);
            }
        }
    },

    async 'every remedy and every task shows a second figure, its price'() {
        for (const { number, experiments, task } of LESSONS) {
            // The comparisons of lesson 1 vary the damage, and offer no remedy.
            const remedies = number === 1 ? [] : experiments.filter(({ versus }) => versus);
            for (const { measures, ask, says } of remedies.concat(task ?? [])) assert.ok(measures.length >= 2, ask ?? says);
        }
    },

    'the prices of remedies agree with the arithmetic of their scenarios': (context) =>
        withCourse(context, '#lesson=8.9', async (page) => {
            const price = async () => (await textsOf(page, '.contrast .amount')).at(-1).replaceAll(',', '').split(' → ').map(parseFloat);
            const assertNear = (found, expected) => assert.ok(found.length === expected.length && found.every((value, i) => Math.abs(value - expected[i]) <= expected[i] / 10), `${found}`);
            // 40 emails a second for 30 s. Without deduplication there is no such figure.
            assertNear(await price(), [1200]);
            // The switch is off for 20 s: about 15 s of the rush with 250 shoppers a second, and 5 s with 100.
            await visit(page, '10.7');
            assertNear(await price(), [0, 4250]);
            // Two timeouts of a second, and between them a random share of the backoff.
            await visit(page, '11.5');
            assertNear(await price(), [2, 2.5]);
        }, { motion: 'reduce' }),

    async 'no fixed strategy wins more than half of the predictions'() {
        const places = [() => 0, (count) => (count - 1) >> 1, (count) => count >> 1, (count) => count - 1];
        for (const lessons of [LESSONS, ...ROUTES.map((route) => LESSONS.filter(({ number }) => route.lessons.includes(number)))]) {
            const experiments = lessons.flatMap(({ experiments }) => experiments);
            // A strategy has one place for single runs, and one for comparisons.
            for (const [single, compared] of places.flatMap((one) => places.map((other) => [one, other]))) {
                const wins = experiments.filter(({ choices, versus }) => choices[(versus ? compared : single)(choices.length)].right).length;
                assert.ok(2 * wins <= experiments.length, `${single} and ${compared} win ${wins} of ${experiments.length}`);
            }
        }
    },

    'a term is defined on the first screen of a route that uses it': (context) =>
        withCourse(context, '#lesson=4.1&route=short', async (page) => {
            assert.match((await textsOf(page, '.lesson-terms p'))[0], /^CAP: consistency, availability, partition tolerance/);
            await turn(page);
            assert.ok(!(await textsOf(page, '.lesson-terms dfn')).includes('partition'));
            await visit(page, '7.6');
            assert.deepEqual(await textsOf(page, '.lesson-terms dfn'), ['circuit breaker']);
            // Lesson 2 defines it, but is not on this route.
            await visit(page, '13.1&route=short');
            const shown = await textsOf(page, '.lesson-terms dfn');
            await visit(page, '4.6&route=short');
            assert.deepEqual([shown, await textsOf(page, '.lesson-terms dfn')], [['primary', 'failover'].sort(), ['acknowledged']]);
        }, { motion: 'reduce' }),

    'the solution of a task is one press away, and the theme survives a reload': (context) =>
        withCourse(context, '#lesson=1.8', async (page) => {
            assert.deepEqual(await judged(page), [0]);
            await turn(page, () => page.getByRole('button', { name: 'Solution' }).click());
            assert.deepEqual([await judged(page), await textsOf(page, '.choices [aria-pressed="true"]')], [[20], ['7']]);
            await page.getByRole('button', { name: 'Light / dark' }).click();
            await page.reload();
            assert.deepEqual([await judged(page), await page.evaluate(() => document.documentElement.dataset.theme)], [[20], 'dark']);
        }, { motion: 'reduce' }),

    'a second press shows the result without a prediction': (context) =>
        withCourse(context, '#lesson=1.2', async (page) => {
            await page.keyboard.press('PageDown');
            assert.match(await page.locator('.lesson-notice').innerText(), /press again/);
            await turn(page, () => page.keyboard.press('PageDown'));
            assert.deepEqual(await textsOf(page, '.feedback'), ['The run shows: All of them']);
        }, { motion: 'reduce' }),

    'the stale reads above a picture are those of its clients': (context) =>
        withCourse(context, '#lesson=5.5', async (page) => {
            await page.evaluate(() => window.course.stage.clock.seek(Infinity));
            await drawn(page);
            const numbers = async (selector) => (await textsOf(page, selector)).map((text) => parseInt(text.replace(',', '')));
            const [above] = await numbers('.lesson-side:last-child .contrast b');
            assert.ok(above > 0);
            assert.equal((await numbers('.lesson-side:last-child [data-count="wrong"]')).reduce((sum, count) => sum + count), above);
        }, { motion: 'reduce' }),

    'the first screen plays up to the fault, and a prediction comes before the result': (context) =>
        withCourse(context, '#lesson=1', async (page) => {
            const time = () => page.evaluate(() => window.course.stage.clock.time);
            const first = await time();
            await page.waitForFunction((first) => window.course.stage.clock.time > first, first);
            await turn(page, () => page.keyboard.press('ArrowRight'));
            await page.evaluate(() => window.course.stage.clock.seek(9e9));
            // The crash is at 2.9 s, and the first request after it at 3 s.
            assert.ok((await time()) < 3.2e9, `it shows ${await time()}`);
            await page.keyboard.press('ArrowRight');
            await elapsed(page, 50);
            assert.equal(await hashOf(page), '#lesson=1.2');
            assert.equal(await page.evaluate(() => document.activeElement.textContent), 'All of them');
            await page.keyboard.press('3');
            await turn(page, () => page.keyboard.press('PageDown'));
            assert.deepEqual(await textsOf(page, '.feedback'), ['You predicted “None after the crash”. The run shows: All of them']);
            assert.deepEqual(await textsOf(page, '.lesson-figures'), ['10 of 10 requests served']);
            await turn(page, () => page.goBack());
            assert.equal(await page.locator('.prediction[aria-pressed="true"]').innerText(), 'None after the crash');
        }, { motion: 'no-preference' }),

    'the CAP comparison has four numbers in one colour, and they are those of the engine': (context) =>
        withCourse(context, '#lesson=4.5', async (page) => {
            const expected = await page.evaluate(() => window.course.results.flatMap(({ run }) => {
                const figure = (name) => run.figures.find(({ label }) => label === name).amount.number;
                return [`${figure('stale reads of store')} stale reads in all`, `${figure('fail') + figure('info')} unanswered in all`];
            }));
            assert.deepEqual(await textsOf(page, '.contrast p'), expected);
            assert.deepEqual(expected.map((text) => text.startsWith('0 ')), [true, false, false, true]);
            const colours = await page.locator('.contrast b').evaluateAll((all) => all.map((number) => getComputedStyle(number).color));
            assert.equal(new Set(colours).size, 1);

            const [left, right] = await textsOf(page, '.value-key');
            assert.ok(left && left === right, `${left} and ${right}`);
            assert.ok((await contrastOfTags(page)) >= 4.5);
            assert.deepEqual(await violationsOf(page), []);
        }),

    'a reload keeps the screen, also on the way through the desk': (context) =>
        withCourse(context, '#lesson=7.7&half=resilience&picks=--0', async (page) => {
            const shown = () => textsOf(page, '.lesson-figures p:first-child, .lesson-side figcaption, .feedback');
            const shares = await page.evaluate(() => window.course.results.map(({ run }) => Math.round(run.figures.find(({ label }) => label === 'availability of shoppers during faults').amount.number)));
            const expected = [`${shares[0]}% → ${shares[1]}% served during the fault`, '✓ You predicted it: Almost all', 'No circuit breaker', 'Circuit breaker'];
            assert.deepEqual(await shown(), expected);
            await page.locator('.course .route[data-state~="open"]').waitFor({ state: 'attached' });
            await page.reload();
            await ready(page);
            assert.deepEqual(await shown(), expected);
            await page.locator('[data-course="explore"]').click();
            await page.waitForFunction(() => location.hash.includes('play=patterns/circuit-breaker'));
            await page.reload();
            await page.locator('#both').waitFor();
            assert.deepEqual(await page.evaluate(() => window.partita.runs.map(({ digest }) => digest)), ['hanging-dependency', 'circuit-breaker'].map((name) => GOLDEN.get(`patterns/${name}`).digest));
            await turn(page, () => page.locator('[data-course="return"]').click());
            assert.deepEqual([await shown(), await hashOf(page)], [expected, '#lesson=7.7&route=resilience&picks=--0']);
        }, { motion: 'reduce' }),

    'a control and the Break menu show before and after in place': (context) =>
        withCourse(context, '#lesson=1.8', async (page) => {
            const figures = async (expected) => {
                await page.locator('.lesson-figures').getByText(expected).waitFor();
                await assertFits(page);
            };
            const original = await textsOf(page, '.task-run .contrast');
            assert.match(original.join('|'), /^3 of 10 requests served ?\d+ messages sent$/);
            // Three requests come before the crash.
            await page.locator('[data-control="Replicas:2"]').click();
            await figures('3 of 10 → 3 of 10');
            await page.locator('[data-control="Replicas:3"]').click();
            await figures('3 of 10 → 10 of 10');
            // Of seven replicas three are down. While a fourth is down, at least the requests at 5 s and 6 s find no majority.
            await page.evaluate(() => window.course.stage.clock.seek(4.7e9));
            await drawn(page);
            await page.locator('.course [data-node="4"][tabindex]').press('Enter');
            await page.locator('.course [data-deed="Crash"]').click();
            await figures(/10 of 10 → [5-8] of 10/);
            await drawn(page);
            assert.equal(await page.evaluate(() => document.activeElement.dataset.node), '4');
            const { time } = await stillOf(page);
            assert.ok(time >= 4.7e9 && time < 6.7e9, `the still is at ${time}`);
            // The changes survive a reload and a visit to the desk.
            await page.waitForFunction((packed) => location.hash === `#lesson=1.8&try=${packed}`, await page.evaluate(() => window.course.bench.packed()));
            const changed = await textsOf(page, '.task-run b');
            await page.reload();
            await ready(page);
            assert.deepEqual(await textsOf(page, '.task-run b'), changed);
            await page.locator('[data-course="explore"]').click();
            await turn(page, () => page.locator('[data-course="return"]').click());
            assert.deepEqual(await textsOf(page, '.task-run b'), changed);
            await page.locator('[data-course="reset"]').click();
            await figures(/[5-8] of 10 → 3 of 10/);
            await page.waitForFunction(() => location.hash === '#lesson=1.8');
            await page.locator('[data-course="undo"]').click();
            await figures(/3 of 10 → [5-8] of 10/);
            await visit(page, '1.8&try=AAAA');
            assert.match(await page.locator('.lesson-notice').innerText(), /cannot be run/);
            assert.deepEqual(await textsOf(page, '.task-run .contrast'), original);
        }, { motion: 'reduce' }),

    'a Break shows its cost, and does not extend the period that the lesson measures': (context) =>
        withCourse(context, '#lesson=15.6', async (page) => {
            const cutOff = async (name, seconds) => {
                await page.evaluate((time) => window.course.stage.clock.seek(time), seconds * 1e9);
                await page.locator(`.course [data-label="${name}"]`).press('Enter');
                await page.locator('.course [data-deed="Cut off"]').press('Enter');
                await page.getByText('served in the whole run').waitFor();
                await assertFits(page);
                assert.equal(await page.evaluate(() => document.activeElement.dataset.label), name);
                return (await textsOf(page, '.contrast .amount')).map((text) => text.replaceAll(',', '').split(' → ').map((side) => parseInt(side)));
            };
            const [before, after] = (await cutOff('api-0', 1)).at(-1);
            // The replica gets half of the 40 orders a second, for two seconds.
            assert.ok(Math.abs(before - after - 40) < 20, `${before} → ${after}`);
            await visit(page, '7.10');
            // The recommendations have recovered by then.
            const [[share, later]] = await cutOff('recommendations-0', 9);
            assert.equal(later, share);
        }, { motion: 'reduce' }),

    'the still of a result shows the failures that its numbers count': (context) =>
        withCourse(context, '#lesson=13.5', async (page) => {
            const failover = await stillOf(page);
            assert.deepEqual(failover.states, ['misled', 'failing']);
            assert.match(failover.counts.join(), /0 failed,\d\d+ lost,.*,\d\d+ failed,0 wrong$/);
            assert.equal((await textsOf(page, '.replica .words')).filter((words) => words.startsWith('primary')).length, 4, 'the old and the new primary on each side');
            assert.match((await textsOf(page, '.lesson-question'))[0], /how many writes are served/);
            await visit(page, '4.5');
            const partition = await stillOf(page);
            assert.deepEqual(partition.states, ['failing', '', 'misled', 'misled']);
            assert.match(partition.counts.join(), /^\d+ answered,\d{3} failed,.*\d{3} stale$/);
            // The seven services of the outbox fit only in two rows.
            await visit(page, '15.5');
            await page.setViewportSize({ width: 1366, height: 650 });
            await drawn(page);
            const scales = await page.locator('.course .station .title').evaluateAll((all) => all.map((title) => title.getScreenCTM().a));
            assert.ok(Math.min(...scales) >= 0.4, `${scales}`);
        }, { motion: 'reduce' }),

    'a teacher chooses a route, and a wrong link is reported': (context) =>
        withCourse(context, '#lesson=99', async (page) => {
            assert.match(await page.locator('.lesson-notice').innerText(), /does not exist/);
            await page.locator('.lesson-title').click();
            await turn(page, () => page.locator('[data-route="resilience"]').click());
            assert.equal(await hashOf(page), '#lesson=6.1&route=resilience');
            assert.ok(await page.locator('.lesson-back').isDisabled());
            assert.equal(await page.locator('.lesson-notice').isVisible(), false);
            // Without a route, the lessons follow their numbers. A link may still say `half`.
            for (const [last, next] of [['5.7', '6.1'], ['5.7&half=cap', '13.1&route=cap'], ['4.9&route=short', '6.1&route=short']]) {
                await visit(page, last);
                await turn(page);
                assert.equal(await hashOf(page), `#lesson=${next}`);
            }
            await visit(page, '13.8&route=short');
            await page.getByRole('button', { name: 'Challenge', exact: true }).click();
            await page.waitForFunction(() => location.hash.startsWith('#play=challenges/failover'));
        }),
};
