// All autoscaled services, and the latest decisions.
import { card, emptyState, pageHeader, status, table } from "./components.js";
import { h } from "./dom.js";
import { compareNames, count } from "./format.js";
import { links } from "./model.js";
import { Pager } from "./paging.js";
import { followReport } from "./report.js";
import { decisionsOf, decisionTable, metricText, scalingState } from "./scaling.js";

/** @typedef {import("./scaling.js").Scaling} Scaling */

/** @param {Scaling[]} services @returns {HTMLElement} */
function serviceTable(services) {
  return table([
    { label: "Service", class: "lead", cell: (one) => h("a.name", { href: links.service(one.ServiceID) }, one.Name) },
    { label: "State", cell: (one) => status(scalingState(one).tone, scalingState(one).label) },
    { label: "Replicas", class: "number", cell: (one) => one.Replicas },
    { label: "Range", class: "number", cell: (one) => `${one.Min} to ${one.Max}` },
    { label: "Metrics", cell: (one) => one.Metrics.map((metric) => h("div", metricText(metric))) },
    { label: "Details", class: "wide optional", cell: (one) => h("span.muted", one.Message) },
  ], services, (one) => one.ServiceID, (one) => ({ "data-service": one.Name }));
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const later = () => refresh.soon();
  const report = followReport(view, { subject: "the autoscaler's state", path: "/swarmd/autoscaling" }, later);
  const [servicePager, decisionPager] = [new Pager(100, later), new Pager(25, later)];
  const render = (/** @type {Scaling[]} */ all) => {
    if (!all.length) {
      const text = ["Give a service the label ", h("code", "com.swarmd.autoscale.max"), " and a target."];
      return card({}, emptyState({ icon: "scaling", title: "No autoscaled services", text }));
    }
    const [services, decisions] = [all.toSorted((a, b) => compareNames(a.Name, b.Name)), decisionsOf(all)];
    return [
      card({ title: "Autoscaled services", note: count(all.length, "service"), name: "autoscaled", flush: true },
        serviceTable(servicePager.shown(services)), servicePager.footer(services)),
      card({ title: "Decisions", name: "decisions", flush: true }, decisions.length
        ? [decisionTable(decisionPager.shown(decisions), true), decisionPager.footer(decisions)]
        : emptyState({ icon: "scaling", title: "Nothing has been scaled yet" })),
    ];
  };
  const refresh = view.live(() =>
    [pageHeader({ title: "Scaling", subtitle: "What the autoscaler measures and decides" }), report.show(render)]);
}
