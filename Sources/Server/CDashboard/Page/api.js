// Requests to the public API, with the session's token.
import { session } from "./session.js";

/**
 * @typedef {{query?: Record<string, any>, body?: any, signal?: AbortSignal, isRelayed?: boolean}} RequestOptions
 *   With `isRelayed`, a refusal may be that of a registry or a backup target, so it does not end the session.
 */

const timeoutMilliseconds = 30000;

/** A failed request. `status` is 0 if no response arrived. */
export class ApiError extends Error {
  /** @param {number} status @param {string} message */
  constructor(status, message) {
    super(message);
    this.name = "ApiError";
    this.status = status;
  }
}

/** @param {string} path @param {Record<string, any>} [query] @returns {URL} */
function address(path, query = {}) {
  const url = new URL(path, location.origin);
  for (const [name, value] of Object.entries(query)) {
    if (value != null) url.searchParams.set(name, typeof value === "object" ? JSON.stringify(value) : value);
  }
  return url;
}

/**
 * Sends a request, and throws unless it succeeds. A rejected token ends the session.
 * @param {string} method
 * @param {string} path
 * @param {RequestOptions} [options]
 * @returns {Promise<Response>}
 */
export async function request(method, path, { query, body, signal, isRelayed } = {}) {
  const token = session.token;
  /** @type {Record<string, string>} */
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  if (body !== undefined) headers["Content-Type"] = "application/json";
  let response;
  try {
    const options = { method, headers, signal, body: JSON.stringify(body) };
    response = await fetch(address(path, query), { ...options, cache: "no-store" });
  } catch (error) {
    if (error.name === "AbortError") throw error;
    throw new ApiError(0, error.name === "TimeoutError" ? "The manager did not respond in time."
      : "The manager cannot be reached.");
  }
  if (response.ok) return response;
  // Messages copied from Docker start with a gRPC status, which tells a reader nothing.
  const message = (await response.json().catch(() => null))?.message?.replace(/rpc error: code = \w+ desc = /, "")
    ?? `The manager returned ${response.status}.`;
  if ([401, 429].includes(response.status) && !isRelayed && token && token === session.token) session.end(message);
  throw new ApiError(response.status, message);
}

/** @param {string} method @param {string} path @param {RequestOptions} options @returns {Promise<string>} */
async function requestText(method, path, options) {
  const signal = AbortSignal.any([AbortSignal.timeout(timeoutMilliseconds), options.signal ?? []].flat());
  return (await request(method, path, { ...options, signal })).text();
}

/** @param {string} path @param {RequestOptions} [options] @returns {Promise<any>} */
export async function get(path, options = {}) {
  return JSON.parse((await requestText("GET", path, options)) || "null");
}

/**
 * Reads an object that will be sent back. Integers too large for a JavaScript number keep their digits.
 * @param {string} path
 * @param {RequestOptions} [options]
 * @returns {Promise<any>}
 */
export async function getExact(path, options = {}) {
  return JSON.parse(await requestText("GET", path, options), (name, value, context) => {
    if (!Number.isInteger(value) || Number.isSafeInteger(value)) return value;
    if (JSON.rawJSON) return JSON.rawJSON(context.source);
    throw new Error(`This browser would round the value of ${name}. Use a newer browser, or swarmctl.`);
  });
}

/** @param {string} path @param {any} [body] @param {RequestOptions} [options] @returns {Promise<any>} */
export async function post(path, body, options = {}) {
  return JSON.parse((await requestText("POST", path, { ...options, body: body ?? undefined })) || "null");
}

/** @param {string} path @param {RequestOptions} [options] @returns {Promise<any>} */
export async function remove(path, options = {}) {
  return JSON.parse((await requestText("DELETE", path, options)) || "null");
}

/**
 * Reads a stream with one JSON value a line, and yields the values that arrived together.
 * @param {Response} response
 * @returns {AsyncGenerator<any[]>}
 */
export async function* jsonLines(response) {
  const reader = /** @type {ReadableStream} */ (response.body).pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  try {
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const lines = chunk.value.split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? "";
      const values = lines.filter((line) => line.trim()).map((line) => JSON.parse(line));
      if (values.length) yield values;
    }
    if (rest.trim()) yield [JSON.parse(rest)];
  } finally {
    reader.cancel().catch(() => {});
  }
}

/** A browser cannot set a WebSocket's headers, so the token is a subprotocol. @param {string} path */
export function openSocket(path) {
  const url = address(path);
  url.protocol = location.protocol === "https:" ? "wss:" : "ws:";
  return new WebSocket(url, ["swarmd", `bearer.${session.token}`]);
}

/** Ends early, without an error, if `signal` aborts. @param {number} milliseconds @param {AbortSignal} [signal] */
export function sleep(milliseconds, signal) {
  return new Promise((resolve) => {
    const finish = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", finish);
      resolve(undefined);
    };
    const timer = setTimeout(finish, signal?.aborted ? 0 : milliseconds);
    signal?.addEventListener("abort", finish);
  });
}
