// Decodes the Engine API's log stream, as it is with `timestamps=1&details=1`.

/**
 * @typedef {object} LogRecord
 * @property {string} time RFC 3339 in UTC with nine decimals, so that times sort as text.
 * @property {string} task
 * @property {string} [taskName] Only of a task that the swarm no longer has.
 * @property {string} node
 * @property {boolean} isError Whether the line came from standard error.
 * @property {string} raw The text with its escape sequences.
 * @property {boolean} isCut Whether the line was longer than LINE_BYTES_MAX.
 */

export const LINE_BYTES_MAX = 16384;
const HEADER_BYTES = 8;
const STANDARD_ERROR = 2;
const NEWLINE = 0x0a;

export class LogDecoder {
  #header = new Uint8Array(HEADER_BYTES);
  #headerLength = 0;
  /** The bytes of the current frame that have not arrived. */
  #missing = 0;
  #line = new Uint8Array(LINE_BYTES_MAX);
  /** Counts the bytes beyond the limit too. */
  #lineLength = 0;
  #text = new TextDecoder();
  #isFramed;

  /** @param {boolean} isFramed False for a service with a terminal, whose lines have no headers. */
  constructor(isFramed) {
    this.#isFramed = isFramed;
  }

  /** @param {Uint8Array} bytes @returns {LogRecord[]} The lines that these bytes complete. */
  write(bytes) {
    const records = [];
    for (let offset = 0; offset < bytes.length; ) {
      if (!this.#isFramed) {
        const newline = bytes.indexOf(NEWLINE, offset);
        const end = newline < 0 ? bytes.length : newline + 1;
        this.#append(bytes.subarray(offset, end));
        offset = end;
        if (newline >= 0) records.push(this.#finishLine());
      } else if (this.#missing === 0) {
        this.#header[this.#headerLength++] = bytes[offset++];
        if (this.#headerLength < HEADER_BYTES) continue;
        this.#headerLength = 0;
        this.#missing = new DataView(this.#header.buffer).getUint32(4);
      } else {
        const part = bytes.subarray(offset, offset + this.#missing);
        this.#append(part);
        offset += part.length;
        this.#missing -= part.length;
        if (this.#missing === 0) records.push(this.#finishLine());
      }
    }
    return records;
  }

  /** @param {Uint8Array} bytes */
  #append(bytes) {
    const room = LINE_BYTES_MAX - this.#lineLength;
    if (room > 0) this.#line.set(bytes.subarray(0, room), this.#lineLength);
    this.#lineLength += bytes.length;
  }

  /** @returns {LogRecord} */
  #finishLine() {
    const text = this.#text.decode(this.#line.subarray(0, this.#lineLength));
    const isCut = this.#lineLength > LINE_BYTES_MAX;
    this.#lineLength = 0;
    // The details are URL-encoded, so they hold no space, and a value holds no comma.
    const [prefix = "", time = "", details = ""] = /^(\d{4}-\S+) (\S*) /.exec(text) ?? [];
    const values = new Map(details.split(",").map((pair) => /** @type {[string, string]} */ (pair.split("=", 2))));
    const taskName = values.get("com.swarmd.task.name");
    return {
      time,
      ...(taskName && { taskName }),
      task: values.get("com.docker.swarm.task.id") ?? "",
      node: values.get("com.docker.swarm.node.id") ?? "",
      isError: this.#header[0] === STANDARD_ERROR,
      raw: text.slice(prefix.length).replace(/\r?\n$/, ""),
      isCut,
    };
  }
}
