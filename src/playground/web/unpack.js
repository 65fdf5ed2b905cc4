// @ts-check
// Unpacks the engine. It is compressed with Brotli, which makes it a third smaller than gzip does. Not every browser lets a script
// decompress that format, so the page contains a decoder.

import initializeDecoder, { decompress } from 'brotli-dec-wasm/web';

/**
 * @param {string} engine the engine's compressed module, in base64
 * @param {string} decoder the decoder's module, in base64
 * @returns {Promise<WebAssembly.Module>}
 */
export async function unpackEngine(engine, decoder) {
    await initializeDecoder({ module_or_path: decodeBase64(decoder) });

    const module = /** @type {BufferSource} */ (decompress(decodeBase64(engine)));
    return WebAssembly.compile(module);
}

/** @param {string} text */
function decodeBase64(text) {
    const characters = atob(text);
    const bytes = new Uint8Array(characters.length);
    for (let index = 0; index < characters.length; index++) {
        bytes[index] = characters.charCodeAt(index);
    }
    return bytes;
}
