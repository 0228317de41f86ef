// All stacks, whichever client deployed them.
import { button, card, emptyState, pageHeader, searchField, status, table, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { compareNames } from "./format.js";
import { links } from "./model.js";
import { operationState } from "./operation.js";
import { Pager } from "./paging.js";
import { followReport } from "./report.js";
import { can } from "./session.js";
import { servicesByStack, stackState } from "./stack-state.js";

/** @param {any[]} stacks @returns {HTMLElement} */
function stackTable(stacks) {
  const services = servicesByStack();
  const deployed = (/** @type {any} */ { Revision }) =>
    Revision && h("span.muted", timeAgo(Revision.CreatedAt), Revision.Author && ` by ${Revision.Author}`);
  return table([
    { label: "Stack", class: "lead", cell: ({ Name }) => h("a.name", { href: links.stack(Name) }, Name) },
    { label: "State", cell: ({ Name, Drift }) => status(...stackState(services.get(Name) ?? [], Drift)) },
    { label: "Services", class: "number", cell: (stack) => stack.Services },
    { label: "Revision", class: "number", cell: (stack) => stack.Revision?.Number },
    { label: "Deployed", class: "wide", cell: deployed },
    { label: "Last operation", cell: ({ Operation }) => Operation && status(...operationState(Operation)) },
  ], stacks, (stack) => stack.Name);
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const report = followReport(view, { subject: "the stacks", path: "/swarmd/stacks" }, () => refresh());
  const pager = new Pager(100, () => refresh());
  const search = (/** @type {string} */ q) => {
    view.setQuery({ q });
    refresh();
  };
  const content = (/** @type {any[]} */ all) => {
    const text = can("deploy") && "Start from a template, or bring a Compose file.";
    if (!all.length) return card({}, emptyState({ icon: "stacks", title: "No stacks yet", text }));
    const filter = view.query.get("q") ?? "";
    const stacks = all.filter(({ Name }) => Name.toLowerCase().includes(filter.toLowerCase()))
      .sort((a, b) => compareNames(a.Name, b.Name));
    return [
      h("div.toolbar", searchField("Filter by name", filter, search)),
      card({ name: "stacks", flush: true }, stacks.length ? [stackTable(pager.shown(stacks)), pager.footer(stacks)]
        : emptyState({ icon: "search", title: "No stack matches" })),
    ];
  };
  const refresh = view.live(() => [
    pageHeader({
      title: "Stacks", subtitle: "Services that are deployed together, from one file",
      actions: can("deploy") && button("Deploy a stack", { icon: "add", kind: "primary", href: "#/deploy" }),
    }),
    report.show(content),
  ]);
}
