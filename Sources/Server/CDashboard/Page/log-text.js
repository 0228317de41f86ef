// Turns a log line into text that is safe to show. Colours are kept, and every other escape sequence is dropped.
import { SEQUENCE } from "./escapes.js";
import { visible } from "./record-cells.js";

/** @typedef {{text: string, colour: number | null, isBold: boolean, isMatch?: boolean}} Run */

/** A line changes its colour at most so often, and has at most so many highlighted matches. */
const RUNS_MAX = 100;
const SPECIAL = /[^\P{Cc}\t]|\p{Bidi_Control}/u;

/** @param {{colour: number | null, isBold: boolean}} style @param {string} parameters Those of the command "m". */
function restyle(style, parameters) {
  const rest = parameters.split(";");
  while (rest.length > 0) {
    const [code, ...parts] = rest.splice(0, 1)[0].split(":").map(Number);
    // A colour follows after colons, or as further parameters. Only the theme's 16 are shown.
    if ([38, 48, 58].includes(code) && !parts.length) parts.push(...rest.splice(0, +rest[0] === 2 ? 4 : 2).map(Number));
    if (code === 0 || code === 1 || code === 22) style.isBold = code === 1;
    if (code === 0 || code === 38 || code === 39) style.colour = parts[0] === 5 && parts[1] < 16 ? parts[1] : null;
    if (code >= 30 && code <= 37) style.colour = code - 30;
    if (code >= 90 && code <= 97) style.colour = code - 82;
  }
}

/**
 * A line cannot hide text: backgrounds and concealment are ignored, and control characters become visible symbols.
 * @param {string} raw
 * @returns {Run[]}
 */
export function runsOf(raw) {
  if (!SPECIAL.test(raw)) return [{ text: raw, colour: null, isBold: false }];
  /** @type {Run[]} */
  const runs = [];
  const style = { colour: null, isBold: false };
  // A title or a link is discarded up to its terminator. Without one, the rest of the line would vanish.
  raw.replace(/\x1b(?=[\]PX^_][^\x07\x1b]*$)/, "\u241b").split(SEQUENCE).forEach((part, index) => {
    if (index % 2 === 1) return /^.\[[\d:;]*m$/.test(part) && restyle(style, part.slice(2, -1));
    const text = part.replace(new RegExp(SPECIAL, "gu"), visible);
    const last = runs.at(-1);
    const isSame = last?.colour === style.colour && last?.isBold === style.isBold;
    if (last && (isSame || runs.length >= RUNS_MAX)) last.text += text;
    else if (text) runs.push({ text, ...style });
  });
  return runs;
}

/** @param {string} query @returns {RegExp | null} Matches the query literally, in either case. */
export function searchPattern(query) {
  return query ? new RegExp(query.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "gi") : null;
}

/**
 * Splits runs at the edges of the pattern's matches, which may cross from one colour into the next.
 * @param {Run[]} runs
 * @param {RegExp | null} pattern
 * @returns {Run[]}
 */
export function highlight(runs, pattern) {
  if (!pattern) return runs;
  const matches = [...runs.map((run) => run.text).join("").matchAll(pattern)].slice(0, RUNS_MAX);
  const edges = matches.flatMap((match) => [match.index, match.index + match[0].length]);
  const pieces = [];
  let [position, passed] = [0, 0];
  for (const run of runs) {
    for (let rest = run.text; rest; ) {
      while (edges[passed] <= position) passed++;
      const text = rest.slice(0, (edges[passed] ?? Infinity) - position);
      pieces.push({ ...run, text, isMatch: passed % 2 === 1 });
      position += text.length;
      rest = rest.slice(text.length);
    }
  }
  return pieces;
}
