// A service's update as it rolls: its old and new tasks, its canary steps, and the task that failed.
import { promoteButton } from "./actions.js";
import { badge, button, card, notice, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { capitalize, count, duration, image, now } from "./format.js";
import { icon } from "./icons.js";
import * as model from "./model.js";
import { store } from "./store.js";
import { taskChips } from "./tasks.js";

/** @typedef {import("./store.js").Service} Service */
/** @typedef {import("./store.js").Task} Task */
/** @typedef {{MeasuredShare?: string, CanaryConnections: number, StableConnections: number}} Measurement */

/** @type {Record<string, model.State>} */
const states = {
  updating: { tone: "busy", label: "Updating" },
  paused: { tone: "warn", label: "Paused" },
  completed: { tone: "ok", label: "Completed" },
  rollback_started: { tone: "busy", label: "Rolling back" },
  rollback_paused: { tone: "warn", label: "Rollback paused" },
  rollback_completed: { tone: "idle", label: "Rolled back" },
};

/** @param {Service} service @returns {model.State} */
export function updateState(service) {
  if (model.awaitsPromotion(service)) return { tone: "info", label: "Awaiting promotion" };
  const state = service.UpdateStatus?.State ?? "";
  return states[state] ?? { tone: "idle", label: capitalize(state) };
}

/** A bar of the share of tasks that are up to date. @param {Service} service @returns {HTMLElement} */
export function updateProgress({ UpToDate, Desired }) {
  const done = Math.min(UpToDate, Desired);
  const props = { role: "progressbar", "aria-label": "Updated tasks", "aria-valuenow": done, "aria-valuemax": Desired };
  return h("div.progress", props, h("span", { style: { width: `${Desired ? (done / Desired) * 100 : 100}%` } }));
}

/** @param {NonNullable<Service["Canary"]>} canary @returns {HTMLElement} */
function canarySteps({ State, Step, Steps, StepEndsAt }) {
  const steps = Steps.map((step) => step.split(":")).concat([["100%", "rollout"]]);
  const current = State === "promoted" ? Steps.length : Math.min(Step - 1, Steps.length);
  const activity = State === "holding" && StepEndsAt ? `${duration(Date.parse(StepEndsAt) - now())} left`
    : State === "promoted" ? "Replacing old tasks" : capitalize(State);
  const plan = (/** @type {string} */ wait) => ({ manual: "Until promoted", rollout: "All tasks" }[wait]
    ?? `For ${wait.replace(/(?<=[hm])(0m)?0s$/, "")}`);
  return h("ol.steps", { "aria-label": "Canary steps" }, steps.map(([share, wait = "manual"], index) => {
    const isWaiting = index === current && State === "waiting for promotion";
    const props = { key: index, class: index < current && "done", "aria-current": index === current ? "step" : null };
    return h("li", props,
      h("span.step-mark", index < current ? icon("check") : isWaiting ? icon("pause") : index + 1),
      h("span.step-text", h("strong", share), index === current ? activity : plan(wait)));
  }));
}

/** @param {string} share @param {Measurement | undefined} measured @returns {HTMLElement} */
function trafficShare(share, measured) {
  const connections = measured?.MeasuredShare && measured.CanaryConnections + measured.StableConnections;
  return h("div.share",
    h("p", h("span", h("strong", share), " of new connections go to the new version"),
      connections && h("span.muted", `Measured: ${measured.MeasuredShare} of ${count(connections, "connection")}`)),
    h("div.progress", h("span", { style: { width: share } })));
}

/** @param {string} title @param {string | undefined} name @param {Task[]} tasks @param {string} emptyText */
function lane(title, name, tasks, emptyText) {
  const running = tasks.filter((task) => task.State === "running").length;
  return h("div.lane",
    h("header", h("h3", title), h("span.mono.muted.truncate", { title: name }, image(name)),
      h("span.lane-count", `${running} running`)),
    taskChips(tasks, emptyText));
}

/** The task that holds up the update, or that caused its rollback. @param {Service} service */
function failingTask(service) {
  const { State = "", StartedAt = "", CompletedAt } = service.UpdateStatus ?? {};
  if (State === "completed") return undefined;
  const tasks = store.tasksOfService(service.ID).filter(model.taskProblem).sort(model.newestFirst);
  const start = Date.parse(StartedAt);
  if (State === "rollback_completed" || State === "rollback_started") {
    const end = CompletedAt ? Date.parse(CompletedAt) : Infinity;
    const isRelated = (/** @type {number} */ time) => time > start - 60000 && time <= end;
    return tasks.find((task) => task.Outdated && model.hasFailed(task) && isRelated(Date.parse(task.Timestamp)));
  }
  return tasks.find((task) => !task.Outdated && (model.isCurrent(task) || Date.parse(task.Timestamp) >= start));
}

/** @param {Task} task @param {boolean} isOver @returns {HTMLElement} */
function failureNotice(task, isOver) {
  const where = task.NodeID ? ` on ${model.nodeName(task.NodeID)}` : "";
  const what = model.hasFailed(task) ? "failed" : `is ${model.taskState(task).label.toLowerCase()}`;
  return notice(isOver ? "idle" : model.hasFailed(task) ? "bad" : "warn", h("div.notice-row",
    h("div", h("strong", `${model.taskName(task)} ${what}${where}`), h("p", model.taskProblem(task))),
    button("See why", { href: model.links.task(task.ID), small: true, "data-action": "explain" })));
}

/**
 * @param {Service} service
 * @param {Measurement | undefined} measured What the nodes counted for a canary.
 * @returns {HTMLElement | undefined} Nothing if the service was never updated.
 */
export function deploymentCard(service, measured) {
  const { UpdateStatus: update, Canary: canary } = service;
  if (!update) return undefined;
  const { tone, label } = updateState(service);
  const isOver = !model.isUpdating(service) && !model.isPaused(service);
  const isRollback = update.State.startsWith("rollback");
  const time = isOver ? update.CompletedAt : update.StartedAt;
  const failing = failingTask(service);
  const tasks = store.tasksOfService(service.ID).filter(model.isCurrent);
  const [old, fresh] = [tasks.filter((task) => task.Outdated), tasks.filter((task) => !task.Outdated)];
  const hasShare = canary && canary.State !== "promoted";
  // Without a reason, the message repeats the state.
  const isPlain = canary || !(update.Reason || model.isPaused(service));
  const note = [h("span", { "data-update": update.State }, badge(tone, label)),
    time && h("span", isOver ? "" : "Started ", timeAgo(time))];
  return card({ title: "Deployment", name: "deployment", note, actions: promoteButton(service) },
    !isPlain && update.Message && h("p.muted", capitalize(update.Message)),
    canary && canarySteps(canary),
    hasShare && trafficShare(canary.Share, measured),
    !isOver && !hasShare && h("div.share",
      h("p", h("span", h("strong", `${Math.min(service.UpToDate, service.Desired)} of ${service.Desired}`),
        isRollback ? " tasks are restored" : " tasks are updated")),
      updateProgress(service)),
    !isOver && h("div.lanes",
      lane(isRollback ? "Restored version" : "New version", service.Image, fresh, "No tasks"),
      lane(hasShare ? "Stable version" : "Old version", old[0]?.Image ?? service.PreviousImage, old, "No tasks left")),
    failing && failureNotice(failing, isOver));
}
