// The variables and options of a draft.
import { button, card, notice, tag } from "./components.js";
import { verbatim } from "./content.js";
import { confirmAction } from "./dialogs.js";
import { h } from "./dom.js";

/** @typedef {import("./stack-draft.js").Draft} Draft */
/** @typedef {{Name: string, Default?: string, IsRequired?: boolean, Hint?: string}} Variable */

/** A value's field looks like one line, so only Shift+Enter breaks it. @param {KeyboardEvent} event */
function onkeydown(event) {
  if (event.key === "Enter" && !event.shiftKey && !event.isComposing) event.preventDefault();
}

/** @param {Draft} draft @param {Variable} variable @param {boolean} isNamed @param {() => void} onEdit */
function variableField({ files, variables, stored }, { Name, Default, IsRequired, Hint }, isNamed, onEdit) {
  const value = variables.get(Name);
  const placeholder = value === null ? "Stored. Type to replace it." : value === "" ? "Empty"
    : files.has(".env") ? "From .env, if it is there" : Default ? `Default: ${Default}` : "Not set";
  const oninput = (/** @type {any} */ { target }) => {
    if (!target.value && Object.hasOwn(stored.Variables, Name)) variables.set(Name, null);
    else if (!target.value && isNamed) variables.delete(Name);
    else variables.set(Name, target.value);
    onEdit();
  };
  const onclick = () => {
    variables.delete(Name);
    onEdit();
  };
  const field = { ...verbatim, "aria-label": Name, rows: 1, value: value ?? "", placeholder, oninput, onkeydown };
  return h("div.stack-variable", { key: Name },
    h("label.field", h("span", h("span.mono", Name), " ", IsRequired && tag("required")),
      h("textarea.text.mono", field)),
    value !== undefined && button(null, { icon: "close", kind: "quiet", "aria-label": `Unset ${Name}`, onclick }),
    Hint && h("p.muted", Hint),
    !!value && value !== value.trim() && !value.trim().includes("\n")
      && notice("warn", "The value begins or ends with a space or a line break, which is kept."));
}

/** @param {Draft} draft @param {Variable[]} named Those in the file. @param {() => void} onEdit */
export function variablesCard(draft, named, onEdit) {
  const others = [...draft.variables.keys()].filter((name) => !named.some(({ Name }) => Name === name));
  const onclick = () => confirmAction({
    title: "Add a variable",
    label: "Add",
    body: [
      h("label.field", "Name", h("input.mono", { ...verbatim, name: "name", required: true, pattern: "[^=\\s]+" })),
      h("label.field", "Value, which may be empty",
        h("textarea.text.mono", { ...verbatim, name: "value", rows: 1, onkeydown })),
    ],
    async run(form) {
      draft.variables.set(String(form.get("name")), String(form.get("value")));
      onEdit();
    },
  });
  const actions = button("Add", { small: true, "aria-label": "Add a variable", onclick });
  return card({ title: "Variables", name: "variables", actions },
    named.map((variable) => variableField(draft, variable, true, onEdit)),
    others.map((Name) => variableField(draft, { Name }, false, onEdit)),
    h("p.muted", "They fill each ", h("code", "${NAME}"), " in the file, and are stored like secrets. ",
      "A value that ends up in a service's settings can be read there. Shift+Enter starts a new line."));
}

/** @param {Draft} draft @param {boolean | undefined} hasBuilds @param {() => void} onEdit */
export function optionsCard(draft, hasBuilds, onEdit) {
  const { options, registry } = draft;
  const option = (/** @type {"Build" | "Prune"} */ key, /** @type {string} */ label) => {
    const onchange = (/** @type {any} */ event) => {
      options[key] = event.target.checked;
      onEdit();
    };
    return h("label.choice", { key }, h("input", { type: "checkbox", checked: options[key], onchange }), label);
  };
  const login = (/** @type {string} */ key, props = {}) => h("label.field", key, h("input", {
    ...verbatim, ...props, value: registry[key],
    oninput(/** @type {any} */ event) {
      registry[key] = event.target.value;
      draft.save();
    },
  }));
  return card({ title: "Options", name: "options" },
    (hasBuilds || options.Build) && option("Build", "Build the images first"),
    option("Prune", "Remove what is no longer in the file"),
    h("details.disclosure", h("summary", "Login for a private registry"), h("div.dialog-body",
      login("Server", { placeholder: "docker.io" }), login("Username"),
      login("Password", { type: "password", autocomplete: "new-password" }),
      h("p.muted", "The services keep it to pull their images. Enter it for each deployment, to look up tags."))));
}
