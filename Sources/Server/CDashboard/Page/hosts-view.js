// The hosts of the edge, each with its certificate.
import { actionButton, report } from "./actions.js";
import { post } from "./api.js";
import { swarmctl } from "./command.js";
import { card, emptyState, notice, pageHeader, status, table } from "./components.js";
import { confirmAction, openForm } from "./dialogs.js";
import { h } from "./dom.js";
import { capitalize, count, dateTime, duration, now } from "./format.js";
import { hostLink, serviceLinks } from "./name-links.js";
import { Pager, queryFilter } from "./paging.js";
import { followReport } from "./report.js";
import { can } from "./session.js";

/** @typedef {import("./dom.js").Child} Child */

/** Nobody renews an uploaded certificate, so its end is announced this early. */
const warningMilliseconds = 28 * 86400000;
const addressTones = { listening: "ok", starting: "busy", degraded: "warn", unreachable: "bad" };

/** @param {any} host @returns {[import("./components.js").Tone, string]} */
function certificateState({ Certificate, ExpiresAt, Error: error }) {
  const left = Date.parse(ExpiresAt) - now();
  if (left <= 0) return ["bad", "Expired"];
  if (Certificate === "uploaded" && left < warningMilliseconds) return ["warn", "Expires soon"];
  if (ExpiresAt) return [error ? "warn" : "ok", "Valid"];
  return Certificate === "pending" ? [error ? "bad" : "busy", "Pending"] : [error ? "bad" : "idle", "None"];
}

/** @param {string} time @returns {HTMLElement} */
function timeLeft(time) {
  const left = Date.parse(time) - now();
  return h("time", { title: dateTime(time) }, left > 0 ? `in ${duration(left)}` : `${duration(-left)} ago`);
}

/** @param {any} host @returns {Child} */
function renewal({ Certificate, NextOrderAt }) {
  if (Certificate === "uploaded") return "By hand";
  return NextOrderAt && (Date.parse(NextOrderAt) > now() + 5000 ? timeLeft(NextOrderAt) : "Due now");
}

/** @param {string} host @param {() => void} reload */
function renew(host, reload) {
  confirmAction({
    title: `Renew the certificate of ${host}?`, label: "Renew", command: swarmctl("edge", "certificate", "renew", host),
    body: h("p", "A new one is ordered in the background. Certificate authorities limit how often you can do this."),
    async run() {
      const answer = await post(`/swarmd/edge-certificates/${encodeURIComponent(host)}/renew`);
      report(`Requested a certificate for ${answer.Hosts.join(", ")}`, answer);
      reload();
    },
  });
}

/** @param {any[]} hosts @param {any[]} addresses @param {boolean} canOrder @param {() => void} reload */
function hostTable(hosts, addresses, canOrder, reload) {
  const routes = (/** @type {any} */ host) => addresses.filter(({ Address }) => Address.split("/")[2] === host.Host);
  const states = (/** @type {any} */ host) => [...new Set(routes(host).map((route) => route.State))]
    .map((state) => h("div", status(addressTones[state] ?? "idle", capitalize(state))));
  const problems = (/** @type {any} */ host) => [...new Set([host.Error, ...routes(host).map((r) => r.Problem)])]
    .map((text) => text && (text === host.Error || !host.Error?.includes(text)) && h("div.muted", text));
  return table([
    { label: "Host", class: "lead", cell: hostLink },
    { label: "Certificate", cell: (host) => status(...certificateState(host)) },
    { label: "Expires", class: "labelled", cell: ({ ExpiresAt }) => ExpiresAt && timeLeft(ExpiresAt) },
    { label: "Renewal", class: "labelled", cell: renewal },
    { label: "State", cell: states },
    {
      label: "Services", class: "wide", cell: (host) =>
        [serviceLinks(host.Services), problems(host), host.Issuer && h("div.muted", `Issued by ${host.Issuer}`)],
    },
    {
      label: "", class: "buttons",
      cell: ({ Host, Certificate }) => canOrder && ["acme", "pending"].includes(Certificate)
        && actionButton("Renew", "deploy", { small: true, "data-action": "renew", run: () => renew(Host, reload) }),
    },
  ], hosts, (host) => host.Host || host.Services.join());
}

/** @param {boolean} isEnabled @returns {Child} */
function edgeButton(isEnabled) {
  const run = () => openForm(import("./edge-actions.js"), isEnabled ? (f) => f.changeEdge() : (f) => f.enableEdge());
  return isEnabled ? actionButton("Change the edge", "administer", { icon: "edit", "data-action": "change-edge", run })
    : actionButton("Enable the edge", "administer",
      { icon: "play", kind: "primary", "data-action": "enable-edge", run });
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const redraw = () => refresh.soon();
  const edge = followReport(view, { subject: "the hosts", path: "/swarmd/edge" }, redraw);
  const addresses = followReport(view, { subject: "the addresses", path: "/swarmd/addresses" }, redraw);
  const [pager, filter] = [new Pager(100, redraw), queryFilter(view, "Filter by host or service", redraw)];
  const rank = (/** @type {any} */ host) => ["warn", "bad"].indexOf(certificateState(host)[0]);
  const content = (/** @type {any} */ { Enabled, Directory, Hosts }) => {
    const hosts = Hosts.filter((host) => filter.matches(host.Host, ...host.Services)).sort((a, b) => rank(b) - rank(a));
    return [
      !Enabled && notice("info", "The edge is not enabled, so it serves no host.",
        !can("administer") && " An admin can enable it here."),
      Hosts.length > 0 && filter.toolbar(),
      card({ title: "Hosts and certificates", note: count(hosts.length, "host"), name: "hosts", flush: true },
        hosts.length ? addresses.show((all) => hostTable(pager.shown(hosts), all, Enabled && !!Directory, edge.reload))
          : emptyState({ icon: "hosts", title: Hosts.length ? "No host matches" : "No hosts yet" }),
        pager.footer(hosts)),
    ];
  };
  const refresh = view.live(() => [
    pageHeader({
      title: "Hosts", subtitle: "The names that the edge serves over HTTPS",
      actions: edge.value() && edgeButton(edge.value().Enabled),
    }),
    edge.show(content),
  ]);
}
