// Where a stack's services are reached from outside the cluster.
import { card, emptyState } from "./components.js";
import { h } from "./dom.js";
import { hostLink } from "./name-links.js";
import { followReport } from "./report.js";
import { store } from "./store.js";

/**
 * @param {import("./store.js").Service[]} services
 * @param {{Enabled: boolean, Hosts: any[]}} edge
 * @returns {HTMLElement}
 */
function addressList(services, { Enabled, Hosts }) {
  const row = (/** @type {any} */ address, /** @type {any[]} */ ...notes) =>
    h("li.row", h("div.row-text", h("p.mono", address), h("p.muted", notes.filter(Boolean).join(" · "))));
  const node = store.nodes.get(store.cluster.NodeID ?? "")?.Addr ?? "";
  const rows = services.flatMap(({ Name, Ports = [] }) => [
    ...Hosts.filter((host) => host.Host && host.Services.includes(Name))
      .map((host) => row(hostLink(host), Name, Enabled ? host.Error : "the edge is not enabled")),
    ...Ports.map(({ PublishedPort, TargetPort, Protocol, PublishMode, Addresses }) => {
      const isEverywhere = PublishMode !== "host" && PublishedPort;
      const address = isEverywhere && !Addresses ? `${node.includes(":") ? `[${node}]` : node}:${PublishedPort}`
        : `Port ${PublishedPort || "chosen by the node"}`;
      return row(address, `${Name}:${TargetPort}/${Protocol}`, isEverywhere ? "on every node" : "on its tasks' nodes",
        Addresses && `only at ${Addresses.join(", ")}`);
    }),
  ]);
  const text = "On the stack's networks, each service is reached by its name.";
  return rows.length ? h("ul.rows", rows) : emptyState({ icon: "map", title: "No published port or host name", text });
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {() => import("./store.js").Service[]} services
 * @param {() => void} refresh
 * @returns {() => HTMLElement}
 */
export function followAddresses(view, services, refresh) {
  const version = () => services().map((service) => service.Version).join();
  const edge = followReport(view, { subject: "the addresses", path: "/swarmd/edge", version, maxAge: 15000 }, refresh);
  return () => card({ title: "Addresses", name: "addresses", flush: true },
    edge.show((report) => addressList(services(), report)));
}
