// Asks the manager what a deployment or a rollback would do, and shows the answer.
import { post } from "./api.js";
import { badge, changeList, loading, notice, tag } from "./components.js";
import { inform } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { capitalize } from "./format.js";
import { mountTable } from "./mounts.js";
import { operationDetails, operationState, stopOperation, watchOperation } from "./operation.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./operation.js").Operation} Operation */

const tones = { create: "ok", update: "info", replace: "info", remove: "bad", keep: "idle" };

/** @param {string} name @returns {string} */
export const stackPath = (name) => `/swarmd/stacks/${encodeURIComponent(name)}`;

/** @param {{Changes: any[]}} plan @returns {HTMLElement} */
export function planChanges({ Changes }) {
  const field = (/** @type {any} */ { Key, OldValue, NewValue }) => ({ name: Key, old: OldValue, new: NewValue });
  return h("ul.plan", Changes.every((change) => change.Action === "keep") && h("li", "No changes."),
    Changes.map(({ Kind, Name, Action, Fields, RestartsTasks, Object: successor }) => h("li",
      h("p.actions", badge(tones[Action], capitalize(Action)), h("span", `${Kind} `, h("strong", Name),
        successor && ` with ${successor}`), RestartsTasks && tag("restarts its tasks")),
      Fields?.length > 0 && changeList(Fields.filter((/** @type {any} */ { Key }) => Key).map(field)))));
}

/** @param {Operation} operation A plan. @param {string} severity @returns {string[]} */
const findings = ({ Plan }, severity) => (Plan.Rehearsal?.Findings ?? [])
  .filter((/** @type {any} */ { Severity }) => Severity === severity).map((/** @type {any} */ { Text }) => Text);

/** @param {Operation} plan @returns {boolean} Whether the rehearsal predicts harm or a refusal. */
export const isHarmful = (plan) => findings(plan, "harm").length + findings(plan, "refusal").length > 0;

/** @param {Operation} plan @returns {boolean} Whether the harm includes some to data, which a request has to accept. */
export const losesData = ({ Plan }) => !!Plan.Rehearsal?.Findings.some((/** @type {any} */ one) => one.NeedsConsent);

/** @param {Operation} plan @returns {Child} The findings that need attention, and the box that accepts the harm. */
function alerts(plan) {
  const [refusals, harms] = [findings(plan, "refusal"), findings(plan, "harm")];
  const alert = (/** @type {string} */ title, /** @type {string[]} */ texts, /** @type {Child} */ end) =>
    texts.length > 0 && notice("bad", h("strong", title), texts.map((text) => h("p", text)), end);
  return [
    alert("This will be refused", refusals, undefined),
    alert("This harms a working service or its data", harms,
      h("label.choice", h("input", { type: "checkbox", name: "accept-harm", required: true }), "I accept this")),
    findings(plan, "warning").map((text) => notice("warn", text)),
  ];
}

/** @param {Operation} plan @returns {Child} */
function rehearsalSection(plan) {
  if (!plan.Plan.Rehearsal) return undefined;
  const { Incomplete, Assumptions } = plan.Plan.Rehearsal;
  return h("section.plan-rehearsal", h("h3", "Rehearsal"),
    Incomplete ? notice("warn", `The rehearsal is incomplete, so there may be more: ${Incomplete}`)
      : !isHarmful(plan) && h("p", "It found no harm to a working service or its data."),
    findings(plan, "note").map((text) => h("p", text)),
    Assumptions.map((/** @type {string} */ text) => h("p.muted", `Assumed: ${text}`)),
    h("p.muted", "A rehearsal cannot know whether new tasks will start and stay healthy."));
}

/** @param {Operation} plan A plan that has succeeded. @returns {Child} */
export function planDetails(plan) {
  const { Plan, Warnings = [], Ports = [] } = plan;
  return [
    alerts(plan),
    Warnings.map((text) => notice("warn", text)),
    planChanges(Plan),
    rehearsalSection(plan),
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
