// Draws a terminal's screen and scrollback as rows of text, which the browser can scroll, select and search.
import { PLAIN, cssColours } from "./terminal-style.js";

/**
 * @typedef {import("./terminal-screen.js").Line} Line
 * @typedef {import("./terminal-style.js").Style} Style
 */

const ATTRIBUTES = /** @type {const} */ (["bold", "faint", "italic", "underline", "hidden", "struck"]);

/** @param {string} text @param {Style} style @returns {HTMLElement} */
function styledSpan(text, style) {
  const span = document.createElement("span");
  span.textContent = text;
  if (style === PLAIN) return span;
  [span.style.color, span.style.backgroundColor] = cssColours(style);
  span.classList.add(...ATTRIBUTES.filter((name) => style[name]).map((name) => `ansi-${name}`));
  return span;
}

/** @param {Line} line @param {number} cursor The cursor's column, or -1. @returns {HTMLElement[]} */
function spansOf({ cells, styles }, cursor) {
  let end = cells.length;
  while (end > cursor + 1 && cells[end - 1] === " " && styles[end - 1] === PLAIN) end--;
  /** @param {number} column */
  const isSimple = (column) => column !== cursor && cells[column].length === 1 && cells[column] < "\u0250";
  const spans = [];
  for (let from = 0, to = 1; from < end; from = to++) {
    if (cells[from] === "") continue;
    while (to < end && isSimple(from) && isSimple(to) && styles[to] === styles[from]) to++;
    const span = styledSpan(cells.slice(from, to).join(""), styles[from]);
    // Other characters may come from a font of another width, so each gets a box of its own.
    if (!isSimple(from)) span.classList.add(cells[to] === "" ? "terminal-wide" : "terminal-cell");
    if (from === cursor) span.classList.add("terminal-cursor");
    spans.push(span);
  }
  return spans;
}

export class TerminalRenderer {
  /** @type {Map<Line, {element: HTMLElement, cursor: number}>} */
  #rows = new Map();
  #container;

  /** @param {HTMLElement} container */
  constructor(container) {
    this.#container = container;
  }

  /**
   * Rows that have not changed stay in place, and so does a selection in them.
   * @param {import("./terminal-emulator.js").Emulator} emulator
   */
  draw({ screen, modes }) {
    const lines = new Set(screen.isAlternate ? screen.lines : [...screen.scrollback, ...screen.lines]);
    for (const [line, row] of this.#rows) {
      if (lines.has(line)) continue;
      row.element.remove();
      this.#rows.delete(line);
    }
    let next = this.#container.firstChild;
    for (const line of lines) {
      const cursor = modes.showsCursor && line === screen.lines[screen.row] ? screen.column : -1;
      const known = this.#rows.get(line);
      const element = known?.element ?? document.createElement("div");
      if (line.isDirty || known?.cursor !== cursor) {
        element.replaceChildren(...spansOf(line, cursor));
        this.#rows.set(line, { element, cursor });
        line.isDirty = false;
      }
      if (element === next) next = element.nextSibling;
      else this.#container.insertBefore(element, next);
    }
  }
}
