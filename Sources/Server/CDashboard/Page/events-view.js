// What has happened in the cluster, newest first.
import { jsonLines, request } from "./api.js";
import * as ui from "./components.js";
import { h } from "./dom.js";
import { describe } from "./event-text.js";
import { Follower } from "./follower.js";
import { hasFailed, links, nodeName, taskName, taskProblem } from "./model.js";
import { Pager } from "./paging.js";
import { timeCell, visible } from "./record-cells.js";
import { store } from "./store.js";

/** @typedef {import("./event-text.js").Entry} Entry */

const EVENTS_MAX = 2000;
const CLUSTER_TYPES = ["service", "task", "node", "network", "secret", "config", "volume"];

/** The API has no events for tasks, so their failures come from the task history. @returns {Entry[]} */
function taskFailures() {
  return [...store.tasks.values()].filter(hasFailed).map((task) => ({
    key: task.ID, time: Date.parse(task.Timestamp), type: "task", id: task.ID, name: taskName(task), tone: "bad",
    title: task.State === "failed" ? "Failed" : "Rejected",
    detail: [task.NodeID && `on ${nodeName(task.NodeID)}`, taskProblem(task)].filter(Boolean).join(": "),
  }));
}

/** @param {Entry} entry @returns {HTMLElement} */
function objectCell({ type, id, name }) {
  const exists = { service: store.services, task: store.tasks, node: store.nodes }[type]?.has(id);
  return h("span.record-object", ui.tag(type),
    exists ? h("a.name", { href: links[type](id) }, visible(name)) : h("span.name", visible(name)));
}

const COLUMNS = [
  { label: "Time", cell: (/** @type {Entry} */ entry) => timeCell(entry.time) },
  { label: "Object", cell: objectCell },
  { label: "Event", cell: (/** @type {Entry} */ entry) => ui.status(entry.tone, entry.title) },
  { label: "Details", class: "wide muted", cell: (/** @type {Entry} */ entry) => visible(entry.detail) },
];

/** @param {Entry[]} entries @param {URLSearchParams} query @returns {Entry[]} */
function filtered(entries, query) {
  const [type, words] = [query.get("type"), (query.get("q") ?? "").toLowerCase()];
  const isLocal = (/** @type {Entry} */ entry) => entry.isLocal || !CLUSTER_TYPES.includes(entry.type);
  return entries.filter((entry) =>
    (isLocal(entry) ? type === "local" : !type || type === entry.type)
    && (!query.has("problems") || entry.tone === "bad" || entry.tone === "warn")
    && `${entry.name} ${entry.title} ${entry.detail}`.toLowerCase().includes(words));
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  /** @type {Map<string, Entry>} In the order of arrival. */
  const received = new Map();
  const pager = new Pager(100, () => refresh());
  const follower = new Follower({
    signal: view.signal,
    // The manager sends the events that it still has, and the keys remove the duplicates.
    open: (signal) => request("GET", "/events", { query: { since: 1 }, signal }),
    read: async (response) => {
      for await (const events of jsonLines(response)) {
        // A container's connection to a network is an event of this node, not of the cluster.
        for (const event of events.filter((each) => each.Type !== "network" || each.scope === "swarm")) {
          const entry = describe(event);
          received.set(entry.key, entry);
        }
        for (const key of [...received.keys()].slice(0, -EVENTS_MAX)) received.delete(key);
        refresh.soon();
      }
    },
    onChange: () => refresh.soon(),
  });
  /** @param {Record<string, string | null>} values */
  const setFilter = (values) => {
    view.setQuery(values);
    refresh();
  };
  const content = () => {
    const entries = filtered([...received.values(), ...taskFailures()], view.query);
    entries.reverse().sort((a, b) => b.time - a.time);
    if (entries.length > 0) {
      return [
        ui.table(COLUMNS, pager.shown(entries), (entry) => entry.key),
        pager.footer(entries) || h("p.card-footer", "A manager keeps its last 256 events, until it restarts."),
      ];
    }
    if (follower.error) return ui.errorState("Cannot read the events", follower.error);
    if (follower.state === "connecting") return ui.loading();
    if (view.query.size === 0) {
      return ui.emptyState({ icon: "events", title: "No events yet", text: "Changes appear here as they happen." });
    }
    const action = ui.button("Clear filters", { onclick: () => setFilter({ q: null, type: null, problems: null }) });
    return ui.emptyState({ icon: "search", title: "No event matches", action });
  };
  const refresh = view.live(() => {
    const types = [
      ["", "Whole cluster"], ...CLUSTER_TYPES.map((type) => [type, `${type[0].toUpperCase()}${type.slice(1)}s`]),
      ["local", `Containers and images on ${nodeName(store.cluster.NodeID)}`],
    ];
    const problems = view.query.has("problems");
    return [
      ui.pageHeader({ title: "Events", status: follower.badge(), subtitle: "What has happened in the cluster" }),
      h("div.toolbar.filters",
        ui.searchField("Search the events", view.query.get("q") ?? "", (q) => setFilter({ q })),
        ui.select("Kind", types, view.query.get("type") ?? "", (type) => setFilter({ type })),
        ui.button("Problems only", {
          "aria-pressed": problems, onclick: () => setFilter({ problems: problems ? null : "1" }),
        })),
      ui.card({ name: "events", flush: true }, content()),
    ];
  });
}
