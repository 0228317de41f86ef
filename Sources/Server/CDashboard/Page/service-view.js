// One service: its state, its deployment, its usage, its tasks, its settings and its revisions.
import { actionButton, serviceButtons } from "./actions.js";
import { get } from "./api.js";
import { badge, card, pageHeader } from "./components.js";
import { deploymentCard } from "./deployment.js";
import { h, keep } from "./dom.js";
import { followExplanation } from "./explanation.js";
import { count, image } from "./format.js";
import { missingPage, whenFound } from "./missing.js";
import * as model from "./model.js";
import { mountsCard } from "./mounts.js";
import { Pager } from "./paging.js";
import { followRevisions } from "./revisions.js";
import { followRuns } from "./runs.js";
import { followScaling } from "./scaling.js";
import { editButton } from "./service-editor.js";
import { followSettings } from "./service-settings.js";
import { store } from "./store.js";
import { taskTable } from "./tasks.js";
import { followUsage, usageCharts } from "./usage.js";
import { needsAttention, sortedVolumes, volumeState, volumeTable } from "./volumes.js";

/** @typedef {import("./store.js").Service} Service */
/** @typedef {import("./router.js").ViewContext} ViewContext */

/** @param {Service} service @param {AbortSignal} signal @returns {HTMLElement} */
function header(service, signal) {
  const { tone, label } = model.serviceState(service);
  const canaries = model.extraCanaries(service);
  const logs = actionButton("Logs", "logs", { key: "logs", icon: "logs", href: model.links.logs(service.ID) });
  return pageHeader({
    title: service.Name,
    crumbs: model.crumbsOf(service),
    status: badge(tone, label),
    subtitle: [
      h("span", { "data-replicas": true }, model.replicaText(service)), !model.isJob(service) && " tasks",
      canaries > 0 && ` and ${count(canaries, "canary task")}`, " · ", h("span.mono", image(service.Image)),
    ],
    actions: [logs, editButton(service, signal), serviceButtons(service)],
  });
}

/** @param {ViewContext} view @param {Service} first */
function show(view, { ID: id, Name: name }) {
  const later = () => refresh.soon();
  const usage = followUsage(view, { service: id }, later);
  const charts = usageCharts(view, { service: id });
  const tasks = taskTable(view, { showsNode: true, usage }, () => refresh());
  const explanation = followExplanation(view, "service", id, later);
  const revisions = followRevisions(view, id, later);
  const { settings, hosts } = followSettings(view, id, later);
  const volumePager = new Pager(10, later);
  const [runs, scaling] = [followRuns(view, id, later), followScaling(view, id, later)];
  /** @type {import("./deployment.js").Measurement & {Share: string} | undefined} */
  let measured;
  view.poll(5000, async () => {
    if (!store.services.get(id)?.Canary) return;
    const report = await get(`/swarmd/services/${id}/rollout`, { signal: view.signal }).catch(() => undefined);
    measured = report?.Canary;
    later();
  });
  const mounts = mountsCard(view, later, id);
  view.setTitle(name);
  const refresh = view.live(() => {
    const service = store.services.get(id);
    if (!service) return missingPage("service", name, "services");
    const { tone, label } = model.serviceState(service);
    const volumes = sortedVolumes(id);
    const troubles = volumes.filter(needsAttention).map((volume) => volumeState(volume).label);
    return [
      header(service, view.signal),
      deploymentCard(service, measured?.Share === service.Canary?.Share ? measured : undefined),
      explanation((tone === "bad" || tone === "warn" || troubles.length > 0) && [label, ...troubles].join()),
      hosts(service),
      runs(),
      scaling(),
      keep(charts),
      tasks(store.tasksOfService(id)),
      volumes.length > 0 && card({ title: "Volumes", name: "volumes", flush: true },
        volumeTable(volumePager.shown(volumes)), volumePager.footer(volumes)),
      mounts(),
      h("div.columns.even", settings(service), revisions(service)),
    ];
  });
}

/** @param {HTMLElement} root @param {ViewContext} view */
export function mount(root, view) {
  const { id } = view.params;
  whenFound(view, () => store.findService(id), () => missingPage("service", id, "services"), (s) => show(view, s));
}
