// The buttons that change a volume, each with its dialog.
import { actionButton } from "./actions.js";
import { request } from "./api.js";
import { swarmctl } from "./command.js";
import { notice } from "./components.js";
import { confirmAction, openForm, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { selectField, textField, textOf } from "./form-fields.js";
import { bytes, dateTime } from "./format.js";
import { nodeName, sortedNodes } from "./model.js";
import { can } from "./session.js";

/** @typedef {import("./dom.js").Child} Child */
/**
 * @typedef {object} VolumePage
 * @property {any} volume An entry of /swarmd/volumes.
 * @property {string} [target] The backup target whose snapshots are shown.
 * @property {{Backups: any[]}} [backups] Those snapshots, once they have been read.
 * @property {(operation?: string) => void} onChange Gets the ID of the operation that has begun.
 */

/** The fields of a request. Each is also a flag of swarmctl, in lower case. */
const fieldNames = ["Target", "Snapshot", "Swarm", "Copy", "Node", "As"];

/**
 * @param {VolumePage} page
 * @param {string} verb Of the route and of swarmctl.
 * @param {{fields?: Record<string, any>, done?: string, isDestructive?: boolean} & Record<string, any>} options
 *   The form adds to `fields`. `done` reports a change without an operation. The rest is for `confirmAction`.
 */
function ask({ volume: { Name: name }, onChange }, verb, { fields = {}, done, isDestructive, ...dialog }) {
  const values = (/** @type {FormData} */ form) =>
    fieldNames.map((key) => [key, textOf(form, key) || fields[key]]).filter(([, value]) => value);
  const path = `/swarmd/volumes/${encodeURIComponent(name)}`;
  confirmAction({
    ...dialog,
    ...(isDestructive && { danger: true, typeName: name }),
    command: (form) => swarmctl("volume", verb, values(form).map(([key, v]) => [`--${key.toLowerCase()}`, v]), name),
    async run(form) {
      // Reading a repository or deleting a copy can take minutes, so these requests have no time limit.
      const response = await (verb === "discard" ? request("DELETE", `${path}/copies/${fields.Copy}`)
        : request("POST", `${path}/${verb}`, { body: Object.fromEntries(values(form)), isRelayed: true }));
      const { OperationID, Warnings } = await response.json();
      if (done) toast("ok", done);
      for (const warning of Warnings) toast("warn", warning);
      onChange(OperationID);
    },
  });
}

/**
 * @param {string} label @param {string} name @param {import("./session.js").Right} right @param {() => void} run
 * @param {Record<string, any>} [options]
 */
function action(label, name, right, run, options = { small: true }) {
  return actionButton(label, right, { key: name, "data-action": name, run, ...options });
}

/** @param {string} [except] An ID. @returns {string[][]} The nodes that can take data, by host name if it is unique. */
function usableNodes(except) {
  const all = sortedNodes();
  return all.filter((node) => node.ID !== except && node.State === "ready" && node.Availability === "active")
    .map((node) => [all.some((n) => n !== node && n.Hostname === node.Hostname) ? node.ID : nodeName(node),
      nodeName(node)]);
}

const optionalNode = () => can("maintain") && selectField("Node", "Node", [["", "Automatic"], ...usableNodes()]);

/** @param {any} volume @returns {string} */
const userNames = ({ Users }) => [...new Set(Users.map((/** @type {any} */ user) => user.Service))].join(", ");

/** @param {any} volume @param {string} source @returns {Child} What a destructive step replaces. */
function replacement(volume, source) {
  const { Name, Node, Size, State } = volume;
  return [
    notice("warn", "This replaces the data of ", h("strong", Name), Node && ` on ${Node}`,
      Size != null && ` (${bytes(Size)})`, ` with ${source}.`),
    h("p", volume.Users.length > 0 && `The tasks of ${userNames(volume)} start again, without the replaced data. `,
      State === "lost" ? "If the node returns, its data becomes an old copy."
        : State !== "missing" && "The replaced data stays on its node as an old copy."),
  ];
}

/** @param {VolumePage} page @returns {Child} */
export function volumeButtons(page) {
  const { volume, target } = page;
  const nodes = usableNodes(volume.NodeID);
  const backUp = () => ask(page, "backup", {
    title: `Back up ${volume.Name}?`, label: "Back up", fields: { Target: target },
    body: h("p", `This saves a snapshot to ${target}. Unless the service sets another backup mode, its tasks are `,
      "frozen while the last changes are copied."),
  });
  const move = () => ask(page, "move", {
    title: `Move ${volume.Name}?`, label: "Move",
    body: [selectField("To the node", "Node", nodes), h("p", "The new node copies the data. ", volume.Users.length > 0
      && `For the final pass, which reads the whole volume, the tasks of ${userNames(volume)} are stopped.`)],
  });
  return [
    target && action("Back up", "backup", "deploy", backUp, { icon: "upload", kind: "primary" }),
    action("Move", "move", "maintain", move,
      { icon: "arrow", obstacle: !nodes.length && "No other node is ready and active." }),
    removeButton(page, volume, { icon: "remove", obstacle: volume.Operation && "Wait for its operation to end." }),
  ];
}

/**
 * @param {VolumePage} page
 * @param {any} place The volume, or one of the same name on another node.
 * @param {Record<string, any>} [options]
 * @returns {Child}
 */
export function removeButton(page, place, options) {
  const run = () => openForm(import("./volume-removal.js"), (forms) => forms.removeVolume(page, place));
  return place.Node && action("Remove", "remove-volume", "operate", run, options);
}

/** @param {VolumePage} page @param {any} snapshot @returns {Child} Nothing for a dump, which cannot replace files. */
export function restoreButton(page, { ID, Time, Mode, OtherSwarm, Warning }) {
  const id = ID.slice(0, 8);
  return Mode !== "command" && action("Restore", "restore", OtherSwarm ? "maintain" : "deploy", () =>
    ask(page, "restore", {
      title: `Restore ${page.volume.Name}?`, label: "Restore", isDestructive: true,
      fields: { Target: page.target, Snapshot: id, Swarm: OtherSwarm },
      body: [replacement(page.volume, `snapshot ${id} of ${dateTime(Time)}`), Warning && notice("warn", Warning),
        optionalNode()],
    }));
}

/** @param {VolumePage} page @param {any} snapshot @returns {Child} */
export function snapshotButtons(page, snapshot) {
  const { ID, Time, Pinned, OtherSwarm } = snapshot;
  const id = ID.slice(0, 8);
  const own = { Target: page.target, Snapshot: id };
  const fields = { ...own, Swarm: OtherSwarm };
  const [label, verb] = Pinned ? ["Unpin", "unpin"] : ["Pin", "pin"];
  return [
    restoreButton(page, snapshot),
    action("Restore as…", "restore-as", "maintain", () => ask(page, "restore", {
      title: `Restore snapshot ${id} to a new volume`, label: "Restore",
      body: [textField("Name of the new volume", "As", { required: true, value: `${page.volume.Name}-${id}` }),
        optionalNode(), h("p.muted", `${page.volume.Name} does not change.`)],
      // A name of spaces would be left out, and the volume itself be replaced.
      fields: { ...fields, As: " " },
    })),
    action("Verify", "verify", OtherSwarm ? "maintain" : "deploy", () => ask(page, "verify", {
      title: `Verify snapshot ${id}?`, label: "Verify", fields,
      body: [h("p", "The node restores it to a scratch volume, and checks that the service's image runs on it. ",
        "The service keeps running."), optionalNode()],
    })),
    !OtherSwarm && action(label, verb, Pinned ? "maintain" : "deploy", () => ask(page, verb, {
      title: `${label} snapshot ${id}?`, label, fields: own, done: `${label}ned snapshot ${id}`,
      body: h("p", Pinned ? "The retention may then remove it." : "The retention never removes a pinned snapshot."),
    }), { small: true, key: "pin" }),
    !OtherSwarm && !snapshot.OtherVolume && !Pinned && action("Delete", "forget", "maintain", () => ask(page, "forget", {
      title: `Delete snapshot ${id}?`, label: "Delete", isDestructive: true, fields: own, done: "Deleted the snapshot",
      body: notice("warn", `This deletes the snapshot of ${dateTime(Time)} from ${page.target}. It cannot be undone.`),
    })),
  ];
}

/** @param {VolumePage} page @param {any} copy An old copy. @returns {Child} */
export function restoreCopyButton(page, { ID, Node, SetAsideAt }) {
  return action("Restore", "restore-copy", "deploy", () => ask(page, "restore", {
    title: `Restore ${page.volume.Name}?`, label: "Restore", isDestructive: true, fields: { Copy: ID },
    body: replacement(page.volume, `the old copy on ${Node}, set aside on ${dateTime(SetAsideAt)}`),
  }));
}

/** @param {VolumePage} page @param {any} copy An old copy. @returns {Child} */
export function discardButton(page, { ID, Node, SetAsideAt }) {
  return action("Delete", "discard", "maintain", () => ask(page, "discard", {
    title: `Delete old copy ${ID}?`, label: "Delete", isDestructive: true, fields: { Copy: ID },
    done: "Deleted the old copy",
    body: notice("warn", `This deletes the data that ${Node} set aside on ${dateTime(SetAsideAt)}. `,
      "It cannot be undone."),
  }));
}

/** @param {VolumePage} page @param {any} copy A volume of the same name on another node. @returns {Child} */
export function adoptButton(page, { Node, Empty }) {
  const { Name } = page.volume;
  return action("Adopt", "adopt", "maintain", () => ask(page, "adopt", {
    title: `Adopt the volume on ${Node}?`, label: "Adopt", isDestructive: true, fields: { Node },
    done: `Adopted ${Name} on ${Node}`,
    body: replacement(page.volume, `the ${Empty ? "empty " : ""}volume of that name on ${Node}`),
  }));
}

/** @param {VolumePage} page @returns {Child} */
export function startEmptyButton(page) {
  const { Name } = page.volume;
  return action("Start empty", "start-empty", "maintain", () => ask(page, "start-empty", {
    title: `Give up the data of ${Name}?`, label: "Start empty", isDestructive: true,
    done: `Gave up the data of ${Name}`, body: [replacement(page.volume, "an empty volume"), optionalNode()],
  }));
}

/** @param {VolumePage} page @param {string} noun The operation in progress. @returns {Child} */
export function cancelButton(page, noun) {
  return action("Cancel", "cancel-operation", "maintain", () => ask(page, "cancel", {
    title: `Cancel the ${noun} of ${page.volume.Name}?`, label: `Cancel the ${noun}`, cancelLabel: "Let it run",
    danger: true, body: h("p", "The volume keeps its present data and node."),
  }));
}
