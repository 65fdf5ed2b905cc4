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

export const layout = {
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
