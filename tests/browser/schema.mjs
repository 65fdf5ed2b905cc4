// The schema as the playground gets it: the committed one, without the alternatives that refer to parameters.

import { readFileSync } from 'node:fs';

function withoutReference(_, value) {
    if (!value?.if?.$ref?.startsWith('#/$defs/parameter')) return value;
    const { if: reference, else: plain, ...annotations } = value;
    return { ...annotations, ...plain };
}

export const PLAIN_SCHEMA = JSON.parse(readFileSync(new URL('../../docs/scenario.schema.json', import.meta.url), 'utf8'), withoutReference);
