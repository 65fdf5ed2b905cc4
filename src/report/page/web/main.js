// @ts-check
// Shows the runs that the document holds.

import { readDocument } from './model.js';
import { Page } from './page.js';

const page = new Page(readDocument(JSON.parse(document.getElementById('document')?.textContent ?? '{"tags":[],"runs":[]}')));
page.start(document.body);
// For tests and the browser's console.
Object.assign(window, { partita: page });
