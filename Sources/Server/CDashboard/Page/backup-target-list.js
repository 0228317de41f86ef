// The swarm's backup targets. A repository is read only on request, because each reading runs restic on the manager.
import { actionButton } from "./actions.js";
import { request } from "./api.js";
import { button, card, emptyState, status, table, timeAgo } from "./components.js";
import { openForm } from "./dialogs.js";
import { h } from "./dom.js";
import { capitalize, count, now } from "./format.js";
import { followReport } from "./report.js";
import { can } from "./session.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {{time?: number, snapshots?: number, error?: Error}} Check It has no time while it runs. */

/** @returns {Child} */
const addTargetButton = () => actionButton("Add a backup target", "administer", {
  icon: "add", small: true, "data-action": "add-target",
  run: () => openForm(import("./backup-targets.js"), (forms) => forms.addBackupTarget()),
});

/** @param {Check} [check] @returns {Child} */
function state(check) {
  if (!check?.time) return check ? status("busy", "Checking") : status("idle", "Not checked");
  if (check.error) return status("bad", "Cannot be read");
  return [status("ok", "Readable"), h("div.muted", `${count(check.snapshots, "snapshot")}, `, timeAgo(check.time))];
}

/** @param {import("./router.js").ViewContext} view @param {() => void} refresh @returns {() => HTMLElement} */
export function targetsCard(view, refresh) {
  const path = "/swarmd/backup-targets";
  const targets = followReport(view, { subject: "the backup targets", path }, refresh);
  /** @type {Map<string, Check>} */
  const checks = new Map();
  const check = async (/** @type {string} */ name) => {
    checks.set(name, {});
    refresh();
    try {
      const response = await request("GET", `${path}/${name}`, { signal: view.signal, isRelayed: true });
      const snapshots = (await response.json()).reduce((sum, content) => sum + content.Snapshots, 0);
      checks.set(name, { time: now(), snapshots });
    } catch (error) {
      checks.set(name, { time: now(), error });
    }
    refresh();
  };
  const repository = (/** @type {any} */ { Name, Address }) =>
    [h("span.mono", Address), h("div.muted", capitalize(checks.get(Name)?.error?.message ?? ""))];
  const list = (/** @type {any[]} */ all) => table([
    { label: "Target", class: "lead", cell: ({ Name }) => h("span.name", Name) },
    { label: "State", cell: ({ Name }) => state(checks.get(Name)) },
    { label: "Repository", class: "wide", cell: repository },
    {
      label: "", class: "buttons", cell: ({ Name }) => button("Check", {
        small: true, "data-action": "check-target", "aria-label": `Check ${Name}`,
        disabled: checks.has(Name) && !checks.get(Name)?.time, onclick: () => check(Name),
      }),
    },
  ], all, ({ Name }) => Name);
  const text = `Volumes cannot be backed up without one.${can("administer") ? "" : " An admin can add it here."}`;
  return () => card({ title: "Backup targets", name: "targets", flush: true, actions: addTargetButton() },
    targets.show((all) => (all.length ? list(all) : emptyState({ icon: "upload", title: "No backup target", text }))));
}
