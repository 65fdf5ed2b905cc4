// @ts-check
// The desk: it takes the user's actions to the state in `state.js`, has that state read and run, and shows the page of the run.

import { readDocument } from '../../report/page/web/model.js';
import { outcome } from '../../report/page/web/outcome.js';
import { challengeOf } from './challenges/list.js';
import { keepChoice, showNoRun, showRuns } from './display.js';
import { dockSummary } from './effect.js';
import { Stopped } from './engine.js';
import { keepForReload, leftScenarios } from './reload.js';
import { addressOf, download, LESSON_PARAMETER } from './share.js';
import { failureOf, hasSameRuns, isSameScenario, StateHistory, stateOf, withText } from './state.js';
import { seedIn } from './syntax.js';

/**
 * @typedef {import('./state.js').Held} Held
 * @typedef {import('./state.js').State} State
 * @typedef {import('../../report/page/web/model.js').Run} Run
 *
 * A change of the file: a value at a JSON Pointer, or without one the place taken out.
 * @typedef {{ at: string, value?: any }} Change
 *
 * @typedef {import('./problems.js').Problem} Problem
 *
 * A scenario as the engine takes it: with changes, and without a text the bundled one.
 * @typedef {{ name: string, text?: string, seed?: string, changes?: Change[] }} Side
 *
 * The time of a fault that was added, in nanoseconds.
 * @typedef {{ at: number, to: number }} Touched
 *
 * What a control can be set to.
 * @typedef {{ label: string, changes: Change[] }} Setting
 * @typedef {{ name: string, kind: 'choice' | 'switch' | 'range', states: Setting[], now: number }} Control
 *
 * What the engine says about a text without running it. `seed` is that of the text.
 * @typedef {{ text: string, seed: string, problems: Problem[], warnings: Problem[] }} Reading
 */

/** When the user has paused for this many milliseconds, a typed text runs, and its step of Undo ends. */
const TYPING_PAUSE = 300;

/** Browsers limit how often the address may change, so it follows typing only once in this many milliseconds. */
const ADDRESS_INTERVAL = 150;

const NOTHING = { name: '', text: '', seed: '' };

/**
 * Dispatches `text` when panels should draw the state and its results, which is never while actions wait to be applied. `busy`
 * follows any change, `page` a new run, and `failure` a message for the user. It dispatches `opened` when it takes the screen
 * for a scenario, and `hidden` when it gives it up. `build`, `review`, `seeds` and `why` ask for those panels, `start-review`
 * asks for a review, `reviewed` follows one, and `undone` follows an undo. `viewed` says that another run is looked at.
 */
export class Desk extends EventTarget {
    /**
     * @param {import('./engine.js').Engine} engine
     * @param {HTMLElement} place of the page
     * @param {HTMLElement} lead what stands first in the page's bar
     */
    constructor(engine, place, lead) {
        super();
        this.engine = engine;
        this.place = place;
        this.lead = lead;
        /** Reads and edits texts beside the runs, so that neither a run nor Stop can cancel an action. */
        this.reader = engine.queue();
        /** @type {import('./engine.js').Engine | null} */
        this.searcher = null;

        this.history = this.newHistory(NOTHING);
        /** The scenario as it came. @type {Held} */
        this.came = NOTHING;
        /** The texts of the bundled scenarios that were opened, by name. An unknown name has an empty one. @type {Map<string, string>} */
        this.originals = new Map();
        /** The address of the lesson screen that led here, if one did. */
        this.lesson = '';
        /** False while the course has the screen and the address. */
        this.isShown = false;

        /** @type {Reading | null} */
        this.reading = null;
        /** The controls of the last text that had no problem. @type {Control[]} */
        this.controls = [];
        /** The run on the page, with its state. @type {{ state: State, verdict: string, digest: string } | null} */
        this.result = null;
        /** @type {import('../../report/page/web/page.js').Page | null} */
        this.page = null;
        /** The figures of the run before the last change, and of the current one. @type {import('../../report/page/web/contrast.js').Summary[]} */
        this.summaries = [];
        /** The last review, and its design. @type {{ review: import('./review/result.js').Review, of: Held } | null} */
        this.reviewed = null;
        /** What went wrong since the last action, beside the file's own problems. */
        this.failure = '';

        /** The state whose run was last started. @type {State | null} */
        this.started = null;
        /** The run that is under way. @type {Promise<void> | null} */
        this.running = null;
        this.searches = 0;
        /** Whether Stop was pressed since the last action. */
        this.isStopped = false;
        /** The fault that the next page begins to play. @type {Touched | null} */
        this.touched = null;

        this.burst = Symbol();
        this.burstTimer = 0;
        /** The keystrokes that wait behind other actions. @type {Set<(state: State) => State>} */
        this.waitingKeys = new Set();
        this.addressTimer = 0;
        /** The part of the address that names the scenario, as the desk last wrote it. */
        this.addressed = '';

        place.addEventListener('run-shown', () => {
            keepChoice(this);
            this.tell('viewed');
        });
        window.addEventListener('pagehide', () => this.leavePage());
        window.addEventListener('popstate', () => this.leaveAddress());
    }

    /** @param {string} name */
    tell(name) {
        this.dispatchEvent(new Event(name));
    }

    /** @param {string[]} names @param {() => void} listener */
    on(names, listener) {
        for (const name of names) this.addEventListener(name, listener);
    }

    // The state, and the results that belong to it.

    get state() {
        return this.history.state;
    }

    get held() {
        return this.state.held;
    }

    /** The failure that a hunt has found in the scenario, if any. */
    get foundFailure() {
        return failureOf(this.state);
    }

    get isChanged() {
        return this.came !== NOTHING && !isSameScenario(this.held, this.came);
    }

    get busy() {
        return this.history.isApplying || this.running !== null || this.searches > 0;
    }

    /** What the engine says about the present text, once it has read it. */
    get currentReading() {
        return this.reading?.text === this.held.text ? this.reading : null;
    }

    get isValid() {
        return this.currentReading?.problems.length === 0;
    }

    /** Whether the scenario was asked for by a name that no bundled one has. */
    get isUnknown() {
        return this.held.text === '' && this.originals.get(this.held.name) === '';
    }

    get problems() {
        return this.isUnknown ? [] : (this.currentReading?.problems ?? []);
    }

    /** The seed that runs. It is empty until a text without problems has been read. */
    get seed() {
        return this.held.seed || (this.currentReading?.seed ?? '');
    }

    /** Whether the page shows the run of the present state. */
    get isCurrent() {
        return this.result !== null && hasSameRuns(this.result.state, this.state);
    }

    /** Whether the page shows the run of an earlier state, and no other run is coming. */
    get isOutdated() {
        return this.result !== null && !this.isCurrent && !this.history.isApplying && this.running === null;
    }

    /** The verdict of the present state, or an empty text if that has not run. */
    get verdict() {
        return this.result && this.isCurrent ? this.result.verdict : '';
    }

    /** The digest of the run on the page. */
    get digest() {
        return this.result?.digest ?? '';
    }

    /** The design as a review takes it. A challenge cannot be won by the choice of a seed. */
    get design() {
        return challengeOf(this.held.name) ? { ...this.held, seed: '1' } : this.held;
    }

    /** The review of the present design, if there is one. */
    get review() {
        return this.reviewed && isSameScenario(this.reviewed.of, this.design) ? this.reviewed.review : null;
    }

    /** The bus of the run that is looked at. */
    get bus() {
        const { page } = this;
        return page ? page.buses[Math.min(page.shown, page.buses.length - 1)] : null;
    }

    /** The run that is looked at. */
    get run() {
        const { page } = this;
        return page ? page.runs[Math.min(page.shown, page.runs.length - 1)] : null;
    }

    /** The scenario whose run is looked at. That is the other one only while run A is on the screen by itself. */
    get viewed() {
        const { held, before } = this.state;
        return before && this.isCurrent && this.page?.shown === 0 ? before : held;
    }

    // Opening and leaving a scenario.

    /**
     * Takes another scenario; without a text the bundled one of that name.
     * @param {import('./share.js').Linked} linked
     * @param {boolean} [isLinked] by the address, which may name a moment, too
     */
    async open(linked, isLinked = false) {
        const sideOf = (/** @type {import('./share.js').Linked} */ { name, seed, text }) => ({
            name,
            text: text ?? challengeOf(name)?.text,
            seed: seed ?? '',
        });
        const before = linked.before ? sideOf(linked.before) : null;
        await this.openSides(sideOf(linked), before, { lesson: linked.lesson, story: linked.story, isLinked });
    }

    /**
     * Opens a scenario, alone or beside another one. The browser's Back returns to the present one.
     * @param {Side} side
     * @param {Side | null} before
     * @param {{ lesson?: string, story?: string[], isLinked?: boolean }} options `lesson` is the address of the screen to return to
     */
    async openSides(side, before, { lesson = '', story = [], isLinked = false }) {
        if (!isLinked) {
            await this.keepAddress();
            history.pushState(null, '', location.pathname + location.search);
            window.scrollTo({ top: 0, behavior: 'instant' });
        }

        this.lesson = lesson;
        this.isShown = true;
        this.begin(side, before, story);
        this.tell('opened');
        await this.settled();
    }

    /** Starts a history with a scenario. @protected @param {Side} side @param {Side | null} before @param {string[]} story */
    begin(side, before = null, story = []) {
        this.reset({ name: side.name, text: side.text ?? '', seed: side.seed ?? '' });
        const { history } = this;

        void this.perform(() =>
            history.inTurn(async () => {
                const other = before && (await this.resolved(before));
                history.state = { ...stateOf(await this.resolved(side), other), story };
                if (history !== this.history) return;

                this.came = other && !this.foundFailure ? other : this.held;
                if (this.foundFailure) this.tell('seeds');
            }),
        );
    }

    /** Returns a side with its text and its changes made. @private @param {Side} side @returns {Promise<Held>} */
    async resolved({ name, text, seed = '', changes = [] }) {
        const reply = await this.read({ name, text, changes });
        const isAsGiven = changes.length === 0;
        const own = (isAsGiven ? text : undefined) ?? reply.text ?? text ?? '';
        if (isAsGiven && text === undefined) this.originals.set(name, own);
        if (reply.problems && !isAsGiven) this.fail(wordsOf(reply.problems));

        // Links of earlier releases repeat the seed of the text.
        return { name, text: own, seed: seed === reply.seed ? '' : seed };
    }

    /** Starts the run of a bundled scenario that is about to be opened. @param {string} name */
    expect(name) {
        if (!this.busy) this.engine.expect({ run: { sides: [{ name }] } });
    }

    /** Gives the screen to the course. */
    hide() {
        if (!this.isShown) return;
        this.isShown = false;
        this.stop();
        this.reset();
        this.place.replaceChildren();
        this.tell('hidden');
    }

    /** Forgets the scenario, its waiting actions and its results. @protected @param {Held} [held] */
    reset(held = NOTHING) {
        this.searcher?.stop();
        this.page?.end();
        this.history = this.newHistory(held);
        this.waitingKeys.clear();
        this.addressed = '';
        this.came = NOTHING;
        this.reading = null;
        this.controls = [];
        this.result = null;
        this.page = null;
        this.summaries = [];
        this.reviewed = null;
        this.failure = '';
        this.started = null;
        this.running = null;
        this.touched = null;
    }

    /** @private @param {Held} held @returns {StateHistory} */
    newHistory(held) {
        const history = new StateHistory(stateOf(held), () => history === this.history && this.follow());
        return history;
    }

    // The user's actions. Those that return nothing else resolve when the state has run.

    /** Applies an action after the earlier ones, and returns whether it has changed the state. @param {import('./state.js').Action} action */
    apply(action) {
        return this.perform(() => this.history.apply(action));
    }

    /** Queues an action. It ends the message of the last one, and an earlier Stop. @private @template T @param {() => Promise<T>} queue */
    async perform(queue) {
        this.failure = '';
        this.isStopped = false;
        const applied = queue();
        this.announce();

        try {
            return await applied;
        } catch (error) {
            this.fail(String(error));
            return false;
        }
    }

    /**
     * Returns a state with changes at some places of its file. If they would give it a problem, it says so and returns null.
     * @param {State} state @param {Change[]} changes
     */
    async changed(state, changes) {
        const { name, text } = state.held;
        const reply = await this.read({ name, text, changes });
        if (!reply.problems) return withText(state, reply.text);

        // Their positions are those of the changed text, which the editor does not have.
        this.fail(wordsOf(reply.problems));
        return null;
    }

    /**
     * Changes the file at some places.
     * @param {Change[] | ((held: Held) => Change[] | Promise<Change[]>)} changes a function gets the scenario that the earlier actions have left
     * @param {Touched | null} [touched] play goes on there
     */
    async change(changes, touched = null) {
        await this.apply(async (state) => {
            const next = await this.changed(state, Array.isArray(changes) ? changes : await changes(state.held));
            if (next) this.touched = touched;
            return next;
        });
        await this.settled();
    }

    /** Sets some controls. @param {Record<string, string>} labels of their settings, by the name of the control */
    setControls(labels) {
        // A setting has no changes while it is the current one, so they come from the text that the earlier actions have left.
        return this.change(async ({ name, text }) => {
            /** @type {{ controls?: Control[] }} */
            const { controls = [] } = await this.read({ name, text });
            return controls.flatMap(
                ({ name, states }) => states.find(({ label }) => label === labels[name])?.changes ?? [],
            );
        });
    }

    /** Replaces the text. @param {string} text */
    async write(text) {
        await this.apply((state) => rewritten(state, text));
        await this.settled();
    }

    /** Takes a keystroke in the editor. @param {(text: string) => string} edit */
    type(edit) {
        clearTimeout(this.burstTimer);
        this.burstTimer = window.setTimeout(() => (this.burst = Symbol()), TYPING_PAUSE);

        const key = (/** @type {State} */ state) => rewritten(state, edit(state.held.text));
        this.waitingKeys.add(key);
        void this.perform(() => this.history.apply(key, this.burst)).then(() => this.waitingKeys.delete(key));
    }

    /** @param {string | ((seed: string) => string)} wanted a function gets the seed that the earlier actions have left */
    async reseed(wanted) {
        await this.apply(async (state) => {
            const { name, text, seed } = state.held;
            const written = (await this.read({ name, text })).seed;
            const next = typeof wanted === 'string' ? wanted : wanted(seed || written || seedIn(text));
            return withText(state, text, next === written ? '' : next);
        });
        await this.settled();
    }

    /** Shows the run beside the one of the scenario as it came, or alone again. */
    async compare() {
        await this.apply((state) => ({ ...state, before: state.before ? null : this.came, story: [] }));
        await this.settled();
    }

    undo() {
        void this.perform(() => this.history.undo(() => this.tell('undone')));
    }

    redo() {
        void this.perform(() => this.history.redo());
    }

    /** Runs a state again whose run was stopped or has failed. */
    restart() {
        this.started = null;
        void this.apply(() => null);
    }

    /** Stops runs and searches. Actions that wait are still applied, but their state does not run. */
    stop() {
        this.isStopped = true;
        this.engine.stop();
        this.searcher?.stop();
    }

    /**
     * Makes long requests about the state that the earlier actions lead to. Stop and any change of the state cancel them.
     * @param {(engine: import('./engine.js').Engine, state: State) => Promise<void>} task
     */
    async search(task) {
        this.searches += 1;
        try {
            await this.apply(() => null);
            await this.applied();
            if (this.isStopped) throw new Stopped();

            this.searcher ??= this.engine.twin();
            await task(this.searcher, this.state);
        } finally {
            this.searches -= 1;
            this.announce();
        }
    }

    /** Says what went wrong, until the next action. An empty text takes the message back. @param {string} says */
    fail(says) {
        this.failure = says;
        this.tell('failure');
        this.announce();
    }

    // Results follow the state.

    /** Resolves when no action waits. */
    async applied() {
        while (this.history.isApplying) await this.history.applied;
    }

    /** Resolves when no action waits and no run is under way. */
    async settled() {
        while (this.history.isApplying || this.running) await Promise.all([this.history.applied, this.running]);
    }

    /** @protected */
    announce() {
        const isAhead = this.history.isApplying || !this.isCurrent;
        this.place.classList.toggle('is-earlier', isAhead && (this.result !== null || this.busy));
        this.place.classList.toggle('is-outdated', this.isOutdated);
        this.tell('busy');
        if (!this.history.isApplying) this.tell('text');
    }

    /** Starts the run of the state that the actions have led to, and puts that state into the address. @private */
    follow() {
        const { state, burst } = this.history;
        if (state !== this.started) {
            this.started = state;
            this.searcher?.stop();

            /** @type {Promise<void>} */
            const running = this.play(state, () => this.running === running).finally(() => {
                if (this.running !== running) return;
                this.running = null;
                if (this.isShown && !this.page) showNoRun(this);
                this.announce();
            });
            this.running = running;

            if (!burst) void this.keepAddress();
            else this.addressTimer ||= window.setTimeout(() => void this.keepAddress(), ADDRESS_INTERVAL);
        }
        this.announce();
    }

    /** @private @param {Side} side */
    read(side) {
        return this.reader.ask({ read: side });
    }

    /** Reads a state, runs it and shows it. @private @param {State} state @param {() => boolean} isLatest whether no other run has started since */
    async play(state, isLatest) {
        const { name, text } = state.held;
        try {
            if (this.history.burst) {
                await new Promise((done) => setTimeout(done, TYPING_PAUSE));
                if (!isLatest()) return;
            }

            const { seed = '', problems = [], warnings = [], controls } = await this.read({ name, text });
            if (!isLatest()) return;
            this.reading = { text, seed, problems, warnings };
            this.controls = controls ?? this.controls;
            this.announce();
            if (problems.length > 0 || this.isStopped) return this.engine.stop();

            const sides = [state.before, state.held].flatMap((held) => (held ? [this.sideOf(held)] : []));
            const reply = await this.engine.ask({ run: { sides, measures: this.measures() } });
            if (!isLatest()) return;
            if (reply.problems) return this.fail(wordsOf(reply.problems));

            // Some of the waiting actions have been applied. The run starts again when all have.
            if (state !== this.state) this.started = null;
            else this.take(state, reply);
        } catch (error) {
            if (isLatest() && !(error instanceof Stopped)) this.fail(String(error));
        }
    }

    /** Leaves out what the engine knows by itself, so that the request is the one that `expect` has started. @private @param {Held} held @returns {Side} */
    sideOf({ name, text, seed }) {
        return { name, text: text === this.originals.get(name) ? undefined : text, seed: seed || undefined };
    }

    /** Returns the numbers that the engine adds to each run. Only a lesson has any. @returns {object[] | undefined} */
    measures() {
        return undefined;
    }

    /** Shows the engine's answer to the run of the present state. @private @param {State} state @param {any} reply */
    take(state, reply) {
        const runs = readDocument(reply.page);
        for (const [side, held] of [state.before, state.held].filter((it) => it !== null).entries()) {
            const run = runs[side];

            // The written answer of a scenario is about the run with its own text and seed.
            const isBundled = held.name.includes('/') && !challengeOf(held.name);
            run.isVariant = isBundled && held.text !== this.originals.get(held.name);
            const isEdited = held === state.held && held.name === this.came.name && this.isChanged;
            if (run.isVariant || isEdited || (isBundled && held.seed !== ''))
                Object.assign(run, { question: '', answer: outcome(run), isAnswerComputed: true });
        }
        if (failureOf(state)) {
            runs[0].title += ': the failure';
            runs[1].title += ': the unchanged design';
        }

        const isNewPair = !isSameScenario(state.before, this.result?.state.before);
        const { verdict, digest } = reply.sides.at(-1);
        const { touched } = this;
        this.result = { state, verdict, digest };
        this.touched = null;
        this.show(runs, touched, isNewPair);
    }

    /** A lesson shows runs in its own way. @protected @param {Run[]} runs @param {Touched | null} touched @param {boolean} isNewPair */
    show(runs, touched, isNewPair) {
        this.summaries = [...this.summaries.slice(-1), dockSummary(runs[runs.length - 1])];
        showRuns(this, runs, touched, isNewPair);
        this.tell('page');
    }

    // The file and the address hold the state.

    /** Returns a scenario with its seed in it, so that it is the same run elsewhere. A draft with problems stays as it is. @param {Held} held @returns {Promise<string>} */
    async file(held) {
        return held.seed ? ((await this.reader.ask({ file: held })).text ?? held.text) : held.text;
    }

    /** Downloads a scenario under the name of the design. @param {Held} held @param {string} suffix of the file's name */
    async save(held, suffix) {
        const { name } = held === this.foundFailure ? this.held : held;
        const stem = name
            .split('/')
            .at(-1)
            ?.replace(/\.json$/, '');
        download(`${[stem, suffix].filter(Boolean).join('-')}.json`, await this.file(held), 'application/json');
    }

    /** Returns what a link to a state holds. @private @param {State} state @returns {import('./share.js').Linked} */
    linked({ held, before, story }) {
        const side = (/** @type {Held} */ held) => ({ ...held, text: this.sideOf(held).text ?? null });
        return { ...side(held), before: before ? side(before) : undefined, story, lesson: this.lesson };
    }

    /** Returns the address of the present state. */
    address() {
        return addressOf(this.linked(this.state));
    }

    /** What is on the screen, with the keys that have not been applied yet. @private */
    get linkedScreen() {
        return this.linked([...this.waitingKeys].reduce((state, key) => key(state), this.state));
    }

    /** Whether the browser has an address other than the one that the desk last wrote. @private */
    get isElsewhere() {
        return location.hash.split('&')[0] !== this.addressed;
    }

    /** Keeps what is on the screen for a reload, unless the user has just entered another address. @private */
    leavePage() {
        if (this.isShown && !this.isElsewhere) keepForReload(this.linkedScreen);
    }

    /** Keeps what is on the screen for a return by Back or Forward. @private */
    leaveAddress() {
        if (!this.isShown || !this.addressed || !this.isElsewhere) return;
        leftScenarios.set(this.addressed, this.linkedScreen);

        // The address now belongs to another screen.
        clearTimeout(this.addressTimer);
        this.addressTimer = 0;
    }

    /** Puts the state into the address, once the actions so far have been applied. */
    async keepAddress() {
        clearTimeout(this.addressTimer);
        this.addressTimer = 0;
        if (!this.isShown) return;

        await this.applied();
        const { state } = this;
        const address = await this.address();
        if (state !== this.state || !this.isShown) return;

        const isOwn = (/** @type {string} */ part) => part.startsWith('play=') || LESSON_PARAMETER.test(part);
        const rest = location.hash
            .slice(1)
            .split('&')
            .filter((part) => part && !isOwn(part));
        history.replaceState(null, '', [address, ...rest].join('&'));
        [this.addressed] = address.split('&');
    }
}

/** Returns a state with a text that the user has written. A seed that is edited there replaces the one chosen in Seeds. @param {State} state @param {string} text */
function rewritten(state, text) {
    const { held } = state;
    return withText(state, text, held.seed && seedIn(text) === seedIn(held.text) ? held.seed : '');
}

/** @param {Problem[]} problems */
const wordsOf = (problems) => problems.map(({ says }) => says).join('; ');
