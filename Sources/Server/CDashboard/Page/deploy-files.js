// The files of a draft: their editor, uploads and templates.
import { get } from "./api.js";
import { codeEditor } from "./code-editor.js";
import { swarmctl } from "./command.js";
import { button, card, notice, select } from "./components.js";
import { verbatim } from "./content.js";
import { confirmAction, toast } from "./dialogs.js";
import { h, keep } from "./dom.js";
import { count } from "./format.js";
import { mainFile } from "./stack-draft.js";
import { uploadButton } from "./upload.js";

/** @typedef {import("./stack-draft.js").Draft} Draft */

/** @param {Draft} draft @param {AbortSignal} signal @param {() => void} onDone */
async function chooseTemplate(draft, signal, onDone) {
  /** @type {any[] | undefined} */
  const templates = await get("/swarmd/stack-templates", { signal }).catch((error) => {
    if (!signal.aborted) toast("bad", `Cannot load the templates: ${error.message}`);
  });
  if (!templates || document.querySelector("dialog[open]")) return;
  confirmAction({
    title: "Start from a template",
    label: "Use template",
    body: [
      templates.map(({ Name, Summary }, index) => h("label.template",
        h("input", { type: "radio", name: "template", value: Name, checked: index === 0 }),
        h("span", h("strong", Name), h("p.muted", Summary)))),
      [...draft.files.values()].some(Boolean) && notice("warn", "The template replaces the files in the editor."),
    ],
    command: (form) => swarmctl("stack", "init", form.get("template")),
    async run(form) {
      const { Stack, Build, Files } = templates.find(({ Name }) => Name === form.get("template"));
      draft.files = new Map([[mainFile, ""], ...Object.entries(Files)]);
      draft.name ||= Stack;
      draft.options.Build = Build;
      onDone();
    },
  });
}

/** @param {Draft} draft @param {string} old Empty for a new file. @param {(path: string) => void} onDone */
function askForPath({ files }, old, onDone) {
  const props = { ...verbatim, name: "path", value: old, required: true, placeholder: "conf/nginx.conf" };
  confirmAction({
    title: old ? `Rename ${old}` : "New file",
    label: old ? "Rename" : "Add",
    body: h("label.field", `Path, relative to ${mainFile}`, h("input.mono", props)),
    async run(form) {
      const path = String(form.get("path")).trim().replace(/^\.\//, "");
      if (!path || files.has(path)) {
        throw Object.assign(new Error("This one is empty or taken."), { heading: "Choose another path" });
      }
      files.set(path, files.get(old) ?? "").delete(old);
      onDone(path);
    },
  });
}

/**
 * @param {Draft} draft
 * @param {import("./deploy-check.js").Check} check
 * @param {{signal: AbortSignal, refresh: () => void, onEdit: () => void}} page
 * @returns {() => HTMLElement}
 */
export function filesCard(draft, check, { signal, refresh, onEdit }) {
  let path = mainFile;
  /** @type {import("./code-editor.js").Editor} */
  let editor;
  const open = (next = mainFile) => {
    path = next;
    const isHidden = draft.files.get(path) === null;
    const hint = isHidden ? "This file is stored like a secret, and never shown. Type here to replace all of it."
      : path === mainFile ? "Paste a Compose file, upload one, or start from a template." : "";
    editor = codeEditor(path, draft.files.get(path) ?? "", (data) => {
      draft.files.set(path, isHidden ? data || null : data);
      onEdit();
    }, hint);
  };
  const show = (/** @type {string} */ next) => {
    if (next !== path) open(next);
    refresh();
  };
  const changed = (next = mainFile) => {
    open(next);
    onEdit();
  };
  const goTo = (/** @type {string} */ file, /** @type {number} */ line, column = 1) => {
    show(file);
    editor.goTo(line, column);
  };
  const drop = () => {
    draft.files.delete(path);
    changed();
    editor.goTo();
  };
  const upload = (/** @type {string} */ label, /** @type {Record<string, any>} */ props) =>
    uploadButton(label, props, (files) => draft.upload(files, props.name === "main").then(() => changed()));
  const small = (/** @type {string} */ key, /** @type {() => any} */ onclick) =>
    button(key, { key, small: true, onclick });
  open();
  return () => {
    editor.mark(check.result.Diagnostics.filter(({ File, Line }) => File === path && Line)
      .map(({ Line, Severity }) => [Line, Severity === "error" ? "bad" : "warn"]));
    const actions = [
      small("Templates", () => chooseTemplate(draft, signal, changed)), upload("Upload stack file", { name: "main" }),
      upload("Add files", { name: "files", multiple: true }),
      upload("Add folder", { name: "folder", webkitdirectory: true }),
      small("New file", () => askForPath(draft, "", changed)),
    ];
    const hasOthers = draft.files.size > 1;
    return card({ title: hasOthers ? count(draft.files.size, "file") : mainFile, name: "files", actions },
      hasOthers && h("div.actions", select("File", [...draft.files.keys()].map((one) => [one, one]), path, show),
        path !== mainFile && [
          draft.files.get(path) !== null && small("Rename", () => askForPath(draft, path, changed)),
          small("Remove file", drop),
        ]),
      keep(editor.element), check.render(goTo));
  };
}
