// Places the services of the map in columns, with callers to the left of the services that they call.
// The result depends only on the set of links, so the picture stays still while the traffic changes.

/**
 * @typedef {{from: string, to: string}} Link
 * @typedef {{x: number, y: number}} Point
 * @typedef {object} Layout
 * @property {Map<string, Point>} boxes The top left corner of each linked service.
 * @property {(Link & {points: Point[]})[]} paths From the caller's edge to the edge of the service that it calls.
 * @property {number} width
 * @property {number} height
 * @typedef {{key: string | null, column: number, y: number, left: Slot[], right: Slot[]}} Slot A service, or without
 *   a key a gap in a column through which a longer link passes. `y` is its middle.
 */

export const BOX = { width: 156, height: 50 };
const COLUMN_GAP = 72;
const ROW_GAP = 20;
const PASSAGE_HEIGHT = 16;
const GROUP_GAP = 40;
/** Between the ends of two links on one side of a box. */
const PORT_GAP = 13;
const SWEEPS = 4;

/** @param {string} a @param {string} b */
const compare = (a, b) => (a < b ? -1 : a > b ? 1 : 0);
/** @param {number[]} values */
const mean = (values) => values.reduce((sum, value) => sum + value, 0) / values.length;
/** @param {Slot} slot */
const heightOf = (slot) => (slot.key === null ? PASSAGE_HEIGHT : BOX.height + ROW_GAP);
/** @param {Link[]} links @returns {string[]} */
const keysOf = (links) => [...new Set(links.flatMap((link) => [link.from, link.to]))].sort(compare);

/** @param {Link[]} links @returns {Link[][]} The links of each group of connected services. */
function groupsOf(links) {
  const parents = new Map();
  /** @param {string} key @returns {string} */
  const rootOf = (key) => (parents.has(key) ? rootOf(parents.get(key)) : key);
  for (const link of links) {
    const [first, second] = [rootOf(link.from), rootOf(link.to)].sort(compare);
    if (first !== second) parents.set(second, first);
  }
  const roots = links.map((link) => rootOf(link.from));
  return [...new Set(roots)].sort(compare).map((root) => links.filter((_, index) => roots[index] === root));
}

/** @param {Link[]} links @returns {Map<string, number>} Each service's column. Links that close a cycle point left. */
function columnsOf(links) {
  const keys = keysOf(links);
  const called = new Set(links.map((link) => link.to));
  const seen = new Set();
  /** @type {string[]} */
  const order = [];
  /** @param {string} key */
  const visit = (key) => {
    if (seen.has(key)) return;
    seen.add(key);
    for (const link of links) if (link.from === key) visit(link.to);
    order.unshift(key);
  };
  [...keys.filter((key) => !called.has(key)), ...keys].forEach(visit);
  const columns = new Map();
  for (const key of order) {
    const callers = links.filter((link) => link.to === key && columns.has(link.from));
    columns.set(key, Math.max(-1, ...callers.map((link) => columns.get(link.from))) + 1);
  }
  // A service that nothing calls moves next to its first target, which shortens its links.
  for (const key of keys.filter((each) => !called.has(each))) {
    columns.set(key, Math.min(...links.filter((link) => link.from === key).map((link) => columns.get(link.to))) - 1);
  }
  return columns;
}

/**
 * Orders a column by its neighbours on one side, and moves each slot as near to them as the others allow.
 * @param {Slot[]} column
 * @param {"left" | "right"} side
 */
function align(column, side) {
  const opposite = side === "left" ? "right" : "left";
  for (const slot of column) if (slot[side].length > 0) slot.y = mean(slot[side].map((other) => other.y));
  // A slot without such neighbours goes beside the slots with which it shares one on the other side.
  for (const slot of column.filter((each) => each[side].length === 0)) {
    const siblings = slot[opposite].flatMap((other) => other[side]).filter((other) => other[side].length > 0);
    if (siblings.length > 0) slot.y = mean(siblings.map((other) => other.y));
  }
  column.sort((a, b) => a.y - b.y);
  /** @type {{slots: Slot[], top: number, height: number}[]} Runs of slots that touch. */
  const blocks = [];
  for (const slot of column) {
    let block = { slots: [slot], top: slot.y - heightOf(slot) / 2, height: heightOf(slot) };
    for (let above = blocks.at(-1); above && above.top + above.height > block.top; above = blocks.at(-1)) {
      const slots = [...above.slots, ...block.slots];
      const top = (above.top * above.slots.length + (block.top - above.height) * block.slots.length) / slots.length;
      block = { slots, top, height: above.height + block.height };
      blocks.pop();
    }
    blocks.push(block);
  }
  for (let { slots, top } of blocks) {
    for (const slot of slots) {
      slot.y = top + heightOf(slot) / 2;
      top += heightOf(slot);
    }
  }
}

/** @param {Link[]} links Of one connected group. @returns {Layout} */
function layOutGroup(links) {
  const numbers = columnsOf(links);
  /** @type {Slot[][]} */
  const columns = [];
  /** @param {string | null} key @param {number} column @returns {Slot} */
  const addSlot = (key, column) => {
    const slot = { key, column, y: 0, left: [], right: [] };
    (columns[column] ??= []).push(slot);
    return slot;
  };
  const services = new Map(keysOf(links).map((key) => [key, addSlot(key, numbers.get(key))]));
  const chains = links.map((link) => {
    const [first, last] = [services.get(link.from), services.get(link.to)].sort((a, b) => a.column - b.column);
    const chain = [first];
    for (let column = first.column + 1; column <= last.column; column++) {
      const slot = column === last.column ? last : addSlot(null, column);
      slot.left.push(chain.at(-1));
      chain.at(-1).right.push(slot);
      chain.push(slot);
    }
    return chain;
  });
  for (let sweep = 0; sweep < SWEEPS; sweep++) {
    for (const column of columns) align(column, "left");
    for (const column of columns.toReversed()) align(column, "right");
  }

  const slots = columns.flat();
  const top = slots.reduce((least, slot) => Math.min(least, slot.y - heightOf(slot) / 2), Infinity);
  for (const slot of slots) slot.y = Math.round(slot.y - top);
  /** @param {Slot} slot */
  const leftOf = (slot) => slot.column * (BOX.width + COLUMN_GAP);
  /**
   * The ends on one side of a box are spread in the order of their other ends.
   * @param {Slot[]} chain @param {number} index @param {"left" | "right"} side
   * @returns {Point}
   */
  const portOf = (chain, index, side) => {
    const [slot, step] = [chain[index], side === "left" ? -1 : 1];
    const x = leftOf(slot) + (side === "left" ? 0 : BOX.width);
    if (slot.key === null) return { x, y: slot.y };
    const otherEnd = (/** @type {Slot[]} */ each) => (side === "left" ? each.at(-2) : each[1]);
    const peers = chains.filter((each) => each.at(step > 0 ? 0 : -1) === slot);
    peers.sort((a, b) => otherEnd(a).y - otherEnd(b).y);
    const gap = Math.min(PORT_GAP, (BOX.height - PORT_GAP) / peers.length);
    return { x, y: slot.y + (peers.indexOf(chain) - (peers.length - 1) / 2) * gap };
  };
  const paths = chains.map((chain, number) => {
    const points = chain.slice(1).flatMap((_, at) => [portOf(chain, at, "right"), portOf(chain, at + 1, "left")]);
    return { ...links[number], points: chain[0].key === links[number].from ? points : points.reverse() };
  });
  return {
    boxes: new Map([...services].map(([key, slot]) => [key, { x: leftOf(slot), y: slot.y - BOX.height / 2 }])),
    paths,
    width: columns.length * (BOX.width + COLUMN_GAP) - COLUMN_GAP,
    height: slots.reduce((most, slot) => Math.max(most, slot.y + heightOf(slot) / 2), 0),
  };
}

/**
 * @param {Link[]} links At most one for each ordered pair. A service's link to itself gets no path.
 * @param {number} widthMax Groups are placed side by side up to this width.
 * @returns {Layout}
 */
export function layOut(links, widthMax) {
  const sorted = links.filter((link) => link.from !== link.to);
  sorted.sort((a, b) => compare(a.from, b.from) || compare(a.to, b.to));
  /** @type {Layout} */
  const all = { boxes: new Map(), paths: [], width: 0, height: 0 };
  const linked = new Set(keysOf(sorted));
  const lone = keysOf(links).filter((key) => !linked.has(key))
    .map((key) => ({ boxes: new Map([[key, { x: 0, y: 0 }]]), paths: [], ...BOX }));
  let [x, y] = [0, 0];
  for (const group of [...groupsOf(sorted).map(layOutGroup), ...lone]) {
    if (x > 0 && x + group.width > widthMax) [x, y] = [0, all.height + GROUP_GAP];
    /** @param {Point} point */
    const moved = (point) => ({ x: point.x + x, y: point.y + y });
    for (const [key, corner] of group.boxes) all.boxes.set(key, moved(corner));
    all.paths.push(...group.paths.map((path) => ({ ...path, points: path.points.map(moved) })));
    all.width = Math.max(all.width, x + group.width);
    all.height = Math.max(all.height, y + group.height);
    x += group.width + COLUMN_GAP;
  }
  return all;
}

/** @param {Point[]} points @returns {string} SVG path data that leaves and reaches each point horizontally. */
export function curveThrough(points) {
  const curves = points.slice(1).map(({ x, y }, index) => {
    const middle = (points[index].x + x) / 2;
    return `C${middle} ${points[index].y} ${middle} ${y} ${x} ${y}`;
  });
  return `M${points[0].x} ${points[0].y}${curves.join("")}`;
}
