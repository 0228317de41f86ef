// Modal dialogs and toasts. They live outside the view, so live updates never close them.
import { equivalentCommand } from "./command.js";
import { button, notice } from "./components.js";
import { h, patch } from "./dom.js";
import { icon } from "./icons.js";

/** @typedef {import("./dom.js").Child} Child */

const toastMilliseconds = 6000;
const toastsMax = 4;

/** @param {HTMLDialogElement} dialog */
function show(dialog) {
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  // The focus may be on a button at the end of a long dialog.
  dialog.scrollTop = 0;
}

/** Closes all dialogs, when the page or the user changes. */
export function closeDialogs() {
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
}

/**
 * Shows information until the user closes it.
 * @param {string} title
 * @param {...Child} children
 * @returns {HTMLDialogElement}
 */
export function inform(title, ...children) {
  const dialog = h("dialog.dialog", { "aria-label": title },
    h("form", { method: "dialog" }, h("h2", title), h("div.dialog-body", children),
      h("footer.actions", button("Close", { type: "submit", autofocus: true }))));
  show(dialog);
  return dialog;
}

/** A field that keeps its form from being sent until it holds the name. @param {string} name */
function nameField(name) {
  const oninput = (/** @type {any} */ { target }) =>
    target.setCustomValidity(target.value.trim() === name ? "" : `Type ${name} to confirm.`);
  return h("label.field", h("span", "Type ", h("code", name), " to confirm"), h("input",
    { name: "typed-name", required: true, autocomplete: "off", autocapitalize: "off", spellcheck: "false", oninput }));
}

/**
 * Asks before a change. If `run` throws, the dialog stays open and shows the error.
 * @param {{title: string, body: Child, label: string, cancelLabel?: string, danger?: boolean, staysOpen?: boolean,
 *   command?: string | ((form: FormData) => string), typeName?: string, run: (form: FormData) => Promise<void>}} action
 *   With `staysOpen`, the caller closes the dialog. The user must type `typeName` to confirm.
 * @returns {HTMLDialogElement}
 */
export function confirmAction(action) {
  const { title, body, label, cancelLabel = "Cancel", danger, staysOpen, command, typeName, run } = action;
  const failure = h("div.dialog-error");
  const kind = danger ? "danger" : "primary";
  const submit = button(label, { type: "submit", kind, "data-action": "confirm" });
  const cancel = button(cancelLabel, { "data-action": "cancel", onclick: () => dialog.close() });
  let isRunning = false;
  const onsubmit = async (/** @type {any} */ event) => {
    event.preventDefault();
    if (isRunning) return;
    isRunning = true;
    submit.setAttribute("aria-busy", "true");
    patch(failure);
    try {
      await run(new FormData(event.target));
      if (!staysOpen) dialog.close();
    } catch (error) {
      const heading = error.heading
        ?? (error.status >= 400 && error.status < 500 ? "The request was refused" : "The request failed");
      if (dialog.open) patch(failure, notice("bad", h("strong", heading), h("p", error.message)));
      else toast("bad", `${heading}: ${error.message}`);
      submit.scrollIntoView({ block: "nearest" });
    } finally {
      isRunning = false;
      submit.removeAttribute("aria-busy");
    }
  };
  const equivalent = h("div.dialog-command");
  const showCommand = () => {
    const text = typeof command === "function" ? command(new FormData(form)) : command;
    patch(equivalent, text && equivalentCommand(text));
  };
  const form = h("form", { onsubmit, oninput: showCommand, onchange: showCommand }, h("h2", title),
    h("div.dialog-body", body, typeName && nameField(typeName), equivalent, failure),
    h("footer.actions", cancel, submit));
  const dialog = h("dialog.dialog", { "aria-label": title }, form);
  showCommand();
  show(dialog);
  dialog.querySelector("input[type=number]:focus")?.select();
  return dialog;
}

/**
 * Opens a form whose module is loaded on demand, so that it does not delay its view.
 * @template Module
 * @param {Promise<Module>} module
 * @param {(module: Module) => void} open
 */
export function openForm(module, open) {
  module.then(open, () => toast("bad", "Cannot load the form. Check the connection, and reload the page."));
}

/**
 * Shows a short message. Warnings and errors stay until they are dismissed.
 * @param {import("./components.js").Tone} tone
 * @param {string} text
 */
export function toast(tone, text) {
  const list = /** @type {HTMLElement} */ (document.getElementById("toasts"));
  const dismiss = () => item.remove();
  const item = h("div.toast", { class: tone }, icon(tone), h("span", text),
    button(null, { icon: "close", kind: "quiet", small: true, "aria-label": "Dismiss", onclick: dismiss }));
  list.append(item);
  if (list.children.length > toastsMax) list.firstElementChild?.remove();
  if (tone !== "bad" && tone !== "warn") setTimeout(dismiss, toastMilliseconds);
}
