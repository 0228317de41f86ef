// Each stack's quota and policy, and for admins the tokens and sessions.
import { createToken, isSession, tokenTable } from "./access-tokens.js";
import { actionButton } from "./actions.js";
import { card, emptyState, notice, pageHeader, status, table, tag } from "./components.js";
import { confirmAction, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { textField, textOf } from "./form-fields.js";
import { bytes, capitalize, compareNames, count, dateTime } from "./format.js";
import { Pager, queryFilter } from "./paging.js";
import { defaultPolicy, editPolicy } from "./policy-editor.js";
import { followReport } from "./report.js";
import { can, session } from "./session.js";
import { limits } from "./spec-edit.js";
import { store } from "./store.js";

/** @typedef {import("./dom.js").Child} Child */

/** The daemon leaves out what no policy applies to. @param {any[]} reports @returns {any[]} */
function withAllStacks(reports) {
  const names = [...store.services.values()].flatMap((service) => service.Stack ?? []);
  if (!session.caller?.Stacks) names.push(defaultPolicy);
  const all = [...names.map((Name) => ({ Name, Violations: [] })), ...reports];
  const order = (/** @type {any} */ { Name }) => (Name === defaultPolicy ? "" : Name);
  return [...new Map(all.map((each) => [each.Name, each])).values()].sort((a, b) => compareNames(order(a), order(b)));
}

/** @param {any} report A policy's. @returns {Child} */
function rules({ Policy, AllowFrom, AllowTo, Metadata, Weight, MaxPriority, Violations }) {
  const pairs = [
    ["Exempt from", Policy?.Allowed?.join(", ")], ["Shared", Policy?.Shared?.join(", ")], ["Allow list", AllowFrom],
    ["Egress list", AllowTo], ["Cloud metadata", Metadata],
    ["Weight", Weight === 1 ? null : Weight], ["Highest priority", MaxPriority],
  ];
  return [
    pairs.map(([label, value]) => value != null && h("div", h("span.muted", `${label}: `), value)),
    Violations.length > 0 && h("details", h("summary", status("warn", count(Violations.length, "violation"))),
      Violations.map((/** @type {string} */ text) => h("p.muted", text))),
  ];
}

/** @param {any[]} reports @param {(name: string) => void} edit @returns {HTMLElement} */
function policyTable(reports, edit) {
  const quota = (/** @type {string} */ key, /** @type {(value: number) => string} */ format) => ({ Usage, Quota }) => {
    if (!Quota?.[key]) return h("span.muted", "No quota");
    const text = `${format(Usage[key])} of ${format(Quota[key])}`;
    return Usage[key] > Quota[key] ? status("warn", text) : text;
  };
  const name = (/** @type {any} */ { Name, Policy }) => (Name === defaultPolicy ? h("span.name", "Default policy")
    : [h("span.name", Name), !Policy && tag("inherits")]);
  const level = (/** @type {any} */ { Level, Mode }) =>
    (Level ? [capitalize(Level), Mode === "warn" && " (only warns)"] : h("span.muted", "Not set"));
  return table([
    { label: "Stack", class: "lead", cell: name },
    { label: "Level", class: "labelled", cell: level },
    { label: "CPUs", class: "labelled", cell: quota("NanoCPUs", limits.NanoCPUs.format) },
    { label: "Memory", class: "labelled", cell: quota("MemoryBytes", bytes) },
    { label: "Rules", class: "wide", cell: rules },
    {
      label: "", class: "buttons", cell: ({ Name }) => actionButton("Edit", "administer",
        { small: true, "data-action": "edit-policy", "aria-label": `Edit the policy ${Name}`, run: () => edit(Name) }),
    },
  ], reports, (report) => report.Name);
}

/** A stack can have a policy before its first deployment. @param {(name: string) => void} edit */
function askForStack(edit) {
  confirmAction({
    title: "Add a policy", label: "Continue",
    body: [textField("Stack", "stack", { required: true, pattern: String.raw`\s*\w[\w\-]*\s*` }),
      h("p.muted", "The stack need not exist yet.")],
    run: async (form) => void edit(textOf(form, "stack")),
  });
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const redraw = () => refresh.soon();
  const isAdmin = can("administer");
  const tokens = followReport(view, { subject: "the tokens", path: "/swarmd/tokens", isWanted: () => isAdmin }, redraw);
  const policies = followReport(view, { subject: "the policies", path: "/swarmd/policies" }, redraw);
  const filter = queryFilter(view, "Filter by name or stack", redraw);
  const pagers = { tokens: new Pager(10, redraw), sessions: new Pager(10, redraw), policies: new Pager(25, redraw) };
  const edit = (/** @type {string} */ name) => editPolicy(name, view.signal, policies.reload).catch((error) => {
    if (!view.signal.aborted) toast("bad", `Cannot edit the policy: ${error.message}`);
  });
  const list = (/** @type {string} */ name, /** @type {any[]} */ all, /** @type {(rows: any[]) => Child} */ draw) => {
    const rows = all.filter(({ Name, Stacks = [] }) => filter.matches(Name, ...Stacks));
    return rows.length ? [draw(pagers[name].shown(rows)), pagers[name].footer(rows)]
      : emptyState({ icon: "access", title: all.length ? `No ${name} match` : `No ${name}` });
  };
  const tokenCard = (/** @type {string} */ name, /** @type {object} */ options) =>
    card({ title: capitalize(name), name, flush: true, ...options }, tokens.show((all) => list(name,
      all.filter((token) => isSession(token) === (name === "sessions")), (rows) => tokenTable(rows, tokens.reload))));
  const add = (/** @type {string} */ label, /** @type {string} */ name, /** @type {() => void} */ run) =>
    actionButton(label, "administer", { icon: "add", small: true, "data-action": name, run });
  const refresh = view.live(() => [
    pageHeader({ title: "Access", subtitle: `${isAdmin ? "Who may act, and what" : "What"} each stack may use` }),
    isAdmin && session.expiresAt && !session.isFromProvider() && notice("info",
      `Your sign-in ends on ${dateTime(session.expiresAt)}. For a longer one, create a token with the role admin, `,
      "save it in your password manager, and stay signed in with it."),
    filter.toolbar(),
    isAdmin && [
      tokenCard("tokens", { actions: add("Create a token", "create-token", () => createToken(tokens.reload)) }),
      tokenCard("sessions", { note: "From single sign-on and dashboard links" }),
    ],
    card({
      title: "Quotas and policies", name: "policies", flush: true,
      actions: add("Add a policy", "add-policy", () => askForStack(edit)),
    }, policies.show((all) => list("policies", withAllStacks(all), (rows) => policyTable(rows, edit)))),
  ]);
}
