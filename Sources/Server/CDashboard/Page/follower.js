// Keeps a stream of the API open, and reports its state.
import { sleep } from "./api.js";
import { badge } from "./components.js";

const RETRY_MILLISECONDS = { first: 500, longest: 8000 };

export class Follower {
  /** @type {"connecting" | "live" | "retrying" | "ended" | "failed"} */
  state = "connecting";
  /** @type {Error | undefined} Why the last attempt failed. */
  error;
  #stop = new AbortController();

  /**
   * @param {object} options
   * @param {AbortSignal} options.signal
   * @param {(signal: AbortSignal) => Promise<Response>} options.open
   * @param {(response: Response, signal: AbortSignal) => Promise<void>} options.read Returns at the stream's end.
   * @param {() => void} options.onChange
   * @param {() => boolean} [options.isComplete] Whether a stream that has ended has nothing more to send.
   */
  constructor(options) {
    this.#run({ ...options, signal: AbortSignal.any([options.signal, this.#stop.signal]) });
  }

  stop() {
    this.#stop.abort();
  }

  /** @returns {HTMLElement} */
  badge() {
    if (this.state === "live") return badge("ok", "Following");
    if (this.state === "connecting") return badge("busy", "Connecting");
    return this.state === "retrying" ? badge("warn", "Reconnecting") : badge("idle", "Ended");
  }

  /** @param {ConstructorParameters<typeof Follower>[0]} options */
  async #run({ signal, open, read, onChange, isComplete }) {
    let delay = RETRY_MILLISECONDS.first;
    while (!signal.aborted) {
      const startedAt = performance.now();
      try {
        const response = await open(signal);
        [this.state, this.error] = ["live", undefined];
        onChange();
        await read(response, signal);
        this.state = isComplete?.() ? "ended" : "retrying";
      } catch (error) {
        this.error = error.name === "ApiError" ? error : new Error("The connection to the manager was interrupted.");
        this.state = error.status >= 400 && error.status < 500 ? "failed" : "retrying";
      }
      if (signal.aborted) return;
      onChange();
      if (this.state !== "retrying") return;
      if (performance.now() - startedAt > RETRY_MILLISECONDS.longest) delay = RETRY_MILLISECONDS.first;
      await sleep(delay, signal);
      delay = Math.min(delay * 2, RETRY_MILLISECONDS.longest);
    }
  }
}
