// The changes that a user can make. Each asks for a confirmation first.
import { post } from "./api.js";
import { swarmctl } from "./command.js";
import { button, notice } from "./components.js";
import { confirmAction, inform, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { count, image } from "./format.js";
import { isCurrent, isJob, isUpdating, nodeName } from "./model.js";
import { can } from "./session.js";
import { updateSpec } from "./spec-update.js";
import { store } from "./store.js";

/** @typedef {import("./store.js").Service} Service */
/** @typedef {import("./store.js").ClusterNode} ClusterNode */

const replicasMax = 100000;

/**
 * A button that explains itself when the action is not possible. A role without the right gets no button.
 * @param {string} label
 * @param {import("./session.js").Right} right
 * @param {{obstacle?: string | false, run?: () => void} & Record<string, any>} options `obstacle` is why the object's
 *   state forbids the action. The other options are those of `button`.
 * @returns {HTMLElement | undefined}
 */
export function actionButton(label, right, { obstacle, run, ...options }) {
  if (!can(right)) return undefined;
  if (!obstacle) return button(label, { ...options, onclick: run });
  const onclick = () => inform(`${label} is not available`, h("p", obstacle));
  const disabled = { href: null, kind: undefined, "aria-disabled": true, title: obstacle, onclick };
  return button(label, { ...options, ...disabled });
}

/** @param {string} text @param {{Warnings?: string[]} | null} answer */
export function report(text, answer) {
  toast("ok", text);
  for (const warning of answer?.Warnings ?? []) toast("warn", warning);
}

/**
 * Throws if the service is no longer what a dialog described when it opened.
 * @param {Service} service
 * @param {(service: Service) => any} aspect
 */
function requireUnchanged(service, aspect) {
  const current = store.services.get(service.ID);
  if (current && JSON.stringify(aspect(current)) !== JSON.stringify(aspect(service))) {
    throw new Error(`${service.Name} changed while this dialog was open. Close it and check the service.`);
  }
}

/**
 * Sends a change of a service. If the manager finds harm to data, the user is asked, and it is sent again.
 * @param {(query: {dataLoss: string}) => Promise<void>} send
 */
async function withConsent(send) {
  try {
    await send({ dataLoss: "refuse" });
  } catch (error) {
    if (error.status !== 412) throw error;
    confirmAction({
      title: "Accept harm to data?", label: "Accept and go on", danger: true,
      body: notice("bad", h("strong", "Nothing has changed yet"), h("p", error.message)),
      run: () => send({ dataLoss: "accept" }),
    });
  }
}

/** @param {Service} service */
function scale(service) {
  const field = { name: "replicas", type: "number", min: 0, max: replicasMax, required: true, value: service.Desired };
  confirmAction({
    title: `Scale ${service.Name}`,
    command: (form) => swarmctl("service", "scale", `${service.Name}=${Number(form.get("replicas"))}`),
    label: "Scale",
    body: [
      h("p", `The service has ${count(service.Desired, "replica")} now.`),
      h("label.field", "Replicas", h("input", field)),
      service.Autoscaled ? notice("info", "The service is autoscaled, so the autoscaler may change this number again.")
        : service.Stack && h("p.muted", "The next deployment of the stack sets the number from its file again."),
    ],
    async run(form) {
      const replicas = Number(form.get("replicas"));
      await withConsent(async (query) => report(`Scaling ${service.Name} to ${count(replicas, "replica")}`,
        await updateSpec(`/services/${service.ID}`, (spec) => (spec.Mode.Replicated.Replicas = replicas), query)));
    },
  });
}

/** @param {Service} service */
function restart(service) {
  const effect = isJob(service) ? "The job runs again from the start."
    : "All tasks are replaced, in the order and at the pace of the service's update settings.";
  confirmAction({
    title: `Restart ${service.Name}?`,
    command: swarmctl("service", "restart", service.Name),
    label: "Restart",
    body: [
      h("p", effect),
      isUpdating(service) && notice("warn", "An update is in progress. A restart begins it again."),
    ],
    async run() {
      const force = (/** @type {any} */ { TaskTemplate: template }) => {
        template.ForceUpdate = (template.ForceUpdate ?? 0) + 1;
      };
      report(`Restarting ${service.Name}`, await updateSpec(`/services/${service.ID}`, force));
    },
  });
}

/** @param {string} from @param {string | undefined} to @returns {HTMLElement} */
function imageChange(from, to) {
  if (from === to) return h("p.muted", "The image stays ", h("code", image(from)), ".");
  return h("dl.change", h("dt", "From"), h("dd.mono", image(from)), h("dt", "To"), h("dd.mono", image(to)));
}

/** @param {Service} service */
function rollBack(service) {
  const effect = service.Canary && service.Canary.State !== "promoted"
    ? "The canary stops, and the stable version takes all traffic."
    : "The service returns to the specification before its last change. Scaling counts as a change.";
  confirmAction({
    title: `Roll back ${service.Name}?`,
    command: swarmctl("service", "rollback", service.Name),
    label: "Roll back",
    danger: true,
    body: [h("p", effect), imageChange(service.Image, service.PreviousImage)],
    run: () => withConsent(async (consent) => {
      requireUnchanged(service, (s) => [s.Image, s.PreviousImage, s.UpdateStatus?.State.startsWith("rollback")]);
      const query = { rollback: "previous", registryAuthFrom: "previous-spec", ...consent };
      report(`Rolling back ${service.Name}`, await updateSpec(`/services/${service.ID}`, () => {}, query));
    }),
  });
}

/** @param {Service} service @param {{Revision: number, Spec: any}} revision An entry of the service's history. */
export function rollBackTo(service, { Revision: to, Spec }) {
  confirmAction({
    title: `Roll back ${service.Name} to revision ${to}?`,
    command: swarmctl("service", "rollback", "--to", to, service.Name),
    label: "Roll back",
    danger: true,
    body: [
      h("p", "The service gets that revision's specification, and keeps its number of replicas."),
      imageChange(service.Image, Spec.TaskTemplate.ContainerSpec?.Image),
    ],
    run: () => withConsent(async (consent) => {
      const answer = await post(`/swarmd/services/${service.ID}/rollback`, undefined, { query: { to, ...consent } });
      report(`Rolling back ${service.Name} to revision ${to}`, answer);
    }),
  });
}

/** @param {Service} service */
function promote(service) {
  const { Step = 0, Steps = [], Share } = service.Canary ?? {};
  const next = Steps[Step]?.split(":")[0];
  const effect = next ? `The new version's share of new connections goes from ${Share} to ${next}.`
    : "This is the last step. The new version replaces all remaining tasks.";
  confirmAction({
    title: `Promote ${service.Name}?`,
    command: (form) => swarmctl("service", "promote", form.has("all") && "--all", service.Name),
    label: "Promote",
    body: [
      h("p", effect),
      imageChange(service.PreviousImage ?? service.Image, service.Image),
      next && h("label.choice", h("input", { type: "checkbox", name: "all" }), "Skip the remaining steps"),
    ],
    async run(form) {
      requireUnchanged(service, (s) => [s.Image, s.Canary?.Step]);
      const query = form.has("all") ? { all: true } : {};
      report(`Promoted ${service.Name}`, await post(`/swarmd/services/${service.ID}/promote`, undefined, { query }));
    },
  });
}

/** @param {Service} service @returns {HTMLElement | undefined} Nothing without a canary. */
export function promoteButton(service) {
  if (!service.Canary || service.Canary.State === "promoted") return undefined;
  return actionButton("Promote", "deploy",
    { key: "promote", icon: "promote", kind: "primary", "data-action": "promote", run: () => promote(service) });
}

/** @param {Service} service @returns {HTMLElement[]} */
export function serviceButtons(service) {
  const fixedSize = service.Mode === "global" ? "A global service runs one task on each node." : "A job is not scaled.";
  const actions = [
    { label: "Scale", name: "scale", run: scale, obstacle: service.Mode !== "replicated" && fixedSize },
    {
      label: "Restart", name: "restart", run: restart,
      obstacle: service.Scheduled && "A scheduled job is started with Run now.",
    },
    {
      label: "Roll back", name: "rollback", run: rollBack,
      obstacle: !service.PreviousImage && "The service has no previous specification.",
    },
  ];
  return actions.map(({ label, name, run, obstacle }) =>
    actionButton(label, "deploy", { key: name, icon: name, "data-action": name, obstacle, run: () => run(service) }));
}

/** @param {ClusterNode} node @param {string} availability @returns {Promise<any>} */
function setAvailability(node, availability) {
  return updateSpec(`/nodes/${node.ID}`, (spec) => (spec.Availability = availability));
}

/** @param {ClusterNode} node */
function drain(node) {
  const tasks = store.tasksOfNode(node.ID).filter(isCurrent).length;
  const hasOther = [...store.nodes.values()]
    .some((other) => other.ID !== node.ID && other.State === "ready" && other.Availability === "active");
  confirmAction({
    title: `Drain ${nodeName(node)}?`,
    command: swarmctl("node", "update", "--availability", "drain", nodeName(node)),
    label: "Drain",
    danger: true,
    body: [
      h("p", `The node runs ${count(tasks, "task")}. A drain stops them, starts replicated tasks on other nodes, `,
        "and places no new tasks here. Tracked volumes move with their tasks, and other local data stays."),
      !hasOther && notice("warn", "No other node is ready and active, so the tasks will not start again."),
    ],
    run: async () => report(`Draining ${nodeName(node)}`, await setAvailability(node, "drain")),
  });
}

/** @param {ClusterNode} node */
function activate(node) {
  confirmAction({
    title: `Activate ${nodeName(node)}?`,
    command: swarmctl("node", "update", "--availability", "active", nodeName(node)),
    label: "Activate",
    body: h("p", "The node takes new tasks again. Only services with the rebalance option move tasks back to it."),
    run: async () => report(`${nodeName(node)} is active`, await setAvailability(node, "active")),
  });
}

/** @param {ClusterNode} node @returns {import("./dom.js").Child} */
export function nodeButtons(node) {
  return [
    node.Availability !== "active" && actionButton("Activate", "operate",
      { icon: "play", kind: "primary", "data-action": "activate", run: () => activate(node) }),
    node.Availability !== "drain" && actionButton("Drain", "operate",
      { icon: "drain", "data-action": "drain", run: () => drain(node) }),
  ];
}
