// @ts-check
// The course: one screen at a time, each with a sentence, a picture and a Next button.

import { element } from '../../../report/page/web/bus.js';
import { openChallenges } from '../challenges/picker.js';
import { controls } from '../controls.js';
import { menu } from '../menu.js';
import { Bench, undoButtons } from './bench.js';
import { Runner, sideOf } from './runner.js';
import { feedback, numbers, playedNumbers, predictions, progress, seedSquares } from './screens.js';
import { Stage } from './stage.js';
import { moved, placeOf, queryOf, screensOf, variantsOf, withSettings } from './syllabus.js';

/**
 * @typedef {import('./syllabus.js').Position} Position
 * @typedef {import('./runner.js').Played & import('./measure.js').Evidence} Result
 */

/** The keys that turn the page. Presentation remotes send the first two. @type {Record<string, 1 | -1>} */
const TURNS = { PageDown: 1, PageUp: -1, ArrowRight: 1, ArrowLeft: -1 };

/** @type {Record<import('./syllabus.js').Screen['kind'], string>} */
const HEADINGS = { intro: '', predict: 'Predict', result: '', play: 'Try it', discuss: 'Discuss', end: 'Your turn' };

const LAST_SENTENCE = 'That was the last lesson: now build systems that survive, in three challenges.';

const NOT_HERE = 'You can break things on the “Try it” screen of this lesson, or under Explore.';

const CHANGES_DAMAGED = 'The changes in this link cannot be run: perhaps its end was cut off.';

/** How long a notice stays, in milliseconds. */
const NOTICE_TIME = 6000;

const screenAt = (/** @type {Position} */ position) => screensOf(position)[position.step];

export class Course {
    /** @param {import('../desk.js').Desk} desk @param {() => void} openContents */
    constructor(desk, openContents) {
        this.desk = desk;
        this.runner = new Runner(desk.engine.twin());
        this.stage = new Stage();
        this.bench = new Bench(desk.engine.twin(), this.stage);
        /** Null while the desk is shown. @type {Position | null} */
        this.position = null;
        /** The sides that the screen shows. @type {Result[]} */
        this.results = [];
        /** Counts the screens, so that a run which ends late does not draw over a newer one. */
        this.turn = 0;
        this.noticeTimer = 0;
        this.title = element('button', { class: 'lesson-title', title: 'All lessons and scenarios', onclick: openContents });
        this.progress = element('span', { class: 'lesson-where' });
        this.figures = element('div', { class: 'lesson-figures' });
        this.sentence = element('h1', { class: 'lesson-sentence' });
        this.input = element('div', { class: 'lesson-input' });
        this.notice = element('p', { class: 'lesson-notice', role: 'alert', onclick: () => this.notify('') });
        this.back = element('button', { class: 'lesson-back', 'aria-label': 'Back', onclick: () => this.move(-1) }, '←');
        this.next = element('button', { class: 'lesson-next', onclick: () => this.move(1) });
        const explore = element('button', { class: 'tool', 'data-course': 'explore', title: 'Open this run with all tools', onclick: () => this.explore() }, 'Explore');
        const theme = element('button', { class: 'tool', 'aria-label': 'Light / dark', title: 'Light / dark', onclick: () => setTheme(document.documentElement.dataset.theme !== 'dark') }, '◐');
        this.element = element(
            'div',
            { class: 'course', role: 'main', hidden: true },
            element('header', {}, element('span', { class: 'wordmark' }, 'partita'), this.title, this.progress, explore, theme),
            element('div', { class: 'lesson-text', 'aria-live': 'polite' }, this.notice, this.figures, this.sentence),
            element('footer', {}, this.back, this.input, undoButtons(this.bench), this.next),
            this.stage.element,
        );
        setTheme(window.matchMedia('(prefers-color-scheme: dark)').matches);
        this.menu = menu(this.bench);
        this.controls = controls(this.bench, () => this.position?.lesson.play.controls ?? []);
        this.bench.on(['page'], () => this.showPlayed());
        this.bench.on(['busy'], () => this.element.classList.toggle('is-running', this.bench.busy));
        this.bench.on(['problems'], () => this.notify(this.bench.failure));
        desk.on(['opened'], () => this.hide());
        desk.on(['problems'], () => this.notify(desk.failure));
        this.element.addEventListener('break', (event) => event.defaultPrevented || this.notify(NOT_HERE));
        document.addEventListener('keydown', (event) => this.press(event));
    }

    /** Shows a screen as a new entry of the browser's history. @param {Position} position */
    async go(position) {
        await this.desk.keepAddress();
        history.pushState(null, '', `#${queryOf(position)}`);
        await this.show(position);
    }

    /** Shows a screen. @param {Position} position @param {string} [notice] what is wrong with the link that led here */
    async show(position, notice = '') {
        const turn = ++this.turn;
        this.desk.hide();
        this.bench.unload();
        this.position = position;
        this.element.hidden = false;
        this.element.setAttribute('aria-busy', 'true');
        try {
            const results = await this.resultsFor(position);
            if (turn !== this.turn) return;
            this.results = results;
            this.drawFrame(position);
            const { tried } = position;
            await this.drawScreen(position, turn);
            if (tried && turn === this.turn && this.bench.page && !(await this.bench.restore(tried))) notice = CHANGES_DAMAGED;
        } catch (error) {
            notice = `This lesson cannot run. ${error}`;
            if (turn === this.turn) this.drawFrame(position);
        }
        if (turn !== this.turn) return;
        this.notify(notice);
        this.element.setAttribute('aria-busy', 'false');
        if (this.bench.page) void this.keepChanges();
        const next = moved(position, 1);
        // If this fails, it fails again and is reported when that screen is shown.
        if (next) this.resultsFor(next).catch(() => {});
    }

    /** Shows a notice over the picture for a while. @private @param {string} text */
    notify(text) {
        this.notice.textContent = text;
        clearTimeout(this.noticeTimer);
        this.noticeTimer = window.setTimeout(() => this.notice.replaceChildren(), NOTICE_TIME);
    }

    /** @private */
    hide() {
        this.turn++;
        this.position = null;
        this.bench.unload();
        this.stage.clear();
        this.input.replaceChildren();
        this.results = [];
        this.element.hidden = true;
    }

    /** Runs what a screen shows. Only a result shows both sides. @private @param {Position} position @returns {Promise<Result[]>} */
    async resultsFor(position) {
        const { kind, index } = screenAt(position);
        const { experiments, aliases } = position.lesson;
        if (kind === 'play') return [];
        const { seeds } = experiments[index];
        const variants = variantsOf(experiments[index]).slice(kind === 'result' ? 0 : -1);
        const result = async (/** @type {import('./syllabus.js').Variant} */ variant) => ({
            ...(await this.runner.play(variant, aliases)),
            verdicts: seeds && kind === 'result' ? await this.runner.sweep(variant, seeds) : undefined,
        });
        return Promise.all(variants.map(result));
    }

    /** Draws what all screens have. @private @param {Position} position */
    drawFrame(position) {
        const { lesson, step } = position;
        const { kind } = screenAt(position);
        const hadFocus = this.input.contains(document.activeElement);
        document.title = `${lesson.title} · Partita`;
        this.element.dataset.screen = kind;
        this.title.replaceChildren(lesson.title);
        this.progress.replaceChildren(progress(step, screensOf(position).length));
        this.figures.replaceChildren();
        this.input.replaceChildren();
        this.sentence.dataset.heading = kind === 'intro' ? placeOf(lesson) : HEADINGS[kind];
        this.back.toggleAttribute('disabled', !moved(position, -1));
        this.next.textContent = kind === 'end' ? 'Challenges' : moved(position, 1)?.step === 0 ? 'Next lesson' : 'Next';
        // Not `disabled`: the button would lose the focus.
        this.next.setAttribute('aria-disabled', String(this.awaitsPrediction()));
        if (hadFocus) this.next.focus();
    }

    /** @private @param {Position} position @param {number} turn */
    async drawScreen(position, turn) {
        const { lesson, picks } = position;
        const { kind, index } = screenAt(position);
        if (kind === 'play') {
            const text = await this.runner.text(lesson.play, lesson.aliases);
            if (turn !== this.turn) return;
            this.sentence.textContent = lesson.play.says;
            this.stage.clear();
            if (await this.bench.load(lesson.play.scenario, text)) this.input.replaceChildren(this.controls, this.menu);
            else if (this.bench.failure) throw new Error(this.bench.failure);
            return;
        }
        const experiment = lesson.experiments[index];
        const { run, file } = this.results[this.results.length - 1];
        const sentences = { intro: lesson.about, predict: experiment.ask, result: experiment.explain, discuss: lesson.discuss, end: LAST_SENTENCE };
        this.sentence.textContent = withSettings(sentences[kind], file);
        if (kind === 'result') this.drawResult(experiment, picks[index] ?? null);
        else if (kind === 'intro' || kind === 'predict') this.stage.preview(run);
        else this.stage.play([run]);
        if (kind === 'predict') this.input.append(predictions(experiment, picks[index] ?? null, (choice) => this.pick(index, choice)));
    }

    /** @private @param {import('./syllabus.js').Experiment} experiment @param {number | null} picked */
    drawResult(experiment, picked) {
        const { results } = this;
        const { measures, tradeoff } = experiment;
        const last = results[results.length - 1];
        const caption = (/** @type {import('./syllabus.js').Variant} */ { label = '' }, /** @type {number} */ side) =>
            element('figcaption', {}, element('strong', {}, withSettings(label, results[side].file)), tradeoff && numbers([results[side]], measures));
        if (!tradeoff) this.figures.append(numbers(results, measures), last.verdicts ? seedSquares(last.verdicts) : '');
        this.stage.play(results.map(({ run }) => run), { captions: experiment.versus ? variantsOf(experiment).map(caption) : [] });
        this.input.append(element('p', { class: 'lesson-question' }, withSettings(experiment.ask, last.file)), feedback(experiment, last, picked));
    }

    /** Shows the numbers of free play, before and after the last change. @private */
    showPlayed() {
        const { latest, ownFaults } = this.bench;
        if (!this.position || latest.length === 0) return;
        this.figures.replaceChildren(playedNumbers(latest, this.position.lesson.play.measures, ownFaults));
        // While the screen loads, the address may hold changes that have yet to be run.
        if (this.element.getAttribute('aria-busy') === 'false') void this.keepChanges();
    }

    /** Puts the changes of free play into the address. @private */
    async keepChanges() {
        const { turn, bench } = this;
        const { held } = bench;
        const tried = await bench.packed();
        if (!this.position || turn !== this.turn || held !== bench.held) return;
        this.position.tried = tried;
        history.replaceState(null, '', `#${queryOf(this.position)}`);
    }

    /** @private @param {number} experiment @param {number} choice */
    pick(experiment, choice) {
        if (!this.position) return;
        this.position.picks[experiment] = choice;
        history.replaceState(null, '', `#${queryOf(this.position)}`);
        this.next.setAttribute('aria-disabled', 'false');
    }

    /** @private */
    awaitsPrediction() {
        const screen = this.position && screenAt(this.position);
        return screen?.kind === 'predict' && (this.position?.picks[screen.index] ?? null) === null;
    }

    /** @private @param {1 | -1} by */
    move(by) {
        if (!this.position || this.element.getAttribute('aria-busy') === 'true') return;
        if (by > 0 && this.awaitsPrediction()) return this.input.querySelector('button')?.focus();
        const next = moved(this.position, by);
        if (next) void this.go(next);
        else if (by > 0) openChallenges(this.desk);
    }

    /** @private @param {KeyboardEvent} event */
    press(event) {
        const target = event.target instanceof Element ? event.target : null;
        if (!this.position || event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey || target?.closest('dialog, .menu')) return;
        const choice = /** @type {HTMLElement | undefined} */ (this.input.querySelectorAll('.prediction')[Number(event.key) - 1]);
        if (choice) return choice.click();
        // Sliders have arrow keys of their own.
        if (!TURNS[event.key] || (event.key.startsWith('Arrow') && target?.matches('input[type="range"]'))) return;
        event.preventDefault();
        this.move(TURNS[event.key]);
    }

    /** Opens the runs of this screen on the desk, which keeps the way back. @private */
    async explore() {
        const { position, desk, bench } = this;
        if (!position) return;
        const { kind, index } = screenAt(position);
        const [side, before] = variantsOf(position.lesson.experiments[index]).map(sideOf).reverse();
        if (kind === 'play') await desk.openSides({ ...bench.held, name: position.lesson.play.scenario, text: bench.held.text || undefined }, null, queryOf(position));
        else await desk.openSides(side, kind === 'result' ? (before ?? null) : null, queryOf(position));
        if (kind !== 'intro' && kind !== 'predict') desk.page?.tell(true);
    }
}

/** @param {boolean} isDark */
function setTheme(isDark) {
    document.documentElement.dataset.theme = isDark ? 'dark' : 'light';
}
