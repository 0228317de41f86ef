// Finds the escape sequences (ECMA-48) in a task's output, and lets only the harmless ones through to the terminal.

/**
 * Matches a string such as a title, a control sequence, or another escape, each also if it is unfinished. It matches
 * the eight-bit controls too. Split at it, a text has the sequences at its odd indexes.
 */
// eslint-disable-next-line no-control-regex
export const SEQUENCE = /(\x1b(?:[\]PX^_][^\x07\x18\x1a\x1b]*\x07?|\[[0-?]*[ -/]*[@-~]?|[ -/]*[0-~]?)|[\x7f-\x9f])/;
// eslint-disable-next-line no-control-regex
const UNFINISHED = /^\x1b(?:[\]PX^_][^\x07]*|\[[0-?]*[ -/]*|[ -/]*)$/;
/** A longer sequence is ignored. */
const SEQUENCE_MAX = 256;
/** xterm.js adds any number of combining marks to a cell. */
const MARKS_MAX = 8;
const MARK = "\\p{Mn}\\p{Me}\\p{Cf}\\u1160-\\u11ff";
const RUN = new RegExp(`([${MARK}]+)|(\\p{Cc}+)|[^${MARK}\\p{Cc}]+`, "gu");
/** Cursor keys, wrapping, the cursor's visibility, the alternate screen and bracketed paste, but not the mouse. */
const MODES = ["1", "7", "25", "47", "1047", "1048", "1049", "2004"];

/**
 * xterm.js repeats some commands as often as their number says, and version 3 mistakes some private ones for others.
 * Strings set the title, the clipboard or a link, or ask for an answer that may echo them, so none passes.
 * @param {string} sequence
 * @param {{rows: number, cols: number}} size
 * @returns {string} What the terminal gets in its place.
 */
function harmless(sequence, { rows, cols }) {
  if (sequence.length > SEQUENCE_MAX) return "";
  if (/^.(?:[78=>DEHMc]|[()][0B]|\[!p|\[[\d:;]*m)$/.test(sequence)) return sequence;
  const [, marker, numbers, command] = /^.\[(\??)([\d;]*)([@-~])$/.exec(sequence) ?? [];
  if (!command) return "";
  if (marker) {
    const modes = numbers.split(";").filter((mode) => "hl".includes(command) && MODES.includes(mode));
    return modes.map((mode) => `\x1b[?${mode}${command}`).join("");
  }
  const most = "LMSTr".includes(command) ? rows : Math.max(rows, cols);
  return sequence.replace(/\d+/g, (number) => String(Math.min(+number, most)));
}

export class OutputFilter {
  #decoder = new TextDecoder();
  #unfinished = "";
  /** How many more marks the last character takes. */
  #room = 0;

  /**
   * @param {Uint8Array} bytes A character or a sequence may continue in the next call.
   * @param {{rows: number, cols: number}} size
   * @returns {string}
   */
  pass(bytes, size) {
    const parts = (this.#unfinished + this.#decoder.decode(bytes, { stream: true })).split(SEQUENCE);
    const isCut = parts.at(-1) === "" && UNFINISHED.test(parts.at(-2) ?? "");
    this.#unfinished = isCut ? parts.splice(-2)[0].slice(0, SEQUENCE_MAX + 1) : "";
    return parts.map((part, index) => {
      if (index % 2 === 0) return this.#limitMarks(part);
      // Other sequences may move the cursor to a cell that is full.
      if (!/^.\[.*[mK]$/.test(part)) this.#room = 0;
      return harmless(part, size);
    }).join("");
  }

  /** @param {string} text @returns {string} */
  #limitMarks(text) {
    return text.replace(RUN, (run, marks, controls) => {
      const kept = marks && [...marks].slice(0, this.#room);
      this.#room = marks ? this.#room - kept.length : controls ? 0 : MARKS_MAX;
      return marks ? kept.join("") : run;
    });
  }
}
