// Joins the engine, the page's modules and the styles to one HTML file: node page.mjs ENGINE.wasm PLAYGROUND.html

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { bundle } from './bundle.mjs';

const [engine, page] = process.argv.slice(2);
const here = (/** @type {string[]} */ ...path) => join(import.meta.dirname, ...path);
const read = (/** @type {string[]} */ ...path) => readFileSync(here(...path), 'utf8');

/** The licences of the packages in the page, each text once. */
function licences() {
    const packages = Object.entries(JSON.parse(read('package-lock.json')).packages).filter(([path, { dev }]) => path && !dev);
    return [...new Set(packages.map(([path]) => read(path, 'LICENSE')))].join('\n');
}

const styles = [...['head.css', 'page.css', 'views.css', 'picture/picture.css', 'narration/narration.css', 'review/summary.css'].map((name) => read('../report/page/web', name)), read('web', 'playground.css'), read('web', 'build.css'), read('web', 'course', 'course.css'), read('web', 'challenges', 'challenges.css'), read('web', 'sandbox', 'sandbox.css'), read('web', 'review', 'review.css')];
/** @type {Record<string, string>} */
const parts = {
    licences: licences(),
    shop: read('../../examples/shop.json'),
    style: styles.join(''),
    worker: bundle(here('web', 'worker.js'), 'iife'),
    engine: gzipSync(readFileSync(engine), { level: 9 }).toString('base64'),
    script: bundle(here('web', 'main.js'), 'esm'),
};
writeFileSync(page, read('playground.html').replaceAll(/\{\{(\w+)\}\}/g, (_, name) => parts[name]));
