// The scrolling list of log lines. It follows the newest line, and stays still while the user has scrolled up.
import { button } from "./components.js";
import { h, patch } from "./dom.js";
import { clock, count, dateTime, shortID } from "./format.js";
import { highlight, runsOf } from "./log-text.js";
import { links, nodeName, taskName } from "./model.js";
import { store } from "./store.js";

/** @typedef {import("./log-buffer.js").LogLine} LogLine */

/** So many rows are shown at first, and so many are added on request. */
const PAGE_ROWS = 500;
/** Within this distance from the end, the list counts as scrolled to the end. */
const END_PIXELS = 24;
const SERIES = 6;

/** @param {import("./log-text.js").Run} run @returns {import("./dom.js").Child} */
function runElement({ text, colour, isBold, isMatch }) {
  if (isMatch) return h("mark", text);
  if (colour === null && !isBold) return text;
  // Black and white would vanish in one of the themes.
  const isReadable = colour !== null && colour % 8 !== 0 && colour % 8 !== 7;
  return h("span", { class: isBold && "ansi-bold", style: isReadable ? { color: `var(--ansi-${colour})` } : {} }, text);
}

/** @param {LogLine} line @param {RegExp | null} pattern @param {number} key @returns {HTMLElement} */
function rowElement(line, pattern, key) {
  const task = store.tasks.get(line.task);
  const number = task?.Slot ? task.Slot - 1 : [...line.node].reduce((sum, each) => sum + each.charCodeAt(0), 0);
  const name = task ? taskName(task) : line.taskName ?? shortID(line.task);
  const style = { color: `var(--series-${(number % SERIES) + 1})` };
  return h("div.log-line", { key, class: line.isError && "stderr" },
    h("time", { title: dateTime(line.time) }, clock(line.time)),
    // The filter leads to the same tasks, so the keyboard need not stop at every line.
    h("a.log-task",
      { href: task && links.task(line.task), title: `${name}, task ${line.task}`, tabindex: -1, style }, name),
    h("span.log-node", nodeName(line.node)),
    h("span.log-text", highlight(runsOf(line.raw), pattern).map(runElement),
      line.isCut && h("span.muted", " [cut at 16 KiB]")));
}

export class LogList {
  isPaused = false;
  #earlier = button("", { kind: "quiet", small: true, hidden: true, onclick: () => this.#showEarlier() });
  #list = h("div");
  /** @type {HTMLElement} */
  element = h("div.log-list", { tabindex: 0, role: "log", "aria-live": "off", "aria-label": "Log lines" },
    this.#earlier, this.#list);
  /** @type {LogLine[]} The lines as they were when the list was last drawn. */
  #lines = [];
  /** @type {RegExp | null} */
  #pattern = null;
  /** @type {Map<LogLine, HTMLElement>} */
  #rows = new Map();
  #rowsMax = PAGE_ROWS;
  #lastKey = 0;
  /** Where the list itself last scrolled to. Only the user moves it upwards from there. */
  #endPosition = 0;

  /** @param {() => void} onPauseChange */
  constructor(onPauseChange) {
    this.element.addEventListener("scroll", () => {
      const wasPaused = this.isPaused;
      this.isPaused = this.#isScrolledUp();
      if (this.isPaused !== wasPaused) onPauseChange();
    });
  }

  /** Discards the rows, and follows again. */
  reset() {
    this.#rows = new Map();
    this.resume();
  }

  resume() {
    this.isPaused = false;
    this.scrollToEnd();
  }

  /** @param {LogLine[]} lines @param {RegExp | null} pattern Call `reset` when it changes. */
  show(lines, pattern) {
    // The scroll event may not have been delivered yet.
    this.isPaused = this.#isScrolledUp();
    if (this.isPaused) return;
    [this.#lines, this.#pattern, this.#rowsMax] = [lines, pattern, PAGE_ROWS];
    this.#draw();
    this.scrollToEnd();
  }

  /** @param {LogLine[]} lines @returns {number} How many of them are newer than the last row. */
  countNew(lines) {
    const last = this.#lines.at(-1)?.time ?? "";
    return lines.length - 1 - lines.findLastIndex((line) => line.time <= last);
  }

  scrollToEnd() {
    this.element.scrollTop = this.element.scrollHeight;
    this.#endPosition = this.element.scrollTop;
  }

  #isScrolledUp() {
    const { scrollTop, scrollHeight, clientHeight } = this.element;
    const isAtEnd = scrollHeight - scrollTop - clientHeight <= END_PIXELS;
    return !isAtEnd && (this.isPaused || scrollTop < this.#endPosition);
  }

  #showEarlier() {
    const fromEnd = this.element.scrollHeight - this.element.scrollTop;
    this.isPaused = true;
    this.#rowsMax += PAGE_ROWS;
    this.#draw();
    this.element.scrollTop = this.element.scrollHeight - fromEnd;
    this.element.focus({ preventScroll: true });
  }

  #draw() {
    const shown = this.#lines.slice(-this.#rowsMax);
    const rowOf = (/** @type {LogLine} */ line) =>
      this.#rows.get(line) ?? rowElement(line, this.#pattern, ++this.#lastKey);
    this.#rows = new Map(shown.map((line) => [line, rowOf(line)]));
    patch(this.#list, [...this.#rows.values()]);
    const hidden = this.#lines.length - shown.length;
    this.#earlier.hidden = hidden === 0;
    this.#earlier.textContent = `Show ${count(Math.min(hidden, PAGE_ROWS), "earlier line")}`;
  }
}
