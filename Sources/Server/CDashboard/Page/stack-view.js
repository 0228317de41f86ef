// One stack: its latest operation, services, volumes, addresses and history.
import { get, remove } from "./api.js";
import { swarmctl } from "./command.js";
import { badge, button, card, errorState, facts, loading, notice, pageHeader, status, table } from "./components.js";
import { confirmAction } from "./dialogs.js";
import { h } from "./dom.js";
import { count, image } from "./format.js";
import { missingPage } from "./missing.js";
import { links, replicaText, serviceState } from "./model.js";
import { operationCard, watchOperation } from "./operation.js";
import { Pager } from "./paging.js";
import { can } from "./session.js";
import { followAddresses } from "./stack-addresses.js";
import { historyCard } from "./stack-history.js";
import { stackPath } from "./stack-plan.js";
import { servicesByStack, stackState } from "./stack-state.js";
import { sortedVolumes, volumeTable } from "./volumes.js";

/** @typedef {import("./operation.js").Operation} Operation */
/** @typedef {import("./store.js").Service} Service */

/** @param {Service[]} services @returns {HTMLElement} */
function serviceTable(services) {
  const problem = (/** @type {Service} */ s) => serviceState(s).tone !== "ok" && s.Verdict.Message;
  return table([
    { label: "Service", class: "lead", cell: (s) => h("a.name", { href: links.service(s.ID) }, s.Name) },
    { label: "State", cell: (s) => status(serviceState(s).tone, serviceState(s).label) },
    { label: "Tasks", class: "number", cell: replicaText },
    { label: "Image", class: "wide", cell: (s) => [h("p.mono.muted", image(s.Image)), problem(s)] },
    can("logs") && {
      label: "Logs", cell: (s) => h("a", { href: links.logs(s.ID), "aria-label": `Logs of ${s.Name}` }, "Logs"),
    },
  ].filter(Boolean), services, (service) => service.Name);
}

/** @param {any} stack @param {Service[]} services @param {(operation: Operation) => void} onStart */
function confirmRemoval({ Name, Networks, Secrets, Configs, Revisions }, services, onStart) {
  confirmAction({
    title: `Remove the stack ${Name}?`, label: "Remove", danger: true, typeName: Name,
    body: [
      h("p", "This cannot be undone. It deletes:"),
      facts([
        ["Services", services.map((service) => service.Name).join(", ")], ["Networks", Networks.join(", ")],
        ["Secrets", Secrets.join(", ")], ["Configs", Configs.join(", ")],
        ["History", Revisions.length > 0 && `${count(Revisions.length, "revision")}, with stored files and variables`],
      ]),
      notice("info", "Volumes and their backups stay.",
        Secrets.length > 0 && " So do the secrets of services with volumes, unless the stack's files define them."),
    ],
    command: swarmctl("stack", "rm", "--wait", Name),
    run: async () => onStart(await remove(stackPath(Name))),
  });
}

/**
 * Keeps a stack and its latest operation up to date. `stack` is null if there is no such stack.
 * @param {import("./router.js").ViewContext} view
 * @param {() => void} refresh
 * @returns {{stack?: any, operation?: Operation, failure?: Error, watch: (operation: Operation) => void}}
 */
function followStack(view, refresh) {
  const watched = new Set();
  let requests = 0;
  const watch = (/** @type {Operation} */ operation) => {
    if (watched.has(operation.ID)) return;
    watched.add(operation.ID);
    state.operation = operation;
    refresh();
    watchOperation(operation, view.signal, async (now) => {
      // The actions that come back at the end need the stack's new base.
      if (now.State !== operation.State) await load();
      if (state.operation.ID === now.ID) state.operation = now;
      refresh();
    });
  };
  const load = async () => {
    const request = ++requests;
    const answer = await get(stackPath(view.params.name), { signal: view.signal })
      .then((stack) => ({ stack }), (failure) => (failure.status === 404 ? { stack: null } : { failure }));
    if (request < state.answered) return;
    Object.assign(state, { failure: undefined, answered: request }, answer);
    if (!can("deploy")) state.operation = state.stack?.Operation;
    else if (state.stack?.Operation) watch(state.stack.Operation);
    refresh();
  };
  /** @type {any} */
  const state = { watch, answered: 0 };
  view.poll(2000, load);
  return state;
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const { name } = view.params;
  const query = new URLSearchParams({ stack: name });
  const later = () => refresh.soon();
  const members = () => servicesByStack().get(name) ?? [];
  const state = followStack(view, later);
  const addresses = followAddresses(view, members, later);
  const pagers = { services: new Pager(50, later), volumes: new Pager(25, later), history: new Pager(5, later) };
  const list = (/** @type {string} */ title, /** @type {any[]} */ items, /** @type {Function} */ render) => {
    const id = title.toLowerCase();
    return items.length > 0
      && card({ title, name: id, flush: true }, render(pagers[id].shown(items)), pagers[id].footer(items));
  };
  const onStart = (/** @type {Operation} */ operation) => {
    state.watch(operation);
    scrollTo(0, 0);
  };
  view.setTitle(name);
  const refresh = view.live(() => {
    const { stack, operation, failure } = state;
    if (stack === undefined) return failure ? card({}, errorState("Cannot load the stack", failure)) : loading();
    if (!stack && !operation) return missingPage("stack", name, "stacks");
    const services = members();
    const exists = stack && (services.length > 0
      || [stack.Revisions, stack.Networks, stack.Secrets, stack.Configs].some((objects) => objects.length));
    const isIdle = operation?.State !== "running";
    return [
      pageHeader({
        title: name, crumbs: [["Stacks", "#/stacks"]], status: badge(...stackState(services, stack?.Drift)),
        subtitle: stack?.Revision && `Revision ${stack.Revision.Number} · ${count(services.length, "service")}`,
        actions: [
          can("deploy") && button("Edit", { key: "edit", icon: "edit", kind: "primary", href: `#/deploy?${query}` }),
          exists && [button("Usage", { href: `#/services?${query}` }), button("Map", { href: `#/map?${query}` })],
          exists && isIdle && can("deploy")
            && button("Remove", { onclick: () => confirmRemoval(stack, services, onStart) }),
        ],
      }),
      failure && notice("warn", `Cannot update the stack: ${failure.message}`),
      operation && operationCard(operation),
      isIdle && stack?.Drift.length > 0
        && notice("warn", `Missing, or different from the newest revision: ${stack.Drift.join(", ")}.`),
      list("Services", services, serviceTable),
      list("Volumes", sortedVolumes().filter((volume) => volume.Stack === name
        || services.some((service) => volume.Services?.includes(service.ID))), volumeTable),
      exists && h("div.columns", historyCard(stack, pagers.history, isIdle && onStart), addresses()),
    ];
  });
}
