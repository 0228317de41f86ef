// The difference between two texts, line by line.
import { sizeOf, toText } from "./content.js";
import { h } from "./dom.js";
import { bytes, count } from "./format.js";

/** @typedef {[" " | "-" | "+", string]} Line */

const contextLines = 2;
const shownLinesMax = 2000;
/** Above this many pairs of lines, everything between the first and the last change counts as replaced. */
const pairsMax = 4e6;

/** Keeps a longest common subsequence. @param {string[]} a @param {string[]} b @returns {Line[]} */
function align(a, b) {
  const width = b.length + 1;
  const common = new Uint16Array(a.length * b.length > pairsMax ? 0 : (a.length + 1) * width);
  const at = (/** @type {number} */ i, /** @type {number} */ j) => common[i * width + j] ?? 0;
  for (let i = a.length - 1; common.length && i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      common[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  const lines = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    const sign = a[i] === b[j] ? " " : j === b.length || (i < a.length && at(i + 1, j) >= at(i, j + 1)) ? "-" : "+";
    lines.push([sign, sign === "+" ? b[j] : a[i]]);
    if (sign !== "+") i++;
    if (sign !== "-") j++;
  }
  return lines;
}

/** @param {string} before @param {string} after @returns {Line[]} */
export function diffLines(before, after) {
  const [a, b] = [before, after].map((text) => (text ? text.split("\n") : []));
  const shorter = Math.min(a.length, b.length);
  let [head, tail] = [0, 0];
  while (head < shorter && a[head] === b[head]) head++;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const same = (/** @type {string[]} */ lines) => lines.map((line) => [" ", line]);
  const middle = align(a.slice(head, a.length - tail), b.slice(head, b.length - tail));
  return [...same(a.slice(0, head)), ...middle, ...same(a.slice(a.length - tail))];
}

/** @param {string} title @param {string} before In base 64. @param {string} after @returns {HTMLElement} */
export function contentDiff(title, before, after) {
  const frame = (/** @type {any[]} */ ...rows) => h("figure.text-diff.mono", h("figcaption", title), rows);
  const [a, b] = [toText(before), toText(after)];
  if (a === undefined || b === undefined) {
    return frame(h("div.muted", `Binary or long content: ${bytes(sizeOf(before))} become ${bytes(sizeOf(after))}.`));
  }
  const lines = diffLines(a, b);
  const isNear = (/** @type {number} */ i) =>
    lines.slice(Math.max(0, i - contextLines), i + contextLines + 1).some(([sign]) => sign !== " ");
  const near = [...lines.keys()].filter(isNear);
  const tags = { " ": "div", "-": "del.bad", "+": "ins.ok" };
  return frame(
    a && b && a.includes("\r\n") !== b.includes("\r\n") && h("div.muted", "The line ends differ: CRLF and LF."),
    near.slice(0, shownLinesMax).map((i, place) =>
      [i - 1 > (near[place - 1] ?? -1) && h("div.muted", "…"), h(tags[lines[i][0]], lines[i][1])]),
    near.length > shownLinesMax && h("div.muted", `Not shown: ${count(near.length - shownLinesMax, "more line")}`));
}
