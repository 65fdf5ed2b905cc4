// @ts-check
// The dock at the foot of the page: what can be done with a scenario, one panel at a time, and how the last run came out.

import { element, withCode } from '../../report/page/web/bus.js';
import { contrast } from '../../report/page/web/contrast.js';
import { differingFigures } from './effect.js';
import { download } from './share.js';

/**
 * A panel with `isOffered` has its tab only while that is true.
 * @typedef {(desk: import('./desk.js').Desk) => HTMLElement & { know?: (catalogue: import('./picker.js').Catalogue) => void, isOffered?: () => boolean }} Panel
 */

export class Dock {
    /**
     * @param {import('./desk.js').Desk} desk
     * @param {Record<string, Panel>} panels by their titles
     */
    constructor(desk, panels) {
        this.desk = desk;
        this.panels = Object.entries(panels).map(([title, panel]) => ({ title, panel: panel(desk) }));
        this.tabs = this.panels.map(({ title }, index) => element('button', { class: 'tool tab', 'data-panel': title, 'aria-expanded': 'false', onclick: () => this.open(this.opened === index ? -1 : index) }, title));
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
        // A click on "A", "B" or "A beside B" changes what Save saves.
        desk.place.addEventListener('click', () => this.labelSave());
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

    /** @param {number} index or -1 */
    open(index) {
        this.opened = index;
        this.panels.forEach(({ panel }, place) => (panel.hidden = place !== index));
        this.tabs.forEach((tab, place) => tab.setAttribute('aria-expanded', String(place === index)));
        this.drawer.hidden = index < 0;
        this.panels[index]?.panel.dispatchEvent(new Event('shown'));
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

    labelSave() {
        const { viewed, held, foundFailure } = this.desk;
        const label = viewed === held ? 'Save' : viewed === foundFailure ? 'Save the failure' : 'Save A';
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

        const { viewed, held, foundFailure } = desk;
        const seed = viewed === held ? desk.seed : viewed.seed;
        const name = (viewed === foundFailure ? held : viewed).name.split('/').at(-1)?.replace(/\.json$/, '');
        const file = `${[name, viewed === foundFailure ? 'failure' : seed].filter(Boolean).join('-')}.json`;
        const text = await desk.file(viewed);
        download(file, text, 'application/json');
    }
}
