// Gives xterm.js 3.8 of Debian 12 and 5.3 of Debian 13 one interface. Both draw on a canvas, because their other
// renderer needs inline styles, which the page's Content-Security-Policy forbids.
import { loadLibrary } from "./library.js";

/**
 * Makes a terminal. It parses output at once, since the queue of xterm.js would grow for as long as a task floods it.
 * @typedef {(options: object, onData: (text: string) => void) => {terminal: any, write: (text: string) => void}} Maker
 * @typedef {(path: string) => any} Require
 */

const ANNOUNCED_MAX = 1000;

/** @param {Record<string, Function>} modules CommonJS modules by path. @returns {Require} */
function link(modules) {
  /** @type {Record<string, {exports: any}>} */
  const loaded = {};
  return function require(path) {
    if (!loaded[path]) {
      const module = (loaded[path] = { exports: {} });
      const relative = (/** @type {string} */ name) => require(new URL(`${name}.js`, `file://${path}`).pathname);
      modules[path](module, module.exports, relative);
    }
    return loaded[path].exports;
  };
}

/** @param {Require} load @returns {Maker} */
function version3(load) {
  // The original writes innerHTML, which Trusted Types forbid, and takes quadratic time for a long line.
  load("/xterm/lib/AccessibilityManager.js").AccessibilityManager.prototype._announceCharacter =
    function (/** @type {string} */ character) {
      if (this._liveRegion.childNodes.length < ANNOUNCED_MAX) this._liveRegion.append(character);
    };
  const handler = load("/xterm/lib/InputHandler.js").InputHandler.prototype;
  // The original leaves the rows where they are.
  handler.scrollDown = function (/** @type {number[]} */ counts) {
    const { buffer, buffer: { y } } = this._terminal;
    buffer.y = buffer.scrollTop;
    this.insertLines(counts);
    buffer.y = y;
  };
  // The originals can move the cursor off the screen, where the next character causes an error.
  for (const name of ["reverseIndex", "restoreCursor"]) {
    const original = handler[name];
    handler[name] = function () {
      original.call(this);
      const { buffer, rows } = this._terminal;
      buffer.y = Math.max(0, Math.min(buffer.y, rows - 1));
    };
  }
  // The hidden alternate screen misses a resize, and later lacks rows.
  const buffers = load("/xterm/lib/BufferSet.js").BufferSet.prototype;
  const { activateAltBuffer } = buffers;
  buffers.activateAltBuffer = function () {
    if (this.active !== this.alt) this.alt.clear();
    activateAltBuffer.call(this);
  };
  const widths = load("/xterm/lib/CharWidth.js");
  const { wcwidth } = widths;
  widths.wcwidth = (/** @type {number} */ code) =>
    (code > 0xff && /(?!\p{RI})\p{Emoji_Presentation}/u.test(String.fromCodePoint(code)) ? 2 : wcwidth(code));
  return (options, onData) => {
    // Its cache of glyphs cuts off their tops.
    const terminal = new (load("/xterm/lib/xterm.js"))({ ...options, experimentalCharAtlas: "none" });
    terminal.on("data", onData);
    return { terminal, write(text) {
      terminal._core.writeBuffer.push(text);
      terminal._core._innerWrite();
    } };
  };
}

/** @param {Require} load @returns {Maker} */
function version5(load) {
  return (options, onData) => {
    const terminal = new (load("/xterm/lib/xterm.js").Terminal)({ ...options, allowProposedApi: true });
    terminal.loadAddon(new (load("/xterm-addon-canvas/lib/xterm-addon-canvas.js").CanvasAddon)());
    terminal.loadAddon(new (load("/xterm-addon-unicode11/lib/xterm-addon-unicode11.js").Unicode11Addon)());
    terminal.unicode.activeVersion = "11";
    terminal.onData(onData);
    return { terminal, write(text) {
      terminal._core._writeBuffer.writeSync(text);
      // It limits the lines that a screen reader announces, but not their length.
      const reader = terminal._core._accessibilityManager.value;
      const room = Math.max(0, ANNOUNCED_MAX - reader._liveRegion.textContent.length);
      reader._charsToAnnounce = reader._charsToAnnounce.slice(0, room);
    } };
  };
}

const { default: modules } = await loadLibrary("xterm");

/** @type {Maker} Undefined if the manager lacks the package. */
export const makeTerminal = modules && ("/xterm/lib/Terminal.js" in modules ? version3 : version5)(link(modules));
