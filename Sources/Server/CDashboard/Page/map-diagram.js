// Draws the map's services and links as SVG.
import { h } from "./dom.js";
import { count } from "./format.js";
import { activityOf } from "./map-graph.js";
import { BOX, curveThrough } from "./map-layout.js";
import { serviceState } from "./model.js";
import { store } from "./store.js";

/**
 * @typedef {import("./map-graph.js").End} End
 * @typedef {import("./map-graph.js").MapLink} MapLink
 * @typedef {import("./map-layout.js").Point} Point
 * @typedef {object} Interaction
 * @property {string} selected The key of the service whose neighbours are shown.
 * @property {string} pointed The key of the box under the pointer or with the focus.
 * @property {(end: End) => void} onSelect
 * @property {(key: string) => void} onPoint
 */

export const MARGIN = 24;
const TITLE_MAX = 16;
const NOTE_MAX = 21;
/** With more links, only those of the box under the pointer show their ports. */
const LABELLED_LINKS_MAX = 16;
const ARROW = 7;

/** @param {string} text @param {number} most @returns {string} Cut in the middle, since names differ at their ends. */
function shorten(text, most) {
  return text.length <= most ? text : `${text.slice(0, 6)}…${text.slice(7 - most)}`;
}

/** @param {End} end @returns {{title: string, note: string, tone?: string}} What the box shows. */
function summaryOf({ name, note, service, stack }) {
  const isTroubled = (/** @type {{tone: string}} */ { tone }) => tone === "bad" || tone === "warn";
  if (stack) {
    const states = [...store.services.values()].filter((each) => each.Stack === stack).map(serviceState);
    const troubled = states.filter(isTroubled).length;
    const size = count(states.length, "service");
    return { title: name, note: troubled ? `${troubled} of ${states.length} unhealthy` : `stack of ${size}`,
      tone: troubled ? "warn" : "ok" };
  }
  if (!service) return { title: name, note };
  const state = serviceState(service);
  const hasPrefix = service.Stack && name.startsWith(`${service.Stack}_`);
  const size = isTroubled(state) ? state.label : `${service.Running}/${service.Desired}`;
  if (!hasPrefix) return { title: name, note: isTroubled(state) ? state.label : note, tone: state.tone };
  return { title: name.slice(service.Stack.length + 1), note: `${service.Stack} · ${size}`, tone: state.tone };
}

/** @param {End} end @param {Point} corner @param {boolean} isDimmed @param {Interaction} interaction */
function box(end, corner, isDimmed, { selected, onSelect, onPoint }) {
  const { key, name } = end;
  const { title, note, tone } = summaryOf(end);
  const onkeydown = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    onSelect(end);
  };
  const [enter, leave] = [() => onPoint(key), () => onPoint("")];
  const x = tone ? 26 : 14;
  return h("g.map-box", {
    key, "data-box": name, transform: `translate(${corner.x} ${corner.y})`,
    class: `${tone ?? "peers"}${isDimmed ? " dimmed" : ""}`,
    tabindex: 0, role: "button", "aria-pressed": key === selected, "aria-label": `${name}, ${note}`,
    onclick: () => onSelect(end), onkeydown,
    onpointerenter: enter, onpointerleave: leave, onfocus: enter, onblur: leave,
  },
  h("title", name),
  h("rect", { ...BOX, rx: 9 }),
  tone && h("circle", { cx: 15, cy: 18, r: 4 }),
  h("text.map-name", { x, y: 22 }, shorten(title, TITLE_MAX)),
  h("text.map-note", { x, y: 38 }, shorten(note, NOTE_MAX)));
}

/** @param {MapLink} link @param {Point[]} points @param {boolean} isDimmed @returns {Element} */
function arrow(link, points, isDimmed) {
  const tip = points[points.length - 1];
  const base = { x: tip.x - Math.sign(tip.x - points[0].x) * ARROW, y: tip.y };
  const width = activityOf(link) === "active" ? Math.min(3.5, 1.25 + Math.log10(link.recent) * 0.75) : 1.25;
  return h("g.map-link", { key: `${link.from} ${link.to}`, class: `${activityOf(link)}${isDimmed ? " dimmed" : ""}` },
    h("path", { d: curveThrough([...points.slice(0, -1), base]), "stroke-width": width.toFixed(2) }),
    h("polygon", { points: `${tip.x},${tip.y} ${base.x},${tip.y - 4} ${base.x},${tip.y + 4}` }));
}

/** @param {MapLink} link @param {Point[]} points @returns {Element} */
function portLabel(link, points) {
  const [before, tip] = points.slice(-2);
  const ports = [...new Set([...link.refusedPorts, ...link.ports])];
  const text = (ports[0] ?? "").replace("/tcp", "") + (ports.length > 1 ? ` +${ports.length - 1}` : "");
  const middle = { x: (before.x + tip.x) / 2, y: (before.y + tip.y) / 2 + 4 };
  return h("text.map-port", { key: `${link.from} ${link.to}`, class: activityOf(link), ...middle }, text);
}

/**
 * @param {MapLink[]} links
 * @param {import("./map-layout.js").Layout} layout Of these links.
 * @param {number} scale
 * @param {Interaction} interaction
 * @returns {Element}
 */
export function diagram(links, layout, scale, interaction) {
  const pointed = layout.boxes.has(interaction.pointed) ? interaction.pointed : "";
  const byEnds = new Map(links.map((link) => [`${link.from} ${link.to}`, link]));
  const paths = layout.paths.map(({ from, to, points }) => ({
    link: byEnds.get(`${from} ${to}`), points, isPointed: from === pointed || to === pointed,
  }));
  const near = new Set(paths.filter((path) => path.isPointed).flatMap(({ link }) => [link.from, link.to]));
  const ends = new Map(links.flatMap((link) => link.ends).map((end) => [end.key, end]));
  const labelled = paths.filter((path) => (pointed ? path.isPointed : paths.length <= LABELLED_LINKS_MAX));
  const [width, height] = [layout.width + 2 * MARGIN, layout.height + 2 * MARGIN];
  const size = { width: Math.floor(width * scale), height: Math.floor(height * scale) };
  return h("svg.map", { ...size, viewBox: `${-MARGIN} ${-MARGIN} ${width} ${height}`, role: "group" },
    h("g", paths.map(({ link, points, isPointed }) => arrow(link, points, !!pointed && !isPointed))),
    h("g", { "aria-hidden": true }, labelled.map(({ link, points }) => portLabel(link, points))),
    h("g", [...layout.boxes].map(([key, corner]) =>
      box(ends.get(key), corner, !!pointed && !near.has(key), interaction))));
}
