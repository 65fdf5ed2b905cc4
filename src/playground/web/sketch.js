// @ts-check
// The picture of the Build panel: the system of the file, whose parts and calls can be chosen, with the last run moving in it.

import { element } from '../../report/page/web/bus.js';
import { Picture } from '../../report/page/web/picture/picture.js';
import { transport } from '../../report/page/web/picture/transport.js';
import { worth } from './guards.js';

export class Sketch {
    /**
     * @param {import('./desk.js').Desk} desk
     * @param {(at: string, guard?: string) => void} choose
     * @param {() => void} enter follows a choice by the keys
     */
    constructor(desk, choose, enter) {
        this.desk = desk;
        this.choose = choose;
        this.enter = enter;
        this.paper = element('div', { class: 'paper', tabindex: -1 });
        this.controls = element('div', { class: 'sketch-controls' });
        /** @type {Picture | null} */
        this.picture = null;
        /** @type {import('../../report/page/web/picture/clock.js').Clock | null} */
        this.clock = null;
        /** The page whose run moves in the picture. @type {import('../../report/page/web/page.js').Page | null} */
        this.page = null;
    }

    /** The run of an earlier state moves in the picture only until the next one has ended or was stopped. */
    get wantedPage() {
        return this.desk.isOutdated ? null : this.desk.page;
    }

    get isUpToDate() {
        return this.page === this.wantedPage;
    }

    /** @param {import('./system.js').System} system @param {string} chosen @param {Set<string>} known the parts that were there before */
    draw(system, chosen, known) {
        const { paper, desk } = this;
        this.page = this.wantedPage;
        const clock = this.page?.clock ?? null;
        if (clock !== this.clock) this.controls.replaceChildren(clock ? transport(clock) : '');
        this.clock = clock;
        const adopt = (/** @type {SVGElement} */ shape, /** @type {string} */ at) => {
            shape.dataset.at = at;
            shape.setAttribute('aria-pressed', String(at === chosen));
            shape.classList.toggle('chosen', at === chosen);
            shape.classList.toggle('fresh', shape.matches('.station') && !known.has(at));
            shape.addEventListener('click', ({ target }) => this.choose(at, (target instanceof Element && target.closest('.guard')?.getAttribute('data-guard')) || undefined));
            shape.addEventListener('keydown', (event) => {
                if (event.key !== 'Enter' && event.key !== ' ') return;
                event.preventDefault();
                this.choose(at);
                this.enter();
            });
        };

        // The paper keeps its height until the new picture has its own, so that a scrolled panel stays in its place.
        paper.style.height = `${paper.offsetHeight}px`;
        this.picture?.end();
        this.picture?.faults.remove();
        this.picture = system.parts.length > 0 ? new Picture(this.page && desk.run, clock, { structure: system, worth, adopt }) : null;
        paper.replaceChildren(this.picture?.element ?? element('p', { class: 'quiet' }, 'An empty sheet. Add a store.'));
        this.picture?.element.append(this.picture.faults);
        this.picture?.reserveHeight();
        paper.style.height = '';
        this.picture?.fit();
    }
}
