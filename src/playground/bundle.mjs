// Joins the modules of the playground into scripts that can stand inside an HTML file.

import { buildSync } from 'esbuild';

/**
 * Returns one script with a module and all that it imports.
 * @param {string} file
 * @param {'esm' | 'iife'} format
 */
export function bundle(file, format) {
    const built = buildSync({
        entryPoints: [file],
        bundle: true,
        minify: true,
        format,
        target: 'es2022',
        write: false,
        charset: 'utf8',
    });

    // No text of a script may end its element.
    return built.outputFiles[0].text.replaceAll('</script', '<\\/script');
}
