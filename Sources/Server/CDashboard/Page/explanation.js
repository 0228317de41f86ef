// Shows what `swarmctl explain` reports about a service, a task or a node.
import { get } from "./api.js";
import { card, errorState, loading } from "./components.js";
import { h } from "./dom.js";
import { capitalize, clock, count, plainText } from "./format.js";
import { icon } from "./icons.js";
import { links } from "./model.js";

/** @typedef {import("./dom.js").Child} Child */

const tones = { problem: "bad", waiting: "warn", info: "info" };

/** Sets the parts between backticks as code. @param {string} text @returns {Child} */
function withCommands(text) {
  return text.split("`").map((part, index) => (index % 2 ? h("code", part) : part));
}

/** Capitalizes a message, unless it may start with an object's name. @param {string} text @returns {string} */
function sentence(text) {
  return /^(an?|the|its?|no|task|node|update|rollback|canary) /.test(text) ? capitalize(text) : text;
}

/** @param {any} group Nodes that a task does not fit on for the same reason. @returns {HTMLElement} */
function nodeGroup({ Title, Count, Nodes }) {
  const reasons = (/** @type {any[]} */ checks) =>
    checks.filter((check) => !check.Passed).map((check) => check.Detail).join("; ") || "passes every filter";
  return h("details", { key: Title, open: Count <= 5 },
    h("summary", `${count(Count, "node")}: ${Title}`),
    h("ul", Nodes.map((/** @type {any} */ node) =>
      h("li", h("a", { href: links.node(node.ID) }, node.Name), ": ", reasons(node.Checks))),
    Count > Nodes.length && h("li.muted", `and ${Count - Nodes.length} more`)));
}

/** @param {any} output @returns {Child} */
function taskOutput({ Task, Health, Logs, Note }) {
  const block = (/** @type {string} */ title, /** @type {[string, string][]} */ lines) => lines.length > 0
    && h("div.output", { key: title }, h("h4", title), h("pre", { tabindex: 0 },
      lines.map(([time, text]) => [h("span.muted", clock(time), "  "), plainText(text).trimEnd(), "\n"])));
  return [
    block("Health checks", (Health ?? []).map((/** @type {any} */ c) => [c.Time, `exit ${c.ExitCode}: ${c.Output}`])),
    block(`Last log lines of ${Task}`, (Logs ?? []).map((/** @type {any} */ line) => [line.Time, line.Text])),
    Note && h("p.muted", capitalize(Note)),
  ];
}

/** @param {any} finding @param {string} subject The ID of the explained object. @returns {HTMLElement} */
function findingItem({ Severity, Reason, Message, Details, Remedies, Tasks, NodeGroups, Output }, subject) {
  const tone = tones[Severity] ?? "info";
  const others = Tasks.filter((/** @type {any} */ task) => task.ID !== subject);
  return h("li.finding", { key: Reason, class: tone }, icon(tone),
    h("div.finding-text",
      h("strong", sentence(Message)),
      Details.map((/** @type {string} */ line) => h("p.muted", withCommands(line))),
      others.length > 0 && h("p.chips",
        others.map((/** @type {any} */ task) => h("a.chip", { key: task.ID, href: links.task(task.ID) }, task.Name))),
      NodeGroups.map(nodeGroup),
      Output && taskOutput(Output),
      Remedies.map((/** @type {string} */ text) => h("p.remedy", icon("arrow"), h("span", withCommands(text))))));
}

/**
 * Loads the explanation while it is shown, and again when the object's state changes.
 * @param {import("./router.js").ViewContext} view
 * @param {"service" | "task" | "node"} type
 * @param {string} id
 * @param {() => void} onChange
 * @returns {(state: string | false) => Child} Renders the card. `state` is any text that changes with the object's
 *   state, or false to hide the card.
 */
export function followExplanation(view, type, id, onChange) {
  /** @type {string | false} */
  let shownState = false;
  /** @type {any} */
  let report;
  /** @type {Error | undefined} */
  let failure;
  const reload = view.poll(10000, async () => {
    if (!shownState) return;
    try {
      report = await get(`/swarmd/explain/${id}`, { query: { type }, signal: view.signal });
      failure = undefined;
    } catch (error) {
      failure = error;
    }
    onChange();
  });
  return (state) => {
    if (state !== shownState) reload();
    shownState = state;
    if (!state) return (report = undefined);
    const title = "Explanation";
    if (!report) {
      return card({ title, name: "explanation" },
        failure ? errorState("Cannot load the explanation", failure, reload) : loading());
    }
    // A service's page has a table that shows where its tasks run.
    const isRedundant = (/** @type {any} */ { Topic, Severity }) =>
      type === "service" && Topic === "placement" && Severity === "info";
    const findings = report.Findings.filter((/** @type {any} */ finding) => !isRedundant(finding));
    return card({ title, note: report.Summary, name: "explanation", flush: true },
      h("ul.findings", findings.map((/** @type {any} */ finding) => findingItem(finding, id))));
  };
}
