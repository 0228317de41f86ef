// Describes an event of the Engine API in words.
import { capitalize } from "./format.js";

/**
 * @typedef {object} Entry One row of the list of events.
 * @property {string} key The same whenever the same event is received.
 * @property {number} time Milliseconds since 1970.
 * @property {string} type Such as "service" or "node".
 * @property {boolean} [isLocal] It concerns this node's own volume, not one that the swarm tracks.
 * @property {string} id
 * @property {string} name
 * @property {import("./components.js").Tone} tone
 * @property {string} title
 * @property {string} detail
 * @typedef {[import("./components.js").Tone, string]} Headline
 */

/** @type {Map<string, Headline>} By the new value of an attribute, the most telling ones first. */
const CHANGES = new Map([
  ["state=down", ["bad", "Went down"]],
  ["state=ready", ["ok", "Became ready"]],
  ["pressure=disk", ["warn", "Low on disk"]],
  ["pressure=memory", ["warn", "Low on memory"]],
  ["pressure=disk,memory", ["warn", "Low on disk and memory"]],
  ["pressure=none", ["ok", "Has room again"]],
  ["leader=true", ["info", "Became the leader"]],
  ["reachability=unreachable", ["warn", "Became unreachable"]],
  ["reachability=reachable", ["ok", "Became reachable"]],
  ["leader=false", ["idle", "Stopped leading"]],
  ["availability=drain", ["info", "Set to drain"]],
  ["availability=pause", ["info", "Paused"]],
  ["availability=active", ["ok", "Activated"]],
  ["role=manager", ["info", "Promoted"]],
  ["role=worker", ["info", "Demoted"]],
  ["updatestate=updating", ["info", "Update started"]],
  ["updatestate=completed", ["ok", "Update completed"]],
  ["updatestate=paused", ["warn", "Update paused"]],
  ["updatestate=rollback_started", ["warn", "Rollback started"]],
  ["updatestate=rollback_paused", ["bad", "Rollback paused"]],
  ["updatestate=rollback_completed", ["info", "Rolled back"]],
]);

/** @type {Map<string, Headline>} */
const ACTIONS = new Map([
  ["create", ["info", "Created"]],
  ["update", ["idle", "Updated"]],
  ["remove", ["idle", "Removed"]],
  ["destroy", ["idle", "Removed"]],
  ["start", ["ok", "Started"]],
  ["stop", ["idle", "Stopped"]],
  ["kill", ["idle", "Signalled"]],
  ["die", ["idle", "Exited"]],
  ["oom", ["bad", "Out of memory"]],
  ["exec_create", ["idle", "Command created"]],
  ["exec_start", ["idle", "Command started"]],
  ["exec_die", ["idle", "Command exited"]],
  ["health_status", ["info", "Health changed"]],
]);

/** @type {Map<string, Headline[0]>} */
const OUTCOMES = new Map([["succeeded", "ok"], ["completed", "ok"], ["failed", "bad"], ["missed", "warn"]]);

/** @type {Map<string, Headline>} */
const PRIMARY_STATES = new Map([
  ["chosen", ["ok", "New primary"]],
  ["withdrawn", ["info", "Primary withdrawn"]],
  ["conflict", ["bad", "Two tasks claim to be the primary"]],
  ["hand-over", ["info", "Hand-over started"]],
  ["hand-over-failed", ["warn", "Hand-over failed"]],
]);

/**
 * What the scheduler did to a service by itself.
 * @param {string} action
 * @param {Record<string, string>} attributes
 * @returns {Headline | undefined}
 */
function schedulerHeadline(action, { run, state, "autoscale.metric": metric }) {
  const tone = OUTCOMES.get(state) ?? "info";
  if (action === "run") return [tone, `Run ${run} ${state}`];
  if (action === "rebalance") return [tone, `Move ${state}`];
  if (action === "primary") return PRIMARY_STATES.get(state);
  if (action === "fence") return ["warn", "Task fenced"];
  if (action === "autoscale") return ["warn", "Autoscaling needs attention"];
  return metric ? ["info", "Autoscaled"] : undefined;
}

/** @type {Map<string, Headline>} */
const VOLUME_ACTIONS = new Map([
  ["lost", ["bad", "Data out of reach"]],
  ["found", ["ok", "Data available again"]],
  ["failover", ["warn", "Failed over without its data"]],
  ["start-empty", ["warn", "Started empty"]],
  ["separate", ["warn", "Separate copy in use"]],
]);

/** @param {string} action @param {Record<string, string>} attributes @returns {Headline | undefined} */
function volumeHeadline(action, { state }) {
  return state ? [OUTCOMES.get(state) ?? "info", `${capitalize(action)} ${state}`] : VOLUME_ACTIONS.get(action);
}

/** @param {string} value @returns {string} An image's digest is cut to twelve digits. */
const shorten = (value) => value.replace(/(@sha256:[0-9a-f]{12})[0-9a-f]+$/, "$1");

/**
 * @param {{Type: string, Action: string, Actor?: {ID: string, Attributes?: Record<string, string>}, timeNano: number}}
 *   event
 * @returns {Entry}
 */
export function describe(event) {
  const [id, attributes] = [event.Actor?.ID ?? "", event.Actor?.Attributes ?? {}];
  const [action, ...argument] = event.Action.split(": ");
  // A container's attributes are its labels, which can have any name.
  const isChange = action === "update" && (event.Type === "service" || event.Type === "node");
  const changed = Object.keys(attributes).filter((name) => isChange && name.endsWith(".new")).sort();
  const pairs = changed.map((name) => `${name.slice(0, -4)}=${attributes[name]}`);
  const main = [...CHANGES.keys()].find((pair) => pairs.includes(pair));
  const details = changed.filter((_, index) => pairs[index] !== main).map((name) => {
    const [subject, old] = [name.slice(0, -4), attributes[`${name.slice(0, -4)}.old`]];
    return `${subject} ${old ? `${shorten(old)} → ` : ""}${shorten(attributes[name])}`;
  });
  if (argument.length > 0) details.push(argument.join(": "));
  if (action.endsWith("die") && attributes.exitCode) details.push(`exit code ${attributes.exitCode}`);
  const scheduled = event.Type === "service" ? schedulerHeadline(action, attributes)
    : event.Type === "volume" ? volumeHeadline(action, attributes) : undefined;
  const extras = Object.keys(attributes).filter((name) => scheduled && !/^(name|run|state)$|\.(old|new)$/.test(name));
  details.push(...extras.sort().map((name) => `${name.replace("autoscale.", "")} ${attributes[name]}`));
  const scaled = changed.join() === "replicas.new" ? ["info", "Scaled"] : undefined;
  const joined = event.Type === "node" && action === "create" ? ["ok", "Joined"] : undefined;
  const [tone, title] = CHANGES.get(main ?? "") ?? scheduled ?? scaled ?? joined ?? ACTIONS.get(action)
    ?? ["idle", capitalize(action)];
  return {
    key: [event.timeNano, event.Type, id, event.Action, ...pairs, ...(scheduled ? [title, ...details] : [])].join(" "),
    time: Math.floor(event.timeNano / 1e6), isLocal: event.Type === "volume" && !scheduled,
    type: event.Type, id, name: attributes.name || id.slice(0, 12), tone, title, detail: details.join(", "),
  };
}
