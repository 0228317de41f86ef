// All nodes as a grid, each with its usage and its tasks.
import { actionButton } from "./actions.js";
import { badge, card, emptyState, pageHeader, searchField } from "./components.js";
import { openForm } from "./dialogs.js";
import { h } from "./dom.js";
import { capitalize, count } from "./format.js";
import * as model from "./model.js";
import { Pager } from "./paging.js";
import { store } from "./store.js";
import { taskChips } from "./tasks.js";
import { followUsage, nodeMeters } from "./usage.js";

/** @typedef {import("./store.js").Task} Task */

/**
 * @param {import("./store.js").ClusterNode} node
 * @param {Task[]} tasks Those that match the filter.
 * @param {import("./usage.js").Usage} usage
 * @returns {HTMLElement}
 */
function nodeCard(node, tasks, usage) {
  const { tone, label } = model.nodeState(node);
  const name = model.nodeName(node);
  const state = node.State === "ready" && node.Availability !== "active" ? node.Availability : node.State;
  return h("section.node.card", { key: node.ID, "data-node": name, "data-state": state },
    h("header",
      h("h2.truncate", h("a.name", { href: model.links.node(node.ID) }, name)), badge(tone, label),
      h("p.muted.truncate", [capitalize(model.nodeRole(node)), node.Addr].filter(Boolean).join(" · "))),
    nodeMeters(node, usage),
    h("div.node-tasks", tasks.length > 0 && h("h3", count(tasks.length, "task")),
      taskChips(tasks, (node.State !== "ready" && capitalize(node.Message ?? "")) || "No tasks")));
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const usage = followUsage(view, {}, () => refresh.soon());
  const pager = new Pager(60, () => refresh());
  const setFilter = (/** @type {string} */ q) => {
    view.setQuery({ q });
    refresh();
  };
  const refresh = view.live(() => {
    const filter = view.query.get("q") ?? "";
    const matches = (/** @type {string} */ text) => text.toLowerCase().includes(filter.toLowerCase());
    const nodes = model.sortedNodes();
    const shown = nodes.flatMap((node) => {
      const isMatch = matches(model.nodeName(node));
      const tasks = store.tasksOfNode(node.ID).filter((t) => model.isCurrent(t) && (isMatch || matches(t.Name)));
      return isMatch || tasks.length ? [{ node, tasks }] : [];
    });
    const waiting = [...store.tasks.values()]
      .filter((task) => !task.NodeID && task.Err && model.isCurrent(task) && matches(task.Name));
    const managers = nodes.filter((node) => node.Role === "manager").length;
    return [
      pageHeader({
        title: "Nodes", subtitle: `${count(managers, "manager")}, ${count(nodes.length - managers, "worker")}`,
        actions: [
          actionButton("Disk use", "disks", { icon: "volumes", href: model.links.disks("") }),
          actionButton("Add a node", "administer", {
            icon: "add", "data-action": "add-node",
            run: () => openForm(import("./node-actions.js"), (forms) => forms.showJoinCommand()),
          }),
        ],
      }),
      h("div.toolbar", searchField("Filter by node or service", filter, setFilter)),
      shown.length ? h("div.node-grid", pager.shown(shown).map(({ node, tasks }) => nodeCard(node, tasks, usage)))
        : card({}, emptyState({ icon: "search", title: "No node or task matches" })),
      pager.footer(shown),
      waiting.length > 0 && card({ title: "Waiting for a node", note: count(waiting.length, "task"), name: "waiting" },
        taskChips(waiting, "")),
    ];
  });
}
