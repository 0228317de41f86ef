// The state of tracked volumes, and the table that shows them.
import { status, table, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { compareNames, now } from "./format.js";
import { links, nodeName } from "./model.js";
import { store } from "./store.js";

/** @typedef {import("./store.js").Volume} Volume */

/** As in the alert VolumeBackupOverdue. */
const backupGraceMilliseconds = 3600000;
const losses = { down: "Node down", removed: "Node removed", missing: "Data missing" };
export const phases = {
  preparing: "copying", stopping: "stopping tasks", finishing: "final pass", uploading: "uploading",
};

/** @param {Volume} volume @returns {import("./model.js").State} */
export function volumeState(volume) {
  if (volume.Lost) return { tone: volume.Awaited ? "bad" : "idle", label: losses[volume.Lost] };
  if (volume.MoveFailures) return { tone: "warn", label: "Move failed" };
  if (volume.TargetMissing) return { tone: "warn", label: "Backup target missing" };
  if (volume.BackupDue && volume.BackupFailed) return { tone: "warn", label: "Backup failed" };
  if (volume.VerificationFailed) return { tone: "warn", label: "Verification failed" };
  if (now() - Date.parse(volume.BackupDue ?? "") > backupGraceMilliseconds) {
    return { tone: "warn", label: "Backup overdue" };
  }
  return volume.HasData ? { tone: "ok", label: "Available" } : { tone: "idle", label: "No data yet" };
}

/** @param {Volume} volume @returns {boolean} */
export const needsAttention = (volume) => ["bad", "warn"].includes(volumeState(volume).tone);

/** @param {string} [service] An ID. @returns {Volume[]} The service's volumes, or all, by name. */
export function sortedVolumes(service) {
  return [...store.volumes.values()].filter((volume) => !service || volume.Services?.includes(service))
    .sort((a, b) => compareNames(a.ID, b.ID));
}

/** @param {Volume} volume @returns {import("./dom.js").Child} */
function operation({ Operation }) {
  if (!Operation) return null;
  const node = nodeName(Operation.NodeID);
  const work = { move: `Moving to ${node}`, backup: "Backing up", restore: `Restoring on ${node}` }[Operation.Action];
  return status("busy", `${work}: ${phases[Operation.Phase] ?? Operation.Phase}`);
}

/** @param {Volume} volume @returns {import("./dom.js").Child} */
function users({ Services = [] }) {
  const services = Services.flatMap((id) => store.services.get(id) ?? []);
  if (!services.length) return h("span.muted", "None");
  return services.map(({ ID, Name }, index) => [index > 0 && ", ", h("a", { href: links.service(ID) }, Name)]);
}

/** @param {Volume} volume @returns {import("./dom.js").Child} */
function lastBackup({ LastBackup, BackupFailed, VerifiedAt }) {
  return [
    LastBackup ? [timeAgo(LastBackup.Time), ` to ${LastBackup.Target}`] : h("span.muted", "Never"),
    BackupFailed && h("div.muted", "The last attempt failed"),
    VerifiedAt && h("div.muted", "Verified ", timeAgo(VerifiedAt)),
  ];
}

/** @param {Volume[]} volumes @returns {HTMLElement} */
export function volumeTable(volumes) {
  const node = (/** @type {Volume} */ { NodeID = "", Hostname }) =>
    (store.nodes.has(NodeID) ? h("a", { href: links.node(NodeID) }, nodeName(NodeID)) : Hostname);
  return table([
    { label: "Volume", class: "lead", cell: (volume) => h("a.name", { href: links.volume(volume.ID) }, volume.ID) },
    { label: "Node", cell: node },
    { label: "State", cell: (volume) => status(volumeState(volume).tone, volumeState(volume).label) },
    { label: "Used by", class: "wide", cell: users },
    { label: "Operation", cell: operation },
    { label: "Last backup", cell: lastBackup },
  ], volumes, (volume) => volume.ID);
}
