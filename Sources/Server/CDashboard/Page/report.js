// Keeps the response of a route up to date, for what the watch stream does not carry.
import { get, sleep } from "./api.js";
import { errorState, loading, notice } from "./components.js";

/** @typedef {import("./dom.js").Child} Child */
/**
 * @template Value
 * @typedef {object} Report
 * @property {() => void} reload
 * @property {(render: (value: Value) => Child) => Child} show The last value, below an error if it is out of date.
 */

const pauseMilliseconds = 2000;

/**
 * @template Value
 * @param {import("./router.js").ViewContext} view
 * @param {{subject: string, path: string, query?: Record<string, any>, isWanted?: () => boolean}} source
 * @param {() => void} refresh
 * @returns {Report<Value>}
 */
export function followReport(view, { subject, path, query, isWanted = () => true }, refresh) {
  /** @type {Value | undefined} */
  let value;
  /** @type {Error | undefined} */
  let failure;
  const reload = view.poll(pauseMilliseconds, async () => {
    if (!isWanted()) return;
    const startedAt = performance.now();
    try {
      [value, failure] = [await get(path, { query, signal: view.signal }), undefined];
    } catch (error) {
      failure = error;
    }
    refresh();
    // A long report is asked for less often.
    await sleep(Math.min(4 * (performance.now() - startedAt), 30000), view.signal);
  });
  const show = (/** @type {(value: Value) => Child} */ render) => {
    if (value === undefined) return failure ? errorState(`Cannot load ${subject}`, failure, reload) : loading();
    return [failure && notice("warn", `Cannot update ${subject}: ${failure.message}`), render(value)];
  };
  return { reload, show };
}
