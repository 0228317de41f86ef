// A terminal on the page: it fits the screen to its element, draws it, and takes keys and pasted text.
import { h } from "./dom.js";
import { paced } from "./pacing.js";
import { Emulator } from "./terminal-emulator.js";
import { encodeKey, encodePaste } from "./terminal-keys.js";
import { TerminalRenderer } from "./terminal-renderer.js";

/** @typedef {import("./terminal-session.js").Size} Size */

const SIZE_MIN = { rows: 2, columns: 10 };
const SAMPLE = "0".repeat(50);

export class TerminalWidget {
  /** @type {Size} */
  size = { rows: 24, columns: 80 };
  /** Whether the next typed letter counts as pressed with Ctrl, for keyboards that have no such key. */
  holdsControl = false;
  #rows = h("div.terminal-rows");
  #scroller = h("div.terminal-scroller", { tabindex: -1, role: "log", "aria-label": "Terminal output" }, this.#rows);
  #sample = h("span.terminal-sample", { "aria-hidden": true }, SAMPLE);
  /** Input methods and on-screen keyboards need a real text field. */
  #input = h("textarea.terminal-input", {
    "aria-label": "Terminal input. Press Shift+Tab to leave.", autocapitalize: "off", autocomplete: "off",
    autocorrect: "off", spellcheck: "false",
  });
  /** @type {HTMLElement} */
  element = h("div.terminal", this.#input, this.#scroller, this.#sample);
  #renderer = new TerminalRenderer(this.#rows);
  #drawSoon = paced(() => {
    const { scrollHeight, scrollTop, clientHeight } = this.#scroller;
    this.#renderer.draw(this.#emulator);
    if (scrollHeight - scrollTop - clientHeight < this.#sample.offsetHeight) this.#scrollToEnd();
  });
  #emulator;
  #onInput;

  /** @param {{signal: AbortSignal, onInput: (text: string) => void, onResize: (size: Size) => void}} options */
  constructor({ signal, onInput, onResize }) {
    this.#onInput = onInput;
    this.#emulator = new Emulator(this.size.rows, this.size.columns, onInput);
    this.element.addEventListener("keydown", (event) => this.#keyDown(event));
    this.element.addEventListener("paste", (event) => {
      event.preventDefault();
      this.#type(encodePaste(event.clipboardData?.getData("text/plain") ?? "", this.#emulator.modes.bracketedPaste));
    });
    // A drag selects text, and must keep the focus for copying.
    this.element.addEventListener("click", () => getSelection()?.isCollapsed && this.focus());
    this.#input.addEventListener("input", (event) => event.isComposing || this.#takeText());
    this.#input.addEventListener("compositionend", () => this.#takeText());
    const observer = new ResizeObserver(() => this.fit() && onResize(this.size));
    observer.observe(this.element);
    signal.addEventListener("abort", () => observer.disconnect());
  }

  focus() {
    this.#input.focus({ preventScroll: true });
  }

  /** @returns {boolean} Whether the size has changed. */
  fit() {
    const sample = this.#sample.getBoundingClientRect();
    if (sample.width === 0) return false;
    const rows = Math.max(SIZE_MIN.rows, Math.floor(this.#scroller.clientHeight / sample.height));
    const columns = Math.max(SIZE_MIN.columns, Math.floor(this.#scroller.clientWidth / (sample.width / SAMPLE.length)));
    // The rest of the height goes below the last row, so that the first row is not cut when scrolled to the end.
    this.#rows.style.paddingBottom = `${Math.max(0, this.#scroller.clientHeight - rows * sample.height)}px`;
    if (rows === this.size.rows && columns === this.size.columns) return false;
    this.size = { rows, columns };
    this.#emulator.screen.resize(rows, columns);
    this.#renderer.draw(this.#emulator);
    this.#scrollToEnd();
    return true;
  }

  /** Starts with an empty screen. */
  clear() {
    this.#emulator = new Emulator(this.size.rows, this.size.columns, this.#onInput);
    this.#renderer.draw(this.#emulator);
  }

  /** @param {Uint8Array} bytes */
  write(bytes) {
    this.#emulator.write(bytes);
    this.#drawSoon();
  }

  /** @param {import("./terminal-keys.js").Key} key @returns {boolean} Whether the terminal takes this key. */
  press(key) {
    const text = encodeKey(key, this.#emulator.modes.applicationKeys);
    if (text !== null) this.#type(text);
    return text !== null;
  }

  /** @param {KeyboardEvent} event */
  #keyDown(event) {
    if (event.isComposing) return;
    const isCopy = event.ctrlKey && event.key === "c" && event.target !== this.#input && !getSelection()?.isCollapsed;
    if (isCopy || event.metaKey || ["Control", "Shift", "Alt"].includes(event.key)) return;
    this.focus();
    event.stopPropagation();
    if (event.shiftKey && (event.key === "PageUp" || event.key === "PageDown")) {
      this.#scroller.scrollBy(0, this.#scroller.clientHeight * (event.key === "PageUp" ? -1 : 1));
      event.preventDefault();
    } else if (this.press(event)) event.preventDefault();
  }

  #takeText() {
    const text = this.#input.value;
    this.#input.value = "";
    if (!text || (this.holdsControl && this.press({ key: text, ctrlKey: true }))) return;
    this.#type(encodePaste(text, false));
  }

  /** @param {string} text */
  #type(text) {
    this.holdsControl = false;
    this.#onInput(text);
    this.#scrollToEnd();
  }

  #scrollToEnd() {
    this.#scroller.scrollTop = this.#scroller.scrollHeight;
  }
}
