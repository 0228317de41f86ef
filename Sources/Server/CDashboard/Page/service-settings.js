// A service's settings, and the host names under which the edge serves it.
import { button, card, facts, notice, status, table, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { bytes, capitalize, dateTime, duration, now, number } from "./format.js";
import { links, portTexts } from "./model.js";
import { hostLink } from "./name-links.js";
import { followReport } from "./report.js";
import { can } from "./session.js";
import { isPrivate, specFields, splitVariable } from "./spec-fields.js";
import { store } from "./store.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./store.js").Service} Service */

/** @param {any} resources @returns {string} */
function resourceText({ NanoCPUs, MemoryBytes, Pids } = {}) {
  const text = (/** @type {any} */ value, /** @type {(value: number) => string} */ format) =>
    value && format(Number(value.rawJSON ?? value));
  return [
    text(NanoCPUs, (value) => `${value / 1e9} CPU`), text(MemoryBytes, bytes),
    text(Pids, (value) => (value > 0 ? `${number(value)} processes` : "")),
  ].filter(Boolean).join(", ");
}

/** @param {string[]} words @returns {Child} */
function commandLine(words) {
  const quoted = words.map((word) => (/^[\w./:=@-]+$/.test(word) ? word : JSON.stringify(word)));
  return words.length > 0 && h("span.mono.clamped", quoted.join(" "));
}

/** @param {Service} service @param {any} spec @returns {HTMLElement} */
function summary(service, { TaskTemplate: task, UpdateConfig: update }) {
  const { Command = [], Args = [], Mounts = [], Secrets = [], Configs = [], ...container } = task.ContainerSpec ?? {};
  const file = (/** @type {any} */ { SecretName, ConfigName }) =>
    h("div", h("a", { href: links.secrets(SecretName ?? ConfigName) }, SecretName ?? ConfigName));
  const mount = (/** @type {any} */ { Source, Type, Target, ReadOnly }) =>
    h("div", `${Source || Type} → ${Target}`, ReadOnly && " (read-only)");
  const pace = update?.Parallelism ? `${JSON.stringify(update.Parallelism)} at a time` : "All at once";
  return facts([
    ["Mode", capitalize(service.Mode.replace("-", " "))],
    ["Limits of each task", resourceText(task.Resources?.Limits) || "None"],
    ["Reserved for each task", resourceText(task.Resources?.Reservations)],
    ["Published ports", portTexts(service).join(", ") || "None"],
    ["Networks", service.Networks?.join(", ") || "None"],
    ["Command", commandLine([...Command, ...Args])],
    ["User", container.User],
    ["Container host name", container.Hostname],
    ["Health check", commandLine(container.Healthcheck?.Test ?? [])],
    ["Placement", task.Placement?.Constraints?.join(", ")],
    ["Updates", update && `${pace}, ${update.Order}, ${update.FailureAction} on failure`],
    ["Restart condition", task.RestartPolicy?.Condition],
    ["Mounts", Mounts.map(mount)],
    ["Secrets", Secrets.map(file)],
    ["Configs", Configs.map(file)],
    ["Created", timeAgo(service.CreatedAt)],
    ["ID", h("span.mono", service.ID)],
  ]);
}

/** @param {[string, Child][]} pairs @returns {HTMLElement} */
function fieldList(pairs) {
  return h("dl.fields.mono", pairs.map(([name, value]) => h("div", h("dt", name), h("dd", value))));
}

/** @param {any} host @returns {HTMLElement} */
function certificate({ Certificate, Issuer, ExpiresAt }) {
  if (Certificate === "pending") return status("busy", "Certificate pending");
  if (!ExpiresAt) return status("idle", "No certificate");
  const left = Date.parse(ExpiresAt) - now();
  return h("span", { title: `Issued by ${Issuer}, until ${dateTime(ExpiresAt)}` },
    left > 0 ? status("ok", `Valid for ${duration(left)}`) : status("bad", "Expired"));
}

/** @param {Service} service @param {{Enabled: boolean, Hosts: any[]}} edge @returns {Child} */
export function hostCard(service, { Enabled, Hosts }) {
  const hosts = Hosts.filter((host) => host.Services.includes(service.Name));
  const state = [
    { label: "Certificate", cell: certificate }, { label: "Problem", class: "wide", cell: (host) => host.Error },
  ];
  return hosts.length > 0 && card({ title: "Host names", name: "hosts", flush: true },
    !Enabled && h("div.card-intro", notice("info", "The edge is not enabled. Unless your own proxy serves these ",
      "names, run ", h("code", "swarmctl edge enable"), ".")),
    table([{ label: "Host", class: "lead", cell: hostLink }, ...(Enabled ? state : [])], hosts, (host) => host.Host));
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {string} id
 * @param {() => void} refresh
 * @returns {{settings: (service: Service) => Child, hosts: (service: Service) => Child}}
 */
export function followSettings(view, id, refresh) {
  const version = () => store.services.get(id)?.Version;
  const source = { subject: "the settings", path: `/services/${id}`, query: { insertDefaults: true }, version };
  const inspected = followReport(view, { ...source, isExact: true }, refresh);
  const isRouted = () => Object.keys(inspected.value()?.Spec.Labels ?? {}).some((key) => /^traefik\./i.test(key));
  const edge = followReport(view,
    { subject: "the host names", path: "/swarmd/edge", isWanted: isRouted, version, maxAge: 15000 }, refresh);
  let [showsValues, showsAll] = [false, false];
  const masked = (/** @type {Child} */ value) => (showsValues ? value : h("span.muted", "hidden"));
  const onclick = () => {
    showsValues = !showsValues;
    refresh();
  };
  const ontoggle = (/** @type {any} */ event) => {
    showsAll = event.target.open;
    refresh();
  };
  const body = (/** @type {Service} */ service, /** @type {any} */ spec) => {
    const variables = (spec.TaskTemplate.ContainerSpec?.Env ?? []).map(splitVariable);
    return [
      summary(service, spec),
      variables.length > 0
        && h("section", h("h3", "Environment"), fieldList(variables.map(([name, value]) => [name, masked(value)]))),
      h("details", { ontoggle }, h("summary", "All settings"), showsAll
        && fieldList([...specFields(spec)].map(([name, value]) => [name, isPrivate(name) ? masked(value) : value]))),
    ];
  };
  const toggle = () => can("environment") && [...specFields(inspected.value()?.Spec).keys()].some(isPrivate)
    && button(showsValues ? "Hide values" : "Show values", { small: true, "data-action": "values", onclick });
  return {
    settings: (service) => card({ title: "Settings", name: "settings", actions: toggle() },
      inspected.show(({ Spec }) => body(service, Spec))),
    hosts: (service) => isRouted() && edge.show((report) => hostCard(service, report)),
  };
}
