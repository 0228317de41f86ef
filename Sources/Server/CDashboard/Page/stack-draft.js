// What the user has entered on the deploy page. It can hold passwords, which are kept in memory only.
import { get, sleep } from "./api.js";
import { fromBlob, sizeOf } from "./content.js";
import { toast } from "./dialogs.js";
import { passwordsIn, withPasswords, withoutPasswords } from "./draft-passwords.js";
import { draftKey, drafts, readDraft, writeDraft } from "./draft-storage.js";
import { session } from "./session.js";
import { stackPath } from "./stack-plan.js";

export const mainFile = "stack.yml";
/** As YAMLLimits.fileBytesMax. One more byte is enough for the manager to refuse the file. */
const fileBytesMax = 4 << 20;
/** What fits a request of 24 MiB in base 64. */
const uploadMax = { files: 1000, bytes: 17 << 20 };
/** `swarmctl stack init` writes it for editors on the user's machine. */
const schemaFile = "stack.schema.json";
const pollMilliseconds = 1000;
const mainNames = [mainFile, "stack.yaml", "compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
/** As UploadUse.overrideNames. The manager merges the first that the draft has over the stack file. */
const overrideNames = ["stack", "compose", "docker-compose"]
  .flatMap((name) => [`${name}.override.yml`, `${name}.override.yaml`]);

// Closing the tab loses its drafts. A browser asks only a user who has touched the page, and otherwise logs an error.
addEventListener("beforeunload", (event) => {
  if (navigator.userActivation?.hasBeenActive === false) return;
  if (session.caller && [...drafts.values()].some((draft) => draft.isEdited)) event.preventDefault();
});

export class Draft {
  /** Whether it has changes that were not sent. */
  isEdited = false;
  /** The ID of the deployment that it was last sent to. */
  operation = "";
  registry = { Server: "", Username: "", Password: "" };
  /** The files that are not there to hold secrets. Only these and the stack file reach the browser's storage. */
  plainFiles = new Set();
  /** Why the browser has not stored it. */
  storageProblem = "";
  /** Who has entered its secrets. */
  #owner = session.caller?.Name;
  /** The stack name that a template has suggested. */
  #suggestedName = "";
  /** @type {["file" | "variable" | "login", string, unknown][]} What a reload has lost, and the value in its place. */
  #lost = [];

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
    const key = draftKey(stack);
    const stored = stack ? await get(`${stackPath(stack)}/source`) : undefined;
    const held = drafts.get(key);
    const old = held && held.#owner === session.caller?.Name ? held : Draft.#restore(readDraft(key), stored);
    if (old) drafts.set(key, old);
    if (old?.operation) {
      const [report, sent] = await Promise.all([stackPath(stack), `/swarmd/operations/${old.operation}`]
        .map((path) => get(path).catch(() => undefined)));
      const isOwn = report?.Operation?.ID === old.operation;
      // The user's own deployment is no conflict.
      if (isOwn && !stored.IsOutdated && !old.differences(stored).length) old.stored = stored;
      if (sent?.State !== "succeeded") return old;
    }
    if (!old?.isEdited) {
      old?.discard();
      drafts.set(key, new Draft(stack, stored));
    }
    return /** @type {Draft} */ (drafts.get(key));
  }

  /**
   * @param {any} saved As `save` wrote it.
   * @param {any} [stored] The stack's source on the manager now.
   * @returns {Draft | undefined}
   */
  static #restore(saved, stored) {
    if (!saved) return undefined;
    // With the base that it began from, a draft conflicts with a deployment that came in between.
    const draft = new Draft(saved.name, stored?.Base === saved.stored.Base ? stored : saved.stored);
    Object.assign(draft, { isEdited: saved.isEdited, operation: saved.operation, options: saved.options });
    [draft.files, draft.variables] = [new Map(saved.files), new Map(saved.variables)];
    draft.plainFiles = new Set([...draft.files.keys()].filter((path) => draft.files.get(path) !== null));
    const main = withPasswords(draft.files.get(mainFile) ?? "", draft.stored.Files[mainFile]);
    if (main.data) draft.files.set(mainFile, main.data);
    const lost = [...saved.lost, ...main.variables.map((name) => ["variable", name])];
    for (const path of saved.omittedFiles) {
      if (Object.hasOwn(stored?.Files ?? {}, path)) draft.files.set(path, stored.Files[path]);
      else if (!lost.some((/** @type {string[]} */ one) => one[0] === "file" && one[1] === path)) {
        lost.push(["file", path]);
      }
    }
    for (const [kind, name] of lost) {
      if (kind === "variable" && Object.hasOwn(draft.stored.Variables, name)) draft.variables.set(name, null);
      draft.#lost.push([kind, name, draft.#valueOf(kind, name)]);
    }
    return draft;
  }

  /** @param {string} kind @param {string} name */
  #valueOf(kind, name) {
    return kind === "login" ? this.registry.Password : (kind === "file" ? this.files : this.variables).get(name);
  }

  get #stillLost() {
    return this.#lost.filter(([kind, name, value]) => this.#valueOf(kind, name) === value);
  }

  /** @returns {string[]} What a reload has lost, and the user has not entered again. */
  lost() {
    return this.#stillLost.map(([kind, name]) => (kind === "login" ? "the registry login" : `the ${kind} ${name}`));
  }

  /** Stores it in the browser. Of variables, logins and files that may be secret, only the names are stored. */
  save() {
    const key = [...drafts].find(([, draft]) => draft === this)?.[0];
    if (!key || !(this.isEdited || this.operation)) return;
    const { name, isEdited, operation, options, stored } = this;
    const files = new Map([...this.files].filter(([path, data]) =>
      data === null || path === mainFile || (this.plainFiles.has(path) && !passwordsIn(data).length)));
    const main = files.get(mainFile);
    if (main) files.set(mainFile, withoutPasswords(main, stored.Files[mainFile]));
    const omittedFiles = [...this.files.keys()].filter((path) => !files.has(path));
    const lost = [
      ...this.#stillLost.map(([kind, name]) => [kind, name]),
      ...omittedFiles.filter((path) => this.files.get(path) !== stored.Files[path]).map((path) => ["file", path]),
      ...[...this.variables].filter(([, value]) => value).map(([name]) => ["variable", name]),
      ...(Object.values(this.registry).some(Boolean) ? [["login", ""]] : []),
    ];
    this.storageProblem = writeDraft(key, {
      name, isEdited, operation, options, omittedFiles,
      stored: { ...stored, Files: Object.fromEntries(Object.keys(stored.Files).map((path) => [path, null])) },
      files: [...files],
      variables: [...this.variables].filter(([, value]) => !value),
      lost: [...new Map(lost.map((one) => [String(one), one])).values()],
    });
  }

  /** Takes what the manager's check has found out about the files. @param {string[]} plain @param {string[]} secret */
  classify(plain, secret) {
    for (const path of plain) this.plainFiles.add(path);
    for (const path of secret) this.plainFiles.delete(path);
    this.save();
  }

  discard() {
    for (const [key, draft] of drafts) {
      if (draft !== this) continue;
      drafts.delete(key);
      writeDraft(key, undefined);
    }
  }

  /** Keeps the draft under its stack's name until the deployment has succeeded. @param {string} operation */
  async markSent(operation) {
    this.discard();
    drafts.set(draftKey(this.name), Object.assign(this, { operation, isEdited: false }));
    this.#lost = [];
    this.save();
    for (let state = "running"; state === "running" && session.caller;) {
      await sleep(pollMilliseconds);
      state = (await get(`/swarmd/operations/${operation}`).catch(() => undefined))?.State;
      if (state === "succeeded" && this.operation === operation && !this.isEdited) this.discard();
    }
  }

  /** @param {{Stack: string, Build: boolean, Files: Record<string, string>}} template */
  useTemplate({ Stack, Build, Files }) {
    this.files = new Map([[mainFile, ""], ...Object.entries(Files)]);
    // A template is public, but its files of variables are there to be filled in.
    this.plainFiles = new Set([...this.files.keys()].filter((path) => !/\.env\b/.test(path)));
    this.#lost = [];
    this.options.Build = Build;
    if (!this.name || (this.name === this.#suggestedName && !this.stored.Base)) this.name = this.#suggestedName = Stack;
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
      .filter(([path]) => !path.split("/").includes(".git") && (isMain || path !== schemaFile));
    if (files.length > uploadMax.files || files.reduce((sum, [, blob]) => sum + blob.size, 0) > uploadMax.bytes) {
      throw new Error(`the limit is ${uploadMax.files} files and ${uploadMax.bytes >> 20} MiB. Use swarmctl.`);
    }
    const paths = files.map(([path]) => path);
    const yaml = paths.filter((path) => /^[^/]*\.ya?ml$/.test(path) && !overrideNames.includes(path));
    const isEmpty = !this.files.get(mainFile);
    // A compose.yml that is added to a stack file may be one that it includes.
    const usual = isEmpty || chosen[0]?.webkitRelativePath ? mainNames : [mainFile];
    const main = isMain ? paths[0]
      : usual.find((name) => paths.includes(name)) ?? (isEmpty && yaml.length === 1 && yaml[0]);
    const contents = await Promise.all(files.map(([, blob]) => fromBlob(blob)));
    paths.forEach((path, index) => this.files.set(path === main ? mainFile : path, contents[index]));
    for (const path of paths) this.plainFiles.delete(path);
    if (main && !isEmpty) toast("info", `The uploaded ${main} has replaced the stack file in the editor`);
  }

  /** @returns {string[]} The stack file, and the override file that is merged over it. */
  stackFiles() {
    return [mainFile, ...overrideNames.filter((name) => this.files.has(name)).slice(0, 1)];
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
