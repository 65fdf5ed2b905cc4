// The layout of lessons and challenges in windows of all sizes. Playwright runs these tests in Chromium and Puppeteer in Firefox, so
// they use only what both have, and the `resize` of their context.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { drawn, ROOT, smallTexts } from './browser.mjs';
import { overlapsOf } from './overlaps.mjs';
import { IS_FULL, sampled } from './suite.mjs';

const { lessons: LESSONS } = JSON.parse(readFileSync(join(ROOT, 'src/course/workshop.json'), 'utf8'));

/** The screens with the least room for their picture. Every tier looks at them, and the full tier at all others too. */
const CROWDED_SCREENS = ['16.1&part=1', '16.3&part=12', '4.5', '4.7', '4.8', '5.5', '7.9', '13.5', '15.5'];

/** The challenges that open at an instant within a fault. */
const CHALLENGES = ['partition', 'orders', 'failover', 'recommendations'];

/** Writes go through a queue, and reads pass it by, which makes five layers. */
const QUEUED_ORDERS = Object.entries({
    '/services/inbox': { queue: {} },
    '/services/worker': {
        handler: {
            replicas: 2,
            from: { queue: 'inbox' },
            steps: [{ call: 'orders', guards: [{ retry: {} }, { timeout: '500ms' }] }],
        },
    },
    '/services/shop/handler': {
        replicas: 1,
        steps: [{ by_request: { reads: [{ call: 'orders' }], writes: [{ call: 'inbox' }] } }],
    },
}).map(([at, value]) => ({ at, value }));

const PATIENT = { timeout: 120_000 };

/** A phone held sideways, a small phone, a usual one and a laptop, each without the bars of its browser. */
const WINDOWS = [
    { width: 844, height: 340 },
    { width: 375, height: 553 },
    { width: 390, height: 720 },
    { width: 1366, height: 680 },
];

/** The least height of a picture that can still be read, in pixels. */
export const LEAST_PICTURE = 140;

/** Runs in the page. Returns the faults of the pictures below a selector. */
function findPictureFaults({ selector, least }) {
    const root = document.querySelector(selector);
    const boxOf = (part) => part.getBoundingClientRect();
    const isShown = (part) => part.checkVisibility({ visibilityProperty: true });
    const isLeftOut = (part) => getComputedStyle(part).display === 'none';
    const pictures = [...root.querySelectorAll('.picture, .sandbox-scene')].filter(isShown);
    const faults = pictures.length === 0 ? ['there is no picture'] : [];

    for (const picture of pictures) {
        const all = (selector) => [...picture.querySelectorAll(selector)];
        if (boxOf(picture).height < least) faults.push(`a picture is ${Math.round(boxOf(picture).height)} px high`);

        for (const title of all('.title')) {
            if (title.textContent !== title.dataset.whole) faults.push(`a name is "${title.textContent}"`);
        }

        // A tick and a cross can stand for "answered" and "failed". A replica that is drawn as a dot has no words.
        const words = [
            ...all('.picture:not(.is-narrated) .tally:is(.is-wrong, .is-poor) .tally-word'),
            ...all('.replica:not([data-state~="banded"]) .words:not(.second, [display="none"])'),
        ];
        for (const word of words.filter((word) => word.textContent && isLeftOut(word))) {
            faults.push(`"${word.textContent.trim()}" is left out`);
        }

        const bottom = Math.max(...all('.shell, .route .track').map((shape) => boxOf(shape).bottom));
        for (const key of all('.error-key, .count-key').filter(isShown)) {
            if (key.textContent && boxOf(key).top < bottom) faults.push(`"${key.textContent}" is in the drawing`);
        }
    }
    return faults;
}

/** Runs in the page. Returns the parts below a selector that scrolling does not bring into the window whole. */
function findUnreachable(selector) {
    const parts = document
        .querySelector(selector)
        .querySelectorAll(
            '.picture, .sandbox, .lesson-sentence, .contrast p, .says-of-build, .feedback, .control, footer button',
        );

    const isReachable = (part) => {
        if (part.matches('.says-of-build') && part.scrollHeight > part.clientHeight + 1) return false;

        let { left, right, top, bottom } = part.getBoundingClientRect();
        for (let outer = part.parentElement; outer !== document.body; outer = outer.parentElement) {
            const { overflowY, display } = getComputedStyle(outer);
            if (overflowY === 'visible' || display === 'contents') continue;

            const frame = outer.getBoundingClientRect();
            const start = frame.top - outer.scrollTop;
            const end = overflowY === 'auto' ? start + outer.scrollHeight + 2 * outer.clientTop : frame.bottom;
            if (top < start - 1 || bottom > end + 1) return false;
            if (overflowY === 'auto') ({ top, bottom } = frame);
        }
        return left >= 0 && right <= innerWidth + 1 && top >= 0 && bottom <= innerHeight + 1;
    };
    return [...parts]
        .filter((part) => part.checkVisibility() && !isReachable(part))
        .map((part) => `${part.className || part.textContent} is cut off`);
}

/** Returns the faults of a screen in each window, each with its place. In its part `texts`, no text may cover another. */
async function faultsInWindows({ page, resize }, place, screen = '.course', texts = screen) {
    const found = [];
    for (const size of WINDOWS) {
        await resize(size);
        await drawn(page);
        const faults = [
            ...(await overlapsOf(page, texts)),
            ...(await smallTexts(page, texts)),
            ...(await page.evaluate(findPictureFaults, { selector: screen, least: LEAST_PICTURE })),
            ...(await page.evaluate(findUnreachable, screen)),
        ];
        found.push(...[...new Set(faults)].map((says) => `${place} at ${size.width} x ${size.height}: ${says}`));
    }
    return found;
}

/** Waits for a condition in the page. The two drivers disagree on the arguments of their own `waitForFunction`. */
async function until(page, isMet, argument) {
    while (!(await page.evaluate(isMet, argument))) await wait(20);
}

const courseIsReady = (page) => page.waitForSelector('.course[aria-busy="false"]:not(.is-running)', PATIENT);

/** Does something in the page that leads to another screen of the course, and waits for it. */
async function turn(page, act, argument) {
    const before = await page.evaluate(() => window.course.turn);
    await page.evaluate(act, argument);
    await until(page, (before) => window.course.turn > before, before);
    await courseIsReady(page);
}

/** Opens a screen such as `4.7`. The first screen of the playground comes between, in case the course shows that one already. */
async function visit(page, screen) {
    await page.evaluate(() => Object.assign(location, { hash: '' }).hash);
    await page.waitForSelector('.welcome h1');
    await turn(page, (hash) => Object.assign(location, { hash }).hash, `#lesson=${screen}`);
}

/** Runs in the page. */
function pressNext() {
    document.querySelector('.prediction')?.click();
    document.querySelector('.lesson-next').click();
}

/** Presses Next through a lesson, and returns the faults of its screens. */
async function faultsOfLesson(context, number) {
    const { page } = context;
    const faults = [];
    await visit(page, number);
    while (await page.evaluate((number) => window.course.position.lesson.number === number, number)) {
        faults.push(...(await faultsInWindows(context, await page.evaluate(() => location.hash))));
        if (await page.$('[data-screen="end"]')) break;

        await turn(page, pressNext);
    }
    return faults;
}

const scrollOfCourse = (page) => page.$eval('.course', ({ scrollTop }) => scrollTop);

const lessonTests = (IS_FULL ? LESSONS : []).map(({ number }) => [
    `the layout of lesson ${number} can be read in each window`,
    async (context) => assert.deepEqual(await faultsOfLesson(context, number), []),
]);

const challengeTests = sampled(CHALLENGES).map((name) => [
    `the layout of the challenge ${name} can be read in each window, and says that its counts are those of an instant`,
    async (context) => {
        const { page } = context;
        await page.evaluate((hash) => Object.assign(location, { hash }).hash, `#play=challenges/${name}`);
        await until(page, (name) => window.playground.held.name.endsWith(name) && !window.playground.busy, name);
        await page.waitForSelector('.in-challenge .came', PATIENT);
        assert.deepEqual(await faultsInWindows(context, name, '.build', '.paper'), []);

        const notes = () =>
            page.$$eval('.paper .count-key', (all) =>
                all.filter((key) => key.checkVisibility({ visibilityProperty: true })).map((key) => key.textContent),
            );
        assert.deepEqual(await notes(), ['The cards count up to this instant']);

        // At the end of the run, the cards have the totals.
        await page.evaluate(() => window.playground.page.clock.seek(Infinity));
        await drawn(page);
        assert.deepEqual(await notes(), []);
    },
]);

/** Runs in the page. Returns the counts, and the words of replicas, that cross the border of their card. */
function findSpills() {
    const spills = (text) => {
        const own = text.getBoundingClientRect();
        const card = text.closest('.station').querySelector('.shell').getBoundingClientRect();
        const isBeside = own.left < card.left - 1 || own.right > card.right + 1;
        return own.width > 0 && (isBeside || own.bottom - own.height / 5 > card.bottom);
    };
    return [...document.querySelectorAll('.tally text, .replica .words')]
        .filter((text) => text.checkVisibility({ visibilityProperty: true }) && spills(text))
        .map((text) => `"${text.textContent}" spills out of its card`);
}

/** Opens a scenario on the desk, at an instant in seconds. */
async function openDesk(page, linked, seconds) {
    await page.evaluate((linked) => window.playground.open({ text: null, seed: null, ...linked }), linked);
    await page.evaluate(() => window.playground.page.tell(true));
    await page.evaluate((seconds) => window.playground.page.clock.seek(seconds * 1e9), seconds);
}

/** Runs in the page. Returns the names of the parts of a picture that the bar, the dock or the edge of the window hides. */
function findHiddenParts() {
    const isSeen = (shell) => {
        const { left, right, top, bottom } = shell.getBoundingClientRect();
        const corners = [
            [left + 2, top + 2],
            [right - 2, bottom - 2],
        ];
        return corners.every(([x, y]) => document.elementFromPoint(x, y)?.closest('.picture'));
    };
    return [...document.querySelectorAll('#page .picture .shell')]
        .filter((shell) => !isSeen(shell))
        .map((shell) => `${shell.parentElement.querySelector('.title').textContent} is hidden`);
}

export const layout = {
    async 'the layout of the desk shows the whole system beside each panel, also on a phone'({ page, resize }) {
        const faults = [];
        await openDesk(page, { name: 'patterns/hanging-dependency' }, 9);
        for (const size of WINDOWS.slice(0, 2)) {
            await resize(size);
            for (const panel of ['Break', 'File', 'Seeds', 'Change']) {
                await page.evaluate(() => window.scrollTo({ top: 0, behavior: 'instant' }));
                await drawn(page);
                await page.$eval(`[data-panel="${panel}"]`, (tab) => tab.click());
                await drawn(page);
                await drawn(page);
                const found = [
                    ...(await page.evaluate(findHiddenParts)),
                    ...(await page.evaluate(findSpills)),
                    ...(await page.evaluate(findPictureFaults, { selector: '#page', least: LEAST_PICTURE })),
                ];
                faults.push(...found.map((says) => `${panel} at ${size.width}: ${says}`));
            }
        }
        assert.deepEqual(faults, []);
    },

    async 'the layout of a tiny picture keeps a long count inside its card'({ page, resize }) {
        await resize(WINDOWS[1]);
        await visit(page, '15.5');
        await drawn(page);
        assert.ok(await page.$('.course .picture.is-tiny'));
        assert.deepEqual(await page.evaluate(findSpills), []);
    },

    async 'the layout of a challenge with a queue keeps its words, its status and all parts in one window'(context) {
        const { page, resize } = context;
        await openDesk(page, { name: 'challenges/orders' }, 10);
        await page.evaluate((changes) => window.playground.change(changes), QUEUED_ORDERS);
        await page.evaluate(() => window.playground.page.clock.seek(10e9));
        assert.deepEqual(await faultsInWindows(context, 'orders', '.build', '.paper'), []);

        for (const size of WINDOWS.slice(0, 2)) {
            await resize(size);
            await drawn(page);
            assert.deepEqual(await page.evaluate(findSpills), []);

            const widths = (figure) => [figure.scrollWidth, figure.closest('.status-line').clientWidth];
            const [needed, given] = await page.$eval('.status-line .contrast p', widths);
            assert.ok(needed <= given, `the status needs ${needed} of ${given} px`);

            const cards = await page.$$eval('.paper .shell', (all) =>
                all.map((it) => it.getBoundingClientRect().toJSON()),
            );
            const span = Math.max(...cards.map(({ bottom }) => bottom)) - Math.min(...cards.map(({ top }) => top));
            const room = await page.$eval('.build', ({ clientHeight }) => clientHeight);
            assert.ok(span <= room, `the cards need ${span} of ${room} px`);
        }
    },

    async 'the layout of the most crowded screens can be read in each window'(context) {
        const faults = [];
        for (const screen of CROWDED_SCREENS) {
            await visit(context.page, screen);
            faults.push(...(await faultsInWindows(context, screen)));
        }
        assert.deepEqual(faults, []);
    },

    async 'the layout of a short window keeps its place through a run, and begins the next screen at the top'(
        context,
    ) {
        const { page, resize } = context;
        await resize(WINDOWS[1]);
        await visit(page, '4.8');
        await page.waitForSelector('.task-goals[aria-busy="false"]', PATIENT);
        const words = await page.$$eval('.course .tally-word', (all) =>
            all.map((it) => getComputedStyle(it).display),
        );
        assert.deepEqual([...new Set(words)], ['inline'], 'the cards have all their words');

        await page.$eval('.course', (course) => course.scrollTo(0, course.scrollHeight));
        const before = await scrollOfCourse(page);
        assert.ok(before > LEAST_PICTURE, `it scrolls by ${before} px`);

        await page.$eval('.course .choices [aria-pressed="false"]', (choice) => choice.click());
        await until(page, () => window.course.bench.latest.length === 2);
        await drawn(page);
        const after = await scrollOfCourse(page);

        // The numbers above the picture may gain or lose a line.
        assert.ok(Math.abs(after - before) < 40, `it moves from ${before} to ${after}`);

        // The focus passes from a control to Next, which is out of view.
        await page.focus('.course .choices button');
        await turn(page, pressNext);
        assert.equal(await scrollOfCourse(page), 0);
    },

    ...Object.fromEntries([...challengeTests, ...lessonTests]),
};
