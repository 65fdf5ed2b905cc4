// @ts-check
// JSON that is still being written: a tree of it, whatever is missing, and the place of the cursor in it.

/**
 * A value, or a part of a text that is on the way to become one.
 * @typedef {object} Value
 * @property {'object' | 'array' | 'text' | 'word'} kind a word is a number, `true`, or a text that has no quotes yet
 * @property {number} from
 * @property {number} to
 * @property {boolean} closed
 * @property {string} text what a text or a word says
 * @property {Part[]} parts of an object or array
 *
 * A field of an object, or an item of an array.
 * @typedef {object} Part
 * @property {Value | null} key
 * @property {number} colon its position, or -1
 * @property {Value | null} value
 * @property {number} from
 * @property {number} to where the next comma or bracket is
 *
 * Where something can be written.
 * @typedef {object} Spot
 * @property {(string | number)[]} path of the value, or of the object that gets a field
 * @property {'key' | 'value'} role
 * @property {Value | null} token what is there already
 * @property {Value | null} around the object or array
 */

const TOKEN = /"(?:[^"\\\n]|\\.)*"?|[{}[\],:]|[^\s"{}[\],:]+/g;

/** @param {string} token */
function textOf(token) {
    if (!token.startsWith('"')) return token;
    try {
        return JSON.parse(token);
    } catch {
        return token.slice(1).replace(/"$/, '');
    }
}

/** A reader of JSON that accepts everything: what is missing ends where something else begins. */
class Reader {
    /** @param {string} text */
    constructor(text) {
        /** @type {Value} */
        this.root = { kind: 'array', from: -1, to: text.length + 1, closed: false, text: '', parts: [] };
        this.open = [this.root];
        /** @type {Part | null} */
        this.part = null;
        for (const match of text.matchAll(TOKEN)) this.take(match[0], match.index);
        while (this.open.length > 0) this.close(text.length, false);
    }

    /**
     * @param {string} token
     * @param {number} from
     */
    take(token, from) {
        if (token === ',') this.end(from);
        else if (token === ':') this.colon(from);
        else if (token === '{' || token === '[') {
            const value = this.put(token === '{' ? 'object' : 'array', from, from + 1, '');
            this.open.push(value);
            this.part = null;
        } else if (token === '}' || token === ']') {
            const kind = token === '}' ? 'object' : 'array';
            const at = this.open.findLastIndex((value) => value !== this.root && value.kind === kind);
            if (at < 0) return;
            while (this.open.length > at + 1) this.close(from, false);
            this.close(from, true);
        } else this.put(token.startsWith('"') ? 'text' : 'word', from, from + token.length, textOf(token));
    }

    /** Ends the field or item that is being read.
     * @param {number} at */
    end(at) {
        if (this.part) this.part.to = at;
        this.part = null;
    }

    /** Ends the innermost object or array.
     * @param {number} at
     * @param {boolean} closed */
    close(at, closed) {
        this.end(at);
        const value = /** @type {Value} */ (this.open.pop());
        value.to = closed ? at + 1 : at;
        value.closed = closed;
        this.part = this.open.at(-1)?.parts.at(-1) ?? null;
    }

    /**
     * @param {Value['kind']} kind
     * @param {number} from
     * @param {number} to
     * @param {string} text
     * @returns {Value}
     */
    put(kind, from, to, text) {
        /** @type {Value} */
        const value = { kind, from, to, closed: kind === 'word' || kind === 'text', text, parts: [] };
        const around = /** @type {Value} */ (this.open.at(-1));
        const isScalar = value.closed;
        if (around.kind === 'object' && this.part?.key && !this.part.value && (this.part.colon >= 0 || !isScalar)) {
            this.part.value = value;
            return value;
        }
        this.end(from);
        const isKey = around.kind === 'object' && isScalar;
        this.part = { key: isKey ? value : null, colon: -1, value: isKey ? null : value, from, to };
        around.parts.push(this.part);
        return value;
    }

    /** A colon makes a key of the text before it, even where a value or the end of a list was due.
     * @param {number} at */
    colon(at) {
        const before = this.part?.value;
        if (this.part && before?.kind === 'text') {
            if (this.open.at(-1)?.kind === 'array' && this.open.at(-2)?.kind === 'object') {
                this.open.at(-1)?.parts.pop();
                this.close(before.from, false);
            } else if (this.part.key) {
                this.part.value = null;
            } else return;
            this.end(before.from);
            this.put('text', before.from, before.to, before.text);
        }
        if (this.part?.key && this.part.colon < 0) this.part.colon = at;
    }
}

/** The value that a text holds, or the beginning of one.
 * @param {string} text
 * @returns {Value | null} */
export function read(text) {
    return new Reader(text).root.parts[0]?.value ?? null;
}

/** What is written at a position, or could be.
 * @param {Value | null} root
 * @param {number} at
 * @returns {Spot | null} */
export function spotAt(root, at) {
    if (!root || !isWithin(root, at)) return root && root.kind !== 'word' ? null : { path: [], role: 'value', token: root, around: null };
    /** @type {Spot['path']} */
    const path = [];
    for (let around = root; ;) {
        const index = around.parts.findIndex((part) => part.from <= at && at <= part.to);
        const { key, colon, value } = around.parts[index] ?? { key: null, colon: -1, value: null };
        const inside = value && isWithin(value, at);
        if (value && !inside && at === value.to && !touches(value, at)) return null;
        if (around.kind === 'object') {
            if (key && at <= key.to) return { path, role: 'key', token: key, around };
            if (key && colon < 0) return null;
            if (!key || (value && at > value.to) || at <= colon) return { path, role: 'key', token: null, around };
            path.push(key.text);
        } else path.push(index >= 0 ? index : around.parts.filter((part) => part.to < at).length);
        if (!inside) return { path, role: 'value', token: value && touches(value, at) ? value : null, around };
        around = value;
    }
}

/** @param {Value} value
 * @param {number} at */
function isWithin(value, at) {
    return (value.kind === 'object' || value.kind === 'array') && value.from < at && (at < value.to || !value.closed);
}

/** @param {Value} value
 * @param {number} at */
function touches(value, at) {
    return (value.kind === 'text' || value.kind === 'word') && value.from <= at && at <= value.to;
}

/** @param {Value | null | undefined} value
 * @param {string | number} step
 * @returns {Value | null} */
export function child(value, step) {
    if (!value) return null;
    const part = value.kind === 'object' ? value.parts.findLast(({ key }) => key?.text === String(step)) : value.parts[Number(step)];
    return part?.value ?? null;
}

/** The value at a JSON Pointer.
 * @param {Value | null} root
 * @param {string} pointer
 * @returns {Value | null} */
export function find(root, pointer) {
    const steps = pointer.split('/').slice(1);
    return steps.reduce((/** @type {Value | null} */ value, step) => child(value, step.replaceAll('~1', '/').replaceAll('~0', '~')), root);
}

/** Returns the digits of a seed in a text, since a number of JavaScript would round them. Without one, it is empty.
 * @param {string} text
 * @param {string} [pointer] */
export function seedIn(text, pointer = '/seed') {
    return /^\d+$/.exec(find(read(text), pointer)?.text ?? '')?.[0] ?? '';
}

/** A value and all within it, each with its path.
 * @param {Value | null} value
 * @param {(string | number)[]} [path]
 * @returns {Generator<{ value: Value, path: (string | number)[] }>} */
export function* within(value, path = []) {
    if (!value) return;
    yield { value, path };
    for (const [i, part] of value.parts.entries()) yield* within(part.value, [...path, part.key?.text ?? i]);
}
