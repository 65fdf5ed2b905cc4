// @ts-check
// A form for any place in a scenario file, derived from the schema: its rows, and the change that each control makes.

import { namesAt } from './names.js';
import { MAIN, NEEDED, OWNERS, STARTS } from './prominent.js';
import { choices, fits, isName } from './schema.js';
import { read } from './syntax.js';
import { valueAt } from './system.js';
import { stepped } from './values.js';

/**
 * @typedef {import('./desk.js').Change} Change
 * @typedef {import('./schema.js').Rule} Rule
 * @typedef {import('./values.js').Field} Field
 *
 * Returns the changes that put a value in a place; `undefined` empties the place.
 * @typedef {(value: any) => Change[]} Write
 *
 * Something that can be chosen or added.
 * @typedef {{ label: string, meaning?: string, changes: Change[] }} Option
 *
 * One setting, or one element of a list.
 * @typedef {object} Row
 * @property {string} at
 * @property {string} label
 * @property {string} [meaning]
 * @property {Option[]} options the forms that its value can have, if there are several
 * @property {number} chosen the index of the present form
 * @property {{ isOn: boolean, changes: Change[] }} [toggle] of a boolean, or of a group of settings that can be absent
 * @property {{ field: Field, value: any, write: Write }} [scalar]
 * @property {Row[]} rows the settings or elements within it
 * @property {Option[]} offers those that can be added
 * @property {(name: string) => Change[]} [addEntry] of an object whose keys the user chooses
 * @property {Change[]} [removal]
 * @property {Change[]} [moveUp]
 * @property {boolean} [isList]
 *
 * A place in the file. `value` is the written value or else the default; the path has numbers for the elements of lists.
 * @typedef {{ path: (string | number)[], rules: Rule[], value: any, isWritten: boolean, write: Write, goesIfEmpty?: boolean }} Slot
 *
 * One form of a value: a word, a scalar, one of the alternative fields of an object, a plain object, or a list.
 * @typedef {{ sort: 'word' | 'scalar' | 'choice' | 'object' | 'list', label: string, rule: Rule }} Shape
 */

/** An object with more fields than this shows only those that are written, and offers the others. */
const MOST_FIELDS = 7;

/** The names that the user makes up, so that they are typed and not picked. */
const FREE_NAMES = ['endpoint', 'switch', 'group'];

const isObject = (/** @type {any} */ value) => typeof value === 'object' && value !== null && !Array.isArray(value);

const pointer = (/** @type {Slot['path']} */ path) => `/${path.join('/')}`;

/** The page reads no tables, so a form has no fields that name one, and needs the numbers themselves. */
const TABLE_FIELDS = ['file', 'separator', 'column'];
const SERIES_FIELDS = ['values', 'unit'];

const fieldsOf = (/** @type {Rule} */ rule) => Object.keys(rule.properties ?? {}).filter((name) => name !== 'note' && !(rule.properties?.file && TABLE_FIELDS.includes(name)));

const isDuration = (/** @type {Rule} */ rule) => rule.title?.startsWith('duration') ?? false;

/** Whether the alternative fields of an object decide its form. Services and clients have them too, but the panel treats those apart. */
const isChoice = (/** @type {Rule} */ rule) => choices(rule).length > 0 && !rule.required && !rule.properties?.host;

export class Form {
    /** @param {import('./schema.js').Schema} schema @param {any} file */
    constructor(schema, file) {
        this.schema = schema;
        this.file = file;
        this.tree = read(JSON.stringify(file));
    }

    /**
     * The form of a place, which need not be in the file yet.
     * @param {string} at
     * @param {{ omit?: string[], only?: string[], goesIfEmpty?: boolean }} [options] the fields that the panel shows elsewhere; the only
     *   ones to show; whether the object is removed with its last field
     * @returns {Row}
     */
    of(at, { omit = [], only, goesIfEmpty } = {}) {
        /** @type {Slot} */
        let slot = { path: [], rules: this.schema.at([]), value: this.file, isWritten: true, write: () => [] };
        for (const step of at.split('/').slice(1)) {
            const { shape, value } = this.present(slot);
            const rule = shape?.rule ?? slot.rules[0];
            slot = Array.isArray(value) ? this.element(slot, rule, Number(step)) : this.field(slot, rule, value ?? {}, step);
        }
        const value = slot.value ?? (slot.rules[0].type === 'array' ? [] : {});
        const row = this.row({ ...slot, value, goesIfEmpty }, '', true, only);
        const isShown = (/** @type {{ label: string }} */ { label }) => !omit.includes(label) && (only?.includes(label) ?? true);
        return { ...row, rows: row.rows.filter(isShown), offers: row.offers.filter(isShown) };
    }

    /** The forms that a value can have. @param {Rule[]} rules @returns {Shape[]} */
    shapes(rules) {
        const named = rules.flatMap((rule) => choices(rule).map((label) => ({ label, rule })));
        const hasSettings = (/** @type {{ label: string, rule: Rule }} */ { label, rule }) =>
            this.schema.rules(rule.properties?.[label]).some((inner) => inner.type !== 'object' || fieldsOf(inner).length > 0 || inner.additionalProperties);
        // `"x"` is short for `{ "x": {} }`, and a name for an object with that name in its first field.
        const words = rules.flatMap((rule) => rule.enum ?? []).filter((word) => !named.some((choice) => choice.label === word && hasSettings(choice)));
        const isShorthand = (/** @type {Rule} */ rule) => isName(rule) && rules.some(({ type }) => type === 'object');
        return rules.flatMap((rule, index) => {
            const shape = (/** @type {Shape['sort']} */ sort) => (/** @type {string} */ label) => ({ sort, label, rule });
            if (rule.enum) return rule.enum.filter((word) => words.includes(word)).map(shape('word'));
            if (isChoice(rule)) return choices(rule).filter((name) => !words.includes(name)).map(shape('choice'));
            if (rule.type === 'object') return [shape('object')('with settings')];
            if (rule.type === 'array') return [shape('list')('a list')];
            // A ratio is a number or a text.
            const isRepeated = rule.title !== undefined && rules.findIndex(({ title }) => title === rule.title) < index;
            return isShorthand(rule) || isRepeated ? [] : [shape('scalar')('fixed')];
        });
    }

    /** The form that a slot has, and its value without shorthand. @param {Slot} slot @returns {{ shape?: Shape, value: any }} */
    present({ rules, value }) {
        const shapes = this.shapes(rules);
        const first = (/** @type {Shape['sort']} */ sort) => shapes.find((shape) => shape.sort === sort);
        if (value === undefined) return { value };
        if (Array.isArray(value)) return { shape: first('list'), value };
        const isNamed = (/** @type {Shape} */ { sort, label }) => (sort === 'word' || sort === 'choice') && (isObject(value) ? label in value : label === value);
        const named = shapes.find(isNamed);
        if (isObject(value)) return { shape: first('object') ?? named, value };
        if (named && !rules.some(isName)) return { shape: named, value: named.sort === 'choice' ? { [value]: {} } : value };
        if (first('scalar')) return { shape: first('scalar'), value };
        const long = first('choice') ?? first('object');
        return long ? { shape: long, value: { [fieldsOf(long.rule)[0]]: value } } : { value };
    }

    /** A field of an object. Where the file lacks the object or has a shorthand, a change writes all of it. @param {Slot} slot @param {Rule} rule @param {any} object @param {string} name @returns {Slot} */
    field(slot, rule, object, name) {
        const path = [...slot.path, name];
        const rules = this.schema.rules(rule.properties?.[name] ?? rule.additionalProperties);
        const isLiteral = slot.path.length === 0 || isObject(valueAt(this.file, pointer(slot.path)));
        /** @type {Write} */
        const write = (value) => {
            if (slot.goesIfEmpty && value === undefined && Object.keys(object).every((other) => other === name)) return slot.write(undefined);
            return isLiteral ? [{ at: pointer(path), value }] : slot.write({ ...object, [name]: value });
        };
        return { path, rules, value: object[name] ?? rules[0]?.default, isWritten: slot.isWritten && name in object, write };
    }

    /** @param {Slot} slot @param {Rule} rule @param {number} index @returns {Slot} */
    element(slot, rule, index) {
        const path = [...slot.path, index];
        /** @type {Write} */
        const write = (value) => (slot.isWritten ? [{ at: pointer(path), value }] : slot.write(slot.value.toSpliced(index, 1, ...(value === undefined ? [] : [value]))));
        return { path, rules: this.schema.rules(rule.items), value: slot.value[index], isWritten: slot.isWritten, write };
    }

    /** @param {Slot} slot @param {string} label @param {boolean} isRequired @param {string[]} [only] @returns {Row} */
    row(slot, label, isRequired, only) {
        const { path, rules, write } = slot;
        const shapes = this.shapes(rules);
        const { shape, value } = this.present(slot);
        const mayBeAbsent = !isRequired && rules[0]?.default === undefined;
        /** @type {Row} */
        const row = { at: pointer(path), label, meaning: rules[0]?.description, options: [], chosen: 0, rows: [], offers: [] };
        if (shapes.length === 1 && shapes[0].sort === 'scalar') return { ...row, ...this.scalar(slot, shapes[0].rule, mayBeAbsent) };
        if (shapes.length === 1 && shapes[0].sort === 'object' && mayBeAbsent) {
            row.toggle = { isOn: shape !== undefined, changes: write(shape ? undefined : this.withNeeded(this.start(shapes[0], path), path)) };
        } else if (shapes.length > 1 || shapes[0]?.sort === 'word') {
            const starts = shapes.map((other) => ({ other, start: this.start(other, path, value) })).filter(({ other, start }) => start !== undefined || other.label === shape?.label);
            const options = starts.map(({ other, start }) => ({ label: other.label, changes: write(start) }));
            row.options = mayBeAbsent ? [{ label: 'not set', changes: write(undefined) }, ...options] : options;
            row.chosen = Math.max(0, row.options.findIndex(({ label }) => label === shape?.label));
        }
        if (shape?.sort === 'scalar') return { ...row, ...this.scalar(slot, shape.rule, false) };
        if (shape?.sort === 'object') return { ...row, ...(shape.rule.additionalProperties ? this.entries(slot, shape.rule, value) : this.fields(slot, shape.rule, value, only ?? fieldsOf(shape.rule), only ?? MAIN[path[0] === 'clients' && path.length === 2 ? 'client' : String(path.at(-1))])) };
        if (shape?.sort === 'choice') return this.choice(row, slot, shape, value);
        if (shape?.sort === 'list' || shapes[0]?.sort === 'list') return { ...row, ...this.elements({ ...slot, value: value ?? [] }, (shape ?? shapes[0]).rule) };
        return row;
    }

    /** Adds to a new group of settings the fields without which its service would be invalid. @param {any} group @param {Slot['path']} path */
    withNeeded(group, path) {
        const needed = NEEDED.find(([where]) => where.test(pointer(path)))?.[1];
        if (!needed) return group;
        return { ...group, ...needed(valueAt(this.file, pointer([...path.slice(0, -1), 'replicas'])) ?? this.schema.replicasOf(String(path.at(-2)))) };
    }

    /** @param {Slot} slot @param {Rule} rule @param {boolean} mayBeAbsent @returns {Partial<Row>} */
    scalar({ path, value, write }, rule, mayBeAbsent) {
        if (rule.type === 'boolean') return { toggle: { isOn: value === true, changes: write(value !== true) } };
        const name = String(path.at(-1));
        if (isName(rule) && !FREE_NAMES.includes(name)) {
            const names = [...new Set([...this.names(path, rule), value])].filter((name) => name !== undefined);
            const options = [...(mayBeAbsent ? [{ label: 'not set', changes: write(undefined) }] : []), ...names.map((label) => ({ label, changes: write(label) }))];
            return { options, chosen: value === undefined ? 0 : options.findLastIndex(({ label }) => label === value) };
        }
        const field = { field: name, sort: sortOf(rule), usual: mayBeAbsent ? null : value, start: this.start({ sort: 'scalar', label: '', rule }, path), least: rule.minimum, most: rule.maximum };
        return { scalar: { field, value, write } };
    }

    /** Of some fields of an object, shows the main, required and written ones, and offers the others. @param {Slot} slot @param {Rule} rule @param {any} object @param {string[]} names @param {string[] | undefined} main */
    fields(slot, rule, object, names, main) {
        const known = names.filter((name) => rule.properties?.[name]);
        const required = rule.properties?.file && rule.properties.values ? SERIES_FIELDS : (rule.required ?? []);
        const isRequired = (/** @type {string} */ name) => required.includes(name);
        const isMain = (/** @type {string} */ name) => isRequired(name) || (main ? main.includes(name) : known.length <= MOST_FIELDS);
        /** @type {Pick<Row, 'rows' | 'offers'>} */
        const { rows, offers } = { rows: [], offers: [] };
        for (const name of known) {
            const inner = this.field(slot, rule, object, name);
            if (isMain(name) || name in object) {
                const row = this.row(inner, name, isRequired(name));
                const hasOwnRemoval = row.options[0]?.label === 'not set' || (row.toggle && inner.rules[0].type === 'object');
                rows.push(isMain(name) || hasOwnRemoval ? row : { ...row, removal: inner.write(undefined) });
            } else {
                const start = this.first(inner.rules, inner.path);
                if (start !== undefined) offers.push({ label: name, meaning: inner.rules[0].description, changes: inner.write(start) });
            }
        }
        return { rows, offers };
    }

    /** An object with one of several alternative fields, and the further fields that belong to this one. @param {Row} row @param {Slot} slot @param {Shape} shape @param {any} object @returns {Row} */
    choice(row, slot, { label, rule }, object) {
        const isElement = typeof slot.path.at(-1) === 'number';
        const all = choices(rule);
        const belongs = (/** @type {string} */ name) => (OWNERS[name] ?? (all.includes('call') ? ['call'] : all)).includes(label);
        const names = fieldsOf(rule).filter((name) => !all.includes(name) && (belongs(name) || name in object));
        // The steps of a list stay short; a call that has the panel to itself shows its main settings.
        const further = this.fields(slot, rule, object, names, isElement && row.label ? [] : (MAIN[`beside ${label}`] ?? []));
        const inner = this.row(this.field(slot, rule, object, label), label, true);
        if (isElement && row.label) return { ...inner, at: row.at, rows: [...inner.rows, ...further.rows], offers: [...inner.offers, ...further.offers] };
        if (inner.options.length > 0 || !row.label) return { ...row, rows: [inner, ...further.rows], offers: further.offers };
        return { ...row, scalar: inner.scalar, isList: inner.isList, addEntry: inner.addEntry, rows: [...inner.rows, ...further.rows], offers: [...inner.offers, ...further.offers] };
    }

    /** An object whose keys the user chooses. @param {Slot} slot @param {Rule} rule @param {any} object */
    entries(slot, rule, object) {
        const rows = Object.keys(object).filter((name) => name !== 'note').map((name) => {
            const inner = this.field(slot, rule, object, name);
            return { ...this.row(inner, name, true), removal: inner.write(undefined) };
        });
        const addEntry = (/** @type {string} */ name) => {
            const inner = this.field(slot, rule, object, name);
            return inner.write(inner.value ?? this.first(inner.rules, inner.path));
        };
        return { rows, addEntry };
    }

    /** @param {Slot} slot @param {Rule} rule */
    elements(slot, rule) {
        /** @type {any[]} */
        const list = slot.value;
        const rows = list.map((value, index) => {
            const inner = this.element(slot, rule, index);
            const moveUp = index === 0 ? undefined : slot.write(list.toSpliced(index - 1, 2, value, list[index - 1]));
            const { shape } = this.present(inner);
            const row = this.row(inner, `${index + 1}.`, true);
            return { ...row, ...(shape?.sort === 'word' ? { label: shape.label, options: [] } : {}), removal: list.length > (rule.minItems ?? 0) ? inner.write(undefined) : undefined, moveUp };
        });
        const path = [...slot.path, list.length];
        const offers = this.shapes(this.schema.rules(rule.items)).flatMap((shape) => {
            const value = this.start(shape, path);
            if (value === undefined) return [];
            const meaning = shape.rule.properties?.[shape.label]?.description;
            return [{ label: shape.sort === 'word' || shape.sort === 'choice' ? shape.label : 'another one', meaning, changes: slot.isWritten ? [{ at: `${pointer(slot.path)}/-`, value }] : slot.write([...list, value]) }];
        });
        return { rows, offers, isList: true };
    }

    /** The names that fit a place, without that of the service in which it is. @param {Slot['path']} path @param {Rule} rule */
    names(path, rule) {
        const all = namesAt(this.tree, path, rule.description ?? '', (kind) => this.schema.replicasOf(kind)).map(({ name }) => name);
        if (path.at(-1) === 'prefer') return all.filter((name) => name.startsWith(`${this.file.clients[path[1]].calls}-`));
        return all.filter((name) => path[0] !== 'services' || name !== path[1]);
    }

    /** The value of a setting that is added, or `undefined` if the file has nothing that it could name. @param {Rule[]} rules @param {Slot['path']} path @param {any} [carried] @returns {any} */
    first(rules, path, carried) {
        const usual = rules[0]?.default;
        if (usual !== undefined && typeof usual !== 'boolean' && carried === undefined) return usual;
        const known = STARTS.find(([where]) => where.test(pointer(path)))?.[1];
        if (typeof known === 'object') return known;
        for (const shape of this.shapes(rules)) {
            const start = this.start(shape, path, carried);
            if (start !== undefined) return start;
        }
    }

    /** A first value of a form. It keeps `carried`, the value that it replaces, where that fits. @param {Shape} shape @param {Slot['path']} path @param {any} [carried] @returns {any} */
    start({ sort, label, rule }, path, carried) {
        const inner = (/** @type {string} */ name, /** @type {any} */ kept) => this.first(this.schema.rules(rule.properties?.[name]), [...path, name], kept);
        const kept = firstScalar(carried);
        if (sort === 'word') return label;
        if (sort === 'list') return rule.minItems ? [this.first(this.schema.rules(rule.items), [...path, 0], kept)] : [];
        if (sort === 'choice') {
            const fields = [label, ...(MAIN[`with ${label}`] ?? [])].map((name) => [name, inner(name, kept)]);
            return fields.some(([, value]) => value === undefined) ? undefined : Object.fromEntries(fields);
        }
        if (path.at(-1) === 'by_endpoint') {
            const endpoints = this.names([...path, 'endpoint'], {});
            return endpoints.length > 0 ? Object.fromEntries(endpoints.map((name) => [name, []])) : undefined;
        }
        if (sort === 'object') {
            const takesWord = (/** @type {string} */ name) => rule.properties?.[name].enum?.includes(carried);
            let last = kept;
            const fields = fieldsOf(rule).filter((name) => rule.required?.includes(name) || takesWord(name)).map((name) => {
                const value = takesWord(name) ? carried : inner(name, last);
                // The second of two durations or counts is an upper bound.
                if (typeof value === 'number') last = value + 1;
                else if (isDuration(rule.properties?.[name])) last = stepped({ field: name, sort: 'duration', usual: null }, value, true);
                return [name, value];
            });
            return fields.some(([, value]) => value === undefined) ? undefined : Object.fromEntries(fields);
        }
        if (rule.type === 'boolean') return rule.default !== true;
        if (isName(rule)) return path.at(-1) === 'group' ? path[1] : (this.names(path, rule)[0] ?? (path.at(-1) === 'switch' ? 'feature' : undefined));
        const isKept = isDuration(rule) ? typeof kept === 'string' && /^[\d.]+[a-z]+$/.test(kept) && kept !== '0s' : rule.type === 'integer' && fits(rule, kept);
        if (isKept) return kept;
        const known = STARTS.find(([where]) => where.test(pointer(path)))?.[1];
        if (known !== undefined && fits(rule, known)) return known;
        return rule.default !== undefined && fits(rule, rule.default) ? rule.default : (rule.examples?.at(-1) ?? (rule.type === 'string' ? 'name' : Math.max(rule.minimum ?? 1, 1)));
    }
}

/** The first scalar within a value, such as the mean of a distribution. @param {any} value @returns {any} */
function firstScalar(value) {
    return typeof value === 'object' && value !== null ? firstScalar(Object.values(value)[0]) : value;
}

/** The control for a scalar. @param {Rule} rule @returns {Field['sort']} */
function sortOf(rule) {
    if (isDuration(rule)) return 'duration';
    if (rule.title === 'rate' || rule.title === 'ratio') return rule.title;
    if (rule.type === 'integer') return (rule.maximum ?? Infinity) <= 1024 ? 'count' : 'limit';
    return rule.type === 'number' ? 'number' : 'text';
}
