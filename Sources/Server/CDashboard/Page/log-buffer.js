// The newest lines of a service, in the order of their times.
import { runsOf } from "./log-text.js";

/**
 * @typedef {import("./log-decoder.js").LogRecord} LogRecord
 * @typedef {LogRecord & {text: string}} LogLine The text is without escape sequences.
 */

export const LINES_MAX = 10000;
export const CHARACTERS_MAX = 4_000_000;

export class LogBuffer {
  /** @type {LogLine[]} Oldest first. */
  lines = [];
  /** Whether lines were discarded to stay within the limits. */
  isFull = false;
  #characters = 0;

  /** @param {LogRecord[]} records Each task's lines arrive in order, but the tasks do not wait for each other. */
  add(records) {
    let isSorted = true;
    for (const record of records) {
      isSorted &&= (this.lines.at(-1)?.time ?? "") <= record.time;
      this.lines.push({ ...record, text: runsOf(record.raw).map((run) => run.text).join("") });
      this.#characters += record.raw.length;
    }
    if (!isSorted) this.lines.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0));
    let excess = 0;
    while (this.lines.length - excess > LINES_MAX || this.#characters > CHARACTERS_MAX) {
      this.#characters -= this.lines[excess++].raw.length;
    }
    this.lines.splice(0, excess);
    this.isFull ||= excess > 0;
  }

  /**
   * @param {{pattern?: RegExp | null, node?: string, errorsOnly?: boolean}} filter
   * @returns {LogLine[]}
   */
  select({ pattern, node, errorsOnly }) {
    return this.lines.filter(
      (line) =>
        (!node || line.node === node) && (!errorsOnly || line.isError) && (!pattern || line.text.search(pattern) >= 0),
    );
  }
}
