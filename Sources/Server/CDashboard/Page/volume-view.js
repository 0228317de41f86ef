// One volume: where its data is, its backups and copies, and the choices after a loss.
import { badge, card, facts, notice, pageHeader, table, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { bytes, capitalize, dateTime } from "./format.js";
import { links } from "./model.js";
import { followReport } from "./report.js";
import { store } from "./store.js";
import * as actions from "./volume-actions.js";
import { VolumeBackups } from "./volume-backups.js";
import { followOperation } from "./volume-operation.js";
import { volumeState } from "./volumes.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./volume-actions.js").VolumePage} VolumePage */

const lossPolicies = { wait: "Wait for it", "start-empty": "Start empty", restore: "Restore the newest backup" };
const unmanagedStates = {
  "per-node": "Several tasks write to this volume, each on its own node. The swarm neither moves it nor backs it up.",
  external: "A plugin or a file server holds this data. The swarm neither moves it nor backs it up.",
};

/** @param {any} volume @returns {any[]} Newest first. */
const oldCopies = (volume) => volume.OldCopies.toSorted((a, b) => Date.parse(b.SetAsideAt) - Date.parse(a.SetAsideAt));

/** @param {VolumePage} page @param {string} loss @param {any[]} [backups] @returns {HTMLElement} */
function choices(page, loss, backups = []) {
  const { Node = "its node", OtherCopies } = page.volume;
  const snapshot = backups.find((backup) => backup.ID && backup.Mode !== "command" && !backup.OtherSwarm);
  const [copy] = oldCopies(page.volume);
  const row = (/** @type {string} */ title, /** @type {Child} */ text, /** @type {Child} */ button) =>
    h("li.row", { key: title }, h("div.row-text", h("strong", title), h("div.muted", text)), button);
  const title = loss === "missing" ? `The data is missing on ${Node}`
    : `The data is on ${Node}, which ${loss === "down" ? "is down" : "was removed"}`;
  return card({ title, name: "choices", flush: true }, h("ul.rows",
    loss !== "missing" && row("Wait", "Nothing is lost if the node returns with its data directory.", null),
    snapshot && row("Restore the newest backup", `Loses the writes since ${dateTime(snapshot.Time)}.`,
      actions.restoreButton(page, snapshot)),
    copy && row(`Restore the old copy on ${copy.Node}`,
      `Set aside on ${dateTime(copy.SetAsideAt)}. Its data may be older.`, actions.restoreCopyButton(page, copy)),
    OtherCopies.map((/** @type {any} */ other) => row(`Use the volume of this name on ${other.Node}`,
      other.Empty ? "It is empty." : "For data that you have put there.", actions.adoptButton(page, other))),
    row("Start empty", "An operator can give up all the data.", actions.startEmptyButton(page))));
}

/** @param {any} list The response of /swarmd/volumes. @param {string} [shown] An error to leave out. */
function warnings({ Volumes: [volume], SilentNodes }, shown) {
  const { FailedMove: move, FailedBackup: backup, FailedVerification: verification, Notes = [] } = volume;
  return [
    unmanagedStates[volume.State], ...Notes,
    ...Object.entries({ move, backup, verification })
      .map(([noun, attempt]) => attempt && attempt.Error !== shown && `The last ${noun} failed: ${attempt.Error}`),
    SilentNodes.length > 0 && `No response from ${SilentNodes.join(", ")}, so sizes and copies may be missing.`,
  ].map((text) => text && notice("warn", capitalize(text)));
}

/** @param {any} volume @returns {HTMLElement} */
function details({ Name, Node, NodeID, Size, Stack, Users, OnLoss, LastBackup, LastVerification }) {
  const due = store.volumes.get(Name)?.BackupDue;
  const users = Users.map((/** @type {any} */ { Service, ServiceID }, /** @type {number} */ index) =>
    [index > 0 && ", ", h("a", { href: links.service(ServiceID) }, Service)]);
  return card({ name: "details" }, facts([
    ["Node", store.nodes.has(NodeID) ? h("a", { href: links.node(NodeID) }, Node) : Node],
    ["Size", Size != null && bytes(Size)],
    ["Stack", Stack && h("a", { href: links.stack(Stack) }, Stack)],
    ["Used by", users.length ? users : "No service"],
    ["Last backup", LastBackup ? [timeAgo(LastBackup.EndedAt), ` to ${LastBackup.Target}`] : "Never"],
    ["Next backup due", due ? dateTime(due) : "No schedule"],
    ["Last verified", LastVerification ? timeAgo(LastVerification.Time) : "Never"],
    ["If its node is lost", lossPolicies[OnLoss]],
  ]));
}

/** @param {VolumePage} page @returns {Child} */
function copies(page) {
  const all = [...oldCopies(page.volume), ...page.volume.OtherCopies];
  const notes = (/** @type {any} */ { ID, SetAsideAt, ExpiresAt, Empty }) => (!ID ? Empty && "Empty"
    : ["Set aside ", timeAgo(SetAsideAt), ExpiresAt && `, expires on ${dateTime(ExpiresAt)}`]);
  const buttons = (/** @type {any} */ copy) => (copy.ID
    ? [actions.restoreCopyButton(page, copy), actions.discardButton(page, copy)]
    : [!unmanagedStates[page.volume.State] && actions.adoptButton(page, copy),
      page.volume.State !== "external" && actions.removeButton(page, copy)]);
  return all.length > 0 && card({ title: "Copies on nodes", name: "copies", flush: true }, table([
    { label: "Copy", class: "lead", cell: ({ ID }) => (ID ? ["Old copy ", h("span.mono", ID)] : "Same name") },
    { label: "Node", cell: (copy) => copy.Node },
    { label: "Size", class: "number", cell: ({ Size }) => Size != null && bytes(Size) },
    { label: "Notes", class: "wide muted", cell: notes },
    { label: "", class: "buttons", cell: buttons },
  ], all, (copy) => copy.ID ?? copy.Node));
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const { name } = view.params;
  const redraw = () => refresh.soon();
  let changes = 0;
  // The nodes measure the volume for this report.
  const report = followReport(view, {
    subject: "the volume", path: "/swarmd/volumes", query: { name }, maxAge: 30000,
    version: () => JSON.stringify([changes, { ...store.volumes.get(name), Operation: null }]),
  }, redraw);
  const backups = new VolumeBackups(view, redraw);
  const reload = () => {
    changes++;
    backups.load();
  };
  const operation = followOperation(view, name, redraw, reload);
  const onChange = (/** @type {string | undefined} */ id) => {
    operation.follow(id);
    if (id) scrollTo(0, 0);
    else reload();
    refresh();
  };
  view.setTitle(name);
  const refresh = view.live(() => {
    const [tracked, volume] = [store.volumes.get(name), report.value()?.Volumes[0]];
    const page = { volume, target: backups.target, backups: backups.list, onChange };
    const state = tracked && volumeState(tracked);
    const isManaged = volume && !unmanagedStates[volume.State];
    return [
      pageHeader({
        title: name, crumbs: [["Volumes", "#/volumes"]],
        status: state ? badge(state.tone, state.label) : volume && badge("idle", "Not tracked"),
        actions: isManaged && !tracked?.Lost && actions.volumeButtons(page),
      }),
      report.show((list) => [
        operation.show(page), warnings(list, operation.error()),
        tracked?.Lost && !tracked.Operation && choices(page, tracked.Lost, backups.list?.Backups),
        details(volume), isManaged && backups.card(page), copies(page),
      ]),
    ];
  });
}
