// One task: its state, and why it is in that state.
import { actionButton } from "./actions.js";
import { badge, card, facts, fullError, notice, pageHeader, tag, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { followExplanation } from "./explanation.js";
import { capitalize, image, shortID } from "./format.js";
import { missingPage, whenFound } from "./missing.js";
import * as model from "./model.js";
import { store } from "./store.js";
import { cpuText, followUsage, memoryText } from "./usage.js";

/** @typedef {import("./store.js").Task} Task */

/** @param {Task} task @returns {HTMLElement} */
function header(task) {
  const { tone, label } = model.taskState(task);
  const service = store.services.get(task.ServiceID);
  const isRunning = task.State === "running" && model.isCurrent(task);
  return pageHeader({
    title: model.taskName(task),
    crumbs: service ? [...model.crumbsOf(service), [service.Name, model.links.service(service.ID)]]
      : [["Services", "#/services"]],
    status: [badge(tone, label), model.taskVersion(task) && tag(`${model.taskVersion(task)} version`)],
    actions: store.tasks.has(task.ID) && [
      actionButton("Logs", "logs", {
        key: "logs", icon: "logs", href: model.links.logs(task.ServiceID, task.ID),
        obstacle: !task.NodeID && "The task has no node yet.",
      }),
      actionButton("Terminal", "exec", {
        key: "terminal", icon: "terminal", href: model.links.terminal(task.ID), "data-action": "terminal",
        obstacle: !isRunning && "The task is not running.",
      }),
    ],
  });
}

/** @param {Task} task @param {import("./usage.js").Sample | undefined} sample @returns {HTMLElement} */
function details(task, sample) {
  return card({ title: "Details", name: "details" }, facts([
    ["Node", task.NodeID ? h("a", { href: model.links.node(task.NodeID) }, model.nodeName(task.NodeID)) : "None yet"],
    ["Image", h("span.mono", { title: task.Image }, image(task.Image))],
    ["Desired state", capitalize(task.DesiredState)],
    ["Exit code", task.ExitCode],
    ["Created", timeAgo(task.CreatedAt)],
    ["Last change", timeAgo(task.Timestamp)],
    ["CPU", sample && cpuText(sample.CPU)],
    ["Memory", sample && memoryText(sample.Memory)],
    ["Open connections", sample?.Connections],
    ["Task ID", h("span.mono", task.ID)],
    ["Container ID", task.ContainerID && h("span.mono", { title: task.ContainerID }, shortID(task.ContainerID))],
  ]));
}

/** @param {import("./router.js").ViewContext} view @param {Task} task */
function show(view, task) {
  const usage = followUsage(view, { service: task.ServiceID }, () => refresh.soon());
  const explanation = followExplanation(view, "task", task.ID, () => refresh.soon());
  view.setTitle(model.taskName(task));
  const refresh = view.live(() => {
    // A service that restarts in a loop removes its old tasks, perhaps while somebody reads this page.
    task = store.tasks.get(task.ID) ?? task;
    const problem = model.taskProblem(task);
    return [
      header(task),
      !store.tasks.has(task.ID) && notice("info", "This task has been removed. The page shows its last known state."),
      problem && notice(model.hasFailed(task) ? "bad" : "warn",
        h("strong", { "data-task-error": true }, problem), fullError(task.Err)),
      explanation(`${task.State} ${problem} ${task.NotReady}`),
      details(task, usage.Tasks[task.ID]),
    ];
  });
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const { id } = view.params;
  whenFound(view, () => store.tasks.get(id), () => missingPage("task", id, "services"), (task) => show(view, task));
}
