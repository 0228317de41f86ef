// A terminal's grid of characters, its cursor and its scrollback. It knows neither escape sequences nor the DOM.
import { PLAIN } from "./terminal-style.js";

/**
 * A wide character fills two cells, and the second one holds "".
 * @typedef {import("./terminal-style.js").Style} Style
 * @typedef {{cells: string[], styles: Style[], isDirty: boolean}} Line
 */

export const SCROLLBACK_MAX = 2000;
/** The UTF-16 length of one cell, with its combining marks. */
const CELL_MAX = 16;
const TAB_WIDTH = 8;
const ZERO_WIDTH = /[\p{Mn}\p{Me}\p{Cf}]/u;
const WIDE = new RegExp(
  "[\\u1100-\\u115f\\u2e80-\\u303e\\u3041-\\ua4cf\\uac00-\\ud7a3\\uf900-\\ufaff\\ufe30-\\ufe6f\\uff00-\\uff60" +
    "\\uffe0-\\uffe6\\u{20000}-\\u{3fffd}\\p{Emoji_Presentation}]",
  "u",
);

/** @param {string} character @returns {number} How many cells it fills. */
function widthOf(character) {
  if (character < "\u0300") return 1;
  return ZERO_WIDTH.test(character) ? 0 : WIDE.test(character) ? 2 : 1;
}

/** @param {number} value @param {number} least @param {number} most */
const clamp = (value, least, most) => Math.max(least, Math.min(value, most));

/** @param {Line} line @returns {string} */
export const textOf = (line) => line.cells.join("").trimEnd();

export class Screen {
  /** @type {Line[]} */
  lines = [];
  /** @type {Line[]} Oldest first. */
  scrollback = [];
  row = 0;
  column = 0;
  /** @type {Style} */
  style = PLAIN;
  wraps = true;
  inserts = false;
  /** The scroll region, both rows included. */
  top = 0;
  bottom = 0;
  /** After a character in the last column, the cursor stays there until the next one. */
  #isWrapPending = false;
  /** @type {{lines: Line[], row: number} | null} The main screen, while the alternate one is shown. */
  #main = null;

  /** @param {number} rows @param {number} columns */
  constructor(rows, columns) {
    this.rows = rows;
    this.columns = columns;
    this.bottom = rows - 1;
    this.lines = this.#blankLines(rows);
  }

  get isAlternate() {
    return this.#main !== null;
  }

  /** @param {string} character */
  print(character) {
    const width = widthOf(character);
    if (width === 0) return this.#combine(character);
    if (this.#isWrapPending || this.column + width > this.columns) {
      if (this.wraps) this.lineFeed();
      this.column = this.wraps ? 0 : this.columns - width;
    }
    if (this.inserts) this.insertCells(width);
    const line = this.#separate(this.row, this.column, this.column + width);
    for (let offset = 0; offset < width; offset++) {
      line.cells[this.column + offset] = offset === 0 ? character : "";
      line.styles[this.column + offset] = this.style;
    }
    this.#isWrapPending = this.column + width >= this.columns;
    this.column = Math.min(this.column + width, this.columns - 1);
  }

  /** @param {number} row @param {number} column */
  moveTo(row, column) {
    this.row = clamp(row, 0, this.rows - 1);
    this.column = clamp(column, 0, this.columns - 1);
    this.#isWrapPending = false;
  }

  /** @param {number} count Negative for upwards. The cursor does not leave the scroll region. */
  moveDown(count) {
    const least = this.row >= this.top ? this.top : 0;
    const most = this.row <= this.bottom ? this.bottom : this.rows - 1;
    this.moveTo(clamp(this.row + count, least, most), this.column);
  }

  /** @param {number} count Negative for backwards. */
  tab(count) {
    const stop = (count > 0 ? Math.floor : Math.ceil)(this.column / TAB_WIDTH) + count;
    this.moveTo(this.row, stop * TAB_WIDTH);
  }

  lineFeed() {
    if (this.row === this.bottom) this.scrollUp(1);
    this.moveDown(1);
  }

  reverseLineFeed() {
    if (this.row === this.top) this.scrollDown(1);
    this.moveDown(-1);
  }

  /** @param {number} top @param {number} bottom */
  setRegion(top, bottom) {
    const last = Math.min(bottom, this.rows - 1);
    if (top < last) [this.top, this.bottom] = [top, last];
  }

  /** @param {number} count */
  scrollUp(count) {
    const removed = this.#removeLines(this.top, count);
    if (this.top === 0 && !this.isAlternate) this.#keep(removed);
  }

  /** @param {number} count @param {number} from The first row that moves. */
  scrollDown(count, from = this.top) {
    const moved = Math.min(count, this.bottom - from + 1);
    this.lines.splice(this.bottom - moved + 1, moved);
    this.lines.splice(from, 0, ...this.#blankLines(moved));
  }

  /** @param {number} count */
  insertLines(count) {
    if (this.row < this.top || this.row > this.bottom) return;
    this.scrollDown(count, this.row);
    this.moveTo(this.row, 0);
  }

  /** @param {number} count */
  deleteLines(count) {
    if (this.row < this.top || this.row > this.bottom) return;
    this.#removeLines(this.row, count);
    this.moveTo(this.row, 0);
  }

  /** @param {number} count */
  insertCells(count) {
    const moved = Math.min(count, this.columns - this.column);
    this.#separate(this.row, this.column, this.columns - moved);
    this.#spliceCells(this.column, 0, moved);
    this.#spliceCells(this.columns, moved, 0);
  }

  /** @param {number} count */
  deleteCells(count) {
    const moved = Math.min(count, this.columns - this.column);
    this.#separate(this.row, this.column, this.column + moved);
    this.#spliceCells(this.column, moved, 0);
    this.#spliceCells(this.columns - moved, 0, moved);
  }

  /** @param {number} from @param {number} to The column after the last one. */
  eraseCells(from, to) {
    const line = this.#separate(this.row, from, to);
    line.cells.fill(" ", from, to);
    line.styles.fill(this.#blankStyle(), from, to);
    this.#isWrapPending = false;
  }

  /** @param {number} from @param {number} to The row after the last one. */
  eraseLines(from, to) {
    this.lines.splice(from, to - from, ...this.#blankLines(to - from));
  }

  /** @param {boolean} isAlternate */
  useAlternate(isAlternate) {
    if (isAlternate && !this.#main) {
      this.#main = { lines: this.lines, row: this.row };
      this.lines = this.#blankLines(this.rows);
    } else if (!isAlternate && this.#main) {
      this.lines = this.#main.lines;
      this.moveTo(this.#main.row, this.column);
      this.#main = null;
    }
  }

  /** Lines are cut or padded, not wrapped again. @param {number} rows @param {number} columns */
  resize(rows, columns) {
    [this.rows, this.columns, this.top, this.bottom] = [rows, columns, 0, rows - 1];
    if (this.#main) this.#main.row = this.#fit(this.#main.lines, this.#main.row, true);
    this.moveTo(this.#fit(this.lines, this.row, !this.isAlternate), this.column);
  }

  /**
   * @param {Line[]} lines @param {number} row @param {boolean} hasScrollback
   * @returns {number} The row to which the cursor's line has moved.
   */
  #fit(lines, row, hasScrollback) {
    const above = lines.splice(0, Math.max(0, row + 1 - this.rows));
    if (hasScrollback) this.#keep(above);
    lines.splice(this.rows);
    lines.push(...this.#blankLines(this.rows - lines.length, PLAIN));
    for (const line of lines) {
      if (line.cells[this.columns] === "") line.cells[this.columns - 1] = " ";
      line.cells = Array.from({ length: this.columns }, (_, index) => line.cells[index] ?? " ");
      line.styles = Array.from({ length: this.columns }, (_, index) => line.styles[index] ?? PLAIN);
      line.isDirty = true;
    }
    return row - above.length;
  }

  /** @param {Line[]} lines */
  #keep(lines) {
    this.scrollback.push(...lines);
    while (this.scrollback.length > SCROLLBACK_MAX) this.scrollback.shift();
  }

  /** @param {number} from @param {number} count @returns {Line[]} */
  #removeLines(from, count) {
    const removed = this.lines.splice(from, Math.min(count, this.bottom - from + 1));
    this.lines.splice(this.bottom - removed.length + 1, 0, ...this.#blankLines(removed.length));
    return removed;
  }

  /** @param {number} column @param {number} removed @param {number} added */
  #spliceCells(column, removed, added) {
    const line = this.lines[this.row];
    line.cells.splice(column, removed, ...Array(added).fill(" "));
    line.styles.splice(column, removed, ...Array(added).fill(this.#blankStyle()));
  }

  /**
   * Prepares a range of cells for a change: a wide character that lies across either end becomes two spaces.
   * @param {number} row @param {number} from @param {number} to
   * @returns {Line}
   */
  #separate(row, from, to) {
    const line = this.lines[row];
    if (line.cells[from] === "") line.cells.fill(" ", from - 1, from + 1);
    if (line.cells[to] === "") line.cells.fill(" ", to - 1, to + 1);
    line.isDirty = true;
    return line;
  }

  /** @param {string} mark */
  #combine(mark) {
    const line = this.lines[this.row];
    let column = this.#isWrapPending ? this.column : this.column - 1;
    if (line.cells[column] === "") column--;
    if (column < 0 || line.cells[column].length >= CELL_MAX) return;
    line.cells[column] += mark;
    line.isDirty = true;
  }

  /** @returns {Style} Erased cells take the current background, as in xterm. */
  #blankStyle() {
    return this.style.background === null ? PLAIN : { ...PLAIN, background: this.style.background };
  }

  /** @param {number} count @param {Style} style @returns {Line[]} */
  #blankLines(count, style = this.#blankStyle()) {
    return Array.from({ length: count }, () => ({
      cells: Array(this.columns).fill(" "),
      styles: Array(this.columns).fill(style),
      isDirty: true,
    }));
  }
}
