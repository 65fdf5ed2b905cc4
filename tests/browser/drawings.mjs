// The law of drawings: every mark and sentence is true of the history. The marks are read from the rendered page, and the history
// from `history.jsonl`.

import assert from 'node:assert/strict';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, partita } from './browser.mjs';
import { IS_FULL } from './suite.mjs';

/** Returns the name of a value by the rule of the manual. */
function named(value) {
    const [client, rewrites, surge] = [Math.floor(value / 1e12), Math.floor(value / 1e11) % 10, Math.floor(value / 1e9) % 100];
    const letters = `${client > 0 ? String.fromCharCode(65 + client) : ''}${surge > 0 ? String.fromCharCode(96 + surge) : ''}`;
    return value === null ? 'nil' : `${letters}${value % 1e9}${rewrites > 0 ? `_${rewrites + 1}` : ''}`;
}

const writtenBy = (operation) => operation.value ?? operation.element;
const valuesIn = (found) => [found?.siblings ?? found].flat(2);
const hasEnded = (first, second) => first.outcome !== 'info' && first.completed_ns <= second.invoked_ns;

/** Reads the rows, arrows and bands of each drawing. An arrow belongs to the bars that are nearest to its ends. */
function readDrawings() {
    return [...document.querySelectorAll('#anomaly .part')].map((part) => {
        const all = (selector) => [...part.querySelectorAll(selector)];
        const bars = all('.interval, .instant').map((bar) => bar.getBBox());
        const rowAt = ({ y }) => bars.findIndex((bar) => Math.abs(bar.y + bar.height / 2 - y) < 20);
        const ends = (path) => [0, path.getTotalLength()].map((length) => rowAt(path.getPointAtLength(length)));
        const rows = all('.deed').map((deed, i) => {
            const [id, when, stage, words] = ['.id', '.when', '.stage', 'title'].map((selector) => deed.querySelector(selector)?.textContent ?? '');
            return { id, when, stage, words, left: bars[i].x, right: bars[i].x + bars[i].width, isOpen: all('.interval, .instant')[i].classList.contains('open') };
        });
        return {
            rows,
            arrows: all('.order, .death').map((path, i) => ({ ends: ends(path), kind: path.dataset.arrow ?? path.getAttribute('class'), sentence: all('.arrow-sentence')[i].textContent })),
            sightings: all('.reads-from').map(ends),
            bands: all('rect.fault').map((band) => ({ name: band.nextSibling.textContent, left: band.getBBox().x, right: band.getBBox().x + band.getBBox().width })),
        };
    });
}

function checkRow({ when, words, isOpen }, operation) {
    assert.equal(isOpen, operation.outcome === 'info');
    when.split(' to ').forEach((time, i) => {
        const [, number, unit] = /^([\d.]+)(\w+)$/.exec(time);
        const size = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 }[unit];
        assert.ok(Math.abs(number * size - [operation.invoked_ns, operation.completed_ns][i]) <= size / 1000, when);
    });

    const tokens = words.split(/[^\w-]+/);
    for (const part of operation.parts ?? [operation]) {
        if (part.key !== null) assert.ok(tokens.includes(`k${part.key}`), words);
        if (writtenBy(part) !== undefined) assert.ok(tokens.includes(named(writtenBy(part))), words);
    }
    const isScalar = operation.found === null || typeof operation.found === 'number';
    if (operation.operation !== 'read' || operation.outcome !== 'ok' || !isScalar) return;

    // A forged value is no client's, so it keeps its digits. JavaScript has rounded them in the history, and rounds these alike.
    const shown = words.split('→ ').at(-1);
    if (operation.found === null || Number.isSafeInteger(operation.found)) assert.equal(shown, named(operation.found), words);
    else assert.equal(Number(shown), operation.found, words);
}

/** Asserts that a read came after an operation, and yet has neither its value nor, in a register, that of a write which began later. */
function checkMiss(earlier, read, history) {
    assert.ok(hasEnded(earlier, read) && earlier.key === read.key && earlier.outcome === 'ok', `${read.id} is not after ${earlier.id}`);
    if (earlier.delta !== undefined) return;

    const value = writtenBy(earlier) ?? earlier.found;
    assert.ok(!valuesIn(read.found).includes(value), `${read.id} has ${value}`);
    const write = history.find((it) => it.key === read.key && it.value === value);
    const sources = history.filter((it) => it.key === read.key && it.value !== undefined && valuesIn(read.found).includes(it.value));
    assert.ok(!write || sources.every((source) => !hasEnded(write, source)), `${read.id} has a value that is newer than ${value}`);
}

function checkDependency(label, first, second) {
    const [kind, key] = label.split(' k');
    if (kind === 'realtime' || kind === 'session') return assert.ok(hasEnded(first, second) && (kind === 'realtime' || first.session === second.session));

    [first, second].forEach((operation, i) => {
        const isAccess = (part) => part.key === Number(key) && (part.operation === 'read') === (kind[i] === 'r');
        assert.ok((operation.parts ?? [operation]).some(isAccess), `${label} at ${operation.id}`);
    });
}

function checkDrawing({ rows, arrows, sightings, bands }, history, faults) {
    const operations = rows.map(({ id }) => history.find((it) => it.id === id || (id[0] === '…' && it.id.endsWith(id.slice(1)))));
    rows.forEach((row, i) => (operations[i] ? checkRow(row, operations[i]) : assert.match(row.id, /^(at the end|failover)$/)));

    const drawn = rows.map((row, i) => ({ ...row, ...operations[i] })).filter(({ outcome }) => outcome);
    for (const one of drawn) {
        for (const other of drawn) {
            if (hasEnded(one, other)) assert.ok(one.right <= other.left + 3.1, `${one.id} is drawn into ${other.id}`);
            else assert.ok(one.right >= other.left - 0.1, `${one.id} is drawn before ${other.id}`);
        }
        if (one.stage === 'stale: ') checkMiss(drawn.find(({ stage }) => stage === 'newer: '), one, history);
    }

    for (const { ends, kind, sentence } of arrows) {
        const [first, second] = ends.map((row) => operations[row]);
        assert.ok(sentence.includes(first.id), sentence);
        if (kind === 'order') assert.ok(hasEnded(first, second) && sentence === `${first.id} had ended when ${second.id} began.`, sentence);
        else if (kind !== 'death') checkDependency(kind, first, second);
        else if (second) checkMiss(first, second, history);
        else assert.equal(first.outcome, 'ok');
    }

    for (const [write, read] of sightings.map((ends) => ends.map((row) => operations[row]))) {
        assert.ok(write.key === read.key && valuesIn(read.expected ?? read.found).includes(writtenBy(write)), `${read.id} has not found ${write.id}`);
    }

    for (const band of bands) {
        const isPlaced = ({ start_ns, end_ns }, { invoked_ns, left }) =>
            invoked_ns < start_ns ? left < band.left : invoked_ns > (end_ns ?? Infinity) ? left > band.right - 3.1 : band.left <= left + 0.1 && left <= band.right + 0.1;
        assert.ok(faults.some((fault) => band.name.startsWith(fault.kind.replaceAll('_', ' ')) && drawn.every((row) => isPlaced(fault, row))), band.name);
    }
}

/** Runs a scenario, and checks its drawings if it violates safety. Returns them with the history. */
async function checkScenario({ browser, folder }, scenario) {
    const [out, file] = [join(folder, 'law'), join(folder, 'law.html')];
    rmSync(out, { recursive: true, force: true });
    const run = JSON.parse(partita('run', scenario, '--out', out, '--report', file, '--format', 'json'));
    if (run.class !== 'safety') return { drawings: [] };

    const history = readFileSync(join(out, 'history.jsonl'), 'utf8').split('\n').filter(Boolean).map((line) => JSON.parse(line));
    const { page, complaints } = await browser.open(file, { motion: 'reduce' });
    const drawings = await page.evaluate(readDrawings);
    const text = await page.locator('main').textContent();
    await page.close();
    try {
        assert.deepEqual([complaints, text.match(/.{0,60}\b[1-9]\d0{7}\d{4}\b/)?.[0]], [[], undefined]);
        drawings.forEach((drawing) => checkDrawing(drawing, history, run.faults));
    } catch (error) {
        throw new Error(`${scenario}, seed ${run.seed}: ${error.stack}`);
    }
    return { drawings, history };
}

/** Combines weak stores, workloads and faults. The lengths of the lists have no common factor, so all combinations occur. */
function generated(seed) {
    const pick = (choices) => choices[seed % choices.length];
    const store = pick([
        { quorum: { r: 1, w: 1 } },
        { raft: { reads: 'local' } },
        { primary_replica: { failover: { after: '200ms' }, apply: '30ms' } },
        { single: { sync: 'never' } },
        { quorum: { r: 1, w: 2, versions: 'version_vectors' } },
    ]);
    const fault = pick([
        { crash: { where: ['db-0'], disk_keeps: 'nothing', at: '900ms', for: '400ms' } },
        { partition: { links: { of: ['db-0'] }, at: '700ms', for: '700ms' } },
        { loss: { share: '20%', at: '500ms', for: '1s' } },
    ]);
    const operations = { read: 1, [store.quorum ? 'write' : pick(['write', 'append', 'compare_and_set', 'insert'])]: 1 };
    const client = { calls: 'db', reads: 'replicas', arrivals: { poisson: '20/s' }, operations, keys: { uniform: { count: 1 + (seed % 7) } }, timeout: '300ms' };
    return {
        version: 1, title: 'Generated', seed, duration: '2s', network: { latency: { exponential: { mean: '10ms' } } },
        services: { db: store }, clients: { ann: client, bob: client }, faults: [fault],
        hypothesis: { always: ['lost_writes', 'linearizable', 'stale_reads'] },
    };
}

const golden = readFileSync(join(ROOT, 'tests/scenarios/digests.txt'), 'utf8');
const unsafe = [...golden.matchAll(/^([\w-]+\/[\w-]+) +refuted .*safety/gm)].map(([, name]) => name);

export const drawings = {
    async 'the law of drawings notices a read of a newer value that is drawn as missing'(context) {
        const { drawings, history } = await checkScenario(context, 'tests/browser/failover.json');
        assert.deepEqual(drawings.map(({ rows }) => rows.at(-1).id), ['failover', 'at the end', 'at the end']);
        const write = history.find(({ id }) => id === drawings[0].rows[0].id);
        const later = history.findLast(({ operation, key, outcome }) => operation === 'read' && key === write.key && outcome === 'ok');
        assert.throws(() => checkMiss(write, later, history), /newer/);
    },

    async 'a drawing marks a doubled write, and blames no single addition'(context) {
        const path = join(context.folder, 'parts.json');
        const draw = async (scenario) => {
            writeFileSync(path, JSON.stringify({ version: 1, title: 'Parts', duration: '2s', ...scenario }));
            return (await checkScenario(context, path)).drawings.map(({ rows }) => rows.map(({ id, stage }) => stage || id));
        };
        const client = (calls, operations) => ({ app: { calls, arrivals: { constant: '10/s' }, operations } });
        const crash = (node) => [{ crash: { where: [node], at: '1050ms', for: '100ms', disk_keeps: 'nothing' } }];

        // The worker has stored the append of 1s, and dies before it acknowledges the message.
        const worker = { handler: { from: { queue: 'inbox' }, steps: [{ call: 'db' }, { wait: '80ms' }] } };
        const services = { db: { single: {} }, inbox: { queue: { visibility_timeout: '300ms' } }, worker };
        const doubled = await draw({ services, clients: client('inbox', { append: 1 }), faults: crash('worker-0'), hypothesis: { always: [{ of: 'inbox', doubled: {} }] } });
        assert.deepEqual(doubled, [['doubled: ', 'at the end']]);

        // The additions before the crash are lost, but the sum does not tell which ones.
        const counter = { services: { db: { single: { sync: 'never' } } }, clients: client('db', { add: 1 }), faults: crash('db-0') };
        assert.deepEqual(await draw({ ...counter, hypothesis: { always: ['lost_writes'] } }), []);
        assert.equal(JSON.parse(partita('run', path, '--format', 'json')).class, 'safety');
    },

    async 'a recorded history is drawn with its own words, however long it is'({ browser, folder }) {
        const markup = '</script><img src=x>';
        const events = (process, f, value) => ['invoke', 'ok'].map((type) => JSON.stringify({ type, process, f, value }));
        const lines = Array.from({ length: 99_997 }, (_, i) => events(i % 5, 'write', i)).flat();
        lines.splice(2 * 100, 0, ...events(0, 'write', markup), ...events(1, 'write', 'new'), ...events(2, 'read', markup));
        const [history, file] = [join(folder, '<b>.json'), join(folder, 'recorded.html')];
        writeFileSync(history, `[${lines.join(',\n')}]`);
        partita('history', history, '--report', file);
        assert.ok(statSync(file).size < 5e5);

        const { page, complaints } = await browser.open(file, { reveal: false });
        const [core, prefix] = await page.evaluate(readDrawings);
        assert.deepEqual(core.rows.map(({ stage, words }) => [stage, words.includes(markup)]), [['', true], ['newer: ', false], ['stale: ', true]]);
        assert.deepEqual(prefix.rows.slice(-2).map(({ stage }) => stage), ['step 102: ', 'cannot follow: ']);
        assert.deepEqual([await page.locator('img, b').count(), complaints], [0, []]);
        await page.close();
    },
};

// The full tier has all bundled violations of safety and 200 generated ones, in ten parts.
for (let part = 0; part < (IS_FULL ? 10 : 1); part++) {
    drawings[`the law of drawings holds for part ${part} of the bundled and the generated scenarios`] = async (context) => {
        assert.ok(unsafe.length > 20);
        for (const name of unsafe.filter((_, place) => place % 10 === part)) await checkScenario(context, name);

        const path = join(context.folder, 'generated.json');
        for (let seed = part * 100, wanted = IS_FULL ? 20 : 8; wanted > 0; seed++) {
            writeFileSync(path, JSON.stringify(generated(seed)));
            wanted -= Math.sign((await checkScenario(context, path)).drawings.length);
        }
    };
}
