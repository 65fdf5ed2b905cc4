// Joins the engine, the page's modules and the styles to one HTML file: node page.mjs ENGINE.wasm PLAYGROUND.html [PROFILE]

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';
import { bundle } from './bundle.mjs';

const [engine, page, profile] = process.argv.slice(2);
const here = (/** @type {string[]} */ ...path) => join(import.meta.dirname, ...path);
const read = (/** @type {string[]} */ ...path) => readFileSync(here(...path), 'utf8');

/** The licences of the packages in the page, each text once. */
function licences() {
    const packages = Object.entries(JSON.parse(read('package-lock.json')).packages).filter(([path, { dev }]) => path && !dev);
    return [...new Set(packages.flatMap(([path]) => licencesOf(path)))].join('\n');
}

/** @param {string} folder */
function licencesOf(folder) {
    const names = readdirSync(here(folder)).filter((name) => name.startsWith('LICENSE'));
    if (names.length === 0) throw new Error(`${folder} has no licence file`);

    return names.sort().map((name) => read(folder, name));
}

function compressedEngine() {
    // The best quality takes about a minute, which a page for tests is not worth.
    const params = {
        [constants.BROTLI_PARAM_QUALITY]: profile === 'ci' ? 5 : constants.BROTLI_MAX_QUALITY,
        [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS,
    };
    return brotliCompressSync(readFileSync(engine), { params });
}

const styles = [...['head.css', 'page.css', 'views.css', 'picture/picture.css', 'narration/narration.css', 'review/summary.css'].map((name) => read('../report/page/web', name)), read('web', 'playground.css'), read('web', 'build.css'), read('web', 'course', 'course.css'), read('web', 'challenges', 'challenges.css'), read('web', 'sandbox', 'sandbox.css'), read('web', 'review', 'review.css')];
/** @type {Record<string, string>} */
const parts = {
    licences: licences(),
    shop: read('../../examples/shop.json'),
    style: styles.join(''),
    worker: bundle(here('web', 'worker.js'), 'iife'),
    decoder: readFileSync(new URL(import.meta.resolve('brotli-dec-wasm/web/bg.wasm')), 'base64'),
    engine: compressedEngine().toString('base64'),
    script: bundle(here('web', 'main.js'), 'esm'),
};
writeFileSync(page, read('playground.html').replaceAll(/\{\{(\w+)\}\}/g, (_, name) => parts[name]));
