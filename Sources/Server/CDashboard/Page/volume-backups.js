// The backups of one volume. They are loaded only on request, because the manager has to read the repository.
import { get } from "./api.js";
import { emptyState, errorState, facts, loading, notice, status, table } from "./components.js";
import { inform } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { bytes, dateTime } from "./format.js";
import { Pager } from "./paging.js";

/** @param {any} backup @returns {import("./dom.js").Child} */
function result({ ID, Error: error, Warning, OtherSwarm, Series, Pinned }) {
  const notes = [error, Warning, Series, Pinned && "Pinned", OtherSwarm && "Made by another swarm"];
  return [ID ? status(Warning ? "warn" : "ok", "Saved") : status("bad", "Failed"),
    notes.map((text) => text && h("div.muted", text))];
}

/** @param {any[]} backups @returns {HTMLElement} */
function backupTable(backups) {
  return table([
    { label: "Time", cell: (backup) => dateTime(backup.Time) },
    { label: "Snapshot", cell: ({ ID }) => ID && h("span.mono", ID.slice(0, 8)) },
    { label: "Size", class: "number", cell: ({ Bytes }) => Bytes != null && bytes(Bytes) },
    { label: "Result", class: "wide", cell: result },
  ], backups, (backup) => backup.ID ?? backup.Time);
}

/** @param {import("./store.js").Volume} volume */
export function showBackups({ ID: name, BackupDue, LastBackup }) {
  const [content, closed] = [h("div.backups"), new AbortController()];
  inform(`Backups of ${name}`, content).addEventListener("close", () => closed.abort());
  const show = (/** @type {any} */ { Target, Backups, Error: error }) => {
    const restore = `swarmctl volume restore --target ${Target} --snapshot ID ${name}`;
    const render = () => patch(content,
      facts([["Target", Target], ["Next backup due", BackupDue ? dateTime(BackupDue) : "No schedule"]]),
      error && notice("warn", error),
      Backups.length ? [backupTable(pager.shown(Backups)), pager.footer(Backups)]
        : emptyState({ icon: "volumes", title: "No backups yet" }),
      Backups.some((/** @type {any} */ backup) => backup.ID) && h("p.muted", "To restore one: ", h("code", restore)));
    const pager = new Pager(10, render);
    render();
  };
  const load = () => {
    patch(content, loading());
    const options = { query: { target: LastBackup?.Target }, signal: closed.signal, isRelayed: true };
    get(`/swarmd/volumes/${encodeURIComponent(name)}/backups`, options)
      .then(show, (error) => patch(content, errorState("Cannot list the backups", error, load)));
  };
  load();
}
