// Keeps the response of a route up to date, for what the watch stream does not carry.
import { get, getExact, sleep } from "./api.js";
import { errorState, loading, notice } from "./components.js";

/** @typedef {import("./dom.js").Child} Child */
/**
 * @template Value
 * @typedef {object} Report
 * @property {() => void} reload
 * @property {() => Value | undefined} value
 * @property {(render: (value: Value) => Child) => Child} show The last value, below an error if it is out of date.
 */
/**
 * @typedef {object} Source
 * @property {string} subject
 * @property {string} path
 * @property {Record<string, any>} [query]
 * @property {() => boolean} [isWanted]
 * @property {() => any} [version] With it, the route is read again only when this changes, or after `maxAge`.
 * @property {number} [maxAge] In milliseconds.
 * @property {boolean} [isExact] Large integers keep their digits, if the browser can do that.
 */

const pauseMilliseconds = 2000;

/**
 * @template Value
 * @param {import("./router.js").ViewContext} view
 * @param {Source} source
 * @param {() => void} refresh
 * @returns {Report<Value>}
 */
export function followReport(view, source, refresh) {
  const { subject, path, query, isWanted = () => true, version, maxAge = Infinity, isExact } = source;
  const read = isExact && JSON.rawJSON ? getExact : get;
  /** @type {any} */
  let requestedVersion;
  let startedAt = 0;
  /** @type {Value | undefined} */
  let value;
  /** @type {Error | undefined} */
  let failure;
  const reload = view.poll(pauseMilliseconds, async () => {
    if (!isWanted()) return;
    if (version && version() === requestedVersion && !failure && performance.now() - startedAt < maxAge) return;
    [startedAt, requestedVersion] = [performance.now(), version?.()];
    try {
      [value, failure] = [await read(path, { query, signal: view.signal }), undefined];
    } catch (error) {
      failure = error;
    }
    refresh();
    // A long report is asked for less often.
    await sleep(Math.min(4 * (performance.now() - startedAt), 30000), view.signal);
  });
  const show = (/** @type {(value: Value) => Child} */ render) => {
    if (version?.() !== requestedVersion) reload();
    if (value === undefined) return failure ? errorState(`Cannot load ${subject}`, failure, reload) : loading();
    return [failure && notice("warn", `Cannot update ${subject}: ${failure.message}`), render(value)];
  };
  return { reload, show, value: () => value };
}
