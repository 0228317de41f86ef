// The steps from an empty swarm to an application on three servers. Each is ticked from the swarm's own state.
import { button, card } from "./components.js";
import { h } from "./dom.js";
import { icon } from "./icons.js";
import { links } from "./model.js";
import { followReport } from "./report.js";
import { store } from "./store.js";
import { needsAttention, sortedVolumes } from "./volumes.js";

/** @typedef {{name: string, title: string, text: string, isDone: boolean, label: string}} StepText */
/** @typedef {StepText & {href?: string, onclick?: () => void}} Step A step without either waits for an earlier one. */

/** @param {import("./store.js").Service} service @returns {boolean} */
const isHealthy = (service) => service.Running > 0 && ["healthy", "running"].includes(service.Verdict.State);

/** What the template monitoring has in place of a webhook. */
const noWebhook = '"http://127.0.0.1:9"';

/** @param {any} edge @param {any[]} targets @param {any[]} stacks @param {any[]} configs @returns {Step[]} */
function steps(edge, targets, stacks, configs) {
  const services = [...store.services.values()];
  const served = new Set(edge.Hosts.flatMap((/** @type {any} */ host) => (host.ExpiresAt ? host.Services : [])));
  const own = services.filter(({ Stack }) => Stack && Stack !== "monitoring")
    .sort((a, b) => Date.parse(a.CreatedAt) - Date.parse(b.CreatedAt));
  const web = own.find(({ Name }) => served.has(Name));
  const stack = (web ?? own[0])?.Stack;
  const volumes = own.flatMap(({ ID }) => sortedVolumes(ID));
  const volume = volumes.find((each) => each.VerifiedAt) ?? volumes.find((each) => each.Stack === stack) ?? volumes[0];
  const silent = services.find(({ Configs }) =>
    configs.some(({ ID, Spec }) => Configs?.includes(ID) && atob(Spec.Data ?? "").includes(noWebhook)));
  const runs = (/** @type {string} */ image) => services.some((each) => each.Image.includes(image) && isHealthy(each));
  // One that is down has still joined.
  const managers = [...store.nodes.values()].filter(({ Reachability }) => Reachability);
  return [
    {
      name: "edge", title: "Turn on HTTPS", isDone: edge.Enabled, label: "Enable the edge",
      text: "The edge takes ports 80 and 443, and gets a certificate for each host name.",
      onclick: async () => (await import("./edge-actions.js")).enableEdge(),
    },
    {
      name: "target", title: "Choose a place for backups", isDone: targets.length > 0, label: "Add a target",
      text: "Use storage that outlives this server, such as an S3 bucket.",
      onclick: async () => (await import("./backup-targets.js")).addBackupTarget(),
    },
    {
      name: "deploy", title: "Serve an application", isDone: !!web && isHealthy(web),
      text: web ? `The service ${web.Name} is not healthy.`
        : stack ? `The stack ${stack} does not yet serve a host name with a certificate.`
        : "The template is a feed reader with PostgreSQL. You can paste your own Compose file instead.",
      ...(stack ? { label: "See why", href: links.stack(stack) } : { label: "Deploy", href: "#/deploy?template=app" }),
    },
    {
      name: "backup", title: "Prove a backup", isDone: !!volume?.VerifiedAt && !needsAttention(volume),
      text: "Choose Back up, then Verify, which restores a copy and checks it.",
      label: "Open the volume", href: volume && links.volume(volume.ID),
    },
    {
      name: "alerts", title: "Get alerts", isDone: runs("prometheus:") && runs("alertmanager:") && !silent,
      text: silent ? "Alerts go nowhere. Edit the stack, and enter a webhook as ALERT_URL."
        : "Every node needs the setting SWARMD_METRICS_ADDR. ALERT_URL is the webhook that gets the alerts.",
      ...(silent ? { label: "Open the stack", href: links.stack(silent.Stack ?? "") }
        : { label: "Deploy monitoring", href: "#/deploy?template=monitoring" }),
    },
    {
      name: "change", title: "Rehearse a change", label: "Open the stack", href: stack && links.stack(stack),
      isDone: stacks.some(({ Name, Revision }) => Name === stack && Revision?.Number > 1),
      text: "Choose Edit, then Review the plan. It shows any outage before you deploy.",
    },
    {
      name: "servers", title: "Grow to three servers", isDone: managers.length >= 3, label: "Show the join command",
      text: "With three managers, the swarm goes on when one of them fails.",
      onclick: async () => (await import("./node-actions.js")).showJoinCommand("manager"),
    },
  ];
}

/** @param {Step} step @param {boolean} isNext @returns {HTMLElement} */
function stepRow({ name, title, text, isDone, label, href, onclick }, isNext) {
  const tone = isDone ? "ok" : "idle";
  return h("li.row", { key: name, class: tone, "data-step": name, "data-done": String(isDone) }, icon(tone),
    h("div.row-text", h("p.name", title), !isDone && h("p.muted", text)),
    isDone ? h("span.row-end", "Done")
      : (href || onclick) && button(label, { href, onclick, small: true, kind: isNext ? "primary" : undefined }));
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {() => boolean} isWanted
 * @param {() => void} hide
 * @param {() => void} refresh
 * @returns {() => import("./dom.js").Child} Draws the card, until every step is done.
 */
export function followFirstSteps(view, isWanted, hide, refresh) {
  const [edge, targets, stacks] = ["edge", "backup-targets", "stacks"].map((name) =>
    followReport(view, { subject: "the first steps", path: `/swarmd/${name}`, isWanted }, refresh));
  const query = { filters: { name: ["monitoring_alertmanager"] } };
  const configs = followReport(view, { subject: "the first steps", path: "/configs", query, isWanted }, refresh);
  return () => {
    if (![edge, targets, stacks, configs].every((report) => report.value())) return undefined;
    const all = steps(edge.value(), targets.value(), stacks.value(), configs.value());
    const open = all.filter(({ isDone }) => !isDone);
    const note = `${all.length - open.length} of ${all.length} done`;
    const actions = button("Hide", { small: true, kind: "quiet", onclick: hide });
    return open.length > 0 && card({ title: "First steps", note, name: "first-steps", flush: true, actions },
      h("ol.rows.first-steps", all.map((step) => stepRow(step, step === open[0]))));
  };
}
