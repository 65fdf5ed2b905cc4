// The bundler of the playground takes imports and exports that a formatter has wrapped.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { bundle } from '../../src/playground/bundle.mjs';

const MODULES = {
    'words.js': "const open = '<script>';\nconst close = '</script>';\nexport {\n    close,\n    open,\n};\n",
    'index.js': "export {\n    close,\n    open,\n} from './words.js';\n",
    'main.js': "import {\n    close,\n    open,\n} from './index.js';\n\nglobalThis.result = open + close;\n",
};

const folder = mkdtempSync(join(tmpdir(), 'partita-bundle-'));
try {
    for (const [name, text] of Object.entries(MODULES)) {
        writeFileSync(join(folder, name), text);
    }

    for (const format of ['esm', 'iife']) {
        const script = bundle(join(folder, 'main.js'), format);
        assert.ok(!script.includes('</script'), script);

        const globals = {};
        runInNewContext(script, globals);
        assert.equal(globals.result, '<script></script>');
    }
} finally {
    rmSync(folder, { recursive: true });
}
