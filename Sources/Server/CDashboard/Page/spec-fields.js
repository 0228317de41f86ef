// A service's specification as a flat list of fields, and the difference between two such lists.

/** @typedef {{name: string, old?: string, new?: string}} Change A missing side means that the field is not set. */

/** What the manager sends to viewers in place of a private value. */
export const redacted = "<redacted>";

const userMaps = /(Labels|Options|DriverOpts|Sysctls)$/;
const mountOptions = /\]\.\w+Options$/;
const durations = /(^|\.)(Delay|Monitor|Window|Interval|Timeout|StartPeriod|StartInterval|StopGracePeriod)$/;
const sizeUnits = /** @type {const} */ ([["GiB", 2 ** 30], ["MiB", 2 ** 20], ["KiB", 2 ** 10]]);

/** A size without rounding, so that every change shows. @param {number} bytes @returns {string} */
export function exactSize(bytes) {
  const [unit, factor] = sizeUnits.find(([, size]) => bytes > 0 && bytes % size === 0) ?? ["B", 1];
  return `${bytes / factor} ${unit}`;
}

/** @param {string} entry @returns {[string, string | undefined]} The name, and the value if it has one. */
export function splitVariable(entry) {
  const end = entry.indexOf("=");
  return end < 0 ? [entry, undefined] : [entry.slice(0, end), entry.slice(end + 1)];
}

/** @param {string} path Such as TaskTemplate.ContainerSpec.Image. @returns {string} */
export function fieldName(path) {
  return path.replace(/^TaskTemplate\.ContainerSpec\.Labels/, "ContainerLabels")
    .replace(/^TaskTemplate\.(ContainerSpec\.)?/, "").replace(/\.NanoCPUs$/, ".CPUs")
    .replace(/\.MemoryBytes$/, ".Memory");
}

/** Whether the field is of a kind whose values viewers do not get. @param {string} name @returns {boolean} */
export const isPrivate = (name) => /^Env\[|(^LogDriver|\.DriverConfig)\.Options\[/.test(name);

/** @param {any} value @returns {boolean} */
const hasMembers = (value) => typeof value === "object" && value !== null && !JSON.isRawJSON?.(value);

/** @param {string} path @param {any} value @returns {string} */
function valueText(path, value) {
  if (typeof value === "string") return value;
  if (typeof value !== "number") return JSON.stringify(value);
  if (path.endsWith(".NanoCPUs")) return String(value / 1e9);
  if (path.endsWith("Bytes")) return exactSize(value);
  if (path.endsWith(".Mode")) return `0${value.toString(8)}`;
  return durations.test(path) ? `${value / 1e9} s` : String(value);
}

/** Names the items of a list, so that removing one does not change the others. @param {any[]} items */
function namedItems(items) {
  const named = new Map();
  for (const [index, item] of items.entries()) {
    const name = String(item.Target ?? item.File?.Name ?? item.TargetPort ?? item.Name ?? index + 1);
    named.set(named.has(name) ? `${name} #${index + 1}` : name, item);
  }
  return named;
}

/** Fields that this page does not know are included. @param {any} spec @returns {Map<string, string>} */
export function specFields(spec) {
  const fields = new Map();
  const visit = (/** @type {string} */ path, /** @type {any} */ value) => {
    if (value == null) return;
    if (path.endsWith(".Env")) {
      for (const [name, text] of value.map(splitVariable)) visit(`${path}[${name}]`, text ?? "(no value)");
    } else if (Array.isArray(value) && value.every(hasMembers)) {
      for (const [name, item] of namedItems(value)) visit(`${path}[${name}]`, item);
    } else if (hasMembers(value) && !Array.isArray(value)) {
      const isMap = userMaps.test(path) && !mountOptions.test(path);
      for (const [key, member] of Object.entries(value)) {
        visit(isMap ? `${path}[${key}]` : path ? `${path}.${key}` : key, member);
      }
    } else {
      fields.set(fieldName(path), valueText(path, value));
    }
  };
  visit("", spec);
  return fields;
}

/** @param {any} from @param {any} to @returns {Change[]} By name. */
export function specChanges(from, to) {
  const [before, after] = [specFields(from), specFields(to)];
  return [...new Set([...before.keys(), ...after.keys()])].sort()
    .map((name) => ({ name, old: before.get(name), new: after.get(name) })).filter((one) => one.old !== one.new);
}
