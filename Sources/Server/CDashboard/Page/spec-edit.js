// Turns the editor's form into a change of a service's specification. What the user left alone is not rewritten.
import { swarmctl } from "./command.js";
import { image as withoutDigest } from "./format.js";
import { exactSize, redacted, specChanges, splitVariable } from "./spec-fields.js";

/** @typedef {{name: string, value: string, entry?: string}} Variable `entry` is the stored text, until it is edited. */
/** @typedef {{image: string, variables: Variable[], NanoCPUs: string, MemoryBytes: string, Pids: string}} Draft */
/** @typedef {{image?: string, platforms?: any[], env: string[], limits: Record<string, number | undefined>}} Edit */

const stackImageLabel = "com.docker.stack.image";
const imagePattern = /^[\w[][\w.:[\]-]*(\/\w[\w.:-]*)*(@\w+:[0-9a-f]+)?$/;

/** A mistake in the form, or a conflict, that is found before anything is sent. */
export class EditError extends Error {
  heading = "The change cannot be applied";
}

/** The limits of a task, by their names in the API. `parse` gets the groups of `pattern`. */
export const limits = {
  NanoCPUs: {
    label: "CPUs", flag: "--limit-cpu", example: "0.5", pattern: /^(\d*\.?\d+)$/,
    format: (/** @type {number} */ value) => String(value / 1e9),
    parse: (/** @type {string[]} */ [amount]) => Number(amount) * 1e9,
  },
  MemoryBytes: {
    label: "Memory", flag: "--limit-memory", example: "512 MiB",
    pattern: /^(\d*\.?\d+) *(?:([kmgt])i?)?b?$/, format: exactSize,
    parse: (/** @type {string[]} */ [amount, unit = "b"]) => Number(amount) * 1024 ** "bkmgt".indexOf(unit),
  },
  Pids: {
    label: "Processes", flag: "--limit-pids", example: "100", pattern: /^(\d+)$/, format: String,
    parse: (/** @type {string[]} */ [amount]) => Number(amount),
  },
};

/** @param {string} image @returns {boolean} */
const hasTag = (image) => /:[^/]+$/.test(image);

/** @param {any} spec @returns {Draft} */
export function draftOf({ TaskTemplate: { ContainerSpec: { Image, Env }, Resources } }) {
  const variables = (Env ?? []).map((/** @type {string} */ entry) => {
    const [name, value = ""] = splitVariable(entry);
    return { name, value, entry };
  });
  const texts = Object.entries(limits).map(([key, { format }]) => {
    const value = Resources?.Limits?.[key];
    return [key, value ? format(Number(value.rawJSON ?? value)) : ""];
  });
  // A digest left behind a new tag would keep the old image.
  const image = hasTag(withoutDigest(Image)) ? withoutDigest(Image) : Image;
  return { image, variables, ...Object.fromEntries(texts) };
}

/** @param {Variable[]} variables @returns {string[]} */
function parseVariables(variables) {
  return variables.filter(({ name, value, entry }) => name || value || entry !== undefined).map((variable) => {
    if (variable.entry !== undefined) return variable.entry;
    const name = variable.name.trim();
    if (!/^[^\s=]+$/.test(name)) throw new EditError(`Invalid variable "${name}": enter a name without spaces or "=".`);
    if (variables.some((other) => other !== variable && other.name.trim() === name)) {
      throw new EditError(`The variable ${name} appears twice. Remove one.`);
    }
    if (variable.value === redacted) {
      throw new EditError(`${redacted} only stands for a hidden value. Enter the real value of ${name}.`);
    }
    return `${name}=${variable.value}`;
  });
}

/** @param {string} key @param {string} text @returns {number | undefined} Nothing for no limit. */
export function parseLimit(key, text) {
  const { label, example, pattern, parse } = limits[key];
  if (text === "" || text === "0") return undefined;
  const match = pattern.exec(text.toLowerCase());
  const value = match ? Math.round(parse(match.slice(1))) : 0;
  if (value > 0 && Number.isSafeInteger(value)) return value;
  throw new EditError(`${label}: "${text}" is not a valid limit. Enter one such as ${example}, or leave it empty.`);
}

/** @param {string} text @returns {string} */
function parseImage(text) {
  if (!imagePattern.test(text)) throw new EditError(`Invalid image "${text}": enter a name such as nginx:1.27.`);
  return hasTag(text) ? text : `${text}:latest`;
}

/** Throws an EditError for a mistake. @param {any} spec @param {Draft} draft @returns {Edit} */
export function parseEdit(spec, draft) {
  const original = draftOf(spec);
  const isEdited = (/** @type {string} */ key) => draft[key].trim() !== original[key];
  const edited = Object.keys(limits).filter(isEdited).map((key) => [key, parseLimit(key, draft[key].trim())]);
  return {
    image: isEdited("image") ? parseImage(draft.image.trim()) : undefined,
    env: parseVariables(draft.variables),
    limits: Object.fromEntries(edited),
  };
}

/** @param {any} spec It is not modified. @param {Edit} edit @returns {any} */
export function editedSpec(spec, { image, platforms, env, limits: values }) {
  const container = { ...spec.TaskTemplate.ContainerSpec };
  const task = { ...spec.TaskTemplate, ContainerSpec: container };
  const result = { ...spec, TaskTemplate: task };
  if (env.length || container.Env?.length) container.Env = env.length ? env : undefined;
  if (Object.keys(values).length) {
    task.Resources = { ...task.Resources, Limits: { ...task.Resources?.Limits, ...values } };
  }
  if (!image) return result;
  container.Image = image;
  // The stored platforms are those of the old image.
  if (platforms || task.Placement) task.Placement = { ...task.Placement, Platforms: platforms };
  // `docker stack deploy` compares its file with this label to find a changed image.
  if (spec.Labels?.[stackImageLabel]) result.Labels = { ...spec.Labels, [stackImageLabel]: withoutDigest(image) };
  return result;
}

/** Variables appear without their values, which may be secret. @param {any} spec @param {Edit} edit */
export function editCommand(spec, { image, env, limits: values }) {
  /** @type {string[]} */
  const before = spec.TaskTemplate.ContainerSpec.Env ?? [];
  const names = (/** @type {string[]} */ entries) => entries.map((entry) => splitVariable(entry)[0]);
  return swarmctl("service", "update", image && ["--image", image],
    names(env.filter((entry) => !before.includes(entry))).map((name) => ["--env-add", `${name}=VALUE`]),
    names(before).map((name) => !names(env).includes(name) && ["--env-rm", name]),
    Object.entries(values).map(([key, value]) =>
      [limits[key].flag, value ? limits[key].format(value).replace(" ", "") : "0"]),
    spec.Name);
}

/** Throws if more than the number of replicas has changed. @param {any} reviewed @param {any} current */
export function requireSameSpec(reviewed, current) {
  const names = specChanges(reviewed, current).map(({ name }) => name)
    .filter((name) => name !== "Mode.Replicated.Replicas");
  if (!names.length) return;
  const list = names.slice(0, 5).join(", ") + (names.length > 5 ? ", …" : "");
  throw new EditError(`${current.Name} changed while you were editing it (${list}). Cancel, and edit it again.`);
}
