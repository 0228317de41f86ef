// Edits a service's image, environment and limits in two steps: a form, and a review of the difference.
import { actionButton, report } from "./actions.js";
import { get, getExact, post } from "./api.js";
import { button, changeList, notice } from "./components.js";
import { verbatim } from "./content.js";
import { confirmAction, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { capitalize } from "./format.js";
import { isJob, isUpdating } from "./model.js";
import { draftOf, editCommand, EditError, editedSpec, limits, parseEdit, requireSameSpec } from "./spec-edit.js";
import { specChanges } from "./spec-fields.js";
import { updateSpec } from "./spec-update.js";
import { store } from "./store.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./spec-edit.js").Edit} Edit */
/** @typedef {import("./spec-edit.js").Variable} Variable */
/** @typedef {import("./store.js").Service} Service */

/** The properties of a field that edits `object[name]`. @param {any} object @param {string} name */
function bound(object, name) {
  const oninput = (/** @type {any} */ event) => (object[name] = event.target.value);
  return { ...verbatim, name, value: object[name], oninput };
}

/** @param {Variable[]} variables The fields change it. @returns {HTMLElement} */
function variableFields(variables) {
  const row = (/** @type {Variable} */ variable) => {
    const remove = () => {
      variables.splice(variables.indexOf(variable), 1);
      element.remove();
      add.focus({ preventScroll: true });
    };
    const element = h("div.variable", { "data-variable": variable.name, oninput: () => delete variable.entry },
      h("input.mono", { ...bound(variable, "name"), "aria-label": "Variable name", placeholder: "NAME" }),
      h("textarea.mono", { ...bound(variable, "value"), "aria-label": `Value ${variable.name}`, rows: 1 }),
      button(null, { icon: "close", kind: "quiet", "aria-label": `Remove ${variable.name}`, onclick: remove }));
    return element;
  };
  const onclick = () => {
    const variable = { name: "", value: "" };
    const element = row(variable);
    variables.push(variable);
    add.before(element);
    element.firstChild.focus();
  };
  const add = button("Add a variable", { small: true, "data-action": "add-variable", onclick });
  return h("fieldset.variables", h("legend", "Environment"), variables.map(row), add);
}

/** @param {string} image @returns {string} */
const registryOf = (image) => /^(localhost|[^/]*[.:][^/]*)\//.exec(image)?.[1] ?? "docker.io";

/**
 * Pins the edit's new image to its digest, as `service update --image` does.
 * @param {any} spec
 * @param {Edit} edit
 * @returns {Promise<string[]>} Warnings.
 */
export async function resolveImage(spec, edit) {
  const { image } = edit;
  if (!image) return [];
  const warnings = registryOf(image) === registryOf(spec.TaskTemplate.ContainerSpec.Image) ? []
    : [`The registry changes. If the service has a stored registry login, nodes send it to ${registryOf(image)}.`];
  const found = await get(`/distribution/${image}/json`, { isRelayed: true }).catch(() => undefined);
  if (found) {
    if (!image.includes("@")) edit.image = `${image}@${found.Descriptor.digest}`;
    edit.platforms = found.Platforms?.map((/** @type {any} */ one) => ({ Architecture: one.architecture, OS: one.os }));
    return warnings;
  }
  // This check also covers the nodes' own images, and uses the service's stored login.
  const answer = await post("/swarmd/image-availability", editedSpec(spec, edit))
    .catch((error) => ({ Warning: `cannot check that the image exists: ${error.message}` }));
  if (answer.Error) warnings.push(`Cannot find ${image} on a node or in a registry. Check its name and tag.`);
  else if (answer.Warning) warnings.push(capitalize(answer.Warning));
  else if (!image.includes("@")) warnings.push("The image exists, but is not pinned: each node resolves its tag.");
  return warnings;
}

/** @param {Service} service @param {any} spec @param {Edit} edit @returns {Child} */
function consequences(service, spec, { limits: { NanoCPUs = 0 } }) {
  const effect = service.Scheduled ? "The job's next run uses the new settings."
    : isJob(service) ? "The job runs again with the new settings."
    : spec.Labels?.["com.swarmd.canary.steps"] ? "The change starts as a canary, and follows the service's steps."
    : "All tasks are replaced, in the order and at the pace of the service's update settings.";
  return [
    [...store.nodes.values()].every((node) => node.NanoCPUs < NanoCPUs)
      && notice("warn", "No node has that many CPUs, so the new tasks will be rejected."),
    isUpdating(service) && notice("warn", "An update is in progress. This change takes its place."),
    service.Stack && notice("info", `The next deployment of the stack ${service.Stack} undoes this change. `,
      "To keep it, change the stack file too."),
    h("p.muted", effect),
  ];
}

/**
 * Opens the review above the form, to which the user can go back.
 * @param {Service} service
 * @param {any} spec As it was when the form opened.
 * @param {Edit} edit
 * @param {HTMLDialogElement} editor
 */
async function review(service, spec, edit, editor) {
  const warnings = await resolveImage(spec, edit);
  if (!editor.open) return;
  const changes = specChanges(spec, editedSpec(spec, edit));
  if (!changes.length) throw new EditError("The form does not differ from the service's settings.");
  confirmAction({
    title: `Apply these changes to ${service.Name}?`,
    label: "Apply",
    cancelLabel: "Back",
    command: editCommand(spec, edit),
    body: [
      changeList(changes), warnings.map((text) => notice("warn", text)),
      consequences(store.services.get(service.ID) ?? service, spec, edit),
    ],
    async run() {
      report(`Updating ${service.Name}`, await updateSpec(`/services/${service.ID}`, (current) => {
        requireSameSpec(spec, current);
        Object.assign(current, editedSpec(current, edit));
      }));
      editor.close();
    },
  });
}

/** @param {Service} service @param {AbortSignal} signal */
async function openEditor(service, signal) {
  const { Spec: spec } = await getExact(`/services/${service.ID}`, { signal });
  if (document.querySelector("dialog[open]")) return;
  const draft = draftOf(spec);
  const editor = confirmAction({
    title: `Edit ${service.Name}`,
    label: "Review changes",
    staysOpen: true,
    body: [
      h("label.field", "Image", h("input.mono", { ...bound(draft, "image"), required: true })),
      variableFields(draft.variables),
      h("fieldset.limits", h("legend", "Limits of each task"), Object.entries(limits).map(([key, { label }]) =>
        h("label.field", label, h("input", { ...bound(draft, key), placeholder: "No limit" })))),
    ],
    run: () => review(service, spec, parseEdit(spec, draft), editor),
  });
}

/** @param {Service} service @param {AbortSignal} signal The view's. @returns {HTMLElement} */
export function editButton(service, signal) {
  const run = () => openEditor(service, signal).catch((error) => {
    if (!signal.aborted) toast("bad", `Cannot edit ${service.Name}: ${error.message}`);
  });
  const obstacle = !service.Image && "The service runs no containers.";
  return actionButton("Edit", "deploy", { key: "edit", icon: "edit", "data-action": "edit", obstacle, run });
}
