// Names, addresses and states of nodes, services and tasks, as every view shows them.
import { capitalize, compareNames, errorCause, now, shortID } from "./format.js";
import { store } from "./store.js";

/** @typedef {import("./store.js").ClusterNode} ClusterNode */
/** @typedef {import("./store.js").Service} Service */
/** @typedef {import("./store.js").Task} Task */
/** @typedef {{tone: import("./components.js").Tone, label: string}} State */

const endStates = new Set(["complete", "shutdown", "failed", "rejected", "remove", "orphaned"]);
/** How long a task's failure can explain the state of its service. */
const recentMilliseconds = 120000;

/** @param {Record<string, string | undefined>} values @returns {string} */
function queryOf(values) {
  const query = String(new URLSearchParams(Object.entries(values).filter(([, value]) => value)));
  return query && `?${query}`;
}

/** @type {Record<string, (id: string, other?: string) => string>} */
export const links = {
  service: (id) => `#/services/${encodeURIComponent(id)}`,
  stack: (stack) => `#/stacks/${encodeURIComponent(stack)}`,
  volume: (name) => `#/volumes/${encodeURIComponent(name)}`,
  secrets: (q) => `#/secrets${queryOf({ q })}`,
  disks: (q) => `#/disks${queryOf({ q })}`,
  node: (id) => `#/nodes/${encodeURIComponent(id)}`,
  task: (id) => `#/tasks/${encodeURIComponent(id)}`,
  terminal: (id) => `#/tasks/${encodeURIComponent(id)}/terminal`,
  logs: (service, task) => `#/logs${queryOf({ service, task })}`,
};

/** @param {ClusterNode | string | undefined} node A node or its ID. @returns {string} */
export function nodeName(node) {
  if (typeof node === "string") return store.nodes.get(node)?.Hostname || shortID(node);
  return node ? node.Hostname || shortID(node.ID) : "";
}

/** A global service's task is named after its node's ID; this shows the host name. @param {Task} task */
export function taskName(task) {
  return !task.Slot && task.NodeID ? task.Name.replace(task.NodeID, () => nodeName(task.NodeID)) : task.Name;
}

/** @param {Service} service @returns {string} Empty for a service outside any stack. */
export const stackOf = (service) => service.Stack ?? "";
/** @param {Service} service @returns {boolean} */
export const isJob = (service) => service.Mode.endsWith("-job");
/** @param {Service} service @returns {boolean} */
export const isUpdating = (service) => ["updating", "rollback_started"].includes(service.UpdateStatus?.State ?? "");
/** @param {Service} service @returns {boolean} */
export const isPaused = (service) => ["paused", "rollback_paused"].includes(service.UpdateStatus?.State ?? "");
/** @param {Service} service @returns {boolean} */
export const awaitsPromotion = (service) => service.Canary?.State === "waiting for promotion";
/** @param {Task} task @returns {boolean} */
export const hasFailed = (task) => task.State === "failed" || task.State === "rejected";
/** @param {Task} task @returns {boolean} */
export const isUnwanted = (task) => endStates.has(task.DesiredState) && task.DesiredState !== "complete";
/** @param {Task} a @param {Task} b @returns {number} */
export const newestFirst = (a, b) => Date.parse(b.Timestamp) - Date.parse(a.Timestamp) || compareNames(a.ID, b.ID);
/** @param {Task} a @param {Task} b @returns {number} */
export const byTaskName = (a, b) => compareNames(a.Name, b.Name) || compareNames(a.CreatedAt, b.CreatedAt);

/** Whether a task belongs to the present. A node that is down never reports its tasks' end. @param {Task} task */
export function isCurrent(task) {
  if (endStates.has(task.State)) return false;
  return !isUnwanted(task) || store.nodes.get(task.NodeID ?? "")?.State === "ready";
}

/** @param {ClusterNode} node @returns {string} */
export const nodeRole = (node) => (node.ID === store.cluster.LeaderID ? "leader" : node.Role);

/** How many canary tasks run beside the service's replicas. @param {Service} service @returns {number} */
export function extraCanaries(service) {
  if (!service.Canary || service.Canary.State === "promoted") return 0;
  return store.tasksOfService(service.ID).filter((t) => t.Canary && t.State === "running" && !isUnwanted(t)).length;
}

/** @param {Service} service @returns {string} */
export function replicaText(service) {
  if (isJob(service)) return `${service.Completed} done`;
  return `${service.Running - extraCanaries(service)}/${service.Desired}`;
}

/** @param {Service} service @returns {string[]} */
export function portTexts(service) {
  return (service.Ports ?? []).map(({ PublishedPort, TargetPort, Protocol }) =>
    `${PublishedPort || "*"}:${TargetPort}${Protocol === "tcp" ? "" : `/${Protocol}`}`);
}

/** The pages above a service's page. @param {Service} service @returns {[string, string][]} */
export function crumbsOf({ Stack }) {
  return Stack ? [["Stacks", "#/stacks"], [Stack, links.stack(Stack)]] : [["Services", "#/services"]];
}

/** @returns {ClusterNode[]} Managers first. */
export function sortedNodes() {
  return [...store.nodes.values()].sort((a, b) => compareNames(a.Role + nodeName(a), b.Role + nodeName(b)));
}

/** @param {Task} task @returns {string} Empty for an ordinary task of the current version. */
export function taskVersion(task) {
  if (task.Canary) return "canary";
  if (!task.Outdated) return "";
  const canary = store.services.get(task.ServiceID)?.Canary;
  return canary && canary.State !== "promoted" && isCurrent(task) ? "stable" : "old";
}

/** Why a task failed or waits; empty if it does neither. @param {Task} task @returns {string} */
export function taskProblem(task) {
  return errorCause(task.Err) || (hasFailed(task) && task.ExitCode ? `exit code ${task.ExitCode}` : "");
}

/** @param {Task} task @returns {State} */
export function taskState(task) {
  const label = capitalize(task.State);
  if (hasFailed(task)) return { tone: "bad", label };
  if (endStates.has(task.State)) return { tone: "idle", label: task.State === "shutdown" ? "Stopped" : label };
  if (isUnwanted(task)) return { tone: "idle", label: isCurrent(task) ? "Stopping" : "Lost" };
  if (task.State !== "running") {
    if (task.Err) return { tone: "warn", label };
    return { tone: "busy", label: task.State === "ready" ? "Waiting to start" : label };
  }
  if (task.Err) return { tone: "bad", label: "Unhealthy" };
  if (task.Quarantined) return { tone: "warn", label: "Quarantined" };
  if (task.NotListening) return { tone: "warn", label: "Unreachable" };
  if (task.Role) return { tone: task.Role === "rival" ? "warn" : "ok", label: `${label} (${task.Role})` };
  return task.NotReady ? { tone: "warn", label: "Not ready" } : { tone: "ok", label };
}

/** @param {ClusterNode} node @returns {State} */
export function nodeState(node) {
  if (node.State !== "ready") return { tone: node.State === "down" ? "bad" : "warn", label: capitalize(node.State) };
  if (node.Reachability === "unreachable") return { tone: "warn", label: "Unreachable" };
  if (node.Availability === "pause") return { tone: "idle", label: "Paused" };
  if (node.Availability === "active" && node.Pressure) {
    return { tone: "warn", label: `Low on ${node.Pressure.replace(",", " and ")}` };
  }
  if (node.Availability === "active") return { tone: "ok", label: "Ready" };
  const isDraining = store.tasksOfNode(node.ID).some(isCurrent);
  return isDraining ? { tone: "busy", label: "Draining" } : { tone: "idle", label: "Drained" };
}

/** Whether a task has the current version, and changed so lately that it counts as now. @param {Task} task */
const isRecent = (task) => !task.Outdated && Date.parse(task.Timestamp) > now() - recentMilliseconds;

/** Whether all tasks have exited with 0 and are not replaced, as a one-time service's are. @param {Service} service */
export const hasFinished = (service) => service.Verdict.State === "completed";

/** Whether a service that should serve has no task that does. @param {Service} service @returns {boolean} */
export const servesNobody = (service) => !isJob(service) && service.Running === 0
  && ["starting", "down"].includes(service.Verdict.State);

/** @param {Service} service @returns {Task[]} Newest first. */
function recentFailures(service) {
  return store.tasksOfService(service.ID).filter((task) => hasFailed(task) && isRecent(task)).sort(newestFirst);
}

/** @type {Record<string, import("./components.js").Tone>} */
const verdictTones = {
  healthy: "ok", running: "ok", starting: "busy", degraded: "warn", unknown: "warn", unreachable: "bad", down: "bad",
  failed: "bad",
};

/** The daemon's verdict, or a deployment's step if nothing is wrong. @param {Service} service @returns {State} */
export function serviceState(service) {
  const { State: state } = service.Verdict;
  const tone = verdictTones[state] ?? "idle";
  if (!isJob(service) && (tone === "ok" || tone === "busy")) {
    if (awaitsPromotion(service)) return { tone: "info", label: "Awaiting promotion" };
    if (service.UpdateStatus?.State === "rollback_started") return { tone: "busy", label: "Rolling back" };
    if (isUpdating(service)) return { tone: "busy", label: "Updating" };
  }
  return { tone, label: capitalize(state) };
}

/** The task that best shows what is wrong with a service. @param {Service} service @returns {Task | undefined} */
export function troubledTask(service) {
  const tasks = store.tasksOfService(service.ID);
  const stuck = tasks.find((task) => isCurrent(task) && !isUnwanted(task) && (task.Err || task.NotReady));
  // An older failure is the cause only if nothing has been tried since.
  const isStopped = isPaused(service) || !tasks.some(isCurrent) || service.Verdict.State === "down"
    || (service.Verdict.State === "degraded" && service.Running < service.Desired);
  return stuck ?? (isStopped ? tasks.filter(hasFailed).sort(newestFirst) : recentFailures(service))[0];
}
