// @ts-check
// The engine in a thread of its own: it gets the compiled module first, then one request after the other.

/** @typedef {{ memory: WebAssembly.Memory, reserve: (length: number) => number, answer: () => number, length: () => number }} Exports */

/** @type {Promise<Exports> | undefined} */
let engine;
/** The place and message of the panic that ended the module, and whether it refutes the run. @type {{ says: string, refutes: boolean } | null} */
let panic = null;

/** @param {WebAssembly.Module} module */
async function start(module) {
    /** @type {WebAssembly.Memory} */
    let memory;
    const text = (/** @type {number} */ at, /** @type {number} */ length) => new TextDecoder().decode(new Uint8Array(memory.buffer, at >>> 0, length));
    const env = {
        tell: (/** @type {number} */ at, /** @type {number} */ length) => postMessage({ progress: text(at, length) }),
        panicked: (/** @type {number} */ at, /** @type {number} */ length, /** @type {number} */ refutes) => (panic = { says: text(at, length), refutes: refutes === 1 }),
    };
    const exports = /** @type {any} */ ((await WebAssembly.instantiate(module, { env })).exports);
    memory = exports.memory;
    return exports;
}

/** @param {Exports} engine @param {string} request */
function ask({ memory, reserve, answer, length }, request) {
    const bytes = new TextEncoder().encode(request);
    // The memory may have grown, and its buffer with it, after each call.
    const room = reserve(bytes.length) >>> 0;
    new Uint8Array(memory.buffer, room, bytes.length).set(bytes);
    const at = answer() >>> 0;
    return new TextDecoder().decode(new Uint8Array(memory.buffer, at, length()));
}

addEventListener('message', async ({ data }) => {
    if (data.module) {
        engine = start(data.module);
        return;
    }
    try {
        const exports = await /** @type {Promise<Exports>} */ (engine);
        const reply = ask(exports, data.request);
        postMessage({ reply, memory: exports.memory.buffer.byteLength });
    } catch (error) {
        postMessage({ trap: String(error), panic });
    }
});
