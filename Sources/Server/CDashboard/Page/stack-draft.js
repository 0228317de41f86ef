// What the user has entered on the deploy page. It can hold passwords, so it is kept in memory only.
import { get } from "./api.js";
import { fromBlob, sizeOf } from "./content.js";
import { toast } from "./dialogs.js";
import { session } from "./session.js";
import { stackPath } from "./stack-plan.js";

export const mainFile = "stack.yml";
/** As YAMLLimits.fileBytesMax. One more byte is enough for the manager to refuse the file. */
const fileBytesMax = 4 << 20;
/** What fits a request of 24 MiB in base 64. */
const uploadMax = { files: 1000, bytes: 17 << 20 };
const mainNames = [mainFile, "stack.yaml", "compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

/** @type {Map<string, Draft>} */
const drafts = new Map();
/** @param {string} stack Empty for a new one. */
const keyOf = (stack) => JSON.stringify([session.caller, stack]);

addEventListener("beforeunload", (event) => {
  if (session.caller && [...drafts.values()].some((draft) => draft.isEdited)) event.preventDefault();
});

export class Draft {
  /** Whether it has changes that were not sent. */
  isEdited = false;
  /** The ID of the deployment that it was last sent to. */
  operation = "";
  registry = { Server: "", Username: "", Password: "" };

  /** @param {string} name @param {any} [stored] The stack's source on the manager. */
  constructor(name, stored = { Base: "", Files: {}, Variables: {} }) {
    this.name = name;
    this.stored = stored;
    /** @type {Map<string, string | null>} In base 64. Null keeps what is stored and never shown. */
    this.files = new Map([[mainFile, ""], ...Object.entries(stored.Files)]);
    /** @type {Map<string, string | null>} */
    this.variables = new Map(Object.entries(stored.Variables));
    this.options = { Build: Boolean(stored.Build), Prune: Boolean(stored.Prune) };
  }

  /** The draft that the user left unfinished, or the stored source. @param {string} stack Empty for a new one. */
  static async open(stack) {
    const key = keyOf(stack);
    const stored = stack ? await get(`${stackPath(stack)}/source`) : undefined;
    const old = drafts.get(key);
    if (old?.operation) {
      const [report, sent] = await Promise.all([stackPath(stack), `/swarmd/operations/${old.operation}`]
        .map((path) => get(path).catch(() => undefined)));
      const isOwn = report?.Operation?.ID === old.operation;
      // The user's own deployment is no conflict.
      if (isOwn && !stored.IsOutdated && !old.differences(stored).length) old.stored = stored;
      if (sent?.State !== "succeeded") return old;
    }
    if (!old?.isEdited) drafts.set(key, new Draft(stack, stored));
    return /** @type {Draft} */ (drafts.get(key));
  }

  discard() {
    for (const [key, draft] of drafts) if (draft === this) drafts.delete(key);
  }

  /** Keeps the draft under its stack's name, in case the deployment fails. @param {string} operation */
  markSent(operation) {
    this.discard();
    drafts.set(keyOf(this.name), Object.assign(this, { operation, isEdited: false }));
  }

  /** Goes on from someone else's deployment, and keeps its hidden values. @param {any} stored */
  rebase(stored) {
    for (const [own, kind] of [[this.files, "Files"], [this.variables, "Variables"]]) {
      for (const [name, value] of own) if (value === null && !Object.hasOwn(stored[kind], name)) own.delete(name);
      for (const [name, value] of Object.entries(stored[kind])) {
        if (value === null && !own.has(name) && !Object.hasOwn(this.stored[kind], name)) own.set(name, null);
      }
    }
    this.stored = stored;
  }

  /** @param {any} stored @returns {[string, string, string][]} Paths, with their stored and their own content. */
  differences(stored) {
    const theirs = new Map(Object.entries(stored.Files));
    return [...new Set([...this.files.keys(), ...theirs.keys()])]
      .map((path) => [path, theirs.get(path), this.files.get(path)])
      .filter(([, a, b]) => a !== b && a !== null && b !== null).map(([path, a = "", b = ""]) => [path, a, b]);
  }

  /**
   * Adds files, or a folder's content. The stack file among them takes the place of stack.yml.
   * @param {File[]} chosen
   * @param {boolean} [isMain] Whether the first one is the stack file, whatever its name.
   */
  async upload(chosen, isMain) {
    const files = chosen
      .map((file) => [file.webkitRelativePath.replace(/^[^/]*\//, "") || file.name, file.slice(0, fileBytesMax + 1)])
      .filter(([path]) => !path.split("/").includes(".git"));
    if (files.length > uploadMax.files || files.reduce((sum, [, blob]) => sum + blob.size, 0) > uploadMax.bytes) {
      throw new Error(`the limit is ${uploadMax.files} files and ${uploadMax.bytes >> 20} MiB. Use swarmctl.`);
    }
    const paths = files.map(([path]) => path);
    const yaml = paths.filter((path) => /^[^/]*\.ya?ml$/.test(path));
    const isEmpty = !this.files.get(mainFile);
    // A compose.yml that is added to a stack file may be one that it includes.
    const usual = isEmpty || chosen[0]?.webkitRelativePath ? mainNames : [mainFile];
    const main = isMain ? paths[0]
      : usual.find((name) => paths.includes(name)) ?? (isEmpty && yaml.length === 1 && yaml[0]);
    const contents = await Promise.all(files.map(([, blob]) => fromBlob(blob)));
    paths.forEach((path, index) => this.files.set(path === main ? mainFile : path, contents[index]));
    if (main && !isEmpty) toast("info", `The uploaded ${main} has replaced the stack file in the editor`);
  }

  /** @returns {string | undefined} The path of a file of which only the beginning was read. */
  truncatedFile() {
    return [...this.files].find(([, data]) => data && sizeOf(data) > fileBytesMax)?.[0];
  }

  /** @returns {object} As the manager takes it. */
  source() {
    return { Files: Object.fromEntries(this.files), Variables: Object.fromEntries(this.variables), ...this.options };
  }
}
