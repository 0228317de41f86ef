// The forms that add, change and remove a node's label. Constraints may use it, so each change is rehearsed first.
import { report } from "./actions.js";
import { getExact, post } from "./api.js";
import { swarmctl } from "./command.js";
import { notice } from "./components.js";
import { confirmAction } from "./dialogs.js";
import { h } from "./dom.js";
import { textField, textOf } from "./form-fields.js";
import { capitalize } from "./format.js";
import { nodeName } from "./model.js";
import { updateSpec } from "./spec-update.js";

/** @typedef {import("./store.js").ClusterNode} ClusterNode */
/** @typedef {{key: string, old?: string, value?: string}} LabelChange Undefined stands for no label. */

/** Throws if the label is no longer what the form showed. @param {any} spec @param {LabelChange} change */
function apply(spec, { key, old, value }) {
  const labels = new Map(Object.entries(spec.Labels ?? {}));
  if (labels.get(key) !== old) {
    const problem = old === undefined ? `The node has the label ${key} already. Close this dialog, and change it.`
      : `The label ${key} changed while this dialog was open. Close it and check the node.`;
    throw Object.assign(new Error(problem), { heading: "Nothing was changed" });
  }
  if (value === undefined) labels.delete(key);
  else labels.set(key, value);
  spec.Labels = Object.fromEntries(labels);
}

/** @param {string} id @param {LabelChange} change @returns {Promise<string[]>} What the user must accept first. */
async function risksOf(id, change) {
  const { Spec: spec } = await getExact(`/nodes/${id}`);
  apply(spec, change);
  try {
    const { Findings, Incomplete } = await post("/swarmd/rehearsal", { Steps: [{ updateNode: { id, spec } }] });
    // The update itself reports a refusal.
    const risks = Findings.filter(({ Severity }) => Severity !== "refusal").map(({ Text }) => Text);
    return Incomplete ? [...risks, `the rehearsal is incomplete: ${Incomplete}`] : risks;
  } catch (error) {
    return [`the change could not be rehearsed: ${error.message}`];
  }
}

/**
 * @param {ClusterNode} node
 * @param {(form: FormData) => LabelChange} changeOf
 * @param {{title: string, label: string, body: import("./dom.js").Child, danger?: boolean}} options
 */
function ask(node, changeOf, options) {
  const rehearsal = h("div.dialog-progress");
  let shown = "";
  const dialog = confirmAction({
    ...options, body: [options.body, rehearsal], staysOpen: true,
    command(form) {
      const { key, value } = changeOf(form);
      const flag = value === undefined ? ["--label-rm", key] : ["--label-add", `${key || "KEY"}=${value}`];
      return swarmctl("node", "update", flag, nodeName(node));
    },
    async run(form) {
      const change = changeOf(form);
      const risks = await risksOf(node.ID, change);
      if (!dialog.open) return;
      const current = JSON.stringify([change, risks]);
      if (risks.length && !(current === shown && form.has("accept"))) {
        shown = current;
        return rehearsal.replaceChildren(notice("warn", h("div.lines",
          h("strong", "Nothing has changed yet. The rehearsal found:"), risks.map((text) => h("p", capitalize(text))),
          h("label.choice", h("input", { type: "checkbox", name: "accept", required: true }), "I accept this"))));
      }
      const answer = await updateSpec(`/nodes/${node.ID}`, (spec) => apply(spec, change));
      report(`${change.value === undefined ? "Removed" : "Saved"} the label ${change.key}`, answer);
      dialog.close();
    },
  });
  dialog.addEventListener("input", ({ target }) => rehearsal.contains(target) || rehearsal.replaceChildren());
}

/** @param {ClusterNode} node */
export function addLabel(node) {
  const key = { required: true, pattern: String.raw`\s*[^=\s]+\s*`, title: "A name without spaces or =" };
  ask(node, (form) => ({ key: textOf(form, "key"), value: textOf(form, "value") }), {
    title: `Add a label to ${nodeName(node)}`, label: "Add",
    body: [textField("Key", "key", key), textField("Value", "value"),
      h("p.muted", "A service selects it with the constraint ", h("code", "node.labels.KEY==VALUE"), ".")],
  });
}

/** @param {ClusterNode} node @param {string} key @param {string} old */
export function changeLabel(node, key, old) {
  ask(node, (form) => ({ key, old, value: textOf(form, "value") }),
    { title: `Change ${key} on ${nodeName(node)}`, label: "Save", body: textField("Value", "value", { value: old }) });
}

/** @param {ClusterNode} node @param {string} key @param {string} old */
export function removeLabel(node, key, old) {
  ask(node, () => ({ key, old }), {
    title: `Remove ${key} from ${nodeName(node)}?`, label: "Remove", danger: true,
    body: h("p", "Tasks whose constraints need this label leave the node."),
  });
}
