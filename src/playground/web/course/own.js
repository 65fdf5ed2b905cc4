// @ts-check
// A course that was opened from a file. The address names the file, as in `?course=own.json`, and the tab keeps its content
// through a reload. So an address never shows the lessons of another course.

/** @typedef {typeof import('./syllabus.js').COURSE} CourseFile */

const PARAMETER = 'course';

const keyOf = (/** @type {string} */ name) => `partita.course.${name}`;

/** The courses of this visit, by the names of their files. @type {Map<string, CourseFile>} */
const opened = new Map();

/** The file that a link has asked for in vain, and the screen that the link names. */
let missing = { name: '', hash: '' };

/** Returns the name of the course file in the address, or null if it has none. */
export const courseName = () => new URLSearchParams(location.search).get(PARAMETER);

/** Keeps a course, and names it in a new entry of the browser's history. Returns the screen that a link to it has asked for, if any. @param {string} name @param {CourseFile} course */
export function keepCourse(name, course) {
    opened.set(name, course);
    try {
        sessionStorage.setItem(keyOf(name), JSON.stringify(course));
    } catch {
        // After a reload, the page asks for the file.
    }
    history.pushState(null, '', `?${new URLSearchParams({ [PARAMETER]: name })}`);

    const hash = missing.name === name ? missing.hash : '';
    missing = { name: '', hash: '' };
    return hash;
}

/** Returns the course that the address names, or null if it names none that this tab has opened. @returns {CourseFile | null} */
export function addressedCourse() {
    const name = courseName();
    if (name === null) return null;

    try {
        const stored = opened.has(name) ? null : sessionStorage.getItem(keyOf(name));
        if (stored) opened.set(name, JSON.parse(stored));
    } catch {
        // The browser stores nothing.
    }
    return opened.get(name) ?? null;
}

/** Takes a course that is missing out of the address, and returns the request for its file. @param {string} name */
export function askForCourse(name) {
    missing = { name, hash: location.hash };
    history.replaceState(null, '', location.pathname);
    return `This link belongs to the course file ${name}. Choose “Open a course file” to go on with it.`;
}
