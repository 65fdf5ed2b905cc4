// @ts-check
// Places for a picture of calls: parts in layers from left to right, so that arrows lead onwards and cross seldom.

/**
 * What stands in a layer: a part, or the way of an arrow that passes through.
 * @typedef {object} Item
 * @property {string} id
 * @property {number} layer
 * @property {number} tall
 * @property {number} y its middle
 * @property {boolean} isWay
 *
 * An arrow and the items that it passes, its ends included. One that leads back has only these.
 * @typedef {{ id: string, from: string, to: string, way: Item[], isBack: boolean }} Arrow
 */

/** The room between two items of a layer. */
const ITEM_GAP = 18;

/** The height of an arrow's way. */
const WAY = 10;

/** How often the order and the places of a layer follow its neighbours. */
const SWEEPS = 12;

/**
 * @param {{ id: string, tall: number, isFirst: boolean }[]} parts
 * @param {{ id: string, from: string, to: string }[]} calls
 * @returns {{ items: Map<string, Item>, arrows: Arrow[], layers: Item[][] }}
 */
export function layered(parts, calls) {
    const back = backward(parts.map(({ id }) => id), calls);
    const onward = calls.filter(({ id }) => !back.has(id));
    const depth = depths(parts, onward);
    /** @type {Map<string, Item>} */
    const items = new Map(parts.map(({ id, tall }) => [id, { id, layer: depth.get(id) ?? 0, tall, y: 0, isWay: false }]));
    /** @type {Item[]} */
    const ways = [];
    const arrows = calls.map(({ id, from, to }) => {
        const [start, end] = [/** @type {Item} */ (items.get(from)), /** @type {Item} */ (items.get(to))];
        if (back.has(id)) return { id, from, to, way: [start, end], isBack: true };
        const between = Array.from({ length: Math.max(0, end.layer - start.layer - 1) }, (_, step) => ({ id: `${id}:${step}`, layer: start.layer + step + 1, tall: WAY, y: 0, isWay: true }));
        ways.push(...between);
        return { id, from, to, way: [start, ...between, end], isBack: false };
    });
    const all = [...items.values(), ...ways];
    const layers = Array.from({ length: Math.max(0, ...all.map(({ layer }) => layer)) + 1 }, (_, layer) => all.filter((item) => item.layer === layer));
    const pairs = arrows.filter(({ isBack }) => !isBack).flatMap(({ way }) => way.slice(1).map((item, place) => /** @type {[Item, Item]} */ ([way[place], item])));
    arrange(layers, pairs);
    return { items, arrows, layers };
}

/** The calls that close a circle. @param {string[]} ids @param {{ id: string, from: string, to: string }[]} calls */
function backward(ids, calls) {
    /** @type {Set<string>} */
    const back = new Set();
    /** @type {Map<string, 'open' | 'done'>} */
    const seen = new Map();
    const visit = (/** @type {string} */ part) => {
        seen.set(part, 'open');
        for (const { id, from, to } of calls) {
            if (from !== part) continue;
            if (seen.get(to) === 'open') back.add(id);
            else if (!seen.has(to)) visit(to);
        }
        seen.set(part, 'done');
    };
    for (const id of ids) if (!seen.has(id)) visit(id);
    return back;
}

/** The layer of each part: right of all that call it. @param {{ id: string, isFirst: boolean }[]} parts @param {{ from: string, to: string }[]} calls */
function depths(parts, calls) {
    const depth = new Map(parts.map(({ id, isFirst }) => [id, isFirst ? 0 : 1]));
    for (let changed = true; changed; ) {
        changed = false;
        for (const { from, to } of calls) {
            const least = (depth.get(from) ?? 0) + 1;
            if ((depth.get(to) ?? 0) >= least) continue;
            depth.set(to, least);
            changed = true;
        }
    }
    return depth;
}

/** Orders each layer after its neighbours, and places it near them. @param {Item[][]} layers @param {[Item, Item][]} pairs */
function arrange(layers, pairs) {
    /** @type {Map<Item, { before: Item[], after: Item[] }>} */
    const beside = new Map(layers.flat().map((item) => [item, { before: [], after: [] }]));
    for (const [from, to] of pairs) {
        beside.get(from)?.after.push(to);
        beside.get(to)?.before.push(from);
    }
    layers.forEach((layer) => spread(layer, layer.map((_, index) => index)));
    const mean = (/** @type {Item[]} */ others, /** @type {number} */ otherwise) => (others.length > 0 ? others.reduce((sum, { y }) => sum + y, 0) / others.length : otherwise);
    const crossings = () => layers.reduce((sum, _, layer) => sum + crossed(pairs.filter(([from]) => from.layer === layer)), 0);
    let best = { crossings: Infinity, orders: layers.map((layer) => [...layer]) };
    for (let sweep = 0; sweep < SWEEPS; sweep++) {
        const isOnward = sweep % 2 === 0;
        for (const layer of isOnward ? layers : layers.toReversed()) {
            const wanted = new Map(layer.map((item) => [item, mean((isOnward ? beside.get(item)?.before : beside.get(item)?.after) ?? [], item.y)]));
            layer.sort((a, b) => (wanted.get(a) ?? 0) - (wanted.get(b) ?? 0));
            spread(layer, layer.map((item) => wanted.get(item) ?? 0));
        }
        const found = crossings();
        if (found < best.crossings) best = { crossings: found, orders: layers.map((layer) => [...layer]) };
    }
    layers.forEach((layer, index) => layer.splice(0, layer.length, ...best.orders[index]));
    for (let sweep = 0; sweep < SWEEPS; sweep++) {
        for (const layer of sweep % 2 === 0 ? layers.toReversed() : layers) {
            spread(layer, layer.map((item) => {
                const { before = [], after = [] } = beside.get(item) ?? {};
                return mean([...before, ...after], item.y);
            }));
        }
    }
}

/** @param {[Item, Item][]} pairs of two layers */
function crossed(pairs) {
    let count = 0;
    for (const [a, b] of pairs) for (const [c, d] of pairs) if ((a.y - c.y) * (b.y - d.y) < 0) count++;
    return count / 2;
}

/** Places the items of a layer as near as possible to where they want to be, in their order and apart. @param {Item[]} layer @param {number[]} wanted */
function spread(layer, wanted) {
    // Without its distance from the first, each item wants a place for the whole row: neighbours that disagree share the mean.
    let top = 0;
    const offsets = layer.map((item, index) => {
        if (index > 0) top += (layer[index - 1].tall + item.tall) / 2 + ITEM_GAP;
        return top;
    });
    /** @type {{ sum: number, count: number }[]} */
    const blocks = [];
    wanted.forEach((y, index) => {
        blocks.push({ sum: y - offsets[index], count: 1 });
        while (blocks.length > 1) {
            const [a, b] = blocks.slice(-2);
            if (a.sum / a.count <= b.sum / b.count) break;
            blocks.splice(-2, 2, { sum: a.sum + b.sum, count: a.count + b.count });
        }
    });
    let index = 0;
    for (const { sum, count } of blocks) for (let i = 0; i < count; i++, index++) layer[index].y = sum / count + offsets[index];
}
