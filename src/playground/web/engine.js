// @ts-check
// The page's handle on the engine. The engine works in a worker, so the page never waits, and a run can be stopped.

/** The memory of a module never shrinks: above this many bytes, the next request gets a fresh one. */
const MOST_MEMORY = 400 << 20;

/** The error of a request that was stopped, or replaced by another. */
export class Stopped extends Error {}

/** The error of a request whose module has panicked or run out of memory. Its message is for the reader. */
export class Trapped extends Error {
    /** @param {{ trap: string, panic: { says: string, refutes: boolean } | null }} end the browser's error, and the panic if there was one */
    constructor({ trap, panic }) {
        if (!panic) super(`No verdict: the engine has stopped, probably without memory. Try a shorter run, or the command line. (${trap})`);
        else if (panic.refutes) super(`Refuted: the code of a node ${panic.says}`);
        else super(`No verdict: this is a defect of Partita. It ${panic.says}`);
    }

    toString() {
        return this.message;
    }
}

export class Engine {
    /**
     * @param {Promise<WebAssembly.Module>} module
     * @param {string} code the address of the worker's script
     */
    constructor(module, code) {
        this.module = module;
        this.code = code;
        /** @type {Promise<Worker> | null} */
        this.worker = this.started();
        /** @type {((error: Error) => void) | null} */
        this.refuse = null;
        /** A request that was started before it was asked. @type {{ text: string, reply: Promise<any> } | null} */
        this.expected = null;
    }

    /**
     * @param {Promise<WebAssembly.Module>} module
     * @param {string} code the worker's script
     */
    static of(module, code) {
        return new Engine(module, URL.createObjectURL(new Blob([code], { type: 'text/javascript' })));
    }

    /** Another engine, which works beside this one. */
    twin() {
        return new Engine(this.module, this.code);
    }

    /** Returns another engine, which starts when it is first asked. Its requests wait for each other, so none is stopped. */
    queue() {
        /** @type {Engine | undefined} */
        let engine;
        /** @type {Promise<unknown>} */
        let last = Promise.resolve();

        const ask = (/** @type {object} */ request) => {
            const reply = last.then(() => (engine ??= this.twin()).ask(request));
            last = reply.catch(() => {});
            return reply;
        };
        return { ask };
    }

    async started() {
        const worker = new Worker(this.code);
        worker.postMessage({ module: await this.module });
        return worker;
    }

    /** Starts a request that is likely to be the next. @param {object} request */
    expect(request) {
        const reply = this.ask(request);
        // Its failure matters only if it is asked.
        reply.catch(() => {});
        this.expected = { text: JSON.stringify(request), reply };
    }

    /**
     * Answers a request; one that is still open is stopped.
     * @param {object} request
     * @param {(progress: any) => void} [tell]
     * @returns {Promise<any>}
     */
    async ask(request, tell) {
        const [text, expected] = [JSON.stringify(request), this.expected];
        this.expected = null;
        if (expected?.text === text) return expected.reply;
        this.stop();
        const asked = (this.worker ??= this.started());
        return new Promise((resolve, reject) => {
            this.refuse = reject;
            asked.then((worker) => {
                if (this.refuse !== reject) return;
                worker.onmessage = ({ data }) => {
                    if (data.progress) return tell?.(JSON.parse(data.progress));
                    this.refuse = null;
                    if (data.trap || data.memory > MOST_MEMORY) this.end();
                    if (data.trap) reject(new Trapped(data));
                    else resolve(JSON.parse(data.reply));
                };
                worker.postMessage({ request: text });
            }, reject);
        });
    }

    /** Stops the open request. */
    stop() {
        this.expected = null;
        if (!this.refuse) return;
        this.refuse(new Stopped());
        this.refuse = null;
        this.end();
    }

    end() {
        this.worker?.then((worker) => worker.terminate());
        this.worker = null;
    }
}
