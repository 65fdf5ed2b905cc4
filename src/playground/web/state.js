// @ts-check
// The one state of the desk, and the only way to change it: the user's actions, one after the other.
//
// A state is never modified, and no answer of the engine replaces it. A result, such as a run or a review, keeps the state
// that it was computed for, and is current only while the desk has that state.

/**
 * A scenario. Its `seed` overrides that of the text, unless it is empty.
 * @typedef {{ name: string, text: string, seed: string }} Held
 *
 * `before` is shown beside `held`. If it is the failure of a hunt, `story` has the summary and the steps of that failure.
 * `repairs` are those that reviews have made in `held`.
 * @typedef {{ held: Held, before: Held | null, story: string[], repairs: import('./review/changes.js').MadeRepair[] }} State
 *
 * Returns the state that follows another one, or null if it changes nothing.
 * @typedef {(state: State) => State | null | Promise<State | null>} Action
 */

/** The name under which the failure of a hunt stands beside its design. Shared links contain it. */
export const FAILURE = 'the failure';

/** The number of steps that can be undone. */
const MOST_STEPS = 200;

/** @param {Held} held @param {Held | null} [before] @returns {State} */
export const stateOf = (held, before = null) => ({ held, before, story: [], repairs: [] });

/** @param {Held | null | undefined} one @param {Held | null | undefined} other */
export const isSameScenario = (one, other) =>
    one?.name === other?.name && one?.text === other?.text && one?.seed === other?.seed;

/** Whether two states ask for the same runs. @param {State} one @param {State} other */
export const hasSameRuns = (one, other) =>
    isSameScenario(one.held, other.held) && isSameScenario(one.before, other.before);

/** Returns a scenario as the engine takes it. @param {Held} held */
export const requestOf = ({ name, text, seed }) => ({ name, text, seed: seed || undefined });

/** @param {State} state */
export const failureOf = ({ before }) => (before?.name === FAILURE ? before : null);

/** Returns a state with another text. A failure says nothing about a changed design, so it goes. @param {State} state @param {string} text @param {string} [seed] @returns {State} */
export function withText(state, text, seed = state.held.seed) {
    const next = { ...state, held: { ...state.held, text, seed } };
    return failureOf(state) && text !== state.held.text ? { ...next, before: null, story: [] } : next;
}

/** The state of one scenario, with the states before and after it. */
export class StateHistory {
    /** @param {State} state @param {() => void} onApplied is called whenever the last waiting action has been applied */
    constructor(state, onApplied) {
        this.state = state;
        this.onApplied = onApplied;
        /** @type {State[]} */
        this.past = [];
        /** @type {State[]} */
        this.future = [];
        /** The burst of typing that has led to the state, if one has. Its keystrokes are one step. @type {symbol | null} */
        this.burst = null;
        this.waiting = 0;
        this.waitingUndos = 0;
        /** Resolves when the actions so far have been applied. @type {Promise<unknown>} */
        this.applied = Promise.resolve();
    }

    get isApplying() {
        return this.waiting > 0;
    }

    /** Does something once the earlier actions have been applied, and at once if there are none. @template T @param {() => T | Promise<T>} step */
    inTurn(step) {
        const take = async () => {
            try {
                return await step();
            } finally {
                this.waiting -= 1;
                if (!this.isApplying) this.onApplied();
            }
        };

        this.waiting += 1;
        const done = this.waiting === 1 ? take() : this.applied.then(take);
        this.applied = done.catch(() => {});
        return done;
    }

    /**
     * Applies an action as a step that can be undone. Returns whether it has changed the state.
     * @param {Action} action @param {symbol | null} [burst] identifies the keystrokes between two pauses
     */
    apply(action, burst = null) {
        return this.inTurn(async () => {
            const { state } = this;
            const next = await action(state);
            if (!next || (hasSameRuns(next, state) && next.repairs === state.repairs)) return false;

            if (!burst || burst !== this.burst) this.past = [...this.past.slice(1 - MOST_STEPS), state];
            this.future = [];
            this.state = next;
            this.burst = burst;
            return true;
        });
    }

    /** A waiting action may add a step to undo. */
    get canUndo() {
        return this.past.length > 0 || this.isApplying;
    }

    get canRedo() {
        return this.future.length > 0 || this.waitingUndos > 0;
    }

    /** @param {() => void} onUndone is called if there was a step, before the next action is applied */
    undo(onUndone) {
        this.waitingUndos += 1;
        return this.inTurn(() => {
            this.waitingUndos -= 1;
            if (this.move(-1)) onUndone();
        });
    }

    redo() {
        return this.inTurn(() => this.move(1));
    }

    /** Takes one step back or forward, if there is one. @private @param {-1 | 1} direction */
    move(direction) {
        const [from, to] = direction < 0 ? [this.past, this.future] : [this.future, this.past];
        const next = from.pop();
        if (!next) return false;

        to.push(this.state);
        this.state = next;
        this.burst = null;
        return true;
    }
}
