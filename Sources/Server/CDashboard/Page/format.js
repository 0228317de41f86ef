// Turns numbers, times and names into short texts.

let clockOffset = 0;

/** Makes `now` follow the manager's clock, which may differ from the browser's. @param {string} time */
export function setServerTime(time) {
  clockOffset = Date.parse(time) - Date.now() || 0;
}

/** @returns {number} The manager's time, in milliseconds since 1970. */
export const now = () => Date.now() + clockOffset;

/** Three significant digits at most. @param {number} value @returns {string} */
export function number(value) {
  const size = Math.abs(value);
  return Number(value.toFixed(size >= 100 ? 0 : size >= 1 ? 1 : 2)).toLocaleString("en-US");
}

/** @param {number} value @returns {string} */
export function bytes(value) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  for (; value >= 1024 && unit < units.length - 1; unit++) value /= 1024;
  return `${number(value)} ${units[unit]}`;
}

/** @param {number} fraction 1 is 100%. @returns {string} */
export function percent(fraction) {
  return `${number(fraction * 100)}%`;
}

/** `count(2, "task")` is "2 tasks". @param {number} value @param {string} noun @returns {string} */
export function count(value, noun) {
  return `${value.toLocaleString("en-US")} ${noun}${value === 1 ? "" : "s"}`;
}

/** @param {number} milliseconds @returns {string} */
export function duration(milliseconds) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} days`;
}

/** @param {string | number | Date} time RFC 3339, or milliseconds since 1970. @returns {string} */
export function ago(time) {
  const elapsed = now() - new Date(time).getTime();
  return elapsed < 10000 ? "just now" : `${duration(elapsed)} ago`;
}

/** Those of RuntimeMessage.swift, and those of a command in a terminal. */
const runtimePrefixes = new RegExp(`^((${[
  "starting container failed", "failed to create (task for container|shim task)",
  "(OCI runtime |runc )?(create|start|exec) failed", "unable to start container process", "error during container init",
].join("|")}): )+(?=.)`);

/** An error without the prefixes that containerd and runc add. @param {string} [text] @returns {string} */
export function errorCause(text = "") {
  return runtimePrefixes.test(text) ? text.replace(runtimePrefixes, "").replace(/: unknown(?=$|, in the )/, "") : text;
}

const clockFormat = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const minuteFormat = new Intl.DateTimeFormat(undefined, { timeStyle: "short", hourCycle: "h23" });
const dateFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "long", hourCycle: "h23" });

/** @param {Intl.DateTimeFormat} format @param {string | number | Date} time @returns {string} */
function formatTime(format, time) {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? "" : format.format(date);
}

/** The local time of day, with seconds. @param {string | number | Date} time @returns {string} */
export const clock = (time) => formatTime(clockFormat, time);
/** The local time of day, without seconds. @param {string | number | Date} time @returns {string} */
export const minute = (time) => formatTime(minuteFormat, time);
/** @param {string | number | Date} time @returns {string} */
export const dateTime = (time) => formatTime(dateFormat, time);
/** @param {string} id @returns {string} */
export const shortID = (id) => id.slice(0, 12);
/** An image's name without its digest. @param {string | undefined} name @returns {string} */
export const image = (name) => (name ?? "").replace(/@sha256:[0-9a-f]+$/, "");
/** @param {string} text @returns {string} */
export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);
/** Removes terminal escapes and other control characters. @param {string} text @returns {string} */
export const plainText = (text) => text.replace(/\x1b\[[0-?]*[ -/]*[@-~]|[\x00-\x08\x0b-\x1f\x7f]/g, "");
/** Compares names so that web.2 comes before web.10. @type {(a: string, b: string) => number} */
export const compareNames = new Intl.Collator("en", { numeric: true }).compare;
