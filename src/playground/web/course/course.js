// @ts-check
// The course: one screen at a time, each with a sentence, a picture and a Next button.

import { element } from '../../../report/page/web/bus.js';
import { captionParts } from '../../../report/page/web/narration/narrator.js';
import { otherStepsLabel, scriptOf, shownSteps } from '../../../report/page/web/narration/script.js';
import { preferredTheme, switchTheme } from '../../../report/page/web/theme.js';
import { openChallenges } from '../challenges/picker.js';
import { controls } from '../controls.js';
import { menu } from '../menu.js';
import { Sandbox } from '../sandbox/sandbox.js';
import { Bench, undoButtons } from './bench.js';
import { Runner, sideOf } from './runner.js';
import { definitions, feedback, numbers, playedNumbers, predictions, progress, seedSquares } from './screens.js';
import { Stage } from './stage.js';
import { endsWithChallenge, moved, positionIn, queryOf, sandboxCount, screensOf, shownNumber, variantsOf, withSettings } from './syllabus.js';
import { TaskJudge, isSetTo, variantOfTask } from './task.js';
import { newTerms } from './terms.js';

/**
 * @typedef {import('./syllabus.js').Position} Position
 * @typedef {import('./runner.js').Played & import('./measure.js').Evidence} Result
 */

/** The keys that turn the page. Presentation remotes send the first two. @type {Record<string, 1 | -1>} */
const TURNS = { PageDown: 1, PageUp: -1, ArrowRight: 1, ArrowLeft: -1 };

/** @type {Record<import('./syllabus.js').Screen['kind'], string>} */
const HEADINGS = { intro: '', predict: 'Predict', result: '', task: 'Try it', discuss: 'Discuss', end: '' };

/** The words of the last screen, with a challenge after it and without one. */
const ENDINGS = {
    challenge: { heading: 'Your turn', says: 'That was the last lesson: now build a system that survives.' },
    plain: { heading: 'The end', says: 'That was the last lesson.' },
};

const PREDICT_FIRST = 'Choose a prediction, or press again to see the result.';

const NOT_HERE = 'You can break things on the “Try it” screen of this lesson, or under Explore.';

const CHANGES_DAMAGED = 'The changes in this link cannot be run: perhaps its end was cut off.';

/** How long a notice stays, in milliseconds. */
const NOTICE_TIME = 6000;

const screenAt = (/** @type {Position} */ position) => screensOf(position)[position.step];

const isSandbox = (/** @type {Position} */ { step, part }) => step === 0 && part > 0;

const placeOf = (/** @type {Position} */ { step, part }) => `${step}.${part}`;

/** The part that stands for the last step of a narration, until its steps are known. */
const LAST_STEP = Number.MAX_SAFE_INTEGER;

const endingAt = (/** @type {Position} */ position) => (endsWithChallenge(position) ? ENDINGS.challenge : ENDINGS.plain);

export class Course {
    /** @param {import('../desk.js').Desk} desk @param {() => void} openContents */
    constructor(desk, openContents) {
        this.desk = desk;
        this.runner = new Runner(desk.engine.twin());
        this.stage = new Stage();
        this.bench = new Bench(desk.engine.twin(), this.stage);
        this.judge = new TaskJudge(desk.engine.twin());
        /** The sandbox has an engine to itself, so that a click does not wait for the runs of the next screen. */
        this.sandboxRunner = new Runner(desk.engine.twin());
        /** @type {Sandbox | null} */
        this.sandbox = null;
        /** Whether Next was pressed on this screen without a prediction. */
        this.isReminded = false;
        /** Null while the desk is shown. @type {Position | null} */
        this.position = null;
        /** The sides that the screen shows. @type {Result[]} */
        this.results = [];
        /** Counts the screens, so that a run which ends late does not draw over a newer one. */
        this.turn = 0;
        /** The text of the task's scenario whose goals are shown. */
        this.judged = '';
        /** What the learner has tried on each screen of a lesson, so that it is there again after Back and Next. @type {WeakMap<object, Map<string, string>>} */
        this.tries = new WeakMap();
        this.noticeTimer = 0;
        this.title = element('button', { class: 'lesson-title', title: 'All lessons and scenarios', onclick: openContents });
        this.progress = element('span', { class: 'lesson-where' });
        this.figures = element('div', { class: 'lesson-figures' });
        this.sentence = element('h1', { class: 'lesson-sentence' });
        this.terms = element('div', { class: 'lesson-terms' });
        this.input = element('div', { class: 'lesson-input' });
        this.notice = element('p', { class: 'lesson-notice', role: 'alert', onclick: () => this.notify('') });
        this.back = element('button', { class: 'lesson-back', 'aria-label': 'Back', onclick: () => this.move(-1) }, '←');
        this.next = element('button', { class: 'lesson-next', onclick: () => this.move(1) });
        this.aside = element('button', { class: 'lesson-aside', hidden: true });
        const explore = element('button', { class: 'tool', 'data-course': 'explore', title: 'Open this run with all tools', onclick: () => this.explore() }, 'Explore');
        const theme = element('button', { class: 'tool', 'aria-label': 'Light / dark', title: 'Light / dark', onclick: switchTheme }, '◐');
        this.element = element(
            'main',
            { class: 'course', hidden: true },
            element('header', {}, element('span', { class: 'wordmark' }, 'partita'), this.title, this.progress, explore, theme),
            element('div', { class: 'lesson-text', 'aria-live': 'polite' }, this.notice, this.figures, this.sentence, this.terms),
            element('footer', {}, this.back, this.input, undoButtons(this.bench), element('div', { class: 'lesson-onward' }, this.aside, this.next)),
            this.stage.element,
        );
        document.documentElement.dataset.theme = preferredTheme();
        this.menu = menu(this.bench);
        this.controls = controls(this.bench, () => this.position?.lesson.task?.controls ?? []);
        this.controls.addEventListener('click', (event) => this.releaseControl(event));
        this.bench.on(['page'], () => this.showPlayed());
        this.bench.on(['busy'], () => this.element.classList.toggle('is-running', this.bench.busy));
        this.bench.on(['text'], () => this.followTask());
        this.bench.on(['failure'], () => this.notify(this.bench.failure));
        desk.on(['opened'], () => this.hide());
        desk.on(['failure'], () => this.notify(desk.failure));
        this.element.addEventListener('break', (event) => event.defaultPrevented || this.notify(NOT_HERE));
        document.addEventListener('keydown', (event) => this.press(event));
    }

    /** Shows a screen as a new entry of the browser's history. @param {Position} wanted */
    async go(wanted) {
        const position = { ...wanted, tried: wanted.tried || this.tries.get(wanted.lesson)?.get(placeOf(wanted)) };
        await Promise.all([this.desk.keepAddress(), this.bench.applied().then(() => this.keepChanges())]);
        history.pushState(null, '', `#${queryOf(position)}`);
        await this.show(position);
    }

    /** Shows a screen. @param {Position} position @param {string} [notice] what is wrong with the link that led here */
    async show(position, notice = '') {
        const turn = ++this.turn;
        this.desk.hide();
        this.bench.unload();
        this.judge.stop();
        this.isReminded = false;
        this.sandbox = null;
        this.judged = '';
        this.position = position;
        this.element.hidden = false;
        this.element.dispatchEvent(new Event('shown'));
        this.element.setAttribute('aria-busy', 'true');
        try {
            const results = await this.resultsFor(position);
            if (turn !== this.turn) return;
            this.results = results;
            this.drawFrame(position);
            const { tried } = position;
            await this.drawScreen(position, turn);
            if (tried && turn === this.turn && !(await this.restore(tried))) notice = CHANGES_DAMAGED;
        } catch (error) {
            notice = `This lesson cannot run. ${error}`;
            if (turn === this.turn) this.drawFrame(position);
        }
        if (turn !== this.turn) return;
        this.notify(notice);
        this.element.setAttribute('aria-busy', 'false');
        this.followTask();
        void this.keepChanges();
        // If this fails, it fails again and is reported when that screen is shown.
        for (const next of [this.following(position), moved(position, 1)]) if (next) this.resultsFor(next).catch(() => {});
    }

    /** Repeats what an address says was tried on this screen. Returns false if that cannot be run. @private @param {string} tried */
    async restore(tried) {
        if (this.sandbox) return this.sandbox.restore(tried);
        return !this.bench.page || this.bench.restore(tried);
    }

    /** Shows a notice over the picture for a while. @private @param {string} text */
    notify(text) {
        this.notice.textContent = text;
        clearTimeout(this.noticeTimer);
        this.noticeTimer = window.setTimeout(() => this.notice.replaceChildren(), NOTICE_TIME);
    }

    hide() {
        this.turn++;
        this.position = null;
        this.bench.unload();
        this.judge.stop();
        this.stage.clear();
        this.input.replaceChildren();
        this.results = [];
        this.element.hidden = true;
    }

    /** Runs what a screen shows. Only a result shows both sides. @private @param {Position} position @returns {Promise<Result[]>} */
    async resultsFor(position) {
        const { kind, index } = screenAt(position);
        const { experiments, aliases } = position.lesson;
        if (kind === 'task' || isSandbox(position)) return [];
        if (position.part > 0) return [await this.runner.narrated(experiments[index], aliases)];
        const { seeds, measures } = experiments[index];
        const variants = variantsOf(experiments[index]).slice(kind === 'result' ? 0 : -1);
        const played = await this.runner.play(variants, aliases, measures);
        const verdicts = seeds && kind === 'result' ? await Promise.all(variants.map((variant) => this.runner.sweep(variant, seeds))) : [];
        return played.map((result, side) => ({ ...result, verdicts: verdicts.at(side) }));
    }

    /** Draws what all screens have. @private @param {Position} position */
    drawFrame(position) {
        const { lesson, step, part, route } = position;
        const { kind } = screenAt(position);
        const hadFocus = [this.input, this.aside, this.stage.element].some((part) => part.contains(document.activeElement));
        document.title = `${lesson.title} · Partita`;
        this.element.dataset.screen = kind === 'result' && part > 0 ? 'narration' : isSandbox(position) ? 'sandbox' : kind;
        this.title.replaceChildren(`${shownNumber(position)}. ${lesson.title}`);
        this.progress.replaceChildren(progress(step === 0 ? part : step + sandboxCount(lesson), screensOf(position).length + sandboxCount(lesson)));
        this.element.scrollTop = 0;
        this.figures.replaceChildren();
        this.input.replaceChildren();
        this.terms.replaceChildren(...(part > 0 ? [] : definitions(newTerms(position))));
        this.sentence.dataset.heading = kind === 'intro' ? `Lesson ${shownNumber(position)}${route ? ` of ${route.lessons.length}` : ''}` : kind === 'end' ? endingAt(position).heading : HEADINGS[kind];
        this.back.toggleAttribute('disabled', part === 0 && !moved(position, -1));
        this.aside.hidden = true;
        const opens = kind === 'result' && part === 0 && this.following(position)?.part ? 'Show me how' : '';
        const leaves = route?.challenge ? 'Challenge' : endsWithChallenge(position) ? 'Challenges' : 'First screen';
        this.next.textContent = kind === 'end' ? leaves : opens || (moved(position, 1)?.step === 0 ? 'Next lesson' : 'Next');
        // Not `disabled`: the button would lose the focus.
        this.next.setAttribute('aria-disabled', String(this.awaitsPrediction()));
        if (hadFocus) this.next.focus({ preventScroll: true });
    }

    /** @private @param {Position} position @param {number} turn */
    async drawScreen(position, turn) {
        const { lesson, picks } = position;
        const { kind, index } = screenAt(position);
        if (kind === 'task') return this.drawTask(position, turn);
        if (isSandbox(position)) return this.drawSandbox(position);
        if (position.part > 0) return this.drawNarration(position);
        const experiment = lesson.experiments[index];
        const { run, file } = this.results[this.results.length - 1];
        const sentences = { intro: lesson.about, predict: experiment.ask, result: experiment.explain, discuss: lesson.discuss ?? '', end: endingAt(position).says };
        this.sentence.textContent = withSettings(sentences[kind], file);
        if (kind === 'result') this.drawResult(experiment, picks[index] ?? null);
        else if (kind === 'intro' || kind === 'predict') this.stage.preview(run);
        else this.stage.play([run]);
        if (kind === 'predict') this.input.append(predictions(experiment, picks[index] ?? null, (choice) => this.pick(index, choice)));
    }

    /** Shows a second button beside Next. @private @param {string} label @param {() => unknown} act */
    offer(label, act) {
        Object.assign(this.aside, { textContent: label, onclick: act, hidden: false });
    }

    /** Shows a task's problem, or its closing sentence once it is solved. @private @param {{ says: string, found: string }} task @param {boolean} isSolved */
    showTaskSentence({ says, found }, isSolved) {
        this.sentence.textContent = isSolved ? found : says;
        this.sentence.dataset.heading = isSolved ? 'Solved' : HEADINGS.task;
    }

    /** @private @param {Position} position */
    async drawSandbox({ lesson: { sandboxes = [] }, part }) {
        const sandbox = new Sandbox(this.sandboxRunner, sandboxes[part - 1]);
        this.sandbox = sandbox;
        sandbox.addEventListener('change', () => {
            if (this.sandbox !== sandbox) return;
            this.showTaskSentence(sandbox.task, sandbox.isSolved);
            void this.keepChanges();
        });
        this.showTaskSentence(sandbox.task, false);
        this.offer('Solution', () => sandbox.showSolution());

        this.stage.clear();
        this.stage.element.append(sandbox.element);
        await sandbox.ready;
    }

    /** @private @param {Position} position @param {number} turn */
    async drawTask(position, turn) {
        const { lesson: { task, aliases }, part, tried } = position;
        if (!task) return;
        if (part === 0) this.offerSolution(position);

        const text = await this.runner.text(variantOfTask(task), aliases);
        if (turn !== this.turn) return;
        this.sentence.textContent = part > 0 ? task.found : task.says;
        if (part > 0) this.sentence.dataset.heading = task.impossible ? 'No solution' : 'Solution';
        this.stage.clear();
        await this.bench.load(task.scenario, text, task.measures);
        if (turn !== this.turn) return;
        if (!this.bench.page) throw new Error(this.bench.failure || this.bench.problems[0]?.says);

        this.input.replaceChildren(this.controls, this.menu);
        if (part > 0 && !tried) await this.bench.setControls(task.solution);
    }

    /** @private @param {Position} position */
    offerSolution(position) {
        this.offer('Solution', () => this.go({ ...position, part: 1, tried: '' }));
    }

    /** @private @param {Position} position */
    drawNarration(position) {
        const [{ run, isShrunk }] = this.results;
        const script = scriptOf(run);
        if (!script) throw new Error('Its run is too long to narrate.');

        // A narration begins with its first deciding step. A link to any other step that decides nothing shows all steps.
        const deciding = shownSteps(script, false).map(({ place }) => place + 1);
        if (position.part === LAST_STEP) {
            position.part = deciding[deciding.length - 1];
            history.replaceState(null, '', `#${queryOf(position)}`);
        }
        position.part = position.part === 1 && !position.showsAll ? deciding[0] : Math.min(position.part, script.steps.length);
        const showsAll = (position.showsAll ||= !deciding.includes(position.part));

        const steps = shownSteps(script, showsAll);
        const shown = steps.findIndex(({ place }) => place === position.part - 1);
        this.sentence.dataset.heading = `${isShrunk ? 'The smallest run with this bug' : run.title} · step ${shown + 1} of ${steps.length}`;
        this.sentence.replaceChildren(...captionParts(steps[shown].says));
        this.sentence.classList.toggle('is-gist', !showsAll);

        const part = shown === 0 ? 1 : (deciding.findLast((other) => other <= position.part) ?? 1);
        this.offer(otherStepsLabel(script, showsAll), () => this.go({ ...position, part, showsAll: !showsAll }));
        this.stage.narrate(run, script, position.part - 1);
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

    /** Shows the numbers of a task's run, before and after the last change, and judges the setting. @private */
    showPlayed() {
        const { latest, ownFaults } = this.bench;
        if (!this.position?.lesson.task || latest.length === 0) return;
        const shown = element('div', { class: 'task-run' }, element('span', {}, 'In the run below:'), playedNumbers(latest, this.position.lesson.task.measures, ownFaults));
        this.figures.replaceChildren(this.judge.element, shown);
        void this.judgeTask(this.position);
    }

    /** Takes back what the screen says about an earlier setting of a task, and puts the present one into the address. @private */
    followTask() {
        const { position, bench } = this;
        const task = position?.lesson.task;
        if (!position || !task || !bench.page || this.isLoading) return;

        // The screen of the solution becomes that of the task again.
        if (position.part > 0 && bench.isValid && bench.isCurrent && (bench.isBroken || !isSetTo(bench.controls, task.solution))) {
            position.part = 0;
            this.offerSolution(position);
            void this.judgeTask(position);
        }
        if (this.judged !== bench.held.text) {
            this.judged = '';
            this.judge.stop();
            if (position.part === 0) this.showTaskSentence(task, false);
        }
        void this.keepChanges();
    }

    /** While a screen loads, the address may hold changes that have yet to be run. @private */
    get isLoading() {
        return this.element.getAttribute('aria-busy') === 'true';
    }

    /** Closes the task with its sentence while the learner's setting meets all goals. @private @param {Position} position */
    async judgeTask(position) {
        const { task } = position.lesson;
        if (!task) return;
        const { text } = this.bench.held;
        this.judged = text;

        const show = (/** @type {boolean} */ isSolved) => this.position === position && position.part === 0 && this.judged === text && this.showTaskSentence(task, isSolved);
        show(false);
        // A fault of the learner's own can meet a goal by keeping the requests away.
        if ((await this.judge.judge(task, text)) && !this.bench.isBroken) show(true);
    }

    /** Puts the changes of a task, or the actions of a sandbox, into the address. @private */
    async keepChanges() {
        const { position, turn, bench, sandbox } = this;
        const { held } = bench;
        if (!position || this.isLoading || !(sandbox || bench.page)) return;
        const tried = sandbox ? sandbox.packed : await bench.packed();
        if (turn !== this.turn || held !== bench.held) return;

        position.tried = tried;
        const isSolution = !sandbox && position.part > 0;
        if (!isSolution) this.tries.set(position.lesson, (this.tries.get(position.lesson) ?? new Map()).set(placeOf(position), tried));

        // The user may just have entered another address, whose screen is not shown yet.
        const addressed = location.hash.includes('play=') ? null : positionIn(location.hash);
        const address = `#${queryOf(position)}`;
        if (addressed?.lesson === position.lesson && addressed.step === position.step && location.hash !== address) history.replaceState(null, '', address);
    }

    /** @private @param {number} experiment @param {number} choice */
    pick(experiment, choice) {
        if (!this.position) return;
        this.position.picks[experiment] = choice;
        history.replaceState(null, '', `#${queryOf(this.position)}`);
        this.next.setAttribute('aria-disabled', 'false');
        this.notify('');
    }

    /** @private */
    awaitsPrediction() {
        const screen = this.position && screenAt(this.position);
        return screen?.kind === 'predict' && !this.isReminded && (this.position?.picks[screen.index] ?? null) === null;
    }

    /** @private @param {1 | -1} by */
    move(by) {
        if (!this.position || this.isLoading) return;
        const { position } = this;
        if (by > 0 && this.awaitsPrediction()) {
            this.isReminded = true;
            this.next.setAttribute('aria-disabled', 'false');
            this.notify(PREDICT_FIRST);
            return this.input.querySelector('button')?.focus();
        }
        const next = by > 0 ? this.following(position) : this.preceding(position);
        if (next) void this.go(next);
        else if (by > 0 && position.route?.challenge) void this.desk.open({ name: position.route.challenge, seed: null, text: null });
        else if (by > 0 && endsWithChallenge(position)) openChallenges(this.desk);
        else if (by > 0) location.hash = '';
    }

    /** Returns the parts of a screen through which Next and Back lead: its tasks in the sandbox, or the steps of its narration. @private @param {Position} position */
    partsOf(position) {
        const { kind, index } = screenAt(position);
        if (kind === 'intro') return Array.from({ length: sandboxCount(position.lesson) }, (_, place) => place + 1);
        if (kind !== 'result' || !position.lesson.experiments[index].narrated) return [];

        // The steps are known only once the narration is shown.
        const script = position.part > 0 && this.results.length > 0 && scriptOf(this.results[0].run);
        return script ? shownSteps(script, Boolean(position.showsAll)).map(({ place }) => place + 1) : [1];
    }

    /** Returns where Next leads. @private @param {Position} position */
    following(position) {
        const part = this.partsOf(position).find((part) => part > position.part);
        return part ? { ...position, part, tried: '' } : moved(position, 1);
    }

    /** Returns where Back leads. @private @param {Position} position */
    preceding(position) {
        if (position.part > 0) return { ...position, part: this.partsOf(position).findLast((part) => part < position.part) ?? 0, tried: '' };

        const previous = moved(position, -1);
        const isNarrated = previous && screenAt(previous).kind === 'result' && this.partsOf(previous).length > 0;
        return isNarrated ? { ...previous, part: LAST_STEP } : previous;
    }

    /** Takes the focus from a control that a pointer has used, so that the arrow keys turn the page again. @private @param {MouseEvent} event */
    releaseControl(event) {
        // A click that a key causes has no count of clicks.
        const focused = document.activeElement;
        if (event.detail > 0 && focused instanceof HTMLElement && this.controls.contains(focused)) focused.blur();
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
        await bench.applied();
        await this.keepChanges();

        const { kind, index } = screenAt(position);
        const [side, before] = variantsOf(position.lesson.experiments[index]).map(sideOf).reverse();
        const shrunk = kind === 'result' && position.part > 0 ? this.results[0] : undefined;
        if (this.sandbox) await desk.openSides({ name: 'sandbox', text: await this.sandbox.file() }, null, { lesson: queryOf(position) });
        else if (kind === 'task') await desk.openSides({ ...bench.held, name: position.lesson.task?.scenario ?? '', text: bench.held.text || undefined }, null, { lesson: queryOf(position) });
        else if (shrunk) await desk.openSides({ name: side.name, text: JSON.stringify(shrunk.file, null, 2), seed: String(shrunk.run.seed) }, null, { lesson: queryOf(position) });
        else await desk.openSides(side, kind === 'result' ? (before ?? null) : null, { lesson: queryOf(position) });
        if (kind !== 'intro' && kind !== 'predict') desk.page?.tell(true);
    }
}
