// The names of secrets and configs, and the services that use them. Their contents are never shown.
import { card, emptyState, pageHeader, searchField, table, tag, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { compareNames, count } from "./format.js";
import { links } from "./model.js";
import { Pager } from "./paging.js";
import { followReport } from "./report.js";
import { store } from "./store.js";

/** @typedef {"Secrets" | "Configs"} Kind */
/** @typedef {import("./store.js").Service} Service */

/** @param {Kind} kind @returns {Map<string, Service[]>} By the ID of the secret or config. */
function usersOf(kind) {
  const users = new Map();
  for (const service of store.services.values()) {
    for (const id of new Set(service[kind])) users.get(id)?.push(service) ?? users.set(id, [service]);
  }
  return users;
}

/** @param {any[]} objects @param {Map<string, Service[]>} users @returns {HTMLElement} */
function objectTable(objects, users) {
  const services = (/** @type {any} */ object) => users.get(object.ID)?.sort((a, b) => compareNames(a.Name, b.Name))
    .map(({ ID, Name }, index) => [index > 0 && ", ", h("a", { href: links.service(ID) }, Name)]);
  const stack = (/** @type {any} */ { Spec }) => Spec.Labels?.["com.docker.stack.namespace"];
  return table([
    { label: "Name", class: "lead", cell: (object) => h("span.name", object.Spec.Name) },
    { label: "Stack", cell: (object) => stack(object) && tag(stack(object)) },
    { label: "Used by", class: "wide", cell: (object) => services(object) ?? h("span.muted", "No service") },
    { label: "Created", class: "optional", cell: (object) => timeAgo(object.CreatedAt) },
  ], objects, (object) => object.Spec.Name);
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {Kind} kind
 * @param {() => void} refresh
 * @returns {(filter: string) => import("./dom.js").Child}
 */
function followObjects(view, kind, refresh) {
  const name = kind.toLowerCase();
  const version = () => [...usersOf(kind).keys()].sort().join();
  const report = followReport(view, { subject: `the ${name}`, path: `/${name}`, version, maxAge: 15000 }, refresh);
  const pager = new Pager(50, refresh);
  return (filter) => report.show((/** @type {any[]} */ all) => {
    const objects = all.filter(({ Spec }) => Spec.Name.toLowerCase().includes(filter.toLowerCase()))
      .sort((a, b) => compareNames(a.Spec.Name, b.Spec.Name));
    return card({ title: kind, note: count(objects.length, name.slice(0, -1)), name, flush: true },
      objects.length ? [objectTable(pager.shown(objects), usersOf(kind)), pager.footer(objects)]
        : emptyState({ icon: "secrets", title: all.length ? `No ${name} match` : `No ${name}` }));
  });
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const later = () => refresh.soon();
  const cards = [followObjects(view, "Secrets", later), followObjects(view, "Configs", later)];
  const search = (/** @type {string} */ q) => {
    view.setQuery({ q });
    refresh();
  };
  const refresh = view.live(() => {
    const filter = view.query.get("q") ?? "";
    return [
      pageHeader({ title: "Secrets and configs", subtitle: "Their names, and the services that use them" }),
      h("div.toolbar", searchField("Filter by name", filter, search)),
      cards.map((render) => render(filter)),
    ];
  });
}
