// @ts-check
// A scenario and its seed in the address of the page: a link is the run.

/**
 * What a link holds: a scenario with its name and seed, and its text unless it is that of the bundled one. `before` is shown
 * beside it, with the `story` of a failure. `lesson` is the address of the lesson screen that led here.
 * @typedef {{ name: string, seed: string | null, text: string | null, before?: Linked, story?: string[], lesson?: string }} Linked
 */

/** The parameters of an address that belong to the course. */
export const LESSON_PARAMETER = /^(lesson|route|half|part|steps|picks|try)=/;

/** Returns `#play=NAME~SEED~TEXT`, with three more fields in a comparison, and then those of a story. @param {Linked} held */
export async function addressOf(held) {
    const fields = async (/** @type {Linked} */ { name, seed, text }) => [encodeURIComponent(name).replaceAll('%2F', '/').replaceAll('~', '%7E'), seed ?? '', text === null ? '' : await packedText(text)];
    const all = [...(await fields(held)), ...(held.before ? await fields(held.before) : []), ...(await Promise.all((held.story ?? []).map(packedText)))];
    return `#play=${all.join('~').replace(/~+$/, '')}${held.lesson ? `&${held.lesson}` : ''}`;
}

/** Whether a text is a seed: a number of 64 bits. @param {string} text */
export function isSeed(text) {
    return /^\d{1,20}$/.test(text) && BigInt(text) < 1n << 64n;
}

/** What an address says, or null if it names no scenario, or is damaged. @param {string} hash @returns {Promise<Linked | null>} */
export async function heldBy(hash) {
    const [, said] = /[#&]play=([^&]*)/.exec(hash) ?? [];
    if (!said) return null;
    const fields = said.split('~');
    const side = async (/** @type {string[]} */ [name, seed = '', packed]) => ({ name: decodeURIComponent(name), seed: isSeed(seed) ? seed : null, text: packed ? await unpackedText(packed) : null });
    const lesson = hash.slice(1).split('&').filter((part) => LESSON_PARAMETER.test(part)).join('&');
    try {
        const story = await Promise.all(fields.slice(6).map(unpackedText));
        return { ...(await side(fields)), before: fields[3] ? await side(fields.slice(3)) : undefined, story, lesson };
    } catch {
        return null;
    }
}

/** @param {string} text */
export async function packedText(text) {
    const bytes = new Uint8Array(await through(new Blob([text]), new CompressionStream('deflate-raw')));
    let characters = '';
    for (const byte of bytes) characters += String.fromCharCode(byte);
    return btoa(characters).replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '');
}

/** @param {string} packed */
export async function unpackedText(packed) {
    const characters = atob(packed.replaceAll('-', '+').replaceAll('_', '/'));
    const bytes = Uint8Array.from(characters, (character) => character.charCodeAt(0));
    return new TextDecoder().decode(await through(new Blob([bytes]), new DecompressionStream('deflate-raw')));
}

/** @param {Blob} blob @param {GenericTransformStream} stream */
function through(blob, stream) {
    return new Response(blob.stream().pipeThrough(/** @type {any} */ (stream))).arrayBuffer();
}

/** Offers a text as a file to save. @param {string} name @param {string} text @param {string} type */
export function download(name, text, type) {
    const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(new Blob([text], { type })), download: name });
    link.click();
    URL.revokeObjectURL(link.href);
}
