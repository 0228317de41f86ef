// Deploys a new stack, or edits the files of the one that the address names.
import { loadEditor } from "./code-mirror.js";
import { button, card, errorState, loading, notice, pageHeader } from "./components.js";
import { verbatim } from "./content.js";
import { Check } from "./deploy-check.js";
import { filesCard } from "./deploy-files.js";
import { review } from "./deploy-review.js";
import { optionsCard, variablesCard } from "./deploy-settings.js";
import { confirmAction } from "./dialogs.js";
import { h } from "./dom.js";
import { links } from "./model.js";
import { session } from "./session.js";
import { Draft, mainFile } from "./stack-draft.js";

/** @typedef {import("./dom.js").Child} Child */

const lostShownMax = 30;

/** @param {Draft} draft @returns {Child} */
function originNotice({ stored }) {
  if (stored.Base && !(mainFile in stored.Files)) {
    return notice("info", "No file is stored for this stack, as after a deployment from the command line. ",
      "Paste or upload its file: the plan shows what would change.");
  }
  return stored.IsOutdated && notice("warn", "This file is older than the stack's last deployment. ",
    "Deploying it may undo those changes: the plan shows them.");
}

/** @param {Draft} draft @returns {Child} */
function resumptionNotice(draft) {
  const lost = draft.lost();
  return notice(lost.length ? "warn" : "info", "This is the draft that you left in this tab.",
    lost.length > 0 && h("p", "The browser does not store what may be secret. Enter or add these again: ",
      h("strong", lost.slice(0, lostShownMax).join(", ")),
      lost.length > lostShownMax && ` and ${lost.length - lostShownMax} more`, "."));
}

/** @param {Draft} draft @param {() => void} onEdit @returns {HTMLElement} */
function nameField(draft, onEdit) {
  const oninput = (/** @type {any} */ event) => {
    draft.name = event.target.value.trim();
    // An accepted conflict holds only for the name that it was about.
    draft.rebase(new Draft("").stored);
    onEdit();
  };
  const limit = session.caller?.Stacks;
  return h("div.actions",
    h("label.choice.name", "Stack name",
      h("input", { ...verbatim, name: "stack", required: true, value: draft.name, oninput })),
    limit && h("span.muted", `You can deploy ${limit.join(", ")}.`));
}

/**
 * @param {Draft} draft
 * @param {{isNew: boolean, signal: AbortSignal, refresh: () => void, reopen: () => Promise<void>,
 *   template?: string}} page
 * @returns {() => Child}
 */
function draftForm(draft, { isNew, signal, refresh, reopen, template }) {
  const check = new Check(draft, signal, refresh);
  const onEdit = () => {
    draft.isEdited = true;
    draft.save();
    check.request();
    refresh();
  };
  const files = filesCard(draft, check, { signal, refresh, onEdit, template });
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    review(draft, onEdit);
  };
  const discard = () => confirmAction({
    title: "Discard your draft?", label: "Discard", danger: true,
    body: h("p", isNew ? "The editor will be empty." : "The editor will show what is stored for the stack."),
    run() {
      draft.discard();
      return reopen();
    },
  });
  const isResumed = draft.isEdited || draft.operation;
  check.request(0);
  return () => h("form.deploy", { onsubmit },
    isResumed && resumptionNotice(draft),
    draft.storageProblem && notice("warn", `A reload would lose this draft, because ${draft.storageProblem}.`),
    isNew ? nameField(draft, onEdit) : originNotice(draft),
    h("div.deploy-columns", files(), h("div.deploy",
      variablesCard(draft, check.result.Variables, onEdit), optionsCard(draft, check.result.HasBuilds, onEdit),
      h("div.actions", button("Review the plan", { type: "submit", kind: "primary" }),
        (draft.isEdited || draft.operation) && button("Discard draft", { onclick: discard })))));
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const stack = view.query.get("stack") ?? "";
  const title = stack ? `Edit ${stack}` : "Deploy a stack";
  const crumbs = [["Stacks", "#/stacks"], ...(stack ? [[stack, links.stack(stack)]] : [])];
  /** @type {() => Child} */
  let content = loading;
  const refresh = view.live(() =>
    [pageHeader({ title, crumbs, subtitle: "No service changes until you confirm the plan" }), content()]);
  const reopen = async () => {
    try {
      const [draft] = await Promise.all([Draft.open(stack), loadEditor()]);
      if (view.signal.aborted) return;
      const template = view.query.get("template") ?? undefined;
      if (template) view.setQuery({ template: null });
      if (session.caller?.Stacks?.length === 1) draft.name ||= session.caller.Stacks[0];
      content = draftForm(draft, { isNew: !stack, signal: view.signal, refresh, reopen, template });
    } catch (error) {
      content = () => card({}, errorState("Cannot load the stack's files", error, reopen));
    }
    refresh();
  };
  view.setTitle(title);
  reopen();
}
