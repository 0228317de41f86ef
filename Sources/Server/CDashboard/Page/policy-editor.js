// Edits a stack's quota and policy. What the user left alone is sent back as it was stored.
import { get, getExact, post, remove } from "./api.js";
import { swarmctl } from "./command.js";
import { confirmAction, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { entriesOf, selectField, textField, textOf } from "./form-fields.js";
import { EditError, limits, parseLimit } from "./spec-edit.js";

export const defaultPolicy = "swarm.default";

/** A list has a flag that adds an entry, and one, `undo`, that removes it. */
const fields = [
  { key: "NanoCPUs", label: "CPU quota, such as 2.5", flag: "--cpus" },
  { key: "MemoryBytes", label: "Memory quota, such as 4 GiB", flag: "--memory" },
  { key: "Level", label: "Admission level", flag: "--level", options: ["privileged", "baseline", "restricted"] },
  { key: "Mode", label: "Mode", flag: "--mode", options: ["enforce", "warn"] },
  { key: "Allowed", label: "Exemptions, such as host-port", flag: "--allow", undo: "--disallow" },
  { key: "Shared", label: "Shared names, such as network:proxy", flag: "--share", undo: "--unshare" },
  { key: "AllowFrom", label: "Default allow list, such as ./*", flag: "--allow-from" },
  { key: "AllowTo", label: "Egress list", flag: "--allow-to" },
  { key: "Metadata", label: "Cloud metadata service", flag: "--metadata", options: ["allow", "deny"] },
  { key: "Weight", label: "Weight when tasks wait for room", flag: "--weight", type: "number" },
  { key: "MaxPriority", label: "Highest priority", flag: "--max-priority", type: "number" },
];

/** @param {any} policy @param {string} key @returns {string} */
function storedText(policy, key) {
  const value = policy[key];
  if (value == null) return "";
  return limits[key]?.format(Number(value.rawJSON ?? value)) ?? [value].flat().join(", ").replaceAll("\n", " ").trim();
}

/** @param {any} policy @param {FormData} form @returns {any[]} The edited fields, each with its `text`. */
function edits(policy, form) {
  return fields.map((field) => ({ ...field, text: textOf(form, field.key) }))
    .filter(({ key, text }) => text !== storedText(policy, key));
}

/** @param {any} edit @returns {any} */
function valueOf({ key, text, undo, type }) {
  if (!text) return undefined;
  if (limits[key]) return parseLimit(key, text);
  return undo ? entriesOf(text).sort() : type === "number" ? Number(text) : text;
}

/** @param {any} policy @param {any} edit @returns {import("./command.js").Word} */
function flagsOf(policy, { key, text, flag, undo }) {
  if (limits[key]) return [flag, text.replaceAll(" ", "") || "0"];
  if (!undo) return [flag, text || "inherit"];
  const [before, after] = [policy[key] ?? [], entriesOf(text)];
  return [after.map((entry) => !before.includes(entry) && [flag, entry]),
    before.map((/** @type {string} */ entry) => !after.includes(entry) && [undo, entry])];
}

/** The daemon stores no empty policy. @param {any} policy @param {FormData} form @returns {boolean} */
function isRemoval(policy, form) {
  const all = edits(policy, form);
  return all.length > 0 && all.length === Object.keys(policy).length && all.every(({ text }) => !text);
}

/** @param {string} name A stack's, or `defaultPolicy`. @param {AbortSignal} signal @param {() => void} reload */
export async function editPolicy(name, signal, reload) {
  const path = `/swarmd/policies/${encodeURIComponent(name)}`;
  const { Policy: policy = {}, Version: version } = await getExact(path, { signal });
  if (document.querySelector("dialog[open]")) return;
  const [subject, word, unset] = name === defaultPolicy ? ["the default policy", "--default", "Not set"]
    : [`the policy of ${name}`, name, "Inherit"];
  confirmAction({
    title: `Edit ${subject}`, label: "Save",
    body: [
      h("div.field-grid", fields.map(({ key, label, options, type }) => (options
        ? selectField(label, key, [["", unset], ...options], storedText(policy, key))
        : textField(label, key, { type, value: storedText(policy, key), placeholder: unset })))),
      h("p.muted", "Services that violate a new level or quota keep running. Emptying all fields removes the policy."),
    ],
    command: (form) => (isRemoval(policy, form) ? swarmctl("policy", "rm", word)
      : swarmctl("policy", "set", edits(policy, form).map((edit) => flagsOf(policy, edit)), word)),
    async run(form) {
      const changes = edits(policy, form).map((edit) => [edit.key, valueOf(edit)]);
      if (!changes.length) throw new EditError("The form does not differ from the policy.");
      if ((await get(path)).Version !== version) {
        throw new EditError(`Someone changed ${subject} while you were editing it. Cancel, and edit it again.`);
      }
      const query = { version };
      const [done, { Warnings }] = isRemoval(policy, form) ? ["Removed", await remove(path, { query })]
        : ["Saved", await post(path, { ...policy, ...Object.fromEntries(changes) }, { query })];
      if (Warnings.length) toast("warn", `${done} ${subject}. Existing services have violations: see the list.`);
      else toast("ok", `${done} ${subject}`);
      reload();
    },
  });
}
