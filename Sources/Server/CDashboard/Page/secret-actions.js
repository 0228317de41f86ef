// Creates, changes and removes secrets and configs.
import { post, remove } from "./api.js";
import { swarmctl } from "./command.js";
import { notice } from "./components.js";
import { verbatim } from "./content.js";
import { confirmAction, inform, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { session } from "./session.js";
import { contentDiff } from "./text-diff.js";
import { configField, secretField } from "./value-field.js";

/** @typedef {"secret" | "config"} Kind */
/** @typedef {import("./store.js").Service} Service */

export const stackLabel = "com.docker.stack.namespace";

/** @param {Service[]} services @returns {string} */
const names = (services) => services.map((service) => service.Name).join(", ");

/** @param {Kind} kind @param {() => void} onDone @param {{name?: string, stack?: string}} [wanted] */
export function createObject(kind, onDone, { name, stack } = {}) {
  const value = kind === "secret" ? secretField() : configField();
  const limit = session.caller?.Stacks;
  const entered = (/** @type {FormData} */ form) =>
    [name ?? String(form.get("name")).trim(), String(form.get("stack")).trim()];
  confirmAction({
    title: name ? `Create the ${kind} ${name}` : `Create a ${kind}`,
    label: "Create",
    body: [
      !name && h("label.field", "Name", h("input.mono", { ...verbatim, name: "name", required: true })),
      value.element,
      // An external object should outlive its stack, but a limited caller can create only what a stack owns.
      h("label.field", limit ? "Stack" : "Stack (optional)",
        h("input", { ...verbatim, name: "stack", required: Boolean(limit), value: limit && (stack ?? limit[0]) })),
      h("p.muted", `A stack's ${kind} is removed with the stack. If the stack does not use it, `,
        "pruning removes it too.",
        limit && " Its name must begin with the stack's name and an underscore."),
    ],
    command(form) {
      const [Name, owner] = entered(form);
      return swarmctl(kind, "create", owner && ["--label", `${stackLabel}=${owner}`], Name || "NAME", "FILE");
    },
    async run(form) {
      const [Name, owner] = entered(form);
      await post(`/${kind}s/create`, { Name, Labels: owner ? { [stackLabel]: owner } : {}, Data: value.data() });
      toast("ok", `Created the ${kind} ${Name}`);
      onDone();
    },
  });
}

/** @param {Kind} kind @param {any} object @param {Service[]} users @param {() => void} onDone */
export function removeObject(kind, { ID, Spec: { Name } }, users, onDone) {
  if (users.length) return void inform(`${Name} is in use`, h("p", `First take it out of ${names(users)}.`));
  confirmAction({
    title: `Remove the ${kind} ${Name}?`, label: "Remove", danger: true, typeName: Name,
    body: h("p", "Its value is lost, and a rollback to a revision that needs it may no longer work."),
    command: swarmctl(kind, "rm", Name),
    async run() {
      await remove(`/${kind}s/${ID}`);
      toast("ok", `Removed the ${kind} ${Name}`);
      onDone();
    },
  });
}

/** @param {any} secret @param {Service[]} users @param {() => void} onStart */
export function rotateSecret({ ID, Spec: { Name } }, users, onStart) {
  const value = secretField();
  confirmAction({
    title: `Rotate the secret ${Name}`,
    label: "Rotate",
    body: [
      value.element,
      notice("warn", "The old value is lost, in all versions of this secret. ",
        `The tasks of ${names(users) || "services that use any version"} are replaced. `,
        "If a database has stored this password, change it there first."),
    ],
    command: swarmctl("secret", "rotate", Name, "FILE"),
    run: () => post(`/swarmd/secrets/${ID}/rotate`, { Data: value.data() }).then(onStart),
  });
}

/**
 * @param {any} config
 * @param {Service[]} users
 * @param {(operation: import("./operation.js").Operation) => void} onStart
 */
export function editConfig({ ID, Spec: { Name, Data = "", Labels } }, users, onStart) {
  const value = configField(Data);
  const review = async () => {
    if (value.data() === Data) throw Object.assign(new Error("The content is the same."), { heading: "No changes" });
    confirmAction({
      title: `Apply these changes to ${Name}?`, label: "Apply", cancelLabel: "Back",
      body: [
        contentDiff(Name, Data, value.data()),
        h("p", "This creates a new version of the config.", users.length > 0 && ` It updates ${names(users)}.`),
        (Labels?.[stackLabel] || users.some((service) => service.Stack)) && notice("info",
          "The stack's next deployment brings back what its files say. To keep this change, edit the stack too."),
      ],
      command: swarmctl("config", "rotate", Name, "FILE"),
      async run() {
        onStart(await post(`/swarmd/configs/${ID}/rotate`, { Data: value.data() }));
        editor.close();
      },
    });
  };
  const editor = confirmAction(
    { title: `Edit the config ${Name}`, label: "Review changes", staysOpen: true, body: value.element, run: review });
  // Only the Cancel button discards changes.
  editor.addEventListener("keydown", (event) => {
    if (event.key === "Escape" && value.data() !== Data) event.preventDefault();
  });
}
