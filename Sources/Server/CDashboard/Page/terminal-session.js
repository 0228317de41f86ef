// One command with a terminal in a task's container, on any node.
import { openSocket, post } from "./api.js";

/** @typedef {{rows: number, columns: number}} Size */

const OUTPUT_FRAMES = [1, 2];
const LAST_FRAME = 3;
const FRAME_BYTES = 8192;
/** Input that the connection has not taken yet. */
const INPUT_BYTES_MAX = 1 << 20;

export class TerminalSession {
  /** @type {"connecting" | "open" | "exited" | "failed"} */
  state = "connecting";
  /** How the session ended. */
  message = "";
  /** @type {WebSocket | undefined} */
  #socket;
  #id = "";
  #stop = new AbortController();
  /** @type {Size | undefined} The size that the command has. */
  #sentSize;
  #isResizing = false;
  #size;
  #onOutput;
  #onChange;

  /**
   * @param {{container: string, command: string[], size: Size, onOutput: (bytes: Uint8Array) => void,
   *   onChange: () => void}} options
   */
  constructor({ container, command, size, onOutput, onChange }) {
    [this.#size, this.#onOutput, this.#onChange] = [size, onOutput, onChange];
    this.#connect(container, command).catch((error) => this.#end("failed", error.message));
  }

  /** @param {string} text @returns {boolean} False if there was no room for it, and none of it was sent. */
  send(text) {
    if (this.state !== "open" || !this.#socket) return true;
    const bytes = new TextEncoder().encode(text);
    if (this.#socket.bufferedAmount + bytes.length > INPUT_BYTES_MAX) return false;
    for (let from = 0; from < bytes.length; from += FRAME_BYTES) {
      this.#socket.send(bytes.subarray(from, from + FRAME_BYTES));
    }
    return true;
  }

  /** Sends one request at a time, so that the last size wins. @param {Size} size */
  async resize(size) {
    this.#size = size;
    if (this.#isResizing) return;
    this.#isResizing = true;
    while (this.state === "open" && this.#sentSize !== this.#size) {
      this.#sentSize = this.#size;
      const query = { h: this.#size.rows, w: this.#size.columns };
      // The socket reports a command that has ended or a node that is lost.
      await post(`/exec/${this.#id}/resize`, null, { query, signal: this.#stop.signal }).catch(() => {});
    }
    this.#isResizing = false;
  }

  /** Hangs up the command. */
  close() {
    this.#end("exited", "You closed the session.");
  }

  /** @param {string} container @param {string[]} command */
  async #connect(container, command) {
    const { signal } = this.#stop;
    this.#sentSize = this.#size;
    const body = {
      Cmd: command, Tty: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
      ConsoleSize: [this.#size.rows, this.#size.columns], Env: ["TERM=xterm-256color"],
    };
    this.#id = (await post(`/containers/${encodeURIComponent(container)}/exec`, body, { signal })).Id;
    if (signal.aborted) return;
    this.#socket = openSocket(`/swarmd/exec/${this.#id}/ws`);
    this.#socket.binaryType = "arraybuffer";
    this.#socket.addEventListener("message", (event) => this.#receive(new Uint8Array(event.data)), { signal });
    const lost = () => this.#end("failed", "The connection to the task was lost.");
    this.#socket.addEventListener("close", lost, { signal });
  }

  /** @param {Uint8Array} frame */
  #receive(frame) {
    if (frame[0] === LAST_FRAME) {
      const result = JSON.parse(new TextDecoder().decode(frame.subarray(1)));
      if (result.Error) this.#end("failed", result.Error);
      else this.#end("exited", `The command exited with status ${result.ExitCode}.`);
    } else if (OUTPUT_FRAMES.includes(frame[0])) {
      if (this.state === "connecting") {
        this.state = "open";
        this.resize(this.#size);
        this.#onChange();
      }
      this.#onOutput(frame.subarray(1));
    }
  }

  /** @param {"exited" | "failed"} state @param {string} message */
  #end(state, message) {
    if (this.#stop.signal.aborted) return;
    this.#stop.abort();
    this.#socket?.close();
    [this.state, this.message] = [state, message];
    this.#onChange();
  }
}
