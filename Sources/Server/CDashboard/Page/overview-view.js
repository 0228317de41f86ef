// The first page: whether the cluster is healthy now, what needs attention, and apart from that what failed earlier.
import { button, card, emptyState, pageHeader, status, tag, timeAgo } from "./components.js";
import { updateProgress, updateState } from "./deployment.js";
import { h, keep } from "./dom.js";
import { expiryCard, expiryFindings, followExpiries } from "./expiries.js";
import { compareNames, count } from "./format.js";
import { findings, pastFailures, quorum, worstTone } from "./health.js";
import { icon } from "./icons.js";
import * as model from "./model.js";
import { Pager } from "./paging.js";
import { followPendingChanges } from "./pending-changes.js";
import { can, session } from "./session.js";
import { store } from "./store.js";
import { followUsage, nodeMeters, usageCharts } from "./usage.js";

/** @typedef {import("./health.js").Finding} Finding */
/** @typedef {import("./store.js").Service} Service */

const nodesMax = 6;
/** A swarm with more services is past its first steps, and its overview does not load them. */
const newSwarmServicesMax = 10;
const hiddenStepsKey = "swarmd.first-steps-hidden";

/** @param {string} label @param {string} href @param {number} part @param {number} whole @param {string} note */
function figure(label, href, part, whole, note) {
  return h("a.figure", { href }, h("span.figure-label", label),
    h("span.figure-value", h("strong", part.toLocaleString("en-US")), ` / ${whole.toLocaleString("en-US")}`),
    h("span.figure-note", note));
}

/** @param {Finding[]} open @returns {[string, string, string]} The tone, a headline and a sentence. */
function verdict(open) {
  if (store.connection !== "live") return ["idle", "The cluster's health is unknown", "These figures may be old."];
  const tone = worstTone(open);
  const problems = open.filter((finding) => finding.tone !== "info");
  if (tone === "ok") {
    const subject = session.caller?.Stacks ? "Your stacks are" : "The cluster is";
    return [tone, `${subject} healthy`, "No node or service has a problem."];
  }
  const nodes = problems.filter(({ id }) => store.nodes.has(id)).length;
  const expiring = problems.filter(({ id }) => id.startsWith("expiry:")).length;
  const services = problems.length - nodes - expiring;
  const parts = [nodes && count(nodes, "node"), services && count(services, "service"),
    expiring && count(expiring, "credential")];
  const headline = `${count(problems.length, "problem")} right now`;
  return [tone, headline, `${parts.filter(Boolean).join(" and ")} ${problems.length === 1 ? "is" : "are"} affected.`];
}

/** @param {Finding[]} open @returns {HTMLElement} */
function healthCard(open) {
  const [tone, headline, sentence] = verdict(open);
  const nodes = [...store.nodes.values()];
  const services = [...store.services.values()];
  const lasting = services.filter((service) => !model.isJob(service) && !model.hasFinished(service));
  const troubled = open.filter((finding) => finding.tone !== "info" && store.services.has(finding.id)).length;
  const running = lasting.reduce((sum, service) => sum + Math.min(service.Running, service.Desired), 0);
  const { total, reachable, spare } = quorum();
  return h("section.health.card", { "data-health": tone },
    h("div.verdict", { class: tone, role: "status" },
      h("span.verdict-icon", icon(tone)), h("div", h("h2", headline), h("p", sentence))),
    h("div.figures",
      figure("Nodes", "#/nodes", nodes.filter((node) => node.State === "ready").length, nodes.length, "ready"),
      figure("Managers", "#/nodes", reachable, total, spare > 0 ? `can lose ${spare}` : "cannot lose any"),
      figure("Services", "#/services", services.length - troubled, services.length, "without a problem"),
      figure("Tasks", "#/services", running, lasting.reduce((sum, service) => sum + service.Desired, 0), "running")));
}

/** @param {Finding} finding @returns {HTMLElement} */
function findingRow({ id, tone, title, detail, href, task }) {
  return h("li.row", { key: id, class: tone }, icon(tone),
    h("div.row-text", href ? h("a.name", { href }, title) : h("p.name", title),
      detail && h("p.muted", detail)),
    task ? button("See why", { href: model.links.task(task.ID), small: true })
      : href && button(tone === "info" ? "Review" : "Open", { href, small: true, "aria-label": `Open: ${title}` }));
}

/** @param {Service} service @returns {HTMLElement} */
function deploymentRow(service) {
  const { tone, label } = updateState(service);
  const { Canary: canary } = service;
  const progress = canary && canary.State !== "promoted"
    ? `canary step ${canary.Step} of ${canary.Steps.length} at ${canary.Share}`
    : `${Math.min(service.UpToDate, service.Desired)} of ${count(service.Desired, "task")}`;
  return h("li.row", { key: service.ID, class: tone }, icon(tone),
    h("div.row-text", h("a.name", { href: model.links.service(service.ID) }, service.Name),
      h("p.muted", `${label}: ${progress}`)),
    updateProgress(service));
}

/** @param {ReturnType<typeof pastFailures>[number]} failure @returns {HTMLElement} */
function failureRow({ task, failures }) {
  return h("li.row.idle", { key: task.ServiceID }, icon("events"),
    h("div.row-text",
      h("p", h("a.name", { href: model.links.task(task.ID) }, model.taskName(task)),
        failures > 1 && h("span.muted", ` and ${failures - 1} more`)),
      h("p.muted", model.taskProblem(task))),
    h("span.row-end", timeAgo(task.Timestamp)));
}

/** @param {import("./usage.js").Usage} usage @returns {HTMLElement} */
function nodesCard(usage) {
  const isReady = (/** @type {import("./store.js").ClusterNode} */ node) => Number(node.State === "ready");
  const nodes = model.sortedNodes().sort((a, b) => isReady(a) - isReady(b));
  const actions = h("a", { href: "#/nodes" }, nodes.length > nodesMax ? `All ${nodes.length} nodes` : "All nodes");
  return card({ title: "Nodes", name: "nodes", flush: true, actions },
    h("ul.rows", nodes.slice(0, nodesMax).map((node) => {
      const { tone, label } = model.nodeState(node);
      return h("li.node-row", { key: node.ID },
        h("div.node-title", h("a.name.truncate", { href: model.links.node(node.ID) }, model.nodeName(node)),
          tag(model.nodeRole(node)), status(tone, label)),
        nodeMeters(node, usage));
    })));
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {() => void} refresh
 * @returns {() => import("./dom.js").Child} Draws the first steps for the admin of a new swarm.
 */
function firstSteps(view, refresh) {
  let isHidden = false;
  try {
    isHidden = localStorage.getItem(hiddenStepsKey) === "true";
  } catch {
    // Without storage, they return with the next visit.
  }
  const hide = () => {
    isHidden = true;
    refresh();
    try {
      localStorage.setItem(hiddenStepsKey, "true");
    } catch {
      // As above.
    }
  };
  const isWanted = () => !isHidden && can("administer") && store.services.size <= newSwarmServicesMax;
  /** @type {(() => import("./dom.js").Child) | undefined} */
  let draw;
  return () => {
    if (!isWanted()) return undefined;
    if (!draw) {
      draw = () => undefined;
      import("./first-steps.js").then(({ followFirstSteps }) => {
        if (!view.signal.aborted) draw = followFirstSteps(view, isWanted, hide, refresh);
      });
    }
    return draw();
  };
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const usage = followUsage(view, {}, () => refresh.soon());
  const charts = usageCharts(view, {});
  const expiries = followExpiries(view, () => refresh.soon());
  const steps = firstSteps(view, () => refresh.soon());
  const [attention, updates, earlier, ending, waiting] = [8, 5, 4, 4, 5]
    .map((size) => new Pager(size, () => refresh()));
  const pendingChanges = followPendingChanges(view, waiting, () => refresh.soon());
  const refresh = view.live(() => {
    const open = [...findings(), ...expiryFindings(expiries)];
    const failures = pastFailures(open);
    const isUrgent = worstTone(open) === "bad";
    const updating = [...store.services.values()].filter((s) => model.isUpdating(s) && !model.awaitsPromotion(s))
      .sort((a, b) => compareNames(a.Name, b.Name));
    const calm = store.services.size ? emptyState({ icon: "check", title: "Nothing needs attention" }) : emptyState({
      icon: "services", title: "No services yet",
      action: can("deploy") && button("Deploy a stack", { icon: "add", href: "#/deploy" }),
    });
    return [
      pageHeader({ title: "Overview" }),
      healthCard(open),
      pendingChanges(),
      !isUrgent && steps(),
      h("div.columns",
        h("div.column",
          card({ title: "Needs attention", name: "attention", flush: true },
            open.length ? h("ul.rows", attention.shown(open).map(findingRow)) : calm, attention.footer(open)),
          updating.length > 0 && card({ title: "Deploying now", name: "deployments", flush: true },
            h("ul.rows", updates.shown(updating).map(deploymentRow)), updates.footer(updating)),
          card({ title: "Earlier failures", note: failures.length > 0 && "Resolved", name: "history", flush: true },
            failures.length ? h("ul.rows", earlier.shown(failures).map(failureRow))
              : h("p.card-footer", "None in the task history."),
            earlier.footer(failures))),
        h("div.column", nodesCard(usage), expiryCard(expiries, ending))),
      isUrgent && steps(),
      h("h2.section-title", "Usage of all services"),
      keep(charts),
    ];
  });
}
