// The disk use of each node, and what can be freed.
import { get } from "./api.js";
import { button, card, emptyState, loading, meter, notice, pageHeader, table, timeAgo } from "./components.js";
import { freeSpace, prunable } from "./disk-cleanup.js";
import { h } from "./dom.js";
import { bytes, capitalize } from "./format.js";
import { links, nodeName, sortedNodes } from "./model.js";
import { Pager, queryFilter } from "./paging.js";
import { can } from "./session.js";

/** @typedef {import("./store.js").ClusterNode} ClusterNode */

/** A browser opens only six connections to one address. */
const requestsMax = 3;

/** @param {any} usage @param {() => void} onFree @returns {import("./dom.js").Child} */
function usageContent(usage, onFree) {
  const { Disks, Kinds } = usage;
  const unused = (/** @type {string} */ type) => Kinds.find((kind) => kind.Type === type)?.ReclaimableBytes ?? 0;
  const total = prunable(usage).reduce((sum, kind) => sum + kind.ReclaimableBytes, 0);
  return [
    h("div.card-intro", Disks.map(({ Path, TotalBytes, FreeBytes }) =>
      meter(Path, 1 - FreeBytes / TotalBytes, `${bytes(FreeBytes)} free of ${bytes(TotalBytes)}`))),
    table([
      { label: "Kind", class: "wide", cell: ({ Type }) => capitalize(Type.toLowerCase()) },
      { label: "In use", class: "number", cell: ({ Active, Count }) => `${Active} of ${Count}` },
      { label: "Size", class: "number", cell: ({ Bytes }) => bytes(Bytes) },
      { label: "Unused", class: "number", cell: ({ ReclaimableBytes }) => bytes(ReclaimableBytes) },
    ], Kinds, (kind) => kind.Type),
    h("div.card-footer.lines",
      h("p", h("span.name", total ? `Up to ${bytes(total)} can be freed. ` : "Nothing to free. "),
        unused("Local Volumes") > 0 && "Unused volumes do not count, because one may hold the only copy of its data."),
      total > 0 && can("operate")
        && h("div", button("Free disk space", { small: true, "data-action": "free-space", onclick: onFree }))),
  ];
}

/**
 * @param {ClusterNode} node
 * @param {() => void} onChange
 * @param {{usage?: any, error?: Error}} [result]
 * @returns {HTMLElement}
 */
function nodeCard(node, onChange, { usage, error } = {}) {
  const name = nodeName(node);
  const problem = node.State === "down" ? "The node is down." : error && capitalize(error.message);
  return card({
    title: h("a.name", { href: links.node(node.ID) }, name), name: `disk-${name}`, flush: true,
    note: usage && !problem && h("span", "Measured ", timeAgo(usage.MeasuredAt)),
  }, problem ? h("div.card-intro", notice("warn", problem))
    : usage ? usageContent(usage, () => freeSpace(node, usage, onChange)) : loading("Measuring…"));
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const redraw = () => refresh.soon();
  const [pager, filter] = [new Pager(12, redraw), queryFilter(view, "Filter by node", redraw)];
  const results = new Map();
  let requests = 0;
  const measure = async (/** @type {ClusterNode} */ { ID, State }) => {
    if (results.has(ID) || State === "down" || requests >= requestsMax) return;
    requests++;
    results.set(ID, {});
    results.set(ID, await get(`/swarmd/nodes/${ID}/disk-usage`, { signal: view.signal })
      .then((usage) => ({ usage }), (error) => ({ error })));
    requests--;
    redraw();
  };
  const onclick = () => {
    results.clear();
    redraw();
  };
  const measuredCard = (/** @type {ClusterNode} */ node) => nodeCard(node, () => {
    results.delete(node.ID);
    redraw();
  }, results.get(node.ID));
  const refresh = view.live(() => {
    const nodes = sortedNodes().filter((node) => filter.matches(nodeName(node)));
    pager.shown(nodes).forEach(measure);
    return [
      pageHeader({
        title: "Disk use", crumbs: [["Nodes", "#/nodes"]], actions: button("Refresh", { icon: "restart", onclick }),
      }),
      filter.toolbar(),
      nodes.length ? h("div.columns.even", pager.shown(nodes).map(measuredCard))
        : card({}, emptyState({ icon: "search", title: "No node matches" })),
      pager.footer(nodes),
    ];
  });
}
