// A terminal on the page: it fits xterm.js to its element, and decides which keys and pasted text the task gets.
import { h } from "./dom.js";
import { OutputFilter } from "./escapes.js";
import { makeTerminal } from "./terminal-library.js";

/** @typedef {import("./terminal-session.js").Size} Size */

const SIZE_MIN = { rows: 2, columns: 10 };
/** xterm.js rounds a cell's width down to whole pixels. At this size, the usual fonts are 8 pixels wide. */
const FONT_SIZE = 13.4;
const SCROLLBAR_WIDTH = 15;

export class TerminalWidget {
  /** @type {Size} */
  size = { rows: 24, columns: 80 };
  /** Whether the next typed letter counts as pressed with Ctrl, for keyboards that have no such key. */
  holdsControl = false;
  /** @type {HTMLElement} */
  element = h("div.terminal-host");
  #filter = new OutputFilter();
  /** @type {any} */
  #terminal;
  /** @type {(text: string) => void} */
  #write = () => {};
  #onInput;

  /** @param {{signal: AbortSignal, onInput: (text: string) => void, onResize: (size: Size) => void}} options */
  constructor({ signal, onInput, onResize }) {
    this.#onInput = onInput;
    this.element.addEventListener("paste", (event) => {
      event.stopPropagation();
      const { bracketedPasteMode } = this.#terminal.modes ?? this.#terminal._core;
      this.#insert(event, event.clipboardData?.getData("text/plain") ?? "", bracketedPasteMode);
    }, true);
    // xterm.js takes the keys that are pressed, but misses the text of on-screen keyboards.
    this.element.addEventListener("keypress", (event) => event.preventDefault());
    this.element.addEventListener("beforeinput", (event) => {
      if (event.inputType === "insertText") this.#insert(event, event.data ?? "", false);
    });
    this.element.addEventListener("keydown", (event) => event.metaKey || event.stopPropagation());
    const observer = new ResizeObserver(() => this.#fit() && onResize(this.size));
    observer.observe(this.element);
    signal.addEventListener("abort", () => {
      observer.disconnect();
      // The public method of version 5 first returns to the renderer that needs inline styles.
      this.#terminal?._core.dispose();
    });
  }

  /** Starts with an empty screen, and takes the focus. The element must be in the page. */
  start() {
    if (!this.#terminal) this.#open();
    this.#filter = new OutputFilter();
    this.#write("\x1bc\x1b[?25h");
    this.#fit();
    this.focus();
  }

  focus() {
    this.#terminal.textarea.focus({ preventScroll: true });
  }

  /** @param {Uint8Array} bytes */
  write(bytes) {
    this.#write(this.#filter.pass(bytes, this.#terminal));
  }

  /** @param {number} keyCode */
  press(keyCode) {
    const { textarea } = this.#terminal;
    for (const type of ["keydown", "keyup"]) textarea.dispatchEvent(new KeyboardEvent(type, { keyCode }));
  }

  #open() {
    const { fontFamily, color, backgroundColor } = getComputedStyle(this.element);
    const theme = { foreground: color, cursor: color, background: backgroundColor };
    const options = {
      fontFamily, fontSize: FONT_SIZE, lineHeight: 1.2, theme, scrollback: 2000, screenReaderMode: true,
    };
    const { terminal, write } = makeTerminal(options, (text) => this.#send(text));
    this.#terminal = terminal;
    this.#write = write;
    terminal.open(this.element);
    // Shift+Tab would stop at these, and a browser makes whatever scrolls a stop too.
    for (const part of [terminal.element, terminal.element.querySelector(".xterm-viewport")]) part.tabIndex = -1;
    terminal.textarea.ariaLabel = "Terminal input. Press Shift+Tab to leave.";
    // The browser keeps the keys that move the focus out, paste and copy.
    terminal.attachCustomKeyEventHandler((/** @type {KeyboardEvent} */ { key, shiftKey, ctrlKey, altKey }) => {
      const isClipboard = ctrlKey && !altKey && (key === "v" || (key === "c" && terminal.hasSelection()));
      return !isClipboard && !(shiftKey && key === "Tab");
    });
  }

  /** @returns {boolean} Whether the size has changed. */
  #fit() {
    const screen = this.element.querySelector(".xterm-screen");
    if (!screen?.clientWidth) return false;
    const { clientWidth, clientHeight } = this.element;
    const rows = Math.max(SIZE_MIN.rows, Math.floor(clientHeight * this.size.rows / screen.clientHeight));
    const fitting = Math.floor((clientWidth - SCROLLBAR_WIDTH) * this.size.columns / screen.clientWidth);
    const columns = Math.max(SIZE_MIN.columns, fitting);
    if (rows === this.size.rows && columns === this.size.columns) return false;
    this.size = { rows, columns };
    this.#terminal.resize(columns, rows);
    return true;
  }

  /**
   * Control characters are dropped, so that pasted text cannot end the bracket or act as keys.
   * @param {Event} event @param {string} text @param {boolean} isBracketed
   */
  #insert(event, text, isBracketed) {
    event.preventDefault();
    const typed = text.replace(/\r?\n/g, "\r").replace(/[^\P{Cc}\t\r]/gu, "");
    this.#send(isBracketed ? `\x1b[200~${typed}\x1b[201~` : typed);
    this.#terminal.scrollToBottom();
  }

  /** @param {string} text */
  #send(text) {
    const isControl = this.holdsControl && /^[a-z@[\\\]^_ ]$/i.test(text);
    this.holdsControl = false;
    this.#onInput(isControl ? String.fromCharCode(text.charCodeAt(0) & 0x1f) : text);
  }
}
