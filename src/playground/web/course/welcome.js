// @ts-check
// The first screen: the sandbox, and below it the routes of the course, Build, the challenges, and a teacher's own course.

import { element } from '../../../report/page/web/bus.js';
import { BLANK } from '../acts.js';
import { openChallenges } from '../challenges/picker.js';
import { Sandbox } from '../sandbox/sandbox.js';
import { download } from '../share.js';
import { keepCourse } from './own.js';
import { COURSE, LESSONS, ROUTES, WORKSHOP, routeSummary, startOf, useCourse } from './syllabus.js';

const WHAT_THIS_IS = 'Partita simulates distributed systems in your browser. Predict what a crash or a partition does, watch it happen, and change the design until it holds.';

/** The address of the first screen, once the learner has acted in its sandbox. */
export const ACTIONS_IN_ADDRESS = /^#try=([\d-]+)$/;

export class Welcome {
    /**
     * @param {import('../desk.js').Desk} desk
     * @param {import('./course.js').Course} course
     * @param {import('../picker.js').Picker} picker
     * @param {HTMLElement} original a copy of this page as it was loaded
     */
    constructor(desk, course, picker, original) {
        this.desk = desk;
        this.course = course;
        this.picker = picker;
        this.original = original;
        this.element = element('main', { class: 'welcome', hidden: true });
        /** It keeps the learner's actions while another screen is shown. @type {Sandbox | null} */
        this.sandbox = null;
        this.prompt = element('p', { class: 'welcome-prompt', 'aria-live': 'polite' });
        this.file = /** @type {HTMLInputElement} */ (element('input', { type: 'file', accept: picker.file.accept, hidden: true, onchange: () => this.readChosen() }));
        desk.on(['opened'], () => this.hide());
        desk.on(['failure'], () => !this.element.hidden && desk.failure && this.show([desk.failure]));
        course.element.addEventListener('shown', () => this.hide());
    }

    hide() {
        this.element.hidden = true;
        this.element.replaceChildren();
    }

    /** Shows the screen as a new entry of the browser's history. @param {string[]} [problems] */
    async go(problems) {
        await this.desk.keepAddress();
        if (location.hash) history.pushState(null, '', '#');
        this.show(problems);
    }

    /** @param {string[]} problems of a file that was not opened */
    show(problems = []) {
        const { desk, course, picker } = this;
        desk.hide();
        course.hide();
        document.title = `${COURSE.title} · Partita`;

        const routes = ROUTES.map((route) => card(route.title, routeSummary(route), () => course.go(startOf(route.lessons[0], route))));
        if (routes.length === 0) routes.push(card('Start', LESSONS.map(({ title }) => title).join(' · '), () => course.go(startOf(LESSONS[0]))));

        const others = [
            card('Build', 'Put a system together, and find its weaknesses.', () => desk.open({ name: 'mine', seed: null, text: BLANK }).then(() => desk.tell('build'))),
            card('Challenges', 'Repair a design within a budget.', () => openChallenges(desk)),
            card('All lessons and scenarios', 'Choose any of them.', () => picker.open()),
        ];
        const review = card('Review a design', 'Partita breaks each part of a small shop, finds its weaknesses, and repairs them. You watch each fault before and after.', () => this.reviewShop());
        review.classList.add('welcome-review');
        const open = element('button', { class: 'tool', onclick: () => this.file.click() }, 'Open a course file …');
        const save = COURSE !== WORKSHOP && element('button', { class: 'tool', onclick: () => this.save() }, 'Save with this course');

        this.element.replaceChildren(
            element('header', {}, element('span', { class: 'wordmark' }, 'partita'), element('h1', {}, COURSE.title)),
            element('div', { class: 'welcome-problems', role: 'alert' }, ...problems.map((problem) => element('p', {}, problem))),
            ...(COURSE.sandbox ? this.sandboxParts(COURSE.sandbox, review) : [element('p', { class: 'welcome-lead' }, WHAT_THIS_IS), review]),
            element('div', { class: 'welcome-cards is-course' }, ...routes),
            element('div', { class: 'welcome-cards' }, ...others),
            element('p', { class: 'welcome-teachers' }, 'For teachers:', open, this.file, save, save && 'Only “partita validate” checks its answers.'),
        );
        this.element.hidden = false;

        const tried = ACTIONS_IN_ADDRESS.exec(location.hash)?.[1];
        if (tried && tried !== this.sandbox?.packed) void this.sandbox?.restore(tried);
        else this.keepActions();
    }

    /** Puts the actions of the sandbox into the address. @private */
    keepActions() {
        const hash = COURSE.sandbox && this.sandbox?.packed ? `#try=${this.sandbox.packed}` : '';

        // The user may just have entered another address, whose screen is not shown yet.
        const isOwn = !this.element.hidden && (!location.hash || ACTIONS_IN_ADDRESS.test(location.hash));
        if (isOwn && hash !== location.hash) history.replaceState(null, '', location.pathname + location.search + hash);
    }

    /** Returns the sandbox with its task. @private @param {import('../sandbox/sandbox.js').SandboxTask} task @param {HTMLElement} beside */
    sandboxParts(task, beside) {
        if (this.sandbox?.task !== task) {
            const sandbox = new Sandbox(this.course.sandboxRunner, task);
            const words = element('span', {}, task.says);
            const help = element('button', { class: 'tool', onclick: () => sandbox.showSolution() }, 'Show me');
            sandbox.addEventListener('change', () => {
                words.textContent = sandbox.isSolved ? task.found : task.says;
                words.classList.toggle('is-solved', sandbox.isSolved);
                this.keepActions();
            });

            this.prompt.replaceChildren(words, help);
            this.sandbox = sandbox;
        }
        return [this.prompt, element('div', { class: 'welcome-first' }, this.sandbox.element, beside)];
    }

    /** Opens the shop of the README, and starts its review. @private */
    async reviewShop() {
        await this.desk.open({ name: 'shop', seed: null, text: this.original.querySelector('#shop')?.textContent ?? '' });
        this.desk.tell('review');
        this.desk.tell('start-review');
    }

    /** Reads the chosen file as a course. @private */
    readChosen() {
        const file = this.file.files?.[0];

        // The same file may be chosen again when it has changed.
        this.file.value = '';
        return this.picker.read(file, true);
    }

    /** Replaces the course by that of a file, or lists the file's problems. @param {string} name @param {string} text */
    async open(name, text) {
        const engine = this.desk.engine.twin();
        const { course, problems } = await engine.ask({ course: { name, text } }).finally(() => engine.end());
        if (problems) {
            const lines = problems.map((/** @type {any} */ { line, says, label, help }) => `Line ${line}: ${[says, label, help].filter(Boolean).join(' · ')}`);
            return this.go([`${name} was not opened.`, ...lines]);
        }

        await this.desk.keepAddress();
        const hash = keepCourse(name, course);
        this.use(course);
        if (hash) location.hash = hash;
        else this.show();
    }

    /** Replaces the course. @param {typeof COURSE} course */
    use(course) {
        if (course === COURSE) return;
        useCourse(course);
        this.picker.listCourse();
    }

    /** Downloads this page with the course inside. @private */
    save() {
        const place = /** @type {Element} */ (this.original.querySelector('#own-course'));
        place.textContent = JSON.stringify(COURSE).replaceAll('<', '\\u003c');
        download('course.html', `<!doctype html>\n${this.original.outerHTML}`, 'text/html');
    }
}

/** @param {string} title @param {string} says @param {() => unknown} onclick */
function card(title, says, onclick) {
    return element('button', { class: 'welcome-card', onclick }, element('strong', {}, title), element('span', {}, says));
}
