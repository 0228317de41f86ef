// The swarm's networks with their members, and the traffic that allow lists have refused.
import { card, emptyState, notice, pageHeader, table, tag, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { compareNames, count, number } from "./format.js";
import { serviceLink, serviceLinks, stackLink } from "./name-links.js";
import { Pager, queryFilter } from "./paging.js";
import { followReport } from "./report.js";
import { store } from "./store.js";

const membersShown = 12;

/** A rule calls the service shop_web shop/web. @param {string} rule @returns {string} */
const serviceName = (rule) => rule.split("/").filter(Boolean).join("_");

/** @param {any} network @returns {string[]} The names of its services. */
function membersOf({ Name, Ingress }) {
  return [...store.services.values()].filter(({ Networks, Ports }) =>
    (Ingress ? Ports?.some((port) => port.PublishMode === "ingress") : Networks?.includes(Name)))
    .map((service) => service.Name).sort(compareNames);
}

/** @param {any[]} networks @returns {HTMLElement} */
function networkTable(networks) {
  const kind = (/** @type {any} */ { Driver, Ingress, Internal, Attachable, Options }) =>
    [Driver, Ingress && "ingress", Internal && "internal", Attachable && "attachable",
      Options?.encrypted !== undefined && "encrypted"].map((text) => text && [tag(text), " "]);
  const services = (/** @type {any} */ { members }) => (members.length > membersShown
    ? h("details", h("summary", count(members.length, "service")), serviceLinks(members))
    : members.length ? serviceLinks(members) : h("span.muted", "No services"));
  return table([
    { label: "Network", class: "lead", cell: ({ Name }) => h("span.name", Name) },
    { label: "Kind", cell: kind },
    { label: "Subnet", cell: ({ IPAM }) => IPAM?.Config?.map(({ Subnet }) => h("div.mono", Subnet)) },
    { label: "Stack", class: "labelled", cell: ({ stack }) => stack && stackLink(stack) },
    { label: "Members", class: "wide", cell: services },
  ], networks, (network) => network.Name);
}

/** @param {any[]} refusals @returns {HTMLElement} */
function refusalTable(refusals) {
  return table([
    { label: "From", class: "labelled", cell: ({ Source }) => serviceLink(serviceName(Source), Source) },
    { label: "To", class: "labelled", cell: ({ Destination }) => serviceLink(serviceName(Destination), Destination) },
    { label: "Ports", cell: ({ Ports }) => Ports.join(", ") },
    {
      label: "Refused by", class: "wide labelled",
      cell: ({ Egress }) => (Egress ? "The source's egress list" : "The destination's allow list"),
    },
    { label: "Packets", class: "number", cell: ({ Packets }) => number(Packets) },
    { label: "Last seen", class: "labelled", cell: ({ LastSeen }) => timeAgo(LastSeen) },
  ], refusals, (refusal) => `${refusal.Source} ${refusal.Destination}`);
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const redraw = () => refresh.soon();
  const networks = followReport(view, { subject: "the networks", path: "/networks" }, redraw);
  // Every node is asked for these.
  const refusals = followReport(view,
    { subject: "the refusals", path: "/swarmd/refusals", version: () => 0, maxAge: 5000 }, redraw);
  const [networkPager, refusalPager] = [new Pager(25, redraw), new Pager(25, redraw)];
  const filter = queryFilter(view, "Filter by network or service", redraw);
  const showNetworks = (/** @type {any[]} */ all) => {
    const shown = all.map((each) =>
      ({ ...each, members: membersOf(each), stack: each.Labels?.["com.docker.stack.namespace"] }))
      .filter(({ Name, Scope, members }) => (Scope === "swarm" || members.length) && filter.matches(Name, ...members))
      .sort((a, b) => compareNames(a.Name, b.Name));
    return shown.length ? [networkTable(networkPager.shown(shown)), networkPager.footer(shown)]
      : emptyState({ icon: "networks", title: "No networks found" });
  };
  const showRefusals = (/** @type {any} */ { Refusals, SilentNodes }) => {
    const shown = Refusals.filter(({ Source, Destination }) =>
      filter.matches(Source, Destination, serviceName(Source), serviceName(Destination)));
    return [
      SilentNodes.length > 0
        && h("div.card-intro", notice("warn", `No response from ${SilentNodes.join(", ")}, so counts are missing.`)),
      shown.length ? [refusalTable(refusalPager.shown(shown)), refusalPager.footer(shown)]
        : emptyState({ icon: "audit", title: "No refusals found" }),
    ];
  };
  const refresh = view.live(() => [
    pageHeader({ title: "Networks", subtitle: "Which services share a network, and what was refused" }),
    filter.toolbar(),
    card({ title: "Networks", name: "networks", flush: true }, networks.show(showNetworks)),
    card({ title: "Refused traffic", name: "refusals", flush: true }, refusals.show(showRefusals)),
  ]);
}
