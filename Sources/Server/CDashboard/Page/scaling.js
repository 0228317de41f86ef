// What the autoscaler measures for a service, and what it has decided.
import { badge, card, facts, notice, status, table, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { bytes, capitalize, count, number } from "./format.js";
import { links } from "./model.js";
import { followReport } from "./report.js";
import { store } from "./store.js";

/** @typedef {import("./dom.js").Child} Child */
/**
 * @typedef {{Name: string, Unit: string, Target: number, Value?: number, Desired?: number, Sampled: number,
 *   Missing: number, Unready: number, Error?: string}} Metric
 * @typedef {{Time: string, From: number, To: number, Metric?: string, Unit?: string, Value?: number, Target?: number,
 *   Desired: number, Limit?: string}} Decision
 * @typedef {{ServiceID: string, Name: string, Min: number, Max: number, Replicas: number, State: string,
 *   Message: string, EvaluatedAt?: string, Metrics: Metric[], Decisions: Decision[]}} Scaling
 */

/** @type {Map<string, [import("./components.js").Tone, string]>} */
const states = new Map([
  ["steady", ["ok", "Steady"]], ["scaling", ["busy", "Scaling"]], ["stabilizing", ["info", "Stabilizing"]],
  ["updating", ["info", "Waiting for an update"]], ["at-max", ["warn", "At its maximum"]],
  ["blocked", ["warn", "Blocked"]], ["unreadable", ["warn", "No metric"]], ["unknown", ["warn", "Unknown"]],
]);
const metricNames = new Map([["cpu", "CPU"]]);
const limits = new Map([
  ["min", "the minimum"], ["max", "the maximum"], ["rate", "the largest step"], ["quota", "the stack's quota"],
  ["window", "the stabilization window"],
]);

/** @param {Scaling} scaling @returns {import("./model.js").State} */
export function scalingState({ State }) {
  const [tone, label] = states.get(State) ?? ["idle", capitalize(State)];
  return { tone, label };
}

/** @param {number | undefined} value @param {string | undefined} unit @returns {string} */
export function amount(value, unit) {
  if (value == null) return "unknown";
  if (unit === "bytes") return bytes(value);
  return number(value) + (unit === "percent" ? "%" : unit === "cpus" ? " CPUs" : "");
}

/** @param {string} name @returns {string} */
const metricName = (name) => metricNames.get(name) ?? capitalize(name);

/** @param {Metric} metric @returns {string} */
export function metricText({ Name, Value, Target, Unit }) {
  return `${metricName(Name)} ${amount(Value, Unit)}, target ${amount(Target, Unit)}`;
}

/** @param {Decision} decision @returns {string} */
export function decisionText({ Metric, Unit, Value, Target, Desired, Limit }) {
  const cause = Metric && Value != null && `${metricName(Metric)} was ${amount(Value, Unit)} `
    + `for a target of ${amount(Target, Unit)}, which needs ${count(Desired, "replica")}.`;
  return [cause, Limit && `Limited by ${limits.get(Limit) ?? Limit}.`].filter(Boolean).join(" ");
}

/** @param {Scaling[]} services @returns {(Decision & {service: Scaling})[]} Newest first. */
export function decisionsOf(services) {
  return services.flatMap((service) => service.Decisions.map((decision) => ({ ...decision, service })))
    .sort((a, b) => Date.parse(b.Time) - Date.parse(a.Time));
}

/** @param {(Decision & {service: Scaling})[]} decisions @param {boolean} showsService @returns {HTMLElement} */
export function decisionTable(decisions, showsService) {
  const name = (/** @type {{service: Scaling}} */ { service }) =>
    h("a.name", { href: links.service(service.ServiceID) }, service.Name);
  return table([
    { label: "When", cell: ({ Time }) => timeAgo(Time) },
    ...(showsService ? [{ label: "Service", cell: name }] : []),
    { label: "Decision", cell: ({ From, To }) => `Scaled ${To > From ? "up" : "down"} from ${From} to ${To}` },
    { label: "Reason", class: "wide", cell: decisionText },
  ], decisions, ({ service, Time }) => `${service.ServiceID} ${Time}`);
}

/** @param {Scaling} scaling @returns {HTMLElement} */
export function scalingCard(scaling) {
  const { Min, Max, Replicas, Message, EvaluatedAt, Metrics, Decisions } = scaling;
  const { tone, label } = scalingState(scaling);
  const samples = (/** @type {Metric} */ { Sampled, Missing, Unready }) =>
    [`${Sampled} sampled`, Missing && `${Missing} missing`, Unready && `${Unready} not ready`]
      .filter(Boolean).join(", ");
  return card({ title: "Autoscaling", name: "autoscaling", flush: true, actions: badge(tone, label) },
    h("div.card-intro",
      Message && (tone === "warn" ? notice(tone, capitalize(Message)) : h("p", capitalize(Message))),
      facts([
        ["Replicas", Replicas], ["Range", `${Min} to ${Max}`], ["Evaluated", EvaluatedAt && timeAgo(EvaluatedAt)],
      ])),
    Metrics.length > 0 && h("div", { key: "metrics" }, table([
      { label: "Metric", cell: ({ Name }) => metricName(Name) },
      { label: "Mean of a task", class: "number", cell: ({ Value, Unit }) => amount(Value, Unit) },
      { label: "Target", class: "number", cell: ({ Target, Unit }) => amount(Target, Unit) },
      { label: "Replicas needed", class: "number", cell: ({ Desired }) => Desired },
      { label: "Tasks", class: "wide", cell: (one) => (one.Error ? status("warn", one.Error) : samples(one)) },
    ], Metrics, ({ Name }) => Name)),
    Decisions.length > 0 && h("div.card-section", { key: "decisions" }, decisionTable(decisionsOf([scaling]), false)));
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {string} id A service's.
 * @param {() => void} refresh
 * @returns {() => Child} Its card, while it is autoscaled.
 */
export function followScaling(view, id, refresh) {
  const isWanted = () => store.services.get(id)?.Autoscaled === true;
  const path = `/swarmd/services/${id}/autoscaling`;
  const report = followReport(view, { subject: "the autoscaler's state", path, isWanted }, refresh);
  return () => isWanted() && report.show(scalingCard);
}
