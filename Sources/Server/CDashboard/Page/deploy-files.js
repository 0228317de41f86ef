// The files of a draft: their editor, uploads and templates.
import { get } from "./api.js";
import { fileEditor } from "./code-mirror.js";
import { swarmctl } from "./command.js";
import { button, card, notice, select } from "./components.js";
import { toText, verbatim } from "./content.js";
import { confirmAction, toast } from "./dialogs.js";
import { h, keep } from "./dom.js";
import { count } from "./format.js";
import { mainFile } from "./stack-draft.js";
import { uploadButton } from "./upload.js";

/** @typedef {import("./stack-draft.js").Draft} Draft */

/**
 * @param {Draft} draft
 * @param {AbortSignal} signal
 * @param {() => void} onDone
 * @param {string} [wanted] This template is used without a question, unless it would replace something.
 */
async function chooseTemplate(draft, signal, onDone, wanted) {
  /** @type {any[] | undefined} */
  const templates = await get("/swarmd/stack-templates", { signal }).catch((error) => {
    if (!signal.aborted) toast("bad", `Cannot load the templates: ${error.message}`);
  });
  // Without the list, the plan still warns of a target that does not exist.
  const targets = await get("/swarmd/backup-targets", { signal }).catch(() => []);
  if (!templates || signal.aborted || document.querySelector("dialog[open]")) return;
  const use = (/** @type {any} */ name) => {
    if (name === wanted && replaces) draft.name = "";
    draft.useTemplate(templates.find(({ Name }) => Name === name));
    const backsUp = toText(draft.files.get(mainFile) ?? "")?.includes("${BACKUP_TARGET");
    if (backsUp && targets.length === 1 && !draft.variables.has("BACKUP_TARGET")) {
      draft.variables.set("BACKUP_TARGET", targets[0].Name);
    }
    onDone();
  };
  const chosen = templates.findIndex(({ Name }) => Name === wanted);
  const replaces = [...draft.files.values()].some((data) => data !== "");
  if (chosen >= 0 && !replaces) return use(wanted);
  confirmAction({
    title: "Start from a template",
    label: "Use template",
    body: [
      wanted && chosen < 0 && notice("warn", `There is no template ${wanted}.`),
      templates.map(({ Name, Summary }, index) => h("label.template",
        h("input", { type: "radio", name: "template", value: Name, checked: index === Math.max(chosen, 0) }),
        h("span", h("strong", Name), h("p.muted", Summary)))),
      replaces && notice("warn", "The template replaces the files in the editor."),
    ],
    command: (form) => swarmctl("stack", "init", form.get("template")),
    run: async (form) => use(form.get("template")),
  });
}

/** @param {Draft} draft @param {string} old Empty for a new file. @param {(path: string) => void} onDone */
function askForPath({ files, plainFiles }, old, onDone) {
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
      plainFiles.delete(path);
      onDone(path);
    },
  });
}

/**
 * @param {Draft} draft
 * @param {import("./deploy-check.js").Check} check
 * @param {{signal: AbortSignal, refresh: () => void, onEdit: () => void, template?: string}} page
 * @returns {() => HTMLElement}
 */
export function filesCard(draft, check, { signal, refresh, onEdit, template }) {
  let path = mainFile;
  /** @type {import("./code-editor.js").Editor} */
  let editor;
  const open = (next = mainFile) => {
    path = next;
    const isHidden = draft.files.get(path) === null;
    const hint = isHidden ? "This file is stored like a secret, and never shown. Type here to replace all of it."
      : path === mainFile ? "Paste a Compose file, upload one, or start from a template." : "";
    editor = fileEditor(path, draft.files.get(path) ?? "", (data) => {
      draft.files.set(path, isHidden ? data || null : data);
      onEdit();
    }, hint, path === mainFile);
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
  if (template) chooseTemplate(draft, signal, changed, template);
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
