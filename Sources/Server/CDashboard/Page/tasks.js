// Tasks as chips and as a table, for the pages of services and nodes.
import { button, card, emptyState, searchField, segmented, status, table, tag, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { count, image } from "./format.js";
import { icon } from "./icons.js";
import * as model from "./model.js";
import { Pager } from "./paging.js";
import { can } from "./session.js";
import { store } from "./store.js";
import { usageColumns } from "./usage.js";

/** @typedef {import("./store.js").Task} Task */

/** Beyond this many tasks, those of one service and state share a chip. */
const chipsMax = 30;
const tones = ["bad", "warn", "busy", "idle", "ok"];

/** @param {Task[]} group Tasks of one service, in one state. @returns {HTMLElement} */
function chip(group) {
  const [task] = group;
  const { tone, label } = model.taskState(task);
  if (group.length > 1) {
    const props = { href: model.links.service(task.ServiceID), title: `${count(group.length, "task")}: ${label}` };
    return h("a.chip", { key: task.ServiceID + label, class: tone, ...props }, icon(tone),
      h("span.truncate", store.services.get(task.ServiceID)?.Name), h("strong", `×${group.length}`));
  }
  const title = [`${model.taskName(task)}: ${label}`, model.taskProblem(task)].filter(Boolean).join("\n");
  return h("a.chip", { key: task.ID, class: tone, href: model.links.task(task.ID), title, "data-task": task.ID },
    icon(tone), h("span.truncate", model.taskName(task)), h("span.visually-hidden", label));
}

/** @param {Task[]} tasks @param {string} emptyText @returns {HTMLElement} */
export function taskChips(tasks, emptyText) {
  if (!tasks.length) return h("p.muted", emptyText);
  if (tasks.length <= chipsMax) return h("div.chips", tasks.toSorted(model.byTaskName).map((task) => chip([task])));
  const rank = (/** @type {Task} */ task) => tones.indexOf(model.taskState(task).tone);
  const groups = [...Map.groupBy(tasks, (task) => task.ServiceID + model.taskState(task).label).values()]
    .sort(([a], [b]) => rank(a) - rank(b) || model.byTaskName(a, b));
  const hidden = groups.slice(chipsMax).flat().length;
  return h("div.chips", groups.slice(0, chipsMax).map(chip), hidden > 0 && h("span.muted", `and ${hidden} more`));
}

/** @param {Task} task @returns {import("./dom.js").Child} */
function shortcuts(task) {
  const link = (/** @type {string} */ name, /** @type {string} */ title, /** @type {string} */ href) =>
    button(null, { key: name, icon: name, kind: "quiet", small: true, href, title, "aria-label": title });
  const name = model.taskName(task);
  return [
    can("logs") && task.ContainerID && link("logs", `Logs of ${name}`, model.links.logs(task.ServiceID, task.ID)),
    can("exec") && task.State === "running" && model.isCurrent(task)
      && link("terminal", `Terminal in ${name}`, model.links.terminal(task.ID)),
  ];
}

/** @param {boolean} showsNode @param {import("./usage.js").Usage | undefined} usage */
function columns(showsNode, usage) {
  /** @type {{label: string, class?: string, cell: (task: Task) => import("./dom.js").Child}[]} */
  const list = [{
    label: "Task",
    class: "lead",
    cell: (task) => [
      h("a.name", { href: model.links.task(task.ID) }, model.taskName(task)), " ",
      model.isCurrent(task) && model.taskVersion(task) && tag(model.taskVersion(task)),
    ],
  }, {
    label: "State",
    cell: (task) => status(model.taskState(task).tone, model.taskState(task).label),
  }];
  const node = (/** @type {Task} */ { NodeID }) =>
    NodeID && h("a", { href: model.links.node(NodeID) }, model.nodeName(NodeID));
  const detail = (/** @type {Task} */ task) => (model.taskProblem(task)
    ? h("a.problem", { href: model.links.task(task.ID) }, model.taskProblem(task))
    : h("span.mono.muted.image", image(task.Image)));
  return [
    ...list,
    ...(showsNode ? [{ label: "Node", cell: node }] : []),
    { label: "Image or error", class: "wide", cell: detail },
    ...(usage ? usageColumns(usage.Tasks) : []),
    { label: "Since", class: "optional muted", cell: (/** @type {Task} */ task) => timeAgo(task.Timestamp) },
    { label: "", class: "shortcuts", cell: shortcuts },
  ];
}

/**
 * A card with the current or the ended tasks. The choice and the filter are kept in the address.
 * @param {import("./router.js").ViewContext} view
 * @param {{showsNode: boolean, usage: import("./usage.js").Usage}} options
 * @param {() => void} refresh
 * @returns {(tasks: readonly Task[]) => HTMLElement}
 */
export function taskTable(view, { showsNode, usage }, refresh) {
  const pager = new Pager(50, refresh);
  const set = (/** @type {Record<string, string>} */ values) => {
    view.setQuery(values);
    refresh();
  };
  return (tasks) => {
    const showsEnded = view.query.get("tasks") === "ended";
    const filter = view.query.get("q") ?? "";
    const current = tasks.filter(model.isCurrent);
    const matches = (/** @type {Task} */ task) => !filter
      || [task.Name, task.ID, model.nodeName(task.NodeID), model.taskState(task).label, task.Err].join("\n")
        .toLowerCase().includes(filter.toLowerCase());
    const hasError = (/** @type {Task} */ task) => Number(Boolean(task.Err || task.NotReady));
    const rows = showsEnded ? tasks.filter((task) => !model.isCurrent(task) && matches(task)).sort(model.newestFirst)
      : current.filter(matches).sort((a, b) => hasError(b) - hasError(a) || model.byTaskName(a, b));
    const choices = [["", `Current (${current.length})`], ["ended", `Ended (${tasks.length - current.length})`]];
    const actions = [
      (tasks.length > 10 || filter || document.activeElement?.matches("input[type=search]"))
        && searchField("Filter tasks", filter, (q) => set({ q })),
      segmented("Tasks to show", choices, showsEnded ? "ended" : "", (value) => set({ tasks: value })),
    ];
    const emptyTitle = filter ? "No task matches the filter" : showsEnded ? "No task has ended" : "No tasks";
    return card({ title: "Tasks", name: "tasks", flush: true, actions },
      rows.length ? table(columns(showsNode, showsEnded ? undefined : usage), pager.shown(rows), (task) => task.ID)
        : emptyState({ icon: filter ? "search" : "idle", title: emptyTitle }),
      pager.footer(rows));
  };
}
