// @ts-check
// The picture of a system at the time of a clock. It fills its parent, and can be clicked and used with the keys.
// It has a least height, at which it keeps its words. A parent has to grow to that height, so a short screen scrolls.

import { element } from '../bus.js';
import { clipped } from '../ink.js';
import { prefersStillness, svg } from '../plot.js';
import { ornamentWidth, wordsOfCall } from './arrows.js';
import { faultCaption, journeyCaption } from './captions.js';
import { CauseMarks, labelRoom } from './causes.js';
import { faultsAt } from './conditions.js';
import { Drawing } from './drawing.js';
import { hasFailedCalls } from './errors.js';
import { facingPlan } from './facing.js';
import { findingCaption, longestCaption, shownCheck } from './finding.js';
import { condenseCounts, hideCoveredTexts } from './legibility.js';
import { put, putText } from './marks.js';
import { messageArrows } from './messages.js';
import { partAt, structureOfRun } from './parts.js';
import { planned } from './plan.js';
import { seatingOf } from './seats.js';
import { BARE_CLIENT_SIZE, ServiceShape, clientSize, wordsOfPart } from './stations.js';
import { hasOnlyShortValues } from './tags.js';
import { Traffic } from './traffic.js';

/**
 * What makes the picture that of an editor: it shows a structure that need not have run yet, with each call as an arrow of its own.
 * @typedef {object} Editing
 * @property {import('./parts.js').Structure} structure
 * @property {import('./arrows.js').Worth} worth
 * @property {(shape: SVGElement, at: string) => void} adopt receives each part and call, to make it a control
 */

/** @typedef {{ plan: import('./plan.js').Plan, scale: number, zoom: number }} ScaledPlan `zoom` enlarges the labels of causes. */

/** The room between two layers: the least, the least with a breaker or a clog between them, and the most that is added to fill the space. */
const LAYER_GAP = { least: 60, laden: 104, extra: 170 };

/** A small system is enlarged by no more than this. */
const LARGEST_SCALE = 1.9;

/** Below these scales a long chain may wrap into two rows, and ever more words are left out so that the others can be enlarged. */
const SCALE = { wrapped: 0.8, reduced: 0.9, small: 0.78, tiny: 0.68, minute: 0.5 };

/** Down to this scale a picture still shows values of one or two digits. */
const LEAST_SCALE_OF_VALUES = 0.38;

/** The least height of a word on the screen, in pixels. */
const LEAST_TYPE = 11.1;

/** A layout leaves room for labels that are enlarged by at most this. */
const MOST_LABEL_ZOOM = 2.5;

/** The bounds of the height that a drawing asks for, in pixels. A system that would need more loses words instead. */
const RESERVED_HEIGHT = { least: 120, most: 480 };

/** With more replicas than this, the Tab key stops only at the service. */
const MOST_TAB_STOPS = 9;

/** The stream on the arrows moves by this much in a millisecond. */
const STREAM_SPEED = 0.16;

/**
 * Makes a shape a button. Its title names it both to a pointer and to a screen reader.
 * @param {SVGElement} shape @param {string} label @param {Record<string, string | number>} attributes
 */
function makeControl(shape, label, attributes) {
    for (const [name, value] of Object.entries({ role: 'button', tabindex: 0, 'data-label': label, ...attributes })) put(shape, name, value);
    shape.querySelector(':scope > title')?.remove();
    shape.prepend(svg('title', {}, label));
}

/** Labels keep their size on the screen, so they need more room in a small picture. @param {number} scale */
const labelZoomAt = (scale) => Math.min(MOST_LABEL_ZOOM, Math.max(1, LEAST_TYPE / (11 * scale)));

export class Picture {
    /**
     * @param {import('../model.js').Run | null} run @param {import('./clock.js').Clock | null} clock @param {Editing} [editing]
     * @param {{ isNarrated?: boolean, showsFinding?: boolean }} [options] a narrated picture shows the messages of `showMessages` in place of
     *   traffic and counts. One that shows the finding says what has failed, and marks the cause.
     */
    constructor(run, clock, editing, { isNarrated = false, showsFinding = false } = {}) {
        this.finding = run && showsFinding ? shownCheck(run, clock?.runs ?? []) : undefined;
        /** The picture beside it, whose layout it takes while both are shown. @type {Picture | null} */
        this.model = null;
        this.findingWords = element('p', { class: 'picture-finding', 'data-result': this.finding?.verdict.name });
        /** @type {CauseMarks | null} */
        this.causes = null;
        /** The factor by which labels are enlarged in a small picture. */
        this.labelZoom = 1;
        /** The factor for which the layout has left room. */
        this.plannedZoom = 1;
        this.isNarrated = isNarrated;
        /** @type {import('./messages.js').ShownMessage[]} */
        this.messages = [];
        this.overlay = svg('g', {});
        this.run = run;
        this.clock = clock;
        this.editing = editing;
        this.structure = editing?.structure ?? (run ? structureOfRun(run) : { parts: [], calls: [] });
        this.worth = editing?.worth ?? (() => '');
        const { parts } = this.structure;
        const size = editing || parts.length > 7 ? 17 : parts.length > 3 ? 23 : 30;
        this.members = new Map(parts.map((part) => [part.at, this.membersOf(part, size)]));
        /** @type {Drawing | null} */
        this.drawing = null;
        /** @type {Traffic | null} */
        this.traffic = null;
        this.svg = svg('svg', { class: editing ? 'sketch' : null, role: 'group', 'aria-label': 'The system' });
        this.faults = element('div', { class: 'active-faults' });
        this.caption = element('p', { class: 'following', role: 'status' });
        const key = run?.values?.replicas.size ? element('p', { class: 'value-key' }, `Values of ${run.values.name}`) : null;
        const errorKey = run && hasFailedCalls(run) && element('p', { class: 'error-key' }, 'Red arrows: the share of recent calls that failed');
        // A headline or an explanation has the totals of the run. The caption of a finding says so itself.
        const countKey = run && !this.finding && !isNarrated && element('p', { class: 'count-key' }, 'The cards count up to this instant');
        const keys = element('div', { class: 'picture-keys' }, errorKey, countKey);
        this.element = element('div', { class: `picture${isNarrated ? ' is-narrated' : ''}` }, this.svg, keys, ...(editing ? [] : [key, this.faults, this.caption]));
        if (run && this.finding) {
            // The style sheet keeps room for the longest form of the caption, so that the drawing does not move while it plays.
            keys.before(element('div', { class: 'picture-caption', 'data-longest': longestCaption(run, this.finding) }, this.findingWords));
        }
        this.isVisible = false;
        /** The width for which the layout was last chosen. */
        this.fittedWidth = 0;
        /** The scale for which `reserveHeight` has made room. */
        this.leastScale = 0;
        this.ended = new AbortController();
        clock?.addEventListener('time', () => this.update(), { signal: this.ended.signal });
        clock?.addEventListener('state', () => this.update(), { signal: this.ended.signal });
        // Replicas slide to their places.
        this.svg.addEventListener('transitionend', () => hideCoveredTexts(this.element));
        this.observers = [
            new IntersectionObserver((entries) => {
                this.isVisible = entries[entries.length - 1].isIntersecting;
                clock?.setViewer(this, this.isVisible);
                this.update();
            }),
            new ResizeObserver(() => this.fit()),
        ];
        this.observers.forEach((observer) => observer.observe(this.element));
        if (!editing && !isNarrated) this.listen();
    }

    /** Returns the nodes of a part and their places. @param {import('./parts.js').Part} part @param {number} size */
    membersOf(part, size) {
        const own = (this.run?.nodes ?? []).flatMap((node, number) => (partAt(node) === part.at ? [number] : []));
        const count = Math.max(1, this.editing ? Math.min(part.replicas * Math.max(1, part.shards), 1000) || 1 : own.length);
        const nodes = Array.from({ length: count }, (_, place) => own[place] ?? -1);
        return { nodes, seating: part.role === 'client' ? null : seatingOf(part, count, size) };
    }

    /** @param {boolean} isDown @param {number} gap @param {number} [fold] @param {boolean} [isFacing] @param {number} [zoom] of the labels */
    plan(isDown, gap, fold = 0, isFacing = false, zoom = 1) {
        const sizeOf = (/** @type {import('./parts.js').Part} */ { at }) => this.members.get(at)?.seating ?? (this.isNarrated ? BARE_CLIENT_SIZE : clientSize(this.run, this.members.get(at)?.nodes[0] ?? -1, this.finding));
        const roomBelow = (/** @type {import('./parts.js').Part} */ part) => {
            const site = this.finding?.sites.find(({ nodes }) => this.members.get(part.at)?.nodes.includes(nodes[0]));
            return site ? labelRoom(site, sizeOf(part).width, zoom) : 0;
        };
        return (isFacing && facingPlan(this.structure, sizeOf, gap, Math.max(0, ...this.structure.parts.map(roomBelow)))) || planned(this.structure, { sizeOf, roomBelow, ornament: (call) => ornamentWidth(call, this.worth), gap, isDown, fold });
    }

    leastGap() {
        const hasBreaker = this.structure.calls.some(({ guards }) => guards.some(({ kind }) => kind === 'circuit_breaker'));
        return hasBreaker || this.finding?.sites.some(({ waiting }) => waiting) || this.run?.faults.some(({ holds }) => holds.length > 0) ? LAYER_GAP.laden : LAYER_GAP.least;
    }

    /** Returns a tight layout with the scale at which it fits a height. @param {number} height @param {boolean} isDown @param {number} gap @param {number} [fold] @param {boolean} [isFacing] @returns {ScaledPlan} */
    scaledPlan(height, isDown, gap, fold, isFacing) {
        const width = this.svg.clientWidth;
        const scaleOf = (/** @type {import('./plan.js').Plan} */ plan) => Math.min(width / plan.width, height / plan.height, LARGEST_SCALE);
        const plain = this.plan(isDown, gap, fold, isFacing);

        const zoom = this.finding?.sites.length ? labelZoomAt(scaleOf(plain)) : 1;
        const plan = zoom > 1 ? this.plan(isDown, gap, fold, isFacing, zoom) : plain;
        return { plan, scale: scaleOf(plan), zoom };
    }

    /** Whether a partition of the run comes between two clients, which are then drawn on its left and its right. */
    separatesClients() {
        const clients = (this.run?.nodes ?? []).flatMap(({ service }, node) => (service === null ? [node] : []));
        return this.run?.faults.some(({ cuts }) => cuts.some(([from, to]) => clients.includes(from) && clients.includes(to))) ?? false;
    }

    /** Returns the tight layouts from which the picture chooses, each with the scale at which it fits a height. @param {number} height */
    layoutsAt(height) {
        const gap = this.leastGap();
        const right = this.scaledPlan(height, false, gap);
        const down = this.scaledPlan(height, true, Math.min(gap, LAYER_GAP.laden * 0.75));
        const folded = [right, down].flatMap(({ plan }) => plan.folds.map((fold) => this.scaledPlan(height, plan.isDown, plan.gap, fold)));

        // A small run about one key, or a partition between two clients, can be drawn as the sandbox draws it.
        const facing = this.scaledPlan(height, false, gap, 0, !this.editing && (hasOnlyShortValues(this.run) || this.separatesClients()));

        // The captions of a narration differ in height, and that must not turn its picture between two steps.
        const kept = this.isNarrated && this.svg.clientWidth === this.fittedWidth ? this.drawing?.plan.isDown : undefined;
        const allowed = [right, down, facing, ...folded].filter(({ plan }) => plan.isDown === (kept ?? plan.isDown));
        return { right, down, facing, folded, kept, allowed };
    }

    /** Gives the drawing the least height at which it keeps its words, as far as its width allows that. */
    reserveHeight() {
        if (this.svg.clientWidth === 0 || this.structure.parts.length === 0) return;

        const { allowed } = this.layoutsAt(RESERVED_HEIGHT.most);
        const largest = Math.max(...allowed.map(({ scale }) => scale));

        // A card gives up "answered" and "failed", which its marks repeat, unless the style sheet would rather scroll.
        const keepsAllWords = getComputedStyle(this.element).getPropertyValue('--card-words').trim() === 'all';
        const wanted = keepsAllWords ? [SCALE.tiny, SCALE.minute] : [SCALE.minute];
        const least = wanted.find((scale) => scale <= largest) ?? largest;

        const heights = allowed
            .filter(({ scale }) => scale >= least)
            .map(({ plan }) => this.plan(plan.isDown, plan.gap, plan.fold, plan.isFacing, labelZoomAt(least)).height * least);
        this.leastScale = least;
        this.svg.style.minHeight = `${Math.max(RESERVED_HEIGHT.least, Math.ceil(Math.min(...heights)))}px`;
    }

    /** Returns the preferred layout, unless it would lose words that another one keeps. @returns {ScaledPlan} */
    largestPlan() {
        const layouts = this.layoutsAt(this.svg.clientHeight);
        const preferred = this.preferredPlan(layouts);
        return preferred.scale >= this.leastScale ? preferred : layouts.allowed.toSorted((a, b) => b.scale - a.scale)[0];
    }

    /** Returns the layout in which the system is largest. It turns or wraps only for a clear gain. @param {ReturnType<Picture['layoutsAt']>} layouts @returns {ScaledPlan} */
    preferredPlan({ right, down, facing, folded, kept }) {
        if (facing.plan.isFacing && facing.scale >= SCALE.tiny) return facing;

        // On a narrow screen, the clients of a partition still stand side by side, unless the picture would become much smaller.
        const abreast = facing.scale > down.scale ? facing : down;
        if (facing.plan.isFacing && !hasOnlyShortValues(this.run) && abreast.scale >= right.scale * 0.75) return abreast;

        // Two pictures of one system are easier to compare in one layout.
        const model = this.model?.svg.clientWidth ? this.model.largestPlan().plan : null;
        const like = model?.isDown ? down : right;
        if (model && (model.fold === 0 || like.plan.folds.includes(model.fold))) return this.scaledPlan(this.svg.clientHeight, model.isDown, like.plan.gap, model.fold);

        const usual = (kept ?? down.scale > right.scale * 1.1) ? down : right;
        if (usual.scale >= SCALE.wrapped) return usual;
        const leastGain = usual.scale < SCALE.tiny ? 1 : 1.15;
        return folded.filter(({ scale }) => scale > usual.scale * leastGain).sort((a, b) => b.scale - a.scale)[0] ?? usual;
    }

    /** Draws the largest layout, and spreads the layers over the room that is left. */
    fit() {
        this.reserveHeight();
        const { clientWidth: width, clientHeight: height } = this.svg;
        if (width === 0 || height === 0 || this.structure.parts.length === 0) return;
        const { plan: tight, scale, zoom } = this.largestPlan();
        this.fittedWidth = width;
        const spare = (tight.isDown ? height / scale - tight.height : width / scale - tight.width) / tight.gaps;
        const gap = tight.gap + Math.floor(Math.max(0, Math.min(spare, LAYER_GAP.extra)) / 10) * 10;
        const known = this.drawing?.plan;
        const plan = known?.isDown === tight.isDown && known.gap === gap && known.fold === tight.fold && known.isFacing === tight.isFacing && zoom === this.plannedZoom ? known : this.plan(tight.isDown, gap, tight.fold, tight.isFacing, zoom);
        this.plannedZoom = zoom;
        if (plan !== known) this.draw(plan);
        const [wide, tall] = [width / scale, height / scale];
        put(this.svg, 'viewBox', [(plan.width - wide) / 2, (plan.height - tall) / 2, wide, tall].map((length) => length.toFixed(1)).join(' '));
        this.keepLegible(scale);
        this.paint();
    }

    /** Tells the style sheet how large words have to be at a scale, and shortens the titles that no longer fit. @param {number} scale */
    keepLegible(scale) {
        for (const tier of /** @type {const} */ (['reduced', 'small', 'tiny', 'minute'])) this.element.classList.toggle(`is-${tier}`, scale < SCALE[tier]);
        this.element.classList.toggle('keeps-values', scale >= LEAST_SCALE_OF_VALUES && hasOnlyShortValues(this.run));

        const least = LEAST_TYPE / scale;
        this.labelZoom = Math.max(1, least / 12);
        this.element.style.setProperty('--least', least.toFixed(2));
        for (const title of this.svg.querySelectorAll('.title')) {
            const whole = title.getAttribute('data-whole') ?? '';
            putText(title, scale < SCALE.small ? clipped(whole, Math.max(3, Math.floor(Number(title.getAttribute('data-room')) / (0.62 * least)))) : whole);
        }
    }

    /** Draws the messages of a step of a narration. @param {import('./messages.js').ShownMessage[]} messages */
    showMessages(messages) {
        this.messages = messages;
        // The walls decide the ways of the messages.
        this.paint();
        this.overlay.replaceChildren(this.drawing ? messageArrows(this.drawing, messages) : '');
        hideCoveredTexts(this.element);
    }

    /** @param {import('./plan.js').Plan} plan */
    draw(plan) {
        const { run, clock, editing } = this;
        const drawing = (this.drawing = new Drawing(plan, run, this.members, this.worth, this.finding));
        this.traffic = this.isNarrated ? null : run && clock && new Traffic(drawing, run, clock);
        this.causes = run && this.finding ? new CauseMarks(drawing, run, this.finding) : null;
        const names = (/** @type {number[]} */ nodes) => nodes.map((node) => run?.nodes[node]?.name ?? '');
        const nameOf = (/** @type {string} */ at) => this.structure.parts.find((part) => part.at === at)?.name ?? '';
        const control = this.isNarrated ? () => {} : makeControl;
        /** What a click on a shape breaks. @type {Map<Element, object>} */
        const targets = (this.targets = new Map());
        for (const station of drawing.stations) {
            const { box: { part }, nodes, handle } = station;
            const label = `${part.name}: ${wordsOfPart(part)}`;
            if (editing) {
                control(station.element, label, {});
                editing.adopt(station.element, part.at);
                continue;
            }
            const isService = station instanceof ServiceShape;
            control(handle, label, isService ? { 'data-part': part.name, tabindex: nodes.length > 1 ? 0 : -1 } : { 'data-node': nodes[0] });
            targets.set(handle, { nodes: names(nodes) });
            if (!isService) continue;
            station.replicas.forEach(({ element }, place) => {
                control(element, names(nodes)[place], { 'data-node': nodes[place], tabindex: nodes.length > MOST_TAB_STOPS ? -1 : 0 });
                targets.set(element, { nodes: names([nodes[place]]) });
            });
            for (const { a, b, element } of station.links) {
                const ends = names([nodes[a], nodes[b]]);
                control(element, `link between ${ends.join(' and ')}`, { 'data-edge': ends.join(' '), tabindex: -1 });
                targets.set(element, { between: ends.map((name) => [name]) });
            }
        }
        for (const { element, from, to, route: { call } } of drawing.arrows) {
            const ends = [nameOf(call.from), nameOf(call.to)];
            control(element, wordsOfCall(call, ends[0], ends[1]), editing ? {} : { 'data-edge': ends.join(' ') });
            targets.set(element, { between: [names(from), names(to)] });
            editing?.adopt(element, call.at);
        }
        const controls = () => [...this.svg.querySelectorAll('[role="button"]')];
        const focused = controls().find((shape) => shape === document.activeElement)?.getAttribute('data-label');
        this.svg.replaceChildren(drawing.element, ...(this.traffic ? [this.traffic.element] : []), drawing.labels, this.causes?.element ?? '', this.overlay);
        // Another layout must not take the focus away.
        if (focused) /** @type {SVGElement | undefined} */ (controls().find((shape) => shape.getAttribute('data-label') === focused))?.focus({ preventScroll: true });
        this.showMessages(this.messages);
    }

    listen() {
        const { run, clock } = this;
        if (!run || !clock) return;
        const activate = (/** @type {Event} */ event) => {
            const shape = event.target instanceof Element ? event.target.closest('[role="button"]') : null;
            const target = shape && this.targets?.get(shape);
            if (!target) return;
            const asked = new CustomEvent('break', { bubbles: true, cancelable: true, detail: { ...target, at: clock.time } });
            if (!shape.dispatchEvent(asked)) clock.pause();
        };
        // A request has moved on by the time of the click.
        this.svg.addEventListener('pointerdown', (event) => {
            const operation = event.target instanceof Element ? event.target.closest('.token')?.getAttribute('data-operation') : null;
            if (operation) clock.follow(run, Number(operation));
        });
        this.svg.addEventListener('click', activate);
        this.svg.addEventListener('keydown', (event) => {
            if (event.key !== 'Enter' && event.key !== ' ') return;
            event.preventDefault();
            event.stopPropagation();
            activate(event);
        });
    }

    update() {
        if (this.isVisible) this.paint();
    }

    paint() {
        const { run, clock, drawing, traffic } = this;
        const time = Math.min(clock?.time ?? 0, run?.end ?? 0);
        const streams = clock?.isPlaying && clock.isSkipping() && !prefersStillness();
        drawing?.update(time, streams ? clock.position * STREAM_SPEED : null, !this.isNarrated);
        traffic?.update(time);
        this.element.classList.toggle('has-errors', drawing?.arrows.some(({ errorTag }) => errorTag.text.textContent) ?? false);
        if (!run) return;

        const isTold = clock?.bound === clock?.last;
        this.element.classList.toggle('rests-on-finding', this.finding?.verdict.name === 'refuted' && isTold && !clock?.isPlaying && !clock?.followed);
        this.causes?.update(time, isTold, this.labelZoom);
        putText(this.findingWords, this.finding && isTold ? findingCaption(run, this.finding, time) : '');
        this.element.classList.toggle('is-counting', time < run.duration);

        const faults = [...new Set(faultsAt(run, time).filter(({ kind }) => !this.isNarrated || kind !== 'message').map((fault) => faultCaption(run, fault)))];
        const shown = faults.length > 3 ? [...faults.slice(0, 2), `${faults.length - 2} more`] : faults;
        if (this.faults.textContent !== shown.join('')) this.faults.replaceChildren(...shown.map((words) => element('span', {}, words)));
        putText(this.caption, clock?.followed?.run === run ? journeyCaption(run, clock.followed.journey, time) : '');
        condenseCounts(this.element);
        hideCoveredTexts(this.element);
    }

    end() {
        this.ended.abort();
        this.observers.forEach((observer) => observer.disconnect());
        this.clock?.setViewer(this, false);
    }
}
