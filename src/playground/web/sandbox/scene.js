// @ts-check
// The drawing of one turn in the sandbox: Alice and Bob, the replicas between them, the wall, and the messages.

import { brickWall, GLYPHS, moved, textWidth } from '../../../report/page/web/picture/marks.js';
import { svg } from '../../../report/page/web/plot.js';
import { resultWords } from './words.js';

/**
 * @typedef {import('./turns.js').Turn} Turn
 * @typedef {{ x: number, y: number }} Spot
 * @typedef {{ width: number, height: number, radius: number, replicas: Spot[], wall: number, Alice: Spot, Bob: Spot }} Layout
 */

/** The people stand beside the replicas, or on a narrow screen above them. */
const WIDE = { width: 860, height: 190, margin: 170, row: 100, people: { x: 70, y: 100 } };
const NARROW = { width: 360, height: 232, margin: 0, row: 152, people: { x: 56, y: 58 } };

/** At this scale the smallest words of the drawing have 11 pixels. */
const LEAST_SCALE = 0.85;

/** The room for the wall between two replicas. */
const WALL_GAP = 24;

/** @param {number} count @param {number} withBob @param {boolean} isNarrow @returns {Layout} */
function layoutOf(count, withBob, isNarrow) {
    const { width, height, margin, row, people } = isNarrow ? NARROW : WIDE;
    const pitch = (width - 2 * margin - WALL_GAP) / count;
    const withAlice = count - withBob;
    const replicas = Array.from({ length: count }, (_, node) => ({
        x: margin + (node + 0.5) * pitch + (node < withAlice ? 0 : WALL_GAP),
        y: row,
    }));

    const inset = Math.min(people.x, replicas[0].x);
    const wall = margin + withAlice * pitch + WALL_GAP / 2;
    return {
        width,
        height,
        radius: isNarrow ? 28 : 36,
        replicas,
        wall,
        Alice: { ...people, x: inset },
        Bob: { ...people, x: width - inset },
    };
}

/** @param {'Alice' | 'Bob'} name @param {Layout} layout @param {Turn} turn */
function person(name, layout, turn) {
    const spot = layout[name];
    const figure = svg(
        'g',
        { class: 'sandbox-person', transform: moved(spot) },
        svg('circle', { cy: -12, r: 12 }),
        svg('path', { d: 'M-21 24a21 21 0 0 1 42 0z' }),
        svg('text', { y: 42 }, name),
    );
    if (turn.request?.person !== name) return figure;

    const words = resultWords(turn, turn.request);
    const width = textWidth(words, 15) + 18;
    // The result moves inwards if it would leave the drawing.
    const x = Math.max(width / 2, Math.min(spot.x, layout.width - width / 2)) - spot.x;
    const ground = svg('rect', { x: x - width / 2, y: -56, width, height: 27, rx: 13 });
    figure.append(
        svg('g', { class: 'sandbox-result', 'data-ends': turn.ends }, ground, svg('text', { x, y: -37 }, words)),
    );
    return figure;
}

/** Draws a replica with its copy, and says whether it took part in the last write and in a read. @param {number} node @param {Layout} layout @param {Turn} turn */
function replica(node, { replicas, radius }, { values, request, lastWrite, ends }) {
    const write = request?.isWrite && ends === 'ok' ? request : lastWrite;
    const value = values[node] === 'nothing' ? '–' : values[node];
    const roles = [];
    if (write?.quorum.includes(node)) roles.push(replicas.length > 3 ? 'confirmed' : `confirmed ${write.value}`);
    if (request && !request.isWrite && request.quorum.includes(node)) roles.push('answered');

    return svg(
        'g',
        { class: `sandbox-replica${value === write?.value ? ' is-latest' : ''}`, transform: moved(replicas[node]) },
        svg('circle', { r: radius }),
        svg(
            'text',
            { class: 'sandbox-value', dy: '0.35em', 'font-size': radius * Math.min(0.8, 2.9 / value.length) },
            value,
        ),
        svg('text', { class: 'sandbox-name', y: radius + 16 }, `store-${node}`),
        ...roles.map((role, line) => svg('text', { class: 'sandbox-role', y: radius + 32 + 15 * line }, role)),
    );
}

/** Draws an arrow that arches upwards by `rise`, and ends in a head or a cross. @param {Spot} from @param {Spot} to @param {number} rise @param {'request' | 'copy' | 'stopped'} kind */
function arrow(from, to, rise, kind) {
    const bend = { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 - rise };
    const angle = (Math.atan2(to.y - bend.y, to.x - bend.x) * 180) / Math.PI;
    const tip =
        kind === 'stopped'
            ? { d: GLYPHS.failed, transform: `${moved(to)} scale(1.5)` }
            : { d: 'M-8 -6L0 0L-8 6', transform: `${moved(to)} rotate(${angle})` };
    const shaft = svg('path', { d: `M${from.x} ${from.y}Q${bend.x} ${bend.y} ${to.x} ${to.y}`, pathLength: 1 });
    return svg('g', { class: `sandbox-message is-${kind}` }, shaft, svg('path', tip));
}

/** @param {Layout} layout @param {import('./turns.js').Request} request */
function messages(layout, { person: name, server, reached, hitsWall }) {
    if (server === null) return [];
    const { replicas, radius, wall } = layout;
    const inwards = name === 'Alice' ? 1 : -1;
    const topOf = (/** @type {number} */ node, shift = 0) => ({
        x: replicas[node].x + shift,
        y: replicas[node].y - radius - 4,
    });

    // The request goes straight to the nearest replica, and over the others to a leader further away.
    const home = layout[name];
    const isNearest = server === (name === 'Alice' ? 0 : replicas.length - 1);
    const isAbove = home.y < replicas[server].y;
    const start = isAbove ? { x: home.x, y: home.y + 47 } : { x: home.x + 32 * inwards, y: home.y };
    const end = isNearest && !isAbove ? { x: replicas[server].x - (radius + 6) * inwards, y: home.y } : topOf(server);
    const arrows = [arrow(start, end, isNearest || isAbove ? 0 : 90, 'request')];

    for (const peer of reached) {
        const shift = 12 * Math.sign(peer - server);
        arrows.push(
            arrow(topOf(server, shift), topOf(peer, -shift), Math.min(90, 30 * Math.abs(peer - server)), 'copy'),
        );
    }
    if (hitsWall) {
        const stop = { x: wall - 19 * inwards, y: topOf(server).y - 26 };
        arrows.push(
            arrow(topOf(server, 12 * inwards), stop, 14 + Math.abs(stop.x - replicas[server].x) / 8, 'stopped'),
        );
    }
    return arrows;
}

/** @param {Turn} turn @param {number} replicasWithBob @param {boolean} isNarrow */
export function scene(turn, replicasWithBob, isNarrow) {
    const layout = layoutOf(turn.values.length, replicasWithBob, isNarrow);
    const { width, height, replicas, wall } = layout;
    const label = `The replicas hold ${turn.values.join(', ')}. The wall is ${turn.wall ? 'up' : 'down'}.`;

    return svg(
        'svg',
        {
            viewBox: `0 0 ${width} ${height}`,
            style: `min-height: ${Math.ceil(height * LEAST_SCALE)}px`,
            role: 'img',
            'aria-label': label,
            'data-turn': turn.action,
        },
        svg('path', {
            class: 'sandbox-link',
            d: `M${replicas[0].x} ${replicas[0].y}H${replicas[replicas.length - 1].x}`,
        }),
        turn.wall
            ? brickWall({ x: wall, y: height / 2, angle: 0 }, height - 8, 18)
            : svg('path', { class: 'sandbox-site', d: `M${wall} 6V${height - 6}` }),
        ...replicas.map((_, node) => replica(node, layout, turn)),
        ...(turn.request ? messages(layout, turn.request) : []),
        person('Alice', layout, turn),
        person('Bob', layout, turn),
    );
}
