// The progress and the result of a volume's move, backup, restore or verification, from any client.
import { get } from "./api.js";
import { badge, card, meter, notice, status, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { bytes, capitalize, errorCause } from "./format.js";
import { links } from "./model.js";
import { cancelButton } from "./volume-actions.js";
import { phases } from "./volumes.js";

/** @typedef {import("./dom.js").Child} Child */

const checks = {
  command: "the command passed", health: "the health check passed", readiness: "the readiness probe passed",
  start: "the image kept running, and nothing more was checked",
};

/** @param {any} operation @returns {boolean} */
const isActive = (operation) => Boolean(operation) && !["completed", "failed"].includes(operation.Phase);

/** @param {any} operation @param {string} name One of its volumes. @returns {string} */
function result({ Action, Node, Snapshots, Check }, name) {
  const snapshot = Snapshots[name]?.slice(0, 8);
  if (Action === "move") return `Moved ${name} to ${Node}.`;
  if (Action === "restore") return `Restored ${name} on ${Node}.`;
  if (Action === "backup") return `Backed up ${name}${snapshot ? ` as snapshot ${snapshot}` : ""}.`;
  return snapshot ? `Verified snapshot ${snapshot} of ${name}: ${checks[Check] ?? Check}.`
    : `Not verified: ${name}, which that backup does not include.`;
}

/** @param {any} operation @returns {Child} */
function progress({ Action, Phase, Node, Progress }) {
  const first = { verify: "restoring and checking a scratch copy", backup: "backing up", restore: "restoring" }[Action];
  const step = (Phase === "preparing" && first) || (phases[Phase] ?? Phase);
  const { Activity = "", Bytes, TotalBytes, Waiting } = Progress ?? {};
  return [
    h("p", `${capitalize(step)} on ${Node}…`),
    Waiting === true && h("p.muted", `${capitalize(Activity)}.`),
    Bytes > 0 && h("div", { "aria-live": "off" }, TotalBytes
      ? meter(capitalize(Activity), Bytes / TotalBytes, `${bytes(Bytes)} of ${bytes(TotalBytes)}`)
      : h("p.muted", `${capitalize(Activity)}: ${bytes(Bytes)}`)),
  ];
}

/** @param {any} operation @returns {Child} */
function outcome(operation) {
  const service = (/** @type {any} */ { Service, ServiceID, Running, Error: error }) => h("p",
    status(Running ? "ok" : error ? "warn" : "busy", h("a", { href: links.service(ServiceID) }, Service)),
    Running ? " is running." : [" does not run yet", error ? `: ${errorCause(error)}` : "."]);
  return [
    operation.Phase === "failed" ? notice("bad", capitalize(operation.Error ?? "no reason was recorded"))
      : operation.Volumes.map((/** @type {string} */ name) => h("p", result(operation, name))),
    operation.Warning && notice("warn", capitalize(operation.Warning)),
    operation.Interrupted.map(service),
  ];
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {string} name The volume's.
 * @param {() => void} refresh
 * @param {() => void} onEnd
 * @returns {{follow: (id?: string) => void, error: () => string | undefined,
 *   show: (page: import("./volume-actions.js").VolumePage) => Child}}
 */
export function followOperation(view, name, refresh, onEnd) {
  const { signal } = view;
  /** @type {{id?: string, operation?: any, failure?: any}} */
  let followed = {};
  const wake = view.poll(1000, async () => {
    const current = followed;
    try {
      if (!current.id || current.failure || (current.operation && !isActive(current.operation))) {
        const [volume] = (await get("/swarmd/volumes", { query: { name, quick: 1 }, signal })).Volumes;
        current.id = (volume.Operation ?? volume.Verification)?.ID ?? current.id;
      }
      if (!current.id) return;
      const before = current.operation;
      current.operation = await get(`/swarmd/volume-operations/${current.id}`, { signal });
      current.failure = undefined;
      if (!isActive(current.operation) && (isActive(before) || before?.ID !== current.id)) onEnd();
    } catch (error) {
      current.failure = current.id && error;
      // The manager keeps an ended operation only for a while.
      if (error.status === 404 && current.operation && !isActive(current.operation) && followed === current) {
        followed = {};
      }
    }
    refresh();
  });
  const follow = (/** @type {string | undefined} */ id) => {
    followed = { id };
    wake();
  };
  const show = (/** @type {import("./volume-actions.js").VolumePage} */ page) => {
    const { operation, failure } = followed;
    if (failure) return notice("warn", `The state of the operation is unknown: ${failure.message}`);
    if (!operation) return null;
    const noun = operation.Action === "verify" ? "verification" : operation.Action;
    const state = { completed: ["ok", "Completed"], failed: ["bad", "Failed"] }[operation.Phase] ?? ["busy", "Running"];
    return card({
      title: capitalize(noun), name: "operation", actions: isActive(operation) && cancelButton(page, noun),
      note: [badge(...state), h("span", "Started ", timeAgo(operation.StartedAt))],
    }, h("div.lines", { role: "status", "data-phase": operation.Phase },
      isActive(operation) ? progress(operation) : outcome(operation)));
  };
  return { follow, show, error: () => followed.operation?.Error };
}
