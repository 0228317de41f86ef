// One node: its state, its usage and its tasks.
import { actionButton, nodeButtons } from "./actions.js";
import { badge, card, facts, pageHeader, table } from "./components.js";
import { openForm } from "./dialogs.js";
import { h, keep } from "./dom.js";
import { followExplanation } from "./explanation.js";
import { bytes, capitalize, count } from "./format.js";
import { missingPage, whenFound } from "./missing.js";
import * as model from "./model.js";
import { store } from "./store.js";
import { taskTable } from "./tasks.js";
import { followUsage, usageCharts } from "./usage.js";

/** @typedef {import("./store.js").ClusterNode} ClusterNode */

/** @param {ClusterNode} node @returns {HTMLElement} */
function details(node) {
  return card({ title: "Details", name: "details" }, facts([
    ["State", [capitalize(node.State), node.Message].filter(Boolean).join(": ")],
    ["Pressure", capitalize(node.PressureDetails ?? "")],
    ["Availability", capitalize(node.Availability)],
    ["Manager status", capitalize(node.Reachability ?? "")],
    ["Architecture", node.Architecture],
    ["Engine version", node.EngineVersion],
    ["ID", h("span.mono", node.ID)],
  ]));
}

/** @param {ClusterNode} node @returns {HTMLElement} */
function labelsCard(node) {
  const labels = Object.entries(node.Labels ?? {});
  /** @param {string} label @param {"add" | "change" | "remove"} verb @param {string[]} entry A key and its value. */
  const action = (label, verb, entry) => actionButton(label, "operate", {
    small: true, icon: verb === "add" && "add", "data-action": `${verb}-label`,
    "aria-label": entry[0] && `${label} ${entry[0]}`,
    run: () => openForm(import("./node-labels.js"), (forms) => forms[`${verb}Label`](node, ...entry)),
  });
  const buttons = (/** @type {string[]} */ entry) =>
    [action("Change", "change", entry), action("Remove", "remove", entry)];
  return card({ title: "Labels", name: "labels", flush: true, actions: action("Add a label", "add", []) },
    labels.length ? table([
      { label: "Label", class: "wide mono", cell: ([key, value]) => `${key}=${value}` },
      { label: "", class: "buttons", cell: buttons },
    ], labels, ([key]) => key) : h("p.card-intro.muted", "None"));
}

/** @param {import("./router.js").ViewContext} view @param {ClusterNode} first */
function show(view, first) {
  const id = first.ID;
  const usage = followUsage(view, { node: id }, () => refresh.soon());
  const charts = usageCharts(view, { node: id });
  const tasks = taskTable(view, { showsNode: false, usage }, () => refresh());
  const explanation = followExplanation(view, "node", id, () => refresh.soon());
  view.setTitle(model.nodeName(first));
  const refresh = view.live(() => {
    const node = store.nodes.get(id);
    if (!node) return missingPage("node", model.nodeName(first), "nodes");
    const { tone, label } = model.nodeState(node);
    const summary = [
      capitalize(model.nodeRole(node)), node.Addr, count(node.NanoCPUs / 1e9, "core"), bytes(node.MemoryBytes),
    ];
    return [
      pageHeader({
        title: model.nodeName(node), crumbs: [["Nodes", "#/nodes"]], status: badge(tone, label),
        subtitle: summary.filter(Boolean).join(" · "),
        actions: [
          actionButton("Disk use", "disks", { icon: "volumes", href: model.links.disks(model.nodeName(node)) }),
          nodeButtons(node),
        ],
      }),
      explanation(tone !== "ok" && label),
      keep(charts),
      tasks(store.tasksOfNode(id)),
      details(node),
      labelsCard(node),
    ];
  });
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const { id } = view.params;
  whenFound(view, () => store.findNode(id), () => missingPage("node", id, "nodes"), (node) => show(view, node));
}
