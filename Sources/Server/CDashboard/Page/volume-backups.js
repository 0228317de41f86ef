// The snapshots of one volume. They are read again only after a change, because the manager has to read the repository.
import { get, request } from "./api.js";
import { button, card, emptyState, errorState, loading, notice, select, status, table, tag } from "./components.js";
import { h } from "./dom.js";
import { bytes, capitalize, dateTime } from "./format.js";
import { Pager } from "./paging.js";
import { snapshotButtons } from "./volume-actions.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./volume-actions.js").VolumePage} VolumePage */

/** @param {any} backup @returns {Child} */
function notes({ Error: error, Warning, OtherSwarm, OtherVolume, Series, Mode, RemovedBy }) {
  return [error, Warning, Series, Mode === "command" && "A command's output", OtherSwarm && "Made by another swarm",
    OtherVolume && `Saved under ${OtherVolume}`, RemovedBy && `The shorter retention ${RemovedBy} would remove it`,
  ].map((text) => text && h("div.muted", capitalize(text)));
}

/** @param {VolumePage} page @param {any[]} backups @returns {HTMLElement} */
function backupTable(page, backups) {
  return table([
    { label: "Time", class: "lead", cell: (backup) => dateTime(backup.Time) },
    { label: "Result", cell: (b) => (b.ID ? status(b.Warning ? "warn" : "ok", "Saved") : status("bad", "Failed")) },
    { label: "Snapshot", cell: (b) => b.ID && [h("span.mono", b.ID.slice(0, 8)), " ", b.Pinned && tag("Pinned")] },
    { label: "Size", class: "number", cell: ({ Bytes }) => Bytes != null && bytes(Bytes) },
    { label: "Notes", class: "wide", cell: notes },
    { label: "", class: "buttons", cell: (backup) => backup.ID && snapshotButtons(page, backup) },
  ], backups, (backup) => backup.Time);
}

export class VolumeBackups {
  /** @type {string | undefined} */
  target;
  /** @type {{Backups: any[], Error?: string} | undefined} */
  list;
  /** @type {string[] | undefined} */
  #targets;
  /** @type {Error | undefined} */
  #failure;
  #loading = new AbortController();
  #view;
  #refresh;
  #pager;

  /** @param {import("./router.js").ViewContext} view A volume's. @param {() => void} refresh */
  constructor(view, refresh) {
    [this.#view, this.#refresh, this.#pager] = [view, refresh, new Pager(10, refresh)];
    this.load();
  }

  async load() {
    this.#loading.abort();
    this.#loading = new AbortController();
    const signal = AbortSignal.any([this.#view.signal, this.#loading.signal]);
    const path = `/swarmd/volumes/${encodeURIComponent(this.#view.params.name)}/backups`;
    try {
      const targets = this.#targets = (await get("/swarmd/backup-targets", { signal })).map(({ Name }) => Name);
      if (!targets.includes(this.target)) this.target = targets.length === 1 ? targets[0] : undefined;
      this.#failure = undefined;
      this.#refresh();
      if (!targets.length) return;
      const response = await request("GET", path, { query: { target: this.target }, signal, isRelayed: true });
      ({ Target: this.target, ...this.list } = await response.json());
    } catch (error) {
      if (signal.aborted) return;
      [this.list, this.#failure] = [undefined, error];
    }
    this.#refresh();
  }

  /** @param {VolumePage} page @returns {Child} */
  #content(page) {
    if (this.#failure?.status === 400 && !this.target) {
      return emptyState({ icon: "volumes", title: "Choose a target", text: "No service names one for this volume." });
    }
    if (this.#failure) return errorState("Cannot list the backups", this.#failure);
    if (this.#targets?.length === 0) {
      const text = ["An admin can add one under ", h("a", { href: "#/volumes" }, "Volumes"), "."];
      return emptyState({ icon: "volumes", title: "The swarm has no backup target", text });
    }
    if (!this.list) return loading("Reading the repository…");
    const { Backups, Error: error } = this.list;
    return [
      error && h("div.card-intro", notice("warn", error)),
      Backups.length ? [backupTable(page, this.#pager.shown(Backups)), this.#pager.footer(Backups)]
        : emptyState({ icon: "volumes", title: "No backups yet" }),
    ];
  }

  /** @param {VolumePage} page @returns {HTMLElement} */
  card(page) {
    const options = (this.#targets ?? []).map((name) => [name, name]);
    const choose = (/** @type {string} */ target) => {
      [this.target, this.list] = [target, undefined];
      this.#refresh();
      this.load();
    };
    const actions = [
      options.length > 1
        && select("Target", this.target ? options : [["", "Target"], ...options], this.target ?? "", choose),
      button("Refresh", { icon: "restart", small: true, kind: "quiet", onclick: () => this.load() }),
    ];
    const note = this.target && `at ${this.target}`;
    return card({ title: "Backups", name: "backups", note, actions, flush: true }, this.#content(page));
  }
}
