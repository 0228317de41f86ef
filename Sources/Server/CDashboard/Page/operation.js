// Work that runs on the manager whether or not the tab stays: plans, deployments, rollbacks, removals and rotations.
import { get, post, sleep } from "./api.js";
import { badge, button, card, notice, timeAgo } from "./components.js";
import { confirmAction } from "./dialogs.js";
import { h } from "./dom.js";
import { count, plainText } from "./format.js";
import { can } from "./session.js";

/** @typedef {import("./dom.js").Child} Child */
/**
 * @typedef {object} Operation
 * @property {string} ID
 * @property {"plan" | "deploy" | "rollback" | "remove" | "rotate" | "edge"} Action
 * @property {"running" | "succeeded" | "failed" | "stopped" | "held" | "unknown"} State Only the page says "unknown".
 * @property {string} Author
 * @property {string} StartedAt
 * @property {string} [Output]
 * @property {string} [Error]
 * @property {string[]} [Warnings]
 * @property {any} [Plan]
 * @property {string[]} [Ports]
 * @property {string} [Fingerprint]
 * @property {string} [problem] Why this may be out of date.
 */

const pauseMilliseconds = { first: 100, longest: 700 };
const nouns = { plan: "Plan", deploy: "Deployment", rollback: "Rollback", remove: "Removal", rotate: "Config update" };
const tones = { running: "busy", succeeded: "ok", failed: "bad", stopped: "warn", held: "info", unknown: "warn" };
const endings = { unknown: ": result unknown", held: " reached a canary step" };

/** @param {Operation} operation @returns {[import("./components.js").Tone, string]} */
export const operationState = ({ Action, State }) =>
  [tones[State], nouns[Action] + (endings[State] ?? ` ${State}`)];
/** @param {Operation} operation */
export const stopOperation = ({ ID }) => post(`/swarmd/operations/${ID}/stop`);

/**
 * Reads an operation until it ends or `signal` aborts.
 * @param {Operation} operation
 * @param {AbortSignal} signal
 * @param {(operation: Operation) => void} onChange
 * @returns {Promise<Operation>} As it was last seen.
 */
export async function watchOperation(operation, signal, onChange) {
  for (let pause = pauseMilliseconds.first; ; pause = Math.min(pause * 1.3, pauseMilliseconds.longest)) {
    try {
      operation = await get(`/swarmd/operations/${operation.ID}`, { signal });
    } catch (error) {
      const isLost = error.status === 404 && operation.State === "running";
      const problem = isLost ? "The manager no longer knows this work, as after a restart, so its result is unknown."
        : `Cannot read the progress: ${error.message}`;
      operation = { ...operation, State: isLost ? "unknown" : operation.State, problem };
    }
    if (signal.aborted) return operation;
    onChange(operation);
    if (operation.State !== "running") return operation;
    await sleep(pause, signal);
  }
}

/** @param {Operation} operation @returns {Child} */
export function operationDetails({ State, Output, Error: failure = "", Warnings = [], problem }) {
  const output = Output && h("div.operation-output", { tabindex: 0, role: "group", "aria-label": "Output" },
    h("pre", plainText(Output)));
  const [cause, ...rest] = plainText(failure).trim().split("\n");
  const details = [Warnings.map((text) => notice("warn", text)), output];
  const summary = Warnings.length ? `Output and ${count(Warnings.length, "warning")}` : output && "Output";
  return [
    problem && notice("warn", problem),
    State === "held" && notice("info", "The page of each service shows its canary, to promote or roll back."),
    failure && notice("bad", h("p", cause),
      rest.length > 0 && h("pre.failure-details", { tabindex: 0 }, rest.join("\n").trim())),
    State === "running" ? details
      : summary && h("details.disclosure", { open: Warnings.length > 0 },
        h("summary", summary), h("div.dialog-body", details)),
  ];
}

/** @param {Operation} operation */
function confirmStop(operation) {
  confirmAction({
    title: `Stop this ${nouns[operation.Action].toLowerCase()}?`, label: "Stop", danger: true,
    body: h("p", "This is like Ctrl-C on the command line. What was sent stays, and updates that have begun go on. ",
      "You can then roll back, or deploy again."),
    run: () => stopOperation(operation),
  });
}

/** @param {Operation} operation @returns {HTMLElement} */
export function operationCard(operation) {
  const isRunning = operation.State === "running";
  return card({
    name: "progress",
    title: h("span", { role: "status" }, badge(...operationState(operation))),
    note: h("span", "Started ", timeAgo(operation.StartedAt), ` by ${operation.Author}.`,
      isRunning && " It goes on if you close this tab."),
    actions: isRunning && can("deploy") && button("Stop", { small: true, onclick: () => confirmStop(operation) }),
  }, operationDetails(operation));
}
