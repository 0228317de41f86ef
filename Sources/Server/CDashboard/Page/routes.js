// The dashboard's pages. A view's module is loaded when it is first shown.

/**
 * @typedef {object} Route
 * @property {string} path A part that starts with a colon is a parameter.
 * @property {string} name The view is the module NAME-view.js.
 * @property {string} title
 * @property {string} [section] The menu entry that the page belongs to, if it has none of its own.
 * @property {boolean} [startsGroup] The menu has a line above it.
 * @property {import("./session.js").Right} [right]
 */

/** @type {Route[]} */
export const routes = [
  { path: "/", name: "overview", title: "Overview" },
  { path: "/stacks", name: "stacks", title: "Stacks", startsGroup: true },
  { path: "/stacks/:name", name: "stack", title: "Stack", section: "stacks" },
  { path: "/deploy", name: "deploy", title: "Deploy", section: "stacks", right: "deploy" },
  { path: "/services", name: "services", title: "Services" },
  { path: "/services/:id", name: "service", title: "Service", section: "services" },
  { path: "/tasks/:id", name: "task", title: "Task", section: "services" },
  { path: "/tasks/:id/terminal", name: "terminal", title: "Terminal", section: "services", right: "exec" },
  { path: "/jobs", name: "jobs", title: "Jobs" },
  { path: "/scaling", name: "scaling", title: "Scaling" },
  { path: "/volumes", name: "volumes", title: "Volumes", startsGroup: true },
  { path: "/volumes/:name", name: "volume", title: "Volume", section: "volumes" },
  { path: "/secrets", name: "secrets", title: "Secrets" },
  { path: "/hosts", name: "hosts", title: "Hosts", startsGroup: true },
  { path: "/networks", name: "networks", title: "Networks" },
  { path: "/map", name: "map", title: "Map" },
  { path: "/nodes", name: "nodes", title: "Nodes", startsGroup: true },
  { path: "/nodes/:id", name: "node", title: "Node", section: "nodes" },
  { path: "/disks", name: "disks", title: "Disk use", section: "nodes", right: "disks" },
  { path: "/logs", name: "logs", title: "Logs", right: "logs" },
  { path: "/events", name: "events", title: "Events" },
  { path: "/access", name: "access", title: "Access", startsGroup: true },
  { path: "/audit", name: "audit", title: "Audit", right: "administer" },
];

/** @param {string} path @returns {{route: Route, params: Record<string, string>} | undefined} */
export function matchRoute(path) {
  let parts;
  try {
    parts = path.split("/").filter(Boolean).map(decodeURIComponent);
  } catch {
    return undefined;
  }
  for (const route of routes) {
    const pattern = route.path.split("/").filter(Boolean);
    if (pattern.length !== parts.length || pattern.some((part, i) => part[0] !== ":" && part !== parts[i])) continue;
    const params = pattern.flatMap((part, i) => (part[0] === ":" ? [[part.slice(1), parts[i]]] : []));
    return { route, params: Object.fromEntries(params) };
  }
  return undefined;
}
