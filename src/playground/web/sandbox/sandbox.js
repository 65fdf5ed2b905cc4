// @ts-check
// The sandbox: buttons for Alice, Bob and the wall. After each one the engine runs all actions again from the start.

import { element } from '../../../report/page/web/bus.js';
import { readDocument } from '../../../report/page/web/model.js';
import { download } from '../share.js';
import { scene } from './scene.js';
import { turnsOf } from './turns.js';
import { actionWords, resultWords, turnSentence } from './words.js';

/**
 * @typedef {import('./turns.js').Action} Action
 * @typedef {import('./turns.js').Turn} Turn
 *
 * A task of a course. `src/course/format.rs` describes all its fields.
 * @typedef {{ says: string, found: string, stores: { label: string, about?: string }[], solution: { store: string, actions: Action[] } }} SandboxTask
 */

/** The engine has the same limit. */
const MOST_ACTIONS = 20;

/** Below this width in pixels, the people stand above the replicas. */
const NARROW_WIDTH = 700;

/** An address has each action as its place in this list, so the order must stay. @type {Action[]} */
const ACTIONS = ['alice_writes', 'alice_reads', 'bob_writes', 'bob_reads', 'wall_up', 'wall_down'];

/** @param {Action[]} actions @param {Action[]} start */
const beginsWith = (actions, start) => start.every((action, place) => actions[place] === action);

/** Dispatches `change` after each action, and when it has drawn a new run. */
export class Sandbox extends EventTarget {
    /** @param {import('../course/runner.js').Runner} runner @param {SandboxTask} task */
    constructor(runner, task) {
        super();
        this.runner = runner;
        this.task = task;
        /** What the learner has asked for. The drawing follows when it has run. @type {{ store: number, actions: Action[] }} */
        this.wanted = { store: 0, actions: [] };
        /** @type {Turn[]} */
        this.turns = [];
        this.shown = 0;
        this.replicasWithBob = 1;
        /** The actions that have solved the task. They count until one of them is undone, so that the learner can try the other stores. @type {Action[] | null} */
        this.solvedBy = null;
        this.isNarrow = false;

        this.about = element('span', { class: 'sandbox-about' });
        this.scene = element('div', { class: 'sandbox-scene' });
        this.sentence = element('p', { class: 'sandbox-sentence', role: 'status' }, 'Starting the simulation …');
        this.history = element('div', { class: 'sandbox-history', role: 'group', 'aria-label': 'What has happened' });
        this.stores = task.stores.map(({ label }, store) =>
            element('button', { onclick: () => this.play(store, this.wanted.actions) }, label),
        );
        this.wall = element('button', {
            class: 'sandbox-wall',
            onclick: () => this.act(this.hasWall ? 'wall_down' : 'wall_up'),
        });
        this.element = element(
            'section',
            { class: 'sandbox', 'aria-label': 'Sandbox' },
            this.toolbar(),
            this.scene,
            this.buttons(),
            this.sentence,
            this.history,
        );

        new ResizeObserver(() => this.fit()).observe(this.scene);
        this.ready = this.play(0, []);
    }

    get isSolved() {
        return this.solvedBy !== null;
    }

    /** The store, the actions and the number of those that have solved the task, for an address. It is empty at the start. */
    get packed() {
        const { store, actions } = this.wanted;
        if (store === 0 && actions.length === 0) return '';
        return [store, actions.map((action) => ACTIONS.indexOf(action)).join(''), this.solvedBy?.length ?? 0].join(
            '-',
        );
    }

    /** Repeats the actions of an address. Returns false if it is damaged. @param {string} packed */
    async restore(packed) {
        const [, store, digits, solving] = /^(\d+)-([0-5]*)-(\d+)$/.exec(packed) ?? [];
        if (!this.task.stores[Number(store)] || digits.length > MOST_ACTIONS) return false;

        const actions = [...digits].map((digit) => ACTIONS[Number(digit)]);
        this.solvedBy = Number(solving) > 0 && actions.length > 0 ? actions.slice(0, Number(solving)) : null;
        await this.play(Number(store), actions);
        return true;
    }

    get hasWall() {
        const { actions } = this.wanted;
        return actions.lastIndexOf('wall_up') > actions.lastIndexOf('wall_down');
    }

    /** @private */
    toolbar() {
        const undo = () => this.play(this.wanted.store, this.wanted.actions.slice(0, -1));
        const save = async () => download('sandbox.json', await this.file(), 'application/json');
        const tools = [
            element('button', { class: 'tool', onclick: undo }, 'Undo'),
            element('button', { class: 'tool', onclick: () => this.play(this.wanted.store, []) }, 'Start over'),
            element(
                'button',
                { class: 'tool', title: 'These actions as a file for partita run', onclick: save },
                'Save as file',
            ),
        ];

        const stores = element('div', { class: 'choices', role: 'group', 'aria-label': 'The store' }, ...this.stores);
        return element(
            'div',
            { class: 'sandbox-toolbar' },
            stores,
            this.about,
            element('div', { class: 'sandbox-tools' }, ...tools),
        );
    }

    /** @private */
    buttons() {
        const button = (/** @type {Action} */ action, /** @type {string} */ label) =>
            element('button', { onclick: () => this.act(action) }, label);
        return element(
            'div',
            { class: 'sandbox-actions' },
            element('div', {}, button('alice_writes', 'Write as Alice'), button('alice_reads', 'Read as Alice')),
            this.wall,
            element('div', {}, button('bob_writes', 'Write as Bob'), button('bob_reads', 'Read as Bob')),
        );
    }

    /** @private @param {Action} action */
    act(action) {
        const { store, actions } = this.wanted;
        if (actions.length < MOST_ACTIONS) void this.play(store, [...actions, action]);
        else this.sentence.textContent = `The sandbox holds ${MOST_ACTIONS} actions: undo one, or start over.`;
    }

    /** Returns the scenario of the present actions, even if they have not been drawn yet. @returns {Promise<string>} */
    async file() {
        return (await this.runner.sandbox({ task: this.task, ...this.wanted })).text;
    }

    showSolution() {
        const { stores, solution } = this.task;
        return this.play(
            stores.findIndex(({ label }) => label === solution.store),
            solution.actions,
        );
    }

    /** Runs some actions and shows them, unless the learner has done more in the meantime. @private @param {number} store @param {Action[]} actions */
    async play(store, actions) {
        const isSwitch = actions === this.wanted.actions;
        const wanted = { store, actions };
        this.wanted = wanted;
        if (this.solvedBy && !beginsWith(actions, this.solvedBy)) this.solvedBy = null;
        this.wall.textContent = this.hasWall ? 'Take the wall down' : 'Raise the wall';
        for (const [place, button] of this.stores.entries())
            button.setAttribute('aria-pressed', String(place === store));
        this.element.setAttribute('aria-busy', 'true');
        this.dispatchEvent(new Event('change'));

        try {
            const reply = await this.runner.sandbox({ task: this.task, ...wanted });
            if (reply.isSolved && beginsWith(this.wanted.actions, actions)) this.solvedBy ??= actions;
            if (this.wanted === wanted) this.take(reply, isSwitch);
        } catch (error) {
            this.sentence.textContent = `These actions cannot run. ${error}`;
        }
        if (this.wanted === wanted) this.element.setAttribute('aria-busy', 'false');
    }

    /** Shows the last turn of a run. After a switch of the store, that is the last one which now ends differently. @private @param {any} reply @param {boolean} isSwitch */
    take(reply, isSwitch) {
        const turns = turnsOf(readDocument(reply.page)[0], reply.turns);
        const different = isSwitch ? turns.findLastIndex(({ ends }, place) => ends !== this.turns[place]?.ends) : -1;
        this.turns = turns;
        this.about.textContent = this.task.stores[this.wanted.store].about ?? '';
        this.replicasWithBob = reply.replicasWithBob;

        const entries = turns.map((turn, place) => {
            const result = turn.request && element('b', {}, ` ${resultWords(turn, turn.request)}`);
            return element(
                'button',
                { 'data-ends': turn.ends, onclick: () => this.show(place) },
                actionWords(turn),
                result,
            );
        });
        this.history.replaceChildren(...entries);
        this.show(different < 0 ? turns.length - 1 : different);
        this.dispatchEvent(new Event('change'));
    }

    /** @private @param {number} place */
    show(place) {
        this.shown = place;
        this.scene.replaceChildren(scene(this.turns[place], this.replicasWithBob, this.isNarrow));

        const moment = place + 1 < this.turns.length ? `Earlier, at step ${place + 1} of ${this.turns.length}: ` : '';
        this.sentence.textContent =
            moment + turnSentence(this.turns.slice(0, place + 1), this.replicasWithBob, this.about.textContent ?? '');
        this.sentence.dataset.ends = this.turns[place].ends ?? '';

        const entries = [...this.history.querySelectorAll('button')];
        for (const [other, entry] of entries.entries()) entry.setAttribute('aria-current', String(other === place));
        this.history.scrollLeft =
            entries[place].offsetLeft - (this.history.clientWidth - entries[place].offsetWidth) / 2;
    }

    /** @private */
    fit() {
        const isNarrow = this.scene.clientWidth < NARROW_WIDTH;
        if (isNarrow === this.isNarrow || !this.scene.isConnected) return;

        this.isNarrow = isNarrow;
        if (this.turns.length > 0) this.show(this.shown);
    }
}
