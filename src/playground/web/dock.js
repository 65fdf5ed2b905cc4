// @ts-check
// The dock at the foot of the page: what can be done with a scenario, one panel at a time, and how the last run came out.

import { element, withCode } from '../../report/page/web/bus.js';
import { contrast } from '../../report/page/web/contrast.js';
import { differingFigures } from './effect.js';

/**
 * A panel with `isOffered` has its tab only while that is true. `experiment` returns the scenario that the panel plays in
 * place of the design, if any.
 * @typedef {(desk: import('./desk.js').Desk) => HTMLElement & { know?: (catalogue: import('./picker.js').Catalogue) => void, isOffered?: () => boolean,
 *   experiment?: () => import('./state.js').Held | null }} Panel
 */

/** The windows in which the style sheet lets the bar scroll with the page. */
const SHORT_WINDOW = '(height <= 30rem), (width <= 45rem)';

export class Dock {
    /**
     * @param {import('./desk.js').Desk} desk
     * @param {Record<string, Panel>} panels by their titles
     */
    constructor(desk, panels) {
        this.desk = desk;
        this.panels = Object.entries(panels).map(([title, panel]) => ({ title, panel: panel(desk) }));
        this.tabs = this.panels.map(({ title }, index) => element('button', { class: 'tool tab', 'data-panel': title, 'aria-expanded': 'false', onclick: () => this.toggle(index) }, title));
        this.opened = -1;
        this.drawer = element('div', { class: 'drawer' }, ...this.panels.map(({ panel }) => panel));
        this.status = element('span', { class: 'status-line', role: 'status' });
        const tool = (/** @type {string} */ label, /** @type {string} */ title, /** @type {() => void} */ act) => element('button', { class: 'tool', title, 'data-dock': title, onclick: act }, label);
        this.undo = tool('↶', 'Undo', () => desk.undo());
        this.redo = tool('↷', 'Redo', () => desk.redo());
        this.compare = tool('Compare', 'Beside the run before the changes', () => {
            // These panels would cover the comparison.
            if (['Build', 'Review'].includes(this.panels[this.opened]?.title)) this.open(-1);
            void desk.compare();
        });
        this.stop = tool('Stop', 'Stop the run', () => desk.stop());
        this.restart = tool('Run', 'Run this file', () => desk.restart());
        this.saveButton = tool('Save', 'The scenario as a file for partita run', () => void this.save());
        this.element = element(
            'aside',
            { class: 'dock', 'aria-label': 'Change the scenario', hidden: true },
            this.drawer,
            element(
                'div',
                { class: 'strip' },
                element('div', { class: 'tabs' }, ...this.tabs),
                this.status,
                element('div', { class: 'acts' }, this.undo, this.redo, this.compare, tool('Copy link', 'A link to this scenario and seed', () => void this.share()), this.saveButton),
            ),
        );
        desk.on(['busy', 'page'], () => this.draw());
        desk.on(['viewed'], () => this.labelSave());
        desk.on(['opened', 'hidden'], () => (this.element.hidden = !desk.isShown));
        desk.on(['build'], () => this.show('Build'));
        desk.on(['review'], () => this.show('Review'));
        desk.on(['seeds'], () => this.show('Seeds'));
        desk.on(['why'], () => {
            this.show('Why?');
            this.draw();
        });
        // Present needs the room of the open panel, which comes back afterwards.
        let closedPanel = -1;
        document.addEventListener('presenting', (event) => {
            if (/** @type {CustomEvent<boolean>} */ (event).detail) {
                closedPanel = this.opened;
                this.open(-1);
            } else if (this.opened < 0) this.open(closedPanel);
        });
        this.show('Change');
        this.draw();
        // Neither the end of the page nor an element that gets the focus may lie behind the dock.
        new ResizeObserver(() => {
            document.body.style.paddingBottom = document.documentElement.style.scrollPaddingBottom = `${this.element.offsetHeight}px`;
            document.documentElement.style.setProperty('--below', `${this.element.offsetHeight}px`);
        }).observe(this.element);
        this.element.addEventListener('keydown', (event) => {
            const tab = this.tabs[this.opened];
            if (event.key !== 'Escape' || event.defaultPrevented || !tab) return;
            // Out of the panel first: many press it while they write.
            if (event.target === tab) this.open(-1);
            else tab.focus();
        });
        document.addEventListener('keydown', (event) => {
            const isTyped = event.target instanceof HTMLElement && event.target.closest('input, textarea, select, [contenteditable="true"]');
            if (isTyped || !(event.ctrlKey || event.metaKey) || event.key.toLowerCase() !== 'z') return;
            event.preventDefault();
            if (event.shiftKey) desk.redo();
            else desk.undo();
        });
    }

    /** Opens or closes a panel. In a short window, the bar then scrolls away to make room for the picture. @param {number} index */
    toggle(index) {
        this.open(this.opened === index ? -1 : index);

        const picture = this.desk.place.querySelector('.picture')?.getBoundingClientRect();
        const room = this.element.getBoundingClientRect().top;
        if (picture && matchMedia(SHORT_WINDOW).matches && picture.top > 0 && picture.bottom > room)
            window.scrollBy({ top: Math.min(picture.top, picture.bottom - room), behavior: 'instant' });
    }

    /** @param {number} index or -1 */
    open(index) {
        this.opened = index;
        this.panels.forEach(({ panel }, place) => (panel.hidden = place !== index));
        this.tabs.forEach((tab, place) => tab.setAttribute('aria-expanded', String(place === index)));
        this.drawer.hidden = index < 0;
        this.panels[index]?.panel.dispatchEvent(new Event('shown'));
        this.labelSave();
    }

    /** @param {string} wanted the title of a panel */
    show(wanted) {
        this.open(this.panels.findIndex(({ title }) => title === wanted));
    }

    /** @param {import('./picker.js').Catalogue} catalogue */
    know(catalogue) {
        this.panels.forEach(({ panel }) => panel.know?.(catalogue));
    }

    draw() {
        const { desk } = this;
        this.panels.forEach(({ panel }, index) => (this.tabs[index].hidden = panel.isOffered?.() === false));
        if (this.tabs[this.opened]?.hidden) this.open(-1);
        this.undo.toggleAttribute('disabled', !desk.history.canUndo);
        this.redo.toggleAttribute('disabled', !desk.history.canRedo);
        this.compare.hidden = !desk.isChanged && !desk.state.before;
        this.compare.setAttribute('aria-pressed', String(desk.state.before !== null));
        this.element.classList.toggle('busy', desk.busy);
        this.labelSave();

        // Stop stays where it is, so that a click on it is not lost between its press and its release.
        if (!desk.busy) this.status.replaceChildren(...this.outcome());
        else if (!this.status.contains(this.stop)) this.status.replaceChildren('Running … ', this.stop);

        // A file that was opened has no run to look at yet.
        if (!desk.busy && !desk.page && desk.problems.length > 0 && this.panels[this.opened]?.title !== 'File') this.show('File');
    }

    /** Returns what the status line says while nothing runs. @returns {(Node | string)[]} */
    outcome() {
        const { desk } = this;
        const [problem] = desk.problems;
        const wrong = (/** @type {string} */ says) => element('span', { class: 'wrong' }, ...withCode(says));
        if (desk.failure) return [wrong(desk.failure)];
        if (problem) return [element('button', { class: 'tool', onclick: () => this.show('File') }, `Line ${problem.line}`), wrong(` ${problem.says}`)];
        if (!desk.isCurrent) return desk.isValid ? [element('span', { class: 'not-run' }, 'This file has not run. '), this.restart] : [];

        // The page of two runs compares them itself.
        const figures = desk.summaries.length > 1 && !desk.state.before ? differingFigures(desk.summaries) : [];
        return [figures.length > 0 ? contrast(figures) : element('span', { title: `digest ${desk.digest}` }, `seed ${desk.seed}`)];
    }

    /** Returns the scenario of the run that is looked at, the label of Save for it, and the end of its file's name. */
    viewed() {
        const { viewed: scenario, held, foundFailure, seed } = this.desk;
        const experiment = this.panels[this.opened]?.panel.experiment?.();
        if (experiment) return { scenario: experiment, label: 'Save this run', suffix: 'experiment' };
        if (scenario === held) return { scenario, label: 'Save', suffix: seed };
        if (scenario === foundFailure) return { scenario, label: 'Save the failure', suffix: 'failure' };
        return { scenario, label: 'Save A', suffix: scenario.seed };
    }

    labelSave() {
        const { label } = this.viewed();
        if (this.saveButton.textContent !== label) this.saveButton.textContent = label;
    }

    async share() {
        await this.desk.keepAddress();
        const link = location.href;
        try {
            await navigator.clipboard.writeText(link);
            const isLocal = location.protocol === 'file:';
            this.status.textContent = isLocal ? 'Copied. On another computer, add the part from # on to the address of the playground there.' : 'Copied.';
        } catch {
            // A page from a disk may not write to the clipboard everywhere; the address has the link anyway.
            this.status.textContent = 'The link is in the address bar.';
        }
    }

    async save() {
        const { desk } = this;
        await desk.applied();

        const { scenario, suffix } = this.viewed();
        await desk.save(scenario, suffix);
    }
}
