// The plots of ten studies in a real browser and in the real Vega-Lite, and the page of a sweep.

import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { View, parse } from 'vega';
import { compile } from 'vega-lite';
import { partita } from './browser.mjs';

const MARKUP = '<img src=x> "&amp;" </text>';
const R = '/services/db/quorum/r=[1,2,3]';

const BASE = {
    version: 1, title: 'Quorums under a crash', duration: '2s', warm_up: '200ms',
    parameters: { rate: '40/s', work: '2ms' }, network: { latency: { exponential: { mean: '2ms' } } },
    services: { db: { quorum: {} }, api: { handler: { steps: [{ work: { exponential: { mean: '$work' } } }, { call: 'db' }] } } },
    clients: { app: { calls: 'api', arrivals: { poisson: '$rate' }, operations: { read: 1, write: 1 }, guards: [] } },
    faults: [{ id: 'outage', crash: { where: ['db-0'], at: '700ms', for: '500ms' } }],
    hypothesis: { always: [{ availability: { at_least: '80%' } }] },
};

const variants = (...labels) => ({ variants: Object.fromEntries(labels.map((label, i) => [label, { work: `${3 * i + 1}ms` }])) });

/** The changes of the file, and the varied values. */
const STUDIES = {
    plain: [{}],
    grid: [variants('fast', 'slow'), 'rate=50/s..300/s:50/s'],
    quorums: [{}, R, '/services/db/quorum/sloppy=[true,false]'],
    decades: [{}, '/network/loss=[0.0001,0.001,0.01,0.1]'],
    zero: [{}, '/network/loss=[0,"0.01%","1%","20%"]'],
    times: [{ sweep: { plot: ['api.busy', 'longest_outage_ns'] } }, 'work=["10us","1ms","100ms"]'],
    cube: [{}, R, '/services/db/quorum/w=[1,2,3]', '/faults/0/crash/for=["100ms","1s"]'],
    categories: [variants('round robin without any retries', 'least request with a hedge after the p95', 'random', 'WWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWW')],
    objects: [{ title: 'A very long title that goes on for much more than one line of a narrow column in a paper' }, R, '/network/latency=["1ms",{"lognormal":{"median":"2ms","p99":"15ms"}}]'],
    markup: [{ title: MARKUP, ...variants(MARKUP, 'Überlast') }, R],
};

const swept = new Map();

/** Returns the contents of a study's plots and specifications by their file names. */
function filesOf(folder, name) {
    if (!swept.has(name)) {
        const [changes, ...varied] = STUDIES[name];
        const out = join(folder, `study-${name}`);
        writeFileSync(`${out}.json`, JSON.stringify({ ...BASE, ...changes }));
        partita('sweep', `${out}.json`, '--seeds', '0..4', '--series', '200ms', '--out', out, '--plot', '--report', `${out}.html`, ...varied.flatMap((it) => ['--vary', it]));
        swept.set(name, Object.fromEntries(readdirSync(join(out, 'plots')).map((file) => [file, readFileSync(join(out, 'plots', file), 'utf8')])));
    }
    return swept.get(name);
}

const allFiles = (folder, ending) => Object.keys(STUDIES).flatMap((name) => Object.entries(filesOf(folder, name)).filter(([file]) => file.endsWith(ending)).map(([file, text]) => [`${name}/${file}`, text]));

/** Shows a plot, and returns what is wrong with it. */
function flawsOfPlot(source) {
    const plot = new DOMParser().parseFromString(source, 'image/svg+xml').documentElement;
    document.body.replaceChildren(plot);
    const whole = plot.getBoundingClientRect();
    const texts = [...plot.querySelectorAll('text')].map((text) => ({ says: text.textContent, size: parseFloat(getComputedStyle(text).fontSize), ...text.getBoundingClientRect().toJSON() }));
    const flaws = plot.querySelector('parsererror, img') ? ['markup'] : [];

    const pointsPerPixel = ((8.5 / 2.54) * 72) / whole.width;
    texts.forEach((one, i) => {
        if (one.size * pointsPerPixel < 7) flaws.push(`${one.says} is too small`);
        if (one.left < whole.left || one.right > whole.right || one.top < whole.top || one.bottom > whole.bottom) flaws.push(`${one.says} is clipped`);
        const other = texts.slice(i + 1).find((it) => one.left < it.right && it.left < one.right && one.top + 1 < it.bottom && it.top + 1 < one.bottom);
        if (other) flaws.push(`${one.says} overlaps ${other.says}`);
    });

    const kinds = (attribute) => new Set([...plot.querySelectorAll('.curve')].map((curve) => curve.getAttribute(attribute))).size;
    return kinds('stroke') === kinds('stroke-dasharray') ? flaws : [...flaws, 'curves differ only in colour'];
}

export const plots = {
    async 'no text of a plot is clipped or overlaps, and it is legible at 8.5 cm in grey'({ browser, folder }) {
        const page = await browser.chromium.newPage();
        const flaws = [];
        for (const [name, source] of allFiles(folder, '.svg')) flaws.push(...(await page.evaluate(flawsOfPlot, source)).map((flaw) => `${name}: ${flaw}`));
        await page.close();
        assert.deepEqual(flaws, []);
    },

    async 'a plot names its values, and marks the points without an interval'({ folder }) {
        const has = (study, file, ...texts) => texts.forEach((text) => assert.ok(filesOf(folder, study)[file].includes(text), `${study}/${file} lacks ${text}`));
        has('quorums', 'holding.svg', '>Quorums under a crash<', '>sloppy = true<', '>r<', '>runs that hold (%)<', '>Bands are 95% confidence intervals.<');
        has('decades', 'availability.svg', '>0.0001<', '>0.001<', '>0.01<', '>0.1<');
        has('grid', 'latency.svg', '>rate (1/s)<', 'class="hollow"', '>Hollow points have no interval.<');
        has('grid', 'latency-over-time.svg', '>rate = 300/s<', '>slow, p99<', '>time (s)<', '>1<', '>2<');
    },

    async 'Vega-Lite renders the specification of each plot'({ folder }) {
        const specifications = allFiles(folder, '.vl.json');
        assert.equal(specifications.length, allFiles(folder, '.svg').length);
        for (const [name, text] of specifications) {
            const complaints = [];
            const logger = { level: () => 2, error: (it) => complaints.push(it), warn: (it) => complaints.push(it), info() {}, debug() {} };
            const svg = await new View(parse(compile(JSON.parse(text), { logger }).spec), { renderer: 'none', logger }).toSVG();
            assert.deepEqual(complaints, [], name);
            assert.ok(/role-mark[^>]*><(path|text)/.test(svg) && !svg.includes('<img'), name);
        }
    },

    async 'Vega-Lite keeps whole legends, and the numbers of a heat map'({ folder }) {
        const rendered = (study, file) => new View(parse(compile(JSON.parse(filesOf(folder, study)[file])).spec), { renderer: 'none' }).toSVG();
        assert.ok((await rendered('categories', 'latency-cdf.vl.json')).includes('>least request with a hedge after the p95<'));

        // Three values of r and two of sloppy make six cells.
        assert.equal((await rendered('quorums', 'availability-heat.vl.json')).match(/>\d+\.\d</g).length, 6);
    },

    async 'the page of a sweep starts with its main plot, and has both themes'({ browser, folder }) {
        filesOf(folder, 'markup');
        const { page, complaints } = await browser.open(join(folder, 'study-markup.html'), { reveal: false, theme: 'dark', width: 1366, height: 768 });
        const { y, width, height } = await page.locator('.paper-plot svg').first().boundingBox();
        assert.ok(y + height < 768 && width >= 380);
        assert.deepEqual([await page.locator('html').getAttribute('data-theme'), await page.locator('h1').innerText(), complaints], ['dark', MARKUP, []]);
        await page.close();
    },
};
