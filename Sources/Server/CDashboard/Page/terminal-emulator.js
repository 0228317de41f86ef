// Applies a program's output to a screen: the part of xterm that shells, editors, pagers and top use.
import { TerminalParser } from "./terminal-parser.js";
import { Screen } from "./terminal-screen.js";
import { PLAIN, restyle } from "./terminal-style.js";

/** DEC's line drawing set, for the characters from "`" to "~". */
const LINE_DRAWING = "◆▒␉␌␍␊°±␤␋┘┐┌└┼⎺⎻─⎼⎽├┤┴┬│≤≥π≠£·";

const initialModes = () => ({ showsCursor: true, applicationKeys: false, bracketedPaste: false, origin: false });

export class Emulator {
  modes = initialModes();
  #decoder = new TextDecoder();
  /** Whether the character sets G0 and G1 are the line drawing set. */
  #drawsLines = [false, false];
  #characterSet = 0;
  #lastCharacter = " ";
  /** The saved cursors of the main screen and of the alternate one. */
  #saved = [0, 1].map(() => ({ row: 0, column: 0, style: PLAIN }));
  #reply;
  #parser = new TerminalParser({
    print: (character) => this.#print(character),
    control: (code) => this.#control(code),
    escape: (name) => this.#escape(name),
    command: (name, parameters) => this.#command(name, parameters),
  });

  /**
   * @param {number} rows
   * @param {number} columns
   * @param {(text: string) => void} reply Receives the responses to queries. They never repeat the program's text.
   */
  constructor(rows, columns, reply) {
    this.screen = new Screen(rows, columns);
    this.#reply = reply;
  }

  /** @param {Uint8Array} bytes UTF-8. A character or a sequence may continue in the next call. */
  write(bytes) {
    this.#parser.write(this.#decoder.decode(bytes, { stream: true }));
  }

  /** @param {string} character */
  #print(character) {
    const drawn = this.#drawsLines[this.#characterSet] ? LINE_DRAWING[character.charCodeAt(0) - 0x60] : undefined;
    this.#lastCharacter = drawn ?? character;
    this.screen.print(this.#lastCharacter);
  }

  /** @param {number} code */
  #control(code) {
    const screen = this.screen;
    if (code === 0x08) screen.moveTo(screen.row, screen.column - 1);
    else if (code === 0x09) screen.tab(1);
    else if (code >= 0x0a && code <= 0x0c) screen.lineFeed();
    else if (code === 0x0d) screen.moveTo(screen.row, 0);
    else if (code === 0x0e || code === 0x0f) this.#characterSet = 0x0f - code;
  }

  /** @param {string} name */
  #escape(name) {
    const screen = this.screen;
    if (name === "7") this.#saveCursor();
    else if (name === "8") this.#restoreCursor();
    else if (name === "D") screen.lineFeed();
    else if (name === "M") screen.reverseLineFeed();
    else if (name === "E") {
      screen.lineFeed();
      screen.moveTo(screen.row, 0);
    } else if (name === "c") {
      this.#resetModes();
      screen.useAlternate(false);
      screen.eraseLines(0, screen.rows);
      screen.moveTo(0, 0);
    } else if (name[0] === "(" || name[0] === ")") this.#drawsLines[name[0] === "(" ? 0 : 1] = name[1] === "0";
  }

  /** @param {string} name @param {number[][]} parameters */
  #command(name, parameters) {
    const screen = this.screen;
    const { row, column } = screen;
    const [first, second = 0] = parameters.map((parts) => parts[0]);
    const count = first || 1;
    const origin = this.modes.origin ? screen.top : 0;
    switch (name) {
      case "A": return screen.moveDown(-count);
      case "B": case "e": return screen.moveDown(count);
      case "C": case "a": return screen.moveTo(row, column + count);
      case "D": return screen.moveTo(row, column - count);
      case "E": return screen.moveTo(row + count, 0);
      case "F": return screen.moveTo(row - count, 0);
      case "G": case "`": return screen.moveTo(row, count - 1);
      case "H": case "f": return screen.moveTo(origin + count - 1, (second || 1) - 1);
      case "d": return screen.moveTo(origin + count - 1, column);
      case "I": return screen.tab(count);
      case "Z": return screen.tab(-count);
      case "J": case "?J": return this.#eraseDisplay(first);
      case "K": case "?K": return screen.eraseCells(first ? 0 : column, first === 1 ? column + 1 : screen.columns);
      case "X": return screen.eraseCells(column, column + count);
      case "L": return screen.insertLines(count);
      case "M": return screen.deleteLines(count);
      case "@": return screen.insertCells(count);
      case "P": return screen.deleteCells(count);
      case "S": return screen.scrollUp(count);
      case "T": return screen.scrollDown(count);
      case "b":
        for (let left = Math.min(count, screen.columns); left > 0; left--) screen.print(this.#lastCharacter);
        return;
      case "m":
        screen.style = restyle(screen.style, parameters);
        return;
      case "r":
        screen.setRegion(count - 1, (second || screen.rows) - 1);
        return screen.moveTo(this.modes.origin ? screen.top : 0, 0);
      case "s": return this.#saveCursor();
      case "u": return this.#restoreCursor();
      case "h": case "l":
        if (first === 4) screen.inserts = name === "h";
        return;
      case "?h": case "?l": return parameters.forEach(([mode]) => this.#setMode(mode, name === "?h"));
      case "!p": return this.#resetModes();
      case "c": return this.#reply("\x1b[?1;2c");
      case "n":
        if (first === 5) this.#reply("\x1b[0n");
        if (first === 6) this.#reply(`\x1b[${row - origin + 1};${column + 1}R`);
    }
  }

  /** @param {number} part 0 from the cursor on, 1 up to the cursor, 2 all, 3 the scrollback. */
  #eraseDisplay(part) {
    const screen = this.screen;
    if (part === 0) {
      screen.eraseCells(screen.column, screen.columns);
      screen.eraseLines(screen.row + 1, screen.rows);
    } else if (part === 1) {
      screen.eraseLines(0, screen.row);
      screen.eraseCells(0, screen.column + 1);
    } else if (part === 2) screen.eraseLines(0, screen.rows);
    else if (part === 3) screen.scrollback = [];
  }

  /** @param {number} mode @param {boolean} isOn */
  #setMode(mode, isOn) {
    if (mode === 1) this.modes.applicationKeys = isOn;
    else if (mode === 6) {
      this.modes.origin = isOn;
      this.screen.moveTo(isOn ? this.screen.top : 0, 0);
    } else if (mode === 7) this.screen.wraps = isOn;
    else if (mode === 25) this.modes.showsCursor = isOn;
    else if (mode === 2004) this.modes.bracketedPaste = isOn;
    else if (mode === 47 || mode === 1047) this.screen.useAlternate(isOn);
    else if (mode === 1049 && isOn !== this.screen.isAlternate) {
      if (isOn) this.#saveCursor();
      this.screen.useAlternate(isOn);
      // The screen has restored the row, which a resize may have changed.
      if (!isOn) this.#restoreCursor(this.screen.row);
    }
  }

  #resetModes() {
    this.modes = initialModes();
    this.#drawsLines = [false, false];
    this.#characterSet = 0;
    Object.assign(this.screen, { style: PLAIN, wraps: true, inserts: false });
    this.screen.setRegion(0, this.screen.rows - 1);
  }

  #saveCursor() {
    const { row, column, style, isAlternate } = this.screen;
    this.#saved[+isAlternate] = { row, column, style };
  }

  /** @param {number} [row] Replaces the saved row. */
  #restoreCursor(row) {
    const saved = this.#saved[+this.screen.isAlternate];
    this.screen.moveTo(row ?? saved.row, saved.column);
    this.screen.style = saved.style;
  }
}
