// Has the manager check a draft while the user types, and shows what it finds.
import { post, sleep } from "./api.js";
import { button, notice, status } from "./components.js";
import { h } from "./dom.js";
import { count } from "./format.js";
import { createObject } from "./secret-actions.js";
import { session } from "./session.js";
import { mainFile } from "./stack-draft.js";
import { stackPath } from "./stack-plan.js";

/** Each check starts a process on the manager. */
const pauseMilliseconds = { typing: 500, retry: 3000 };
const shownMax = 50;

export class Check {
  /** @type {{Diagnostics: any[], Variables: any[], Missing: any[], HasBuilds?: boolean}} */
  result = { Diagnostics: [], Variables: [], Missing: [] };
  /** @type {any} */
  #failure;
  #edits = 0;
  #isRunning = false;
  #draft;
  #signal;
  #refresh;

  /** @param {import("./stack-draft.js").Draft} draft @param {AbortSignal} signal @param {() => void} refresh */
  constructor(draft, signal, refresh) {
    [this.#draft, this.#signal, this.#refresh] = [draft, signal, refresh];
  }

  /** Checks once the typing pauses, with one request at a time. */
  async request(pause = pauseMilliseconds.typing) {
    this.#edits++;
    if (this.#isRunning) return;
    this.#isRunning = true;
    for (let seen; seen !== this.#edits && !this.#signal.aborted; pause = pauseMilliseconds.typing) {
      seen = this.#edits;
      await sleep(pause, this.#signal);
      if (seen === this.#edits) await this.#run();
    }
    this.#isRunning = false;
    this.#refresh();
  }

  get #isReady() {
    return this.#draft.name && this.#draft.files.get(mainFile) !== "";
  }

  async #run() {
    const [draft, signal, edits] = [this.#draft, this.#signal, this.#edits];
    let answer;
    try {
      answer = this.#isReady ? await post(`${stackPath(draft.name)}/check`, draft.source(), { signal }) : {};
      this.#failure = undefined;
    } catch (error) {
      this.#failure = error;
    }
    // An older answer may be about other files.
    if (answer?.PlainFiles && edits === this.#edits) draft.classify(answer.PlainFiles, answer.SecretFiles);
    // The variables' fields stay while the file is unreadable.
    this.result = { ...this.result, Diagnostics: [], Missing: [], ...answer };
    if (![0, 503].includes(this.#failure?.status)) return;
    this.#refresh();
    await sleep(pauseMilliseconds.retry, signal);
    this.#edits++;
  }

  /** @returns {HTMLElement} */
  #summary() {
    if (!this.#isReady) return status("idle", "Enter a name and a stack file");
    if (this.#failure) return notice("bad", `Cannot check the file: ${this.#failure.message}`);
    if (this.#isRunning) return status("busy", "Checking…");
    const { Diagnostics, Missing } = this.result;
    const problems = Diagnostics.filter((one) => one.Severity === "error").length + Missing.length;
    return problems ? status("bad", count(problems, "problem")) : status("ok", "No errors in the file");
  }

  /** @param {(path: string, line: number, column?: number) => void} goTo @returns {HTMLElement} */
  render(goTo) {
    const { Diagnostics, Missing } = this.result;
    const finding = (/** @type {any} */ { Severity, File, Line, Column, Text }) =>
      notice(Severity === "error" ? "bad" : "warn", h("p.lines", Text), Line > 0 && this.#draft.files.get(File)
        && button(`Go to line ${Line}`, { small: true, onclick: () => goTo(File, Line, Column) }));
    const prefix = session.caller?.Stacks ? `${this.#draft.name}_` : "";
    const missing = (/** @type {any} */ { Kind, Name, Remedy }) =>
      notice("warn", h("p", `The ${Kind} `, h("strong", Name), " does not exist, or you cannot see it.",
        Remedy && ` ${Remedy.replaceAll("`", "")}`,
        Kind === "network" && Name === "edge" ? [" An admin creates it with ", h("code", "swarmctl edge enable"), "."]
        : !Name.startsWith(prefix) && ` Your own must begin with ${prefix}, so rename it in a variable or the file.`),
        Kind !== "network" && Name.startsWith(prefix) && button(`Create ${Kind}`, {
          small: true, "aria-label": `Create ${Kind} ${Name}`,
          onclick: () => createObject(Kind, () => this.request(0), { name: Name, stack: this.#draft.name }),
        }));
    const errorsFirst = Diagnostics.toSorted((a, b) => a.Severity.localeCompare(b.Severity));
    return h("div.diagnostics", h("div.summary", { role: "status" }, this.#summary()),
      Missing.slice(0, shownMax).map(missing), errorsFirst.slice(0, shownMax).map(finding),
      Diagnostics.length > shownMax && h("p.muted", `And ${Diagnostics.length - shownMax} more.`));
  }
}
