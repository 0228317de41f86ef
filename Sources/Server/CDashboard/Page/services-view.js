// All services, grouped by stack, or those of one stack.
import { button, card, emptyState, pageHeader, searchField, segmented, status, table } from "./components.js";
import { h, keep } from "./dom.js";
import { compareNames, count, image } from "./format.js";
import { findings } from "./health.js";
import * as model from "./model.js";
import { Pager } from "./paging.js";
import { store } from "./store.js";
import { cpuText, followUsage, memoryText, usageCharts, usageColumns } from "./usage.js";

/** @typedef {import("./store.js").Service} Service */
/** @typedef {import("./usage.js").Usage} Usage */

/** @param {Usage} usage @returns {{label: string, class?: string, cell: (service: Service) => any}[]} */
function columns(usage) {
  const line = (/** @type {string} */ text) => h("span.mono.muted", { title: text }, text);
  return [
    { label: "Service", class: "lead", cell: (s) => h("a.name", { href: model.links.service(s.ID) }, s.Name) },
    {
      label: "State",
      cell(service) {
        const { tone, label } = model.serviceState(service);
        return status(tone, label);
      },
    },
    { label: "Tasks", class: "number", cell: model.replicaText },
    ...usageColumns(usage.Services),
    { label: "Image", class: "optional", cell: (service) => line(image(service.Image)) },
    { label: "Ports", class: "optional", cell: (service) => line(model.portTexts(service).join(", ")) },
  ];
}

/** @param {string} stack @param {Service[]} services @param {Usage} usage @returns {HTMLElement} */
function stackCard(stack, services, usage) {
  const all = [...store.services.values()].filter((service) => model.stackOf(service) === stack);
  const samples = all.map((service) => usage.Services[service.ID]).filter(Boolean);
  const sum = (/** @type {"CPU" | "Memory"} */ name) => samples.reduce((total, one) => total + (one[name] ?? 0), 0);
  const note = [count(all.length, "service")];
  if (samples.length) note.push(`${cpuText(sum("CPU"))} CPU`, memoryText(sum("Memory")));
  const title = stack ? h("a", { href: model.links.stack(stack) }, stack) : "Without a stack";
  return card({ title, note: note.join(" · "), name: `stack ${stack}`, flush: true },
    h("div.services", table(columns(usage), services, (s) => s.ID, (s) => ({ "data-service": s.Name }))));
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const stack = view.query.get("stack") || undefined;
  const usage = followUsage(view, {}, () => refresh.soon());
  const charts = usageCharts(view, { stack });
  const pager = new Pager(150, () => refresh());
  const set = (/** @type {Record<string, string>} */ values) => {
    view.setQuery(values);
    refresh();
  };
  if (stack) view.setTitle(stack);
  const refresh = view.live(() => {
    const [filter, show] = [view.query.get("q") ?? "", view.query.get("show") ?? ""];
    const all = [...store.services.values()].filter((service) => !stack || service.Stack === stack);
    const open = new Set(findings().map((finding) => finding.id));
    const troubled = all.filter((service) => open.has(service.ID));
    const services = (show ? troubled : all)
      .filter((service) => `${service.Name}\n${image(service.Image)}`.toLowerCase().includes(filter.toLowerCase()))
      .sort((a, b) => Number(!a.Stack) - Number(!b.Stack) || compareNames(model.stackOf(a), model.stackOf(b))
        || compareNames(a.Name, b.Name));
    const stacks = new Set(all.map(model.stackOf).filter(Boolean)).size;
    const header = stack ? pageHeader({
      title: stack, crumbs: [["Services", "#/services"]], subtitle: `A stack of ${count(all.length, "service")}`,
      actions: button("Map", { icon: "map", href: `#/map?${new URLSearchParams({ stack })}` }),
    }) : pageHeader({ title: "Services", subtitle: `${count(all.length, "service")}, ${count(stacks, "stack")}` });
    if (!all.length) {
      const text = ["Deploy with ", h("code", "swarmctl stack deploy"), " or ", h("code", "swarmctl service create"),
        ". New services appear here at once."];
      const title = stack ? "This stack has no services" : "No services yet";
      return [header, card({}, emptyState({ icon: "services", title, text }))];
    }
    const choices = [["", `All (${all.length})`], ["attention", `Need attention (${troubled.length})`]];
    const action = button("Show all services", { onclick: () => set({ q: "", show: "" }) });
    return [
      header,
      keep(charts),
      h("div.toolbar",
        searchField("Filter by name or image", filter, (q) => set({ q })),
        segmented("Services to show", choices, show, (value) => set({ show: value }))),
      [...Map.groupBy(pager.shown(services), model.stackOf)].map(([name, members]) => stackCard(name, members, usage)),
      !services.length && card({}, emptyState({
        icon: filter ? "search" : "check", title: filter ? "No service matches" : "No service needs attention", action,
      })),
      pager.footer(services),
    ];
  });
}
