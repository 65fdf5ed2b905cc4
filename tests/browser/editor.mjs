// Writes scenarios in the editor of the playground.

import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { changes } from '../../src/playground/web/differences.js';
import { choices } from '../../src/playground/web/schema.js';
import { Suggestions } from '../../src/playground/web/suggestions.js';
import { read, spotAt, within } from '../../src/playground/web/syntax.js';
import { Browser, ROOT, elapsed, withFolder } from './browser.mjs';
import { PLAIN_SCHEMA } from './schema.mjs';
import { runTests } from './suite.mjs';

/** The kinds of service, in the order of the schema. */
const KINDS = choices(PLAIN_SCHEMA.properties.services.additionalProperties);

const HARNESS = `
    import { Editor } from './editor.js';
    window.told = [];
    const editor = new Editor(document.querySelector('main'), { schema: window.schema, changed: (text) => window.told.push(text) });
    window.partita = { reveal() {}, editor };
`;

/** A page that holds an editor, and nothing else. */
export async function editorPage(folder) {
    const { build } = createRequire(join(ROOT, 'src/playground/package.json'))('esbuild');
    const web = join(ROOT, 'src/playground/web');
    const { outputFiles } = await build({ stdin: { contents: HARNESS, resolveDir: web }, bundle: true, minify: true, format: 'iife', write: false });
    const style = ['head.css', 'page.css'].map((name) => readFileSync(join(ROOT, 'src/report/page/web', name), 'utf8')).join('\n');
    const schema = JSON.stringify(PLAIN_SCHEMA).replaceAll('<', '\\u003c');
    const file = join(folder, 'editor.html');
    const script = outputFiles[0].text.replaceAll('</script', '<\\/script');
    writeFileSync(file, `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>Editor</title>
        <style>${style} main { height: 100vh; max-width: none; margin: 0; padding: 0; }</style><main></main>
        <script>window.schema = ${schema};</script><script>${script}</script></html>`);
    return file;
}

const PARTED = readFileSync(join(ROOT, 'scenarios/cap/partition-raft.json'), 'utf8');

/** The scenario of two sides with a part of it replaced; `|` is the cursor. */
function written(old, next) {
    assert.ok(PARTED.includes(old), old);
    const marked = PARTED.replace(old, () => next);
    return { text: marked.replace('|', ''), at: marked.indexOf('|') };
}

/** Puts a text and the cursor into the editor. */
async function write(page, { text, at }) {
    await page.evaluate(([text, at]) => {
        const { editor } = window.partita;
        editor.text = text;
        editor.view.dispatch({ selection: { anchor: at }, scrollIntoView: true });
        editor.view.focus();
    }, [text, at]);
}

const text = (page) => page.evaluate(() => window.partita.editor.text);

const FAULTS = '{ partition } { crash } { restart } { pause }';

/** What is replaced, what takes its place, and how the suggestions begin; with a full stop, there are no others. */
const SUGGESTED = [
    ['"seed": 42,', '"seed": 42, |', 'revision extends set settle settle_is_deadline final_reads ties scheduling heal'],
    ['"title": "A partition, and a store with a leader",', '|', 'title revision extends set settle'],
    ['"faults": [', '"faults": [|', FAULTS],
    ['"faults": [', '"faults": [{ | },', 'partition crash restart pause'],
    ['"id": "split",', '"id": "split", |', 'may_miss muted nemesis keep note .'],
    ['"for": "10s"', '|', 'to cut for note .'],
    ['"at": "10s"', '"at": "|"', '10s 250ms { leader } { role } { message }'],
    ['["store-0", "store-1", "left"]', '["store-0", "|", "left"]', 'store-1 store-2 store-3 store-4 right .'],
    ['["store-0", "store-1", "left"]', '[| "store-1"', 'store-0 store-2 store-3 store-4 left right'],
    ['"calls": "store"', '"calls": |', 'store .'],
    ['"prefer": "store-0"', '"prefer": "store-|', 'store-0 store-1 store-2 store-3 store-4 .'],
    ['"reads": "read_index"', '"reads": "re|"', 'read_index .'],
    ['"reads": "read_index"', '"reads": "read_index|"', 'log read_index local { lease }'],
    ['"raft": { "replicas": 5, "reads": "read_index" }', '|', `${KINDS.join(' ')} host`],
    ['"latency": { "lognormal": { "median": "2ms", "p99": "15ms" } }', '"latency": |', '250ms { constant } { uniform }'],
    ['"lognormal": { "median": "2ms", "p99": "15ms" }', '"lognormal": { "median": "2ms" | }', 'p99 note .'],
    ['"always": ["linearizable", "invariants",', '"always": ["li|"', 'linearizable { liveness } serializable'],
    ['"seed": 42,', '"final_reads": |', 'true false .'],
    ['"keys": { "uniform": { "count": 10 } }', 'ke|', 'keys'],
    ['"poisson": "60/s"', '|', 'constant poisson schedule log closed batch note .'],
    ['"seed": 42,', '"sweep": { "grid": { "/faults/0/|" } },', '/faults/0/id /faults/0/partition/groups/0/0'],
    ['"seed": 42,', '"parameters": { "rate": 1 }, "sweep": { "grid": { | } },', 'rate /'],
    ['"seed": 42,', '"parameters": { "rate": 1 }, "variants": { "A": { | } },', 'rate .'],
    ['"seed": 42,', '"hosts": { "zones": { "a": {}, "b": {} }, "placement": { | } },', 'store .'],
    ['"seed": 42,', '"hosts": { "zones": { "a": {}, "b": {} }, "placement": { "store": ["|"] } },', 'a b .'],
    ['"story": "Five', '"story": "Fi|', ''],
];

/** What is replaced, what takes its place, which suggestion is picked, and what then stands there. */
const PICKED = [
    ['"id": "split",', '"id": "split" |', 'may_miss', '"id": "split", "may_miss": true,'],
    ['"for": "10s"', '"f|"', 'for', '"for": "10s"'],
    ['"calls": "store"', '"ca|": "store"', 'calls', '"calls": "store"'],
    ['"prefer": "store-0",', '"prefer": |', 'store-2', '"prefer": "store-2",'],
    ['"faults": [', '"faults": [|', '{ crash }', '"faults": [{ "crash": { "where": ["store-0"], "at": "10s", "for": "10s" } },'],
    ['"clients": {', '"clients": { "shop|"', 'shop', '"clients": { "shop": {\n    "calls": "store",\n    "arrivals": { "poisson": "60/s" },\n    "operations": { "read": 0.7, "write": 0.3 },\n    "keys": { "uniform": { "count": 10 } }\n  },'],
];

export const editor = {
    'every field and name of the bundled scenarios is suggested where it stands'() {
        const suggestions = new Suggestions(PLAIN_SCHEMA);
        const isListed = (rule) => rule.enum || rule.type === 'boolean' || rule.title === 'name';
        let places = 0;
        for (const file of readdirSync(join(ROOT, 'scenarios'), { recursive: true }).filter((name) => name.endsWith('.json'))) {
            const text = readFileSync(join(ROOT, 'scenarios', file), 'utf8');
            const root = read(text);
            const check = (token, path, role) => {
                const at = token.to - Number(token.kind === 'text');
                const spot = spotAt(root, at);
                assert.deepEqual([spot.path, spot.role, spot.token], [path, role, token], file);
                assert.ok(suggestions.at(root, spot).some(({ label }) => label === token.text), `${file}: ${path.join('/')} ${token.text}`);
                // What follows may still be missing.
                if (places++ % 7 === 0) assert.deepEqual(spotAt(read(text.slice(0, at)), at).path, path, file);
            };
            for (const { value, path } of within(root)) {
                // A control's settings and parameters are values of any place, and the schema does not know references to parameters.
                if (path[0] === 'controls' && path.length > 2) continue;
                if (['parameters', 'variants'].includes(path[0]) || (path[0] !== '$schema' && value.text?.startsWith('$'))) continue;
                for (const { key } of value.parts) if (key) check(key, path, 'key');
                const isId = /^faults\/\d+\/id$/.test(path.join('/'));
                if (value.parts.length === 0 && !isId && suggestions.schema.at(path).every(isListed)) check(value, path, 'value');
            }
        }
        assert.ok(places > 5000, `${places}`);
    },

    'changes turn one text into another'() {
        const words = ['a\n', 'b\n', 'ab\n', '{\n', '}', '\n', 'é😀\n'];
        let state = 7;
        const next = (most) => (state = (state * 48271) % 0x7fffffff) % most;
        const made = () => Array.from({ length: next(9) }, () => words[next(words.length)]).join('');
        for (let i = 0; i < 3000; i++) {
            const [old, wanted] = [made(), made()];
            const turned = changes(old, wanted).reduceRight((text, { from, to, insert }) => text.slice(0, from) + insert + text.slice(to), old);
            assert.equal(turned, wanted, JSON.stringify([old, wanted]));
        }
    },

    async 'suggestions follow the cursor'({ page }) {
        for (const [old, next, expected] of SUGGESTED) {
            await write(page, written(old, next));
            await page.keyboard.press('Control+Space');
            const labels = page.locator('.cm-completionLabel');
            if (expected) await labels.first().waitFor();
            else await elapsed(page, 200);
            const found = `${(await labels.allTextContents()).join(' ')} .`;
            assert.ok(expected ? found.startsWith(expected) : found === ' .', `${next}: ${found}`);
            await page.keyboard.press('Escape');
        }
    },

    async 'what is picked fits into the text'({ page }) {
        for (const [old, next, label, expected] of PICKED) {
            await write(page, written(old, next));
            await page.keyboard.press('Control+Space');
            await page.locator('.cm-tooltip-autocomplete li', { has: page.getByText(label, { exact: true }) }).first().click();
            const found = await text(page);
            assert.equal(found.replaceAll(/\s+/g, ' '), PARTED.replace(old, () => expected).replaceAll(/\s+/g, ' '), next);
            JSON.parse(found);
            await page.keyboard.press('Escape');
            await page.keyboard.press('Control+z');
            assert.equal(await text(page), written(old, next).text, 'it is one step');
        }
    },

    async 'suggestions come while one types, and the next gap is a key away'({ page }) {
        await write(page, written('"clients": {', '"clients": {\n    |'));
        await page.keyboard.type('"shop');
        await page.locator('.cm-completionLabel').first().waitFor();
        await elapsed(page, 100);
        await page.keyboard.press('Enter');
        await page.keyboard.press('Tab');
        await page.keyboard.type('90/s');
        const { clients } = JSON.parse(await text(page));
        assert.deepEqual(clients.shop.arrivals, { poisson: '90/s' });
        await page.waitForFunction((text) => window.told.at(-1) === text, await text(page));
    },

    async 'the page replaces the text in one step, which can be undone'({ page }) {
        await write(page, { text: PARTED, at: PARTED.indexOf('"hypothesis"') });
        const next = PARTED.replace('"seed": 42', '"seed": 4711').replace('"at": "10s"', '"at": "12s"');
        const cursor = () => page.evaluate(() => {
            const { view } = window.partita.editor;
            return view.state.sliceDoc(view.state.selection.main.head).slice(0, 12);
        });
        await page.evaluate((next) => {
            window.told = [];
            window.partita.editor.text = next;
        }, next);
        assert.equal(await text(page), next);
        assert.equal(await cursor(), '"hypothesis"');
        await elapsed(page, 400);
        assert.deepEqual(await page.evaluate(() => window.told), [], 'the page knows its own changes');
        await page.evaluate(() => window.partita.editor.undo());
        assert.equal(await text(page), PARTED);
        await page.evaluate(() => window.partita.editor.redo());
        assert.equal(await text(page), next);
        assert.deepEqual(await page.evaluate(() => window.told), [PARTED, next]);
    },

    async 'problems are underlined where they are, listed, and a key away'({ page }) {
        const text = PARTED.replace('"title": "', '"title": "Größe 😀 — ').replace('"seed": 42', '"seed": "😀"');
        await write(page, { text, at: 0 });
        const problem = (part, says, help = null) => {
            const from = text.indexOf(part);
            return { from, to: from + part.length, line: text.slice(0, from).split('\n').length, at: '', says, label: null, help };
        };
        await page.evaluate(([errors, warnings]) => {
            window.partita.editor.show(errors, 'error');
            window.partita.editor.show(warnings, 'warning');
        }, [[problem('"😀"', 'expected a number', 'Write `42`.'), problem('"read_index"', 'no such way')], [problem('"linearizable"', 'slow')]]);
        assert.deepEqual(await page.locator('.cm-lintRange-error').allTextContents(), ['"😀"', '"read_index"']);
        assert.deepEqual(await page.locator('.problems li').allInnerTexts().then((all) => all.map((text) => text.split('\n')[0])), ['Line 8', 'Line 12', 'Line 41']);
        await page.locator('.cm-content').focus();
        const selected = () => page.evaluate(() => {
            const { state } = window.partita.editor.view;
            return state.sliceDoc(state.selection.main.from, state.selection.main.to);
        });
        for (const expected of ['"😀"', '"read_index"', '"linearizable"']) {
            await page.keyboard.press('F8');
            assert.equal(await selected(), expected);
        }
        await page.locator('.problems button').first().click();
        assert.equal(await selected(), '"😀"');
        assert.equal(await page.locator('.problems [aria-current=true]').count(), 1);
        await page.keyboard.type('42');
        await page.evaluate(() => window.partita.editor.show([], 'error'));
        assert.equal(await page.locator('.cm-lintRange-error').count(), 0);
        assert.deepEqual(await page.locator('.cm-lintRange-warning').allTextContents(), ['"linearizable"'], 'the others stay with their text');
    },

    async 'a pointer leads to its value'({ page }) {
        await write(page, { text: PARTED, at: 0 });
        const reveal = (pointer) => page.evaluate((pointer) => {
            const { editor } = window.partita;
            const isThere = editor.reveal(pointer);
            const { from, to } = editor.view.state.selection.main;
            return isThere && editor.text.slice(from, to);
        }, pointer);
        assert.equal(await reveal('/faults/0/partition/for'), '"10s"');
        assert.equal(await reveal('/services/store/raft/replicas'), '5');
        assert.equal(await reveal('/faults/1'), false);
        assert.equal(await reveal(''), PARTED.trim());
    },

    async 'a phone has room for it, and the scenario as it came stays'({ browser, folder }) {
        const { page, complaints } = await browser.open(await editorPage(folder), { width: 390, height: 700 });
        await write(page, { text: PARTED, at: 0 });
        await page.evaluate(() => {
            const { editor } = window.partita;
            editor.original = editor.text;
            editor.undo();
        });
        assert.equal(await text(page), PARTED, 'there is nothing before it');
        assert.equal(await page.locator('.cm-altered').count(), 0);
        await page.keyboard.type('\n\n');
        assert.equal(await page.locator('.cm-altered').count(), 2);
        assert.ok(await page.evaluate(() => document.querySelector('.cm-scroller').scrollWidth <= window.innerWidth), 'nothing sticks out');
        assert.deepEqual(complaints, []);
        await page.close();
    },

    async 'a field says what it means'({ page }) {
        await write(page, { text: PARTED, at: 0 });
        await page.getByText('"warm_up"').hover();
        assert.match(await page.locator('.cm-tooltip .meaning').innerText(), /less than duration/);
    },
};

/** Runs the tests; answers how many failed. */
async function run(only = '') {
    const browser = await Browser.start();
    const failed = await withFolder(async (folder) => {
        const { page, complaints } = await browser.open(await editorPage(folder));
        return runTests('the editor', editor, { browser, folder, page }, complaints, only);
    });
    await browser.stop();
    return failed;
}

if (process.argv[1] === import.meta.filename) process.exitCode = (await run(process.argv[2])) ? 1 : 0;
