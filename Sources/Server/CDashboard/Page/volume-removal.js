// The form that deletes a volume's data on one node.
import { request } from "./api.js";
import { swarmctl } from "./command.js";
import { notice } from "./components.js";
import { confirmAction, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { bytes, dateTime } from "./format.js";
import { store } from "./store.js";

/** @param {import("./volume-actions.js").VolumePage} page @returns {HTMLElement} */
function backupNotice({ volume: { LastBackup: last }, target, backups }) {
  const newest = backups?.Backups.find((backup) => backup.ID && !backup.OtherSwarm);
  if (newest) return notice("info", `Its backups at ${target} stay. The newest is from ${dateTime(newest.Time)}.`);
  if (!last) return notice("bad", "No backup of this volume is known.");
  return notice("warn", `It was backed up to ${last.Target} on ${dateTime(last.EndedAt)}, but this page has not seen `,
    "that snapshot in the repository.");
}

/**
 * @param {import("./volume-actions.js").VolumePage} page
 * @param {{Node: string, NodeID?: string, Size?: number}} place The volume itself, or one of its name on another node.
 */
export function removeVolume(page, place) {
  const { Name: name, Users } = page.volume;
  const isTracked = place === page.volume;
  const owner = () => store.volumes.get(name)?.NodeID;
  const firstOwner = owner();
  const users = [...new Set(Users.map((/** @type {any} */ user) => user.Service))].join(", ");
  confirmAction({
    title: `Remove ${name} from ${place.Node}?`, label: "Remove", danger: true, typeName: name,
    command: `${swarmctl("volume", "rm", name)}  # on ${place.Node}`,
    body: [
      h("p", `This deletes the volume's data on ${place.Node}`, place.Size != null && ` (${bytes(place.Size)})`,
        ". It cannot be undone."),
      isTracked ? backupNotice(page) : notice("warn", "The swarm does not back up this copy."),
      isTracked && users && notice("warn", `It belongs to ${users}. The node refuses while a container has it.`),
    ],
    async run() {
      if (owner() !== firstOwner) throw new Error(`${name} moved while this dialog was open. Close it and check.`);
      try {
        // Deleting many files can take minutes, so the request has no time limit.
        const query = { node: place.NodeID ?? place.Node };
        await request("DELETE", `/swarmd/volumes/${encodeURIComponent(name)}`, { query });
      } catch (error) {
        if (error.status === 409 && error.message.includes("volume is in use")) {
          error.message = `A container on ${place.Node} still has ${name}, so nothing was removed. `
            + (users ? `First remove each service that uses it (${users}), or take the volume out of the stack.`
              : "If its service was just removed, try again in a moment. Otherwise remove that container.");
        }
        throw error;
      }
      toast("ok", `Removed ${name} from ${place.Node}`);
      if (isTracked || page.volume.OtherCopies.length === 1 && !firstOwner) location.hash = "#/volumes";
      else page.onChange();
    },
  });
}
