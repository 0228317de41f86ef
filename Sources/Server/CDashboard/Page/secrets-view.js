// Secrets and configs, and the services that use them. A secret's value is never shown.
import { button, card, emptyState, pageHeader, searchField, table, tag, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { compareNames, count } from "./format.js";
import { links } from "./model.js";
import { operationCard, watchOperation } from "./operation.js";
import { Pager } from "./paging.js";
import { followReport } from "./report.js";
import { ViewContext } from "./router.js";
import { createObject, editConfig, removeObject, rotateSecret, stackLabel } from "./secret-actions.js";
import { followRotation } from "./secret-rotation.js";
import { can, session } from "./session.js";
import { store } from "./store.js";

/** @typedef {"Secrets" | "Configs"} Kind */
/** @typedef {import("./store.js").Service} Service */
/** @typedef {import("./dom.js").Child} Child */
/** @typedef {(object: any, users: Service[], reload: () => void) => void} Change */

/** They mark a stack's stored files and its revisions. */
const internalLabels = ["com.swarmd.stack.source", "com.swarmd.stack.revision"];

/** @param {Kind} kind @returns {Map<string, Service[]>} By the ID of the secret or config. */
function usersOf(kind) {
  const users = new Map();
  for (const service of store.services.values()) {
    for (const id of new Set(service[kind])) users.get(id)?.push(service) ?? users.set(id, [service]);
  }
  return users;
}

/** @param {any[]} objects @param {Map<string, Service[]>} users @param {(object: any) => Child} actions */
function objectTable(objects, users, actions) {
  const services = (/** @type {any} */ object) => users.get(object.ID)?.sort((a, b) => compareNames(a.Name, b.Name))
    .map(({ ID, Name }, index) => [index > 0 && ", ", h("a", { href: links.service(ID) }, Name)]);
  const stack = (/** @type {any} */ { Spec }) => Spec.Labels?.[stackLabel];
  return table([
    { label: "Name", class: "lead", cell: (object) => h("span.name", object.Spec.Name) },
    { label: "Stack", cell: (object) => stack(object) && tag(stack(object)) },
    { label: "Used by", class: "wide", cell: (object) => services(object) ?? h("span.muted", "No service") },
    { label: "Created", class: "optional", cell: (object) => timeAgo(object.CreatedAt) },
    ...(can("deploy") ? [{ label: "", class: "buttons", cell: actions }] : []),
  ], objects, (object) => object.Spec.Name);
}

/**
 * @param {ViewContext} view
 * @param {Kind} kind
 * @param {() => void} refresh
 * @param {Change} change
 * @returns {(filter: string) => Child}
 */
function followObjects(view, kind, refresh, change) {
  const name = kind.toLowerCase();
  const noun = kind === "Secrets" ? "secret" : "config";
  let changes = 0;
  const reload = () => {
    changes++;
    refresh();
  };
  const version = () => [changes, ...usersOf(kind).keys()].sort().join();
  const report = followReport(view, { subject: `the ${name}`, path: `/${name}`, version, maxAge: 15000 }, refresh);
  const pager = new Pager(50, refresh);
  const rowActions = (/** @type {any} */ object) => {
    const { Name, Labels, Driver } = object.Spec;
    // What a policy shares with a limited caller is not theirs to change.
    if (session.caller?.Stacks?.includes(Labels?.[stackLabel]) === false) return null;
    const action = (/** @type {string} */ label, /** @type {Change} */ run) => button(label, {
      small: true, "aria-label": `${label} ${Name}`,
      onclick: () => run(object, usersOf(kind).get(object.ID) ?? [], reload),
    });
    return [!Driver && action(noun === "secret" ? "Rotate" : "Edit", change),
      action("Remove", (...rest) => removeObject(noun, ...rest))];
  };
  return (filter) => report.show((/** @type {any[]} */ listed) => {
    const all = listed.filter(({ Spec }) => !internalLabels.some((label) => label in (Spec.Labels ?? {})));
    const actions = can("deploy")
      && button(`Create a ${noun}`, { small: true, onclick: () => createObject(noun, reload) });
    const objects = all.filter(({ Spec }) => Spec.Name.toLowerCase().includes(filter.toLowerCase()))
      .sort((a, b) => compareNames(a.Spec.Name, b.Spec.Name));
    return card({ title: kind, note: count(objects.length, noun), name, actions, flush: true },
      objects.length ? [objectTable(pager.shown(objects), usersOf(kind), rowActions), pager.footer(objects)]
        : emptyState({ icon: "secrets", title: all.length ? `No ${name} match` : `No ${name}` }));
  });
}

/** @param {HTMLElement} root @param {ViewContext} view */
export function mount(root, view) {
  const later = () => refresh.soon();
  /** @type {() => Child} Of the latest change. */
  let progress = () => null;
  let following = new AbortController();
  const nextChange = () => {
    following.abort();
    following = new AbortController();
    progress = () => null;
    later();
    scrollTo(0, 0);
    return AbortSignal.any([view.signal, following.signal]);
  };
  /** @type {Change} */
  const rotate = (secret, users) => rotateSecret(secret, users, () => {
    progress = followRotation(new ViewContext(root, nextChange()), secret, later, nextChange);
    refresh();
  });
  /** @type {Change} */
  const edit = (config, users, reload) => editConfig(config, users, (started) =>
    watchOperation(started, nextChange(), (operation) => {
      progress = () => operationCard(operation);
      refresh();
    }).then(reload));
  const cards = [followObjects(view, "Secrets", later, rotate), followObjects(view, "Configs", later, edit)];
  const search = (/** @type {string} */ q) => {
    view.setQuery({ q });
    refresh();
  };
  const refresh = view.live(() => {
    const filter = view.query.get("q") ?? "";
    return [
      pageHeader({ title: "Secrets and configs", subtitle: "Passwords and files, and the services that use them" }),
      progress(),
      h("div.toolbar", searchField("Filter by name", filter, search)),
      cards.map((render) => render(filter)),
    ];
  });
}
