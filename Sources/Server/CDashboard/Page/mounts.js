// What becomes of the data in each mount of the services, in the manager's words.
import { get } from "./api.js";
import { card, status, table } from "./components.js";
import { h } from "./dom.js";
import { Pager } from "./paging.js";

const fates = {
  "follows-task": "Follows its task", "each-node": "Stays on each node", shared: "Shared storage",
  "lost-with-task": "Lost with the task",
};
const backups = {
  "left-out": ["warn", "Left out"], failing: ["warn", "Failing"], "not-asked": ["idle", "No"],
  pending: ["idle", "Not yet"], "on-request": ["idle", "On request"], scheduled: ["ok", "Yes"],
};

/** @param {any[]} mounts @returns {HTMLElement} */
export function mountTable(mounts) {
  const fate = (/** @type {any} */ { Fate, FateReason, Warnings }) => [
    status(Warnings.length ? "warn" : Fate === "follows-task" ? "ok" : "idle", fates[Fate] ?? Fate),
    (Warnings.length ? Warnings : [FateReason]).map((/** @type {string} */ text) => h("div.muted", text)),
  ];
  const backup = (/** @type {any} */ { Backup, BackupReason }) =>
    [status(...(backups[Backup] ?? ["idle", Backup])), h("div.muted", BackupReason)];
  return table([
    { label: "Mount", class: "lead", cell: (mount) => [h("span.name", mount.Path), h("div.muted", mount.Service)] },
    { label: "Source", cell: (mount) => mount.Source || h("span.muted", mount.Kind) },
    { label: "Data", class: "wide", cell: fate },
    { label: "Backed up", cell: backup },
  ], mounts, (mount) => `${mount.Service} ${mount.Path}`);
}

/**
 * @param {import("./router.js").ViewContext} view @param {() => void} refresh
 * @param {string} [service] An ID; without it, all services.
 * @returns {() => import("./dom.js").Child} Draws the card, with the mounts at risk first.
 */
export function mountsCard(view, refresh, service) {
  const pager = new Pager(25, refresh);
  /** @type {any[]} */
  let mounts = [];
  view.poll(10000, async () => {
    const report = await get("/swarmd/mounts", { query: { service }, signal: view.signal }).catch(() => undefined);
    mounts = report?.Mounts ?? [];
    mounts.sort((a, b) => b.Warnings.length - a.Warnings.length);
    refresh();
  });
  return () => mounts.length > 0
    && card({ title: "Mounts", name: "mounts", flush: true }, mountTable(pager.shown(mounts)), pager.footer(mounts));
}
