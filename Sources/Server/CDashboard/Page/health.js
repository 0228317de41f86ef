// Decides whether the cluster is healthy now, and what needs attention. Failures that are over do not count.
import { capitalize, compareNames, count, errorCause } from "./format.js";
import * as model from "./model.js";
import { store } from "./store.js";
import { needsAttention, volumeState } from "./volumes.js";

/**
 * @typedef {object} Finding
 * @property {string} id
 * @property {"bad" | "warn" | "info"} tone `info` needs a decision, but nothing is wrong.
 * @property {string} title
 * @property {string} detail
 * @property {string} href
 * @property {import("./store.js").Task} [task] The task that shows the cause.
 */

const severities = ["bad", "warn", "info"];

/** @returns {{total: number, reachable: number, spare: number}} `spare` managers can fail before the quorum does. */
export function quorum() {
  const managers = [...store.nodes.values()].filter((node) => node.Reachability);
  const reachable = managers.filter((node) => node.Reachability === "reachable").length;
  return { total: managers.length, reachable, spare: reachable - Math.floor(managers.length / 2) - 1 };
}

/** @param {import("./store.js").ClusterNode} node @returns {Finding[]} */
function nodeFindings(node) {
  const { tone, label } = model.nodeState(node);
  if (tone !== "bad" && tone !== "warn") return [];
  const { total, reachable, spare } = quorum();
  const risk = spare === 0 ? ", and the cluster cannot lose another" : "";
  const detail = node.Reachability === "unreachable" ? `${reachable} of ${total} managers are reachable${risk}`
    : (node.State === "ready" && node.PressureDetails) || (node.Message ?? "");
  const state = node.State === "unknown" ? "has not reported yet" : `is ${label.toLowerCase()}`;
  const title = `${node.Role === "manager" ? "Manager" : "Node"} ${model.nodeName(node)} ${state}`;
  // A node that was drained first is down for maintenance.
  const isPlanned = node.Availability === "drain" && !node.Reachability;
  return [{ id: node.ID, tone: isPlanned ? "info" : tone, title, detail, href: model.links.node(node.ID) }];
}

/** @param {import("./store.js").Service} service @returns {Finding[]} */
function serviceFindings(service) {
  const { tone } = model.serviceState(service);
  const { State: state, Reason: reason, Message: message, Remedy: remedy } = service.Verdict;
  const base = { id: service.ID, href: model.links.service(service.ID), tone, title: `${service.Name} is ${state}` };
  const sentence = [message && `${capitalize(message)}.`, remedy].filter(Boolean).join(" ");
  if (tone === "ok" && message) {
    return [{ ...base, tone: "info", title: `${service.Name} has a closed port`, detail: sentence }];
  }
  if (tone === "ok" || tone === "idle") return [];
  if (tone === "info") {
    const detail = `The new version takes ${service.Canary?.Share} of new connections`;
    return [{ ...base, title: `${service.Name} is waiting for promotion`, detail }];
  }
  const task = model.troubledTask(service);
  const cause = task && `${model.taskName(task)}: ${model.taskProblem(task) || model.taskState(task).label}`;
  if (tone === "busy") {
    if (model.isUpdating(service) && task && model.taskProblem(task)) {
      return [{ ...base, tone: "warn", title: `${service.Name} has problems in its update`, detail: cause, task }];
    }
    return model.servesNobody(service) ? [{ ...base, tone: "warn", detail: cause ?? sentence, task }] : [];
  }
  if (service.FailedRun && state === "failed") {
    const { Number: run, Missed, Reason } = service.FailedRun;
    const title = `Run ${run} of ${service.Name} ${Missed ? "was missed" : "has failed"}`;
    const isCause = task?.Err && Reason?.startsWith(task.Err);
    return [{ ...base, title, detail: errorCause(Reason), task: isCause ? task : undefined }];
  }
  if (remedy) return [{ ...base, detail: sentence }];
  const replicas = service.Running - model.extraCanaries(service);
  const running = `${replicas} of ${count(service.Desired, "task")} running`;
  const paused = service.UpdateStatus?.State === "paused" ? "update" : "rollback";
  const summary = reason === "update-paused" ? `has a paused ${paused}`
    : reason === "restarting" ? "is restarting"
    : state === "failed" ? "has failed"
    : `is ${state}${replicas < service.Desired && !model.isJob(service) ? `: ${running}` : ""}`;
  const detail = cause ?? (model.isPaused(service) ? service.UpdateStatus?.Message : sentence) ?? "";
  return [{ ...base, title: `${service.Name} ${summary}`, detail, task }];
}

/** @param {import("./store.js").Volume} volume @returns {Finding} */
function volumeFinding(volume) {
  const { tone, label } = volumeState(volume);
  return {
    id: `volume:${volume.ID}`, tone, title: `Volume ${volume.ID}: ${label.toLowerCase()}`,
    detail: volume.Lost ? "Wait for the node, restore a backup, or start empty" : "",
    href: model.links.volume(volume.ID),
  };
}

/** @returns {Finding[]} The most severe first. */
export function findings() {
  const all = [...store.nodes.values()].flatMap(nodeFindings);
  all.push(...[...store.services.values()].flatMap(serviceFindings));
  all.push(...[...store.volumes.values()].filter(needsAttention).map(volumeFinding));
  return all.sort((a, b) => severities.indexOf(a.tone) - severities.indexOf(b.tone)
    || Number(store.nodes.has(b.id)) - Number(store.nodes.has(a.id)) || compareNames(a.title, b.title));
}

/** @param {Finding[]} list @returns {"ok" | "warn" | "bad"} */
export function worstTone(list) {
  return list.some(({ tone }) => tone === "bad") ? "bad" : list.some(({ tone }) => tone === "warn") ? "warn" : "ok";
}

/**
 * The last failed task of each service that needs no attention any more, newest first.
 * @param {Finding[]} current
 * @returns {{task: import("./store.js").Task, failures: number}[]}
 */
export function pastFailures(current) {
  const failing = new Set(current.filter(({ tone }) => tone !== "info").map(({ id }) => id));
  return [...store.services.keys()].filter((id) => !failing.has(id)).flatMap((id) => {
    const failed = store.tasksOfService(id).filter(model.hasFailed).sort(model.newestFirst);
    return failed.length ? [{ task: failed[0], failures: failed.length }] : [];
  }).sort((a, b) => model.newestFirst(a.task, b.task));
}
