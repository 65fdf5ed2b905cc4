// @ts-check
// A page of a run, or two: the head, one section per view, the choice between two runs, the theme.

import { keepAddress, readAddress } from './address.js';
import { ANOMALY } from './anomaly.js';
import { Both, sharedQuestion } from './both.js';
import { Bus, element } from './bus.js';
import { CHARTS } from './charts.js';
import { DECIDING_MESSAGES } from './deciding.js';
import { DIAGRAM } from './diagram.js';
import { head, question } from './head.js';
import { timeWords } from './model.js';
import { NARRATION } from './narration/narrator.js';
import { SYSTEM } from './picture/view.js';
import { REQUESTS } from './requests.js';
import { STEPS } from './steps.js';
import { preferredTheme, switchTheme } from './theme.js';
import { VERDICT } from './verdict.js';

/** The views of a run, in the order of the page. @type {import('./bus.js').View[]} */
const VIEWS = [SYSTEM, NARRATION, VERDICT, ANOMALY, DECIDING_MESSAGES, STEPS, DIAGRAM, CHARTS, REQUESTS];

/**
 * @param {import('./model.js').Run} run
 * @param {'light' | 'dark'} theme
 */
function newBus(run, theme) {
    const window = { from: 0, to: run.end };
    return new Bus({ window, selection: null, instant: 0, playhead: 0, playing: false, theme, query: '', told: true, presenting: isPresenting(), step: -1, printing: false });
}

/** Whether the page is shown to a room. */
function isPresenting() {
    return document.documentElement.classList.contains('presenting');
}

/**
 * One section of a run.
 * @param {import('./bus.js').View} view
 * @param {import('./model.js').Run} run
 * @param {Bus} bus
 */
function section(view, run, bus) {
    const place = element('div', { class: 'view' });
    const titled = { id: view.id, class: 'section', 'aria-labelledby': `${view.id}-title` };
    const whole = element(
        'section',
        titled,
        element('h2', { id: `${view.id}-title` }, view.title),
        view.lead ? element('p', { class: 'lead' }, view.lead) : null,
        view.needsEvents && run.excerpt ? element('p', { class: 'quiet excerpt' }, excerptSentence(run.excerpt)) : null,
        place,
    );
    return { whole, mount: () => view.mount(place, run, bus) };
}

/** @param {{ from: number, to: number }} excerpt */
function excerptSentence({ from, to }) {
    const [start, end] = [from, to].map((time) => timeWords(time, (to - from) / 100));
    return `This run is large, so the page has its messages and single requests only from ${start} to ${end}.`;
}

/** Whether keys are text there. @param {EventTarget | null} target */
function isInput(target) {
    return target instanceof HTMLElement && (target.matches('input, textarea, select') || target.isContentEditable);
}

/**
 * Whether a run has what a link names.
 * @param {import('./model.js').Run} run
 * @param {import('./bus.js').Selection} chosen
 */
function isThere(run, { kind, index }) {
    return index < { event: run.events.count, operation: run.operations.count, node: run.nodes.length, fault: run.faults.length }[kind];
}

export class Page {
    /**
     * @param {import('./model.js').Run[]} runs
     * @param {Node} [lead] what stands first in the bar
     */
    constructor(runs, lead = element('span', { class: 'wordmark' }, 'partita')) {
        this.runs = runs;
        this.lead = lead;
        const theme = document.documentElement.dataset.theme ?? preferredTheme();
        this.buses = runs.map((run) => newBus(run, theme === 'dark' ? 'dark' : 'light'));
        this.bothBus = newBus(runs[0], theme === 'dark' ? 'dark' : 'light');
        this.main = element('main', {});
        this.shown = -1;
        /** @type {(() => void)[]} */
        this.takeDown = [];
        this.ended = new AbortController();
        /** The views by their ids, for inspecting what is shown. */
        this.views = Object.fromEntries(VIEWS.map((view) => [view.id, view]));
    }

    /**
     * @param {HTMLElement} place where the page goes, in place of what is there
     * @param {boolean} asksFirst whether the question of a scenario keeps its outcome back
     */
    start(place, asksFirst) {
        this.links = element('nav', { 'aria-label': 'Sections' });
        const theme = element('button', { class: 'theme', onclick: () => this.setTheme(switchTheme()) }, 'Light / dark');
        const present = element('button', { class: 'present', title: 'The picture and a sentence, large (p)', 'aria-pressed': String(isPresenting()), onclick: () => this.present() }, 'Present');
        const bar = element('header', { class: 'bar' }, this.lead, this.links, this.choice(), present, theme);
        place.replaceChildren(bar, this.main);
        this.setTheme(this.theme());
        // A link to the verdict reveals it.
        const moment = readAddress(location.hash);
        const isTold = moment ? moment.told : !asksFirst || ['#verdict', '#anomaly'].includes(location.hash);
        this.tell(isTold || !this.runs.some(({ question }) => question));
        const { signal } = this.ended;
        document.addEventListener('keydown', (event) => {
            const isTyped = isInput(event.target) || event.ctrlKey || event.metaKey || event.altKey;
            if (event.key === 'p' && !isTyped) this.present();
        }, { signal });
        window.addEventListener('beforeprint', () => this.print(true), { signal });
        window.addEventListener('afterprint', () => this.print(false), { signal });
        if (moment && this.runs[moment.run]) this.showMoment(moment);
        else this.show(this.runs.length > 1 ? this.runs.length : 0);
        // The answer is beside the picture, so the browser must not scroll to the section of that name.
        if (location.hash === '#verdict') history.replaceState(null, '', location.pathname + location.search);
    }

    /** The clock of the picture, or of both pictures of a comparison. */
    get clock() {
        return (this.shown < this.runs.length ? SYSTEM.clock : this.both?.clock) ?? null;
    }

    /** Ends all that the page does, so that another can take its place. */
    end() {
        this.ended.abort();
        this.takeDown.forEach((end) => end());
        this.takeDown = [];
    }

    /** Shows what a link leads to. @param {NonNullable<ReturnType<typeof readAddress>>} moment */
    showMoment({ run, window, step, chosen }) {
        const bus = this.buses[run];
        bus.set('window', { from: window.from, to: Math.min(window.to, this.runs[run].end * 1.01) });
        bus.set('step', step);
        bus.set('selection', chosen && isThere(this.runs[run], chosen) ? chosen : null);
        this.show(run);
        document.getElementById('diagram')?.scrollIntoView({ block: 'start', behavior: 'instant' });
    }

    /** Lets the outcome be seen, or keeps it back. @param {boolean} told */
    tell(told) {
        document.documentElement.classList.toggle('unrevealed', !told);
        [...this.buses, this.bothBus].forEach((bus) => bus.set('told', told));
    }

    /** The picture and a sentence, large enough for a room; or the whole page again. */
    present() {
        const presenting = document.documentElement.classList.toggle('presenting');
        document.querySelector('.present')?.setAttribute('aria-pressed', String(presenting));
        document.dispatchEvent(new CustomEvent('presenting', { detail: presenting }));
        [...this.buses, this.bothBus].forEach((bus) => bus.set('presenting', presenting));
        if (presenting) window.scrollTo({ top: 0, behavior: 'instant' });
        else if (this.buses.some((bus) => bus.get('step') >= 0)) document.getElementById('steps')?.scrollIntoView({ block: 'start', behavior: 'instant' });
    }

    /** The choice between two runs. */
    choice() {
        if (this.runs.length < 2) return null;
        const button = (/** @type {string} */ title, /** @type {number} */ index) =>
            element('button', { 'data-run': index, onclick: () => this.show(index), title }, ['A', 'B', 'A beside B'][index]);
        const titles = [...this.runs.map((run) => run.title), 'Both on one clock'];
        return element('div', { class: 'choice', role: 'group', 'aria-label': 'Which run' }, ...titles.map(button));
    }

    /** @param {number} index */
    show(index) {
        if (index === this.shown) return;
        this.takeDown.forEach((end) => end());
        this.shown = index;
        if (index < this.runs.length) this.showOne(index);
        else this.showBoth();
        document.querySelectorAll('[data-run]').forEach((button) =>
            button.setAttribute('aria-pressed', String(button.getAttribute('data-run') === String(index))),
        );
        this.main.dispatchEvent(new Event('run-shown', { bubbles: true }));
    }

    /** @param {number} index */
    showOne(index) {
        const [run, bus] = [this.runs[index], this.buses[index]];
        const sections = VIEWS.filter((view) => view.isWanted(run)).map((view) => ({ view, ...section(view, run, bus) }));
        const [picture, ...others] = sections.map(({ whole }) => whole);
        this.main.replaceChildren(element('div', { class: 'first-screen' }, picture, head(run, () => this.reveal())), ...others);
        this.links?.replaceChildren(...sections.map(({ view }) => element('a', { href: `#${view.id}` }, view.title)));
        // A view measures its place, so it is mounted when that is in the page.
        this.takeDown = sections.map(({ mount }) => mount()).filter((end) => end !== undefined);
        this.takeDown.push(keepAddress(bus, index));
    }

    /** Both runs beside each other, on a clock of their own. */
    showBoth() {
        const place = element('div', { class: 'view' });
        const [first, second] = this.runs;
        const title = element('h1', { id: 'both-title' }, first.title === second.title ? 'One scenario, two runs' : 'Two designs on one clock');
        const asked = sharedQuestion(this.runs);
        this.main.replaceChildren(element('section', { id: 'both', 'aria-labelledby': 'both-title' }, title, asked && question(asked, second.answer !== null, () => this.reveal()), place));
        this.links?.replaceChildren();
        const both = new Both(place, this.runs, this.bothBus);
        this.both = both;
        // Where nothing can be broken, a click in a picture leads to its run.
        const open = (/** @type {Event} */ event) => {
            const side = both.pictures.findIndex((picture) => event.target instanceof Node && picture.element.contains(event.target));
            if (event.defaultPrevented || side < 0) return;
            this.buses[side].set('instant', both.clock.time);
            this.show(side);
        };
        document.addEventListener('break', open);
        this.takeDown = [() => both.end(), () => document.removeEventListener('break', open)];
    }

    /** Shows the verdict, which a question had kept back. */
    reveal() {
        this.tell(true);
        const told = /** @type {HTMLElement | null} */ (this.main.querySelector('.answer, .lead-figures') ?? this.main.querySelector('.judgement'));
        told?.scrollIntoView({ block: 'nearest' });
        told?.focus();
    }

    /**
     * Paper is white, and as wide as it is: everything is drawn again for it, and afterwards for the screen.
     * @param {boolean} printing
     */
    print(printing) {
        document.documentElement.classList.toggle('printing', printing);
        if (printing) this.shade = this.theme();
        this.setTheme(printing ? 'light' : (this.shade ?? this.theme()));
        [...this.buses, this.bothBus].forEach((bus) => bus.set('printing', printing));
    }

    theme() {
        return this.buses[0].get('theme');
    }

    /** @param {'light' | 'dark'} theme */
    setTheme(theme) {
        document.documentElement.dataset.theme = theme;
        [...this.buses, this.bothBus].forEach((bus) => bus.set('theme', theme));
    }
}
