// Asks the manager what a deployment or a rollback would do, and shows the answer.
import { post } from "./api.js";
import { badge, changeList, loading, notice, tag } from "./components.js";
import { inform } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { capitalize } from "./format.js";
import { mountTable } from "./mounts.js";
import { operationDetails, operationState, stopOperation, watchOperation } from "./operation.js";
import { fieldName } from "./spec-fields.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./operation.js").Operation} Operation */

const tones = { create: "ok", update: "info", replace: "info", remove: "bad", keep: "idle" };

/** @param {string} name @returns {string} */
export const stackPath = (name) => `/swarmd/stacks/${encodeURIComponent(name)}`;

/** @param {{Changes: any[]}} plan @returns {HTMLElement} */
export function planChanges({ Changes }) {
  const field = (/** @type {any} */ { Path, Old, New }) =>
    ({ name: fieldName(Path), old: Old ?? undefined, new: New ?? undefined });
  return h("ul.plan", Changes.every((change) => change.Action === "keep") && h("li", "No changes."),
    Changes.map(({ Kind, Name, Action, Fields, RestartsTasks, Object: successor }) => h("li",
      h("p.actions", badge(tones[Action], capitalize(Action)), h("span", `${Kind} `, h("strong", Name),
        successor && ` with ${successor}`), RestartsTasks && tag("restarts its tasks")),
      Fields?.length > 0 && changeList(Fields.map(field)))));
}

/** @param {Operation} operation A plan that has succeeded. @returns {Child} */
export function planDetails({ Plan, Warnings = [], Ports = [] }) {
  return [
    Warnings.map((text) => notice("warn", text)),
    planChanges(Plan),
    Ports.length > 0 && h("section", h("h3", "Published ports"), Ports.map((text) => h("p", text))),
    Plan.Mounts?.length > 0 && h("section.plan-data", h("h3", "Data"), mountTable(Plan.Mounts)),
  ];
}

/**
 * Shows the progress in a dialog, which stays open if the plan fails. Closing it stops the work.
 * @param {string} name
 * @param {object} request
 * @returns {Promise<Operation | undefined>} The plan, if it has succeeded. Throws if the manager refuses to start.
 */
export async function makePlan(name, request) {
  const body = h("div.dialog-body.plan", loading("Planning…"));
  const dialog = inform(`Plan for ${name}`, body);
  const closed = new AbortController();
  dialog.addEventListener("close", () => closed.abort());
  const started = await post(`${stackPath(name)}/plan`, request).catch((error) => {
    dialog.close();
    throw error;
  });
  const plan = await watchOperation(started, closed.signal, (now) => patch(body,
    now.State === "running" ? loading("Planning…") : h("p", badge(...operationState(now))), operationDetails(now)));
  if (plan.State === "running") stopOperation(plan).catch(() => {});
  if (plan.State !== "succeeded" || !dialog.open) return undefined;
  dialog.close();
  return plan;
}
