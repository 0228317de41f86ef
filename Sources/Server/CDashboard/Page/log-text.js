// Turns a log line into text that is safe to show. Colours are kept, and every other escape sequence is dropped.
import { TerminalParser } from "./terminal-parser.js";
import { PLAIN, restyle } from "./terminal-style.js";

/** @typedef {{text: string, colour: number | null, isBold: boolean, isMatch?: boolean}} Run */

/** A line changes its colour at most so often, and has at most so many highlighted matches. */
const RUNS_MAX = 100;
const SPECIAL = /[^\P{Cc}\t]|\p{Bidi_Control}/u;

/**
 * A line cannot hide text: backgrounds and concealment are ignored, and control characters become visible symbols.
 * @param {string} raw
 * @returns {Run[]}
 */
export function runsOf(raw) {
  if (!SPECIAL.test(raw)) return [{ text: raw, colour: null, isBold: false }];
  /** @type {Run[]} */
  const runs = [];
  let style = PLAIN;
  /** @param {string} text */
  const add = (text) => {
    const colour = typeof style.foreground === "number" ? style.foreground : null;
    const last = runs.at(-1);
    if (last && (runs.length >= RUNS_MAX || (last.colour === colour && last.isBold === style.bold))) last.text += text;
    else runs.push({ text, colour, isBold: style.bold });
  };
  const parser = new TerminalParser({
    print: (character) => add(SPECIAL.test(character) ? "\ufffd" : character),
    control: (code) => add(code === 0x09 ? "\t" : String.fromCharCode(0x2400 + code)),
    escape: () => {},
    command: (name, parameters) => {
      if (name === "m") style = restyle(style, parameters);
    },
  });
  // The parser discards a title or a link up to its terminator. Without one, the rest of the line would vanish.
  parser.write(raw.replace(/\x1b(?=[\]PX^_][^\x07\x1b]*$)/, "\u241b"));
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
