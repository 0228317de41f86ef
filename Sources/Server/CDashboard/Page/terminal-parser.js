// Splits a terminal's output into text, control characters and escape sequences (ECMA-48).

/**
 * @typedef {object} ParserHandler
 * @property {(character: string) => void} print
 * @property {(code: number) => void} control
 * @property {(name: string) => void} escape The name holds the intermediate bytes and the final byte, such as "(0".
 * @property {(name: string, parameters: number[][]) => void} command A control sequence. The name holds the private
 *   marker, the intermediate bytes and the final byte, such as "?h". Each parameter is a list of its colon-separated
 *   parts, and an omitted number is 0.
 */

const ESCAPE = 0x1b;
const BELL = 0x07;
const CANCEL = 0x18;
const SUBSTITUTE = 0x1a;
/** A longer sequence is ignored. */
const SEQUENCE_MAX = 256;
const NUMBER_MAX = 65535;

export class TerminalParser {
  /** @type {"text" | "escape" | "command" | "string"} */
  #state = "text";
  #collected = "";
  #handler;

  /** @param {ParserHandler} handler */
  constructor(handler) {
    this.#handler = handler;
  }

  /** @param {string} text A sequence may continue in the next call. */
  write(text) {
    for (const character of text) {
      const code = character.codePointAt(0) ?? 0;
      if (code === ESCAPE) this.#enter("escape");
      else if (code === CANCEL || code === SUBSTITUTE) this.#enter("text");
      // Strings set the window's title, the clipboard or a link. A task may do none of that, so they are discarded.
      else if (this.#state === "string") this.#state = code === BELL ? "text" : "string";
      else if (code < 0x20) this.#handler.control(code);
      else if (code >= 0x7f && code < 0xa0) continue;
      else if (this.#state === "text") this.#handler.print(character);
      else if (this.#state === "escape") this.#continueEscape(character, code);
      else this.#continueCommand(character, code);
    }
  }

  /** @param {"text" | "escape" | "command" | "string"} state */
  #enter(state) {
    this.#state = state;
    this.#collected = "";
  }

  /** @param {string} character */
  #collect(character) {
    if (this.#collected.length < SEQUENCE_MAX) this.#collected += character;
  }

  /** @param {string} character @param {number} code */
  #continueEscape(character, code) {
    if (code < 0x30) return this.#collect(character);
    const name = this.#collected + character;
    if (name === "[") return this.#enter("command");
    if (["]", "P", "X", "^", "_"].includes(name)) return this.#enter("string");
    this.#enter("text");
    this.#handler.escape(name);
  }

  /** @param {string} character @param {number} code */
  #continueCommand(character, code) {
    if (code < 0x40) return this.#collect(character);
    const parts = this.#collected.length < SEQUENCE_MAX && /^([<=>?]?)([\d:;]*)([ -/]*)$/.exec(this.#collected);
    this.#enter("text");
    if (!parts) return;
    const parameters = parts[2].split(";").map((each) => each.split(":").map((part) => Math.min(+part, NUMBER_MAX)));
    this.#handler.command(parts[1] + parts[3] + character, parameters);
  }
}
