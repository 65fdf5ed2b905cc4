// @ts-check
// The definitions of the course's terms, each on the screen where a learner first meets it.

import { LESSONS, screensOf, variantsOf } from './syllabus.js';

/** @typedef {import('./syllabus.js').Position} Position */

/** @param {[string, string]} definition */
function withPattern([term, meaning]) {
    // "acknowledged" is also found as "acknowledges".
    const stem = term.replace(/(?<=\w{5})(ed|ing)$/, '').replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
    // An abbreviation is in capitals, so that "CAP" is not found in "cap".
    return { term, meaning, pattern: new RegExp(`(?<!\\w)${stem}(e|es|ed|ing|s)?(?!\\w)`, term === term.toUpperCase() ? '' : 'i') };
}

/** Returns the words that a screen shows, without its settings. @param {import('./syllabus.js').Lesson} lesson @param {import('./syllabus.js').Screen} screen */
function textOf({ title, about, experiments, task, discuss }, { kind, index }) {
    const experiment = experiments[index];
    const labels = (/** @type {{ label?: string }[]} */ labelled) => labelled.map(({ label }) => label ?? '');
    const texts = {
        intro: [title, about],
        predict: [experiment.ask, ...experiment.choices.map(({ says }) => says)],
        result: [experiment.explain, ...labels(variantsOf(experiment)), ...labels(experiment.measures)],
        task: !task ? [] : [task.says, ...task.controls, ...task.goals.map(({ says }) => `seeds ${says}`), ...labels(task.measures)],
        discuss: [discuss],
        end: [],
    };
    return texts[kind].join('\n').replaceAll(/\{.+?\}/g, '');
}

/** Returns the terms of a screen that no earlier screen of the learner's route has. @param {Position} position */
export function newTerms(position) {
    const lessons = position.route?.lessons ?? LESSONS;
    const texts = lessons.slice(0, lessons.indexOf(position.lesson) + 1).flatMap((lesson) => {
        const screens = screensOf({ ...position, lesson });
        return screens.slice(0, lesson === position.lesson ? position.step + 1 : undefined).map((screen) => textOf(lesson, screen));
    });
    const terms = LESSONS.flatMap(({ words = {} }) => Object.entries(words)).map(withPattern);
    return terms.filter(({ pattern }) => texts.findIndex((text) => pattern.test(text)) === texts.length - 1);
}
