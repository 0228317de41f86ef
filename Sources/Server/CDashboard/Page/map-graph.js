// Turns the connections that the nodes have observed into the map's links.

/**
 * @typedef {import("./store.js").Service} Service
 * @typedef {{key: string, name: string, note: string, service?: Service, stack?: string}} End A service, a whole
 *   stack, or a group of other peers.
 * @typedef {object} MapLink
 * @property {string} from The caller's key.
 * @property {string} to
 * @property {[End, End]} ends
 * @property {string[]} ports
 * @property {string[]} refusedPorts The ports on which a network policy has dropped packets.
 * @property {number} open
 * @property {number} recent
 * @property {string} lastSeen
 */

/** Callers and targets are separate boxes, so that traffic runs from left to right. @type {Record<string, End>} */
const GROUPS = {
  "From outside": { key: "<clients", name: "Clients", note: "outside the swarm" },
  "To outside": { key: ">outside", name: "External hosts", note: "outside the swarm" },
  "From other": { key: "<other", name: "Other callers", note: "not shown here" },
  "To other": { key: ">other", name: "Other targets", note: "not shown here" },
};

/**
 * Ends are keyed by name, so that a stack that is deployed again is laid out as before.
 * @param {Service} service
 * @param {boolean} byStack
 * @returns {End}
 */
function endOf(service, byStack) {
  const { Name, Stack, Running, Desired } = service;
  if (byStack && Stack) return { key: `[${encodeURIComponent(Stack)}]`, name: Stack, note: "stack", stack: Stack };
  return { key: Name, name: Name, note: `${Running}/${Desired} running`, service };
}

/**
 * @param {{Edges?: any[], Refused?: any[]}} connections The response of /swarmd/connections.
 * @param {Map<string, Service>} services
 * @param {boolean} [byStack] Whether the services of a stack are one end.
 * @returns {MapLink[]} One for each caller and target. Those of removed services are left out.
 */
export function linksOf(connections, services, byStack = false) {
  /** @type {Map<string, MapLink>} */
  const links = new Map();
  for (const [edges, ports] of [[connections.Edges, "ports"], [connections.Refused, "refusedPorts"]]) {
    for (const edge of edges ?? []) {
      const ends = ["From", "To"].map((side) =>
        services.has(edge[side]) ? endOf(services.get(edge[side]), byStack) : GROUPS[`${side} ${edge[side]}`]);
      if (!ends[0] || !ends[1]) continue;
      const [from, to] = ends.map((end) => end.key);
      const link = links.get(`${from} ${to}`)
        ?? { from, to, ends, ports: [], refusedPorts: [], open: 0, recent: 0, lastSeen: edge.LastSeen };
      link[ports].push(...(edge.Ports ?? []));
      link.open += edge.Open ?? 0;
      link.recent += edge.Recent ?? 0;
      if (Date.parse(edge.LastSeen) > Date.parse(link.lastSeen)) link.lastSeen = edge.LastSeen;
      links.set(`${from} ${to}`, link);
    }
  }
  return [...links.values()];
}

/** @param {MapLink} link @returns {"refused" | "active" | "quiet"} */
export function activityOf(link) {
  return link.refusedPorts.length > 0 ? "refused" : link.recent > 0 ? "active" : "quiet";
}
