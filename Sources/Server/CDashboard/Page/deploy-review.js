// From a draft to a deployment: the plan, its confirmation, and a conflict with someone else's deployment.
import { get, post } from "./api.js";
import { commandLine, swarmctl } from "./command.js";
import { notice, timeAgo } from "./components.js";
import { confirmAction, inform } from "./dialogs.js";
import { h } from "./dom.js";
import { links } from "./model.js";
import { mainFile } from "./stack-draft.js";
import { isHarmful, losesData, makePlan, planDetails, stackPath } from "./stack-plan.js";
import { contentDiff } from "./text-diff.js";

/** @typedef {import("./stack-draft.js").Draft} Draft */

/** @param {Draft} draft @param {boolean} isLossAccepted @returns {string} */
function deployCommand(draft, isLossAccepted) {
  const { name, variables, options, registry } = draft;
  const flags = [options.Build && "--build", options.Prune && "--prune", registry.Username && "--with-registry-auth",
    isLossAccepted && "--accept-data-loss"];
  return [...variables.keys()].map((variable) => `${commandLine([variable])}=… `).join("")
    + swarmctl("stack", "deploy", "--wait", flags, draft.stackFiles().flatMap((file) => ["-c", file]), name);
}

/**
 * Throws `error` again, unless it means that someone else has deployed.
 * @param {any} error
 * @param {Draft} draft
 * @param {() => void} onEdit
 */
async function showConflict(error, draft, onEdit) {
  if (error.status !== 409) throw error;
  const stored = await get(`${stackPath(draft.name)}/source`);
  if (stored.Base === draft.stored.Base) throw error;
  const newest = (await get(stackPath(draft.name)).catch(() => undefined))?.Revision;
  const isStored = mainFile in stored.Files && !stored.IsOutdated;
  const differences = isStored ? draft.differences(stored) : [];
  const dialog = confirmAction({
    title: draft.stored.Base ? `${draft.name} has changed since you began` : `The stack ${draft.name} exists already`,
    label: "Plan with my version", cancelLabel: "Back to the editor", danger: true,
    body: [
      notice("warn",
        newest && [`Revision ${newest.Number} was deployed `, timeAgo(newest.CreatedAt), ` by ${newest.Author}. `],
        "Your version was not deployed, and is still in the editor."),
      h("p", differences.length ? "Your version would change the stored files like this:"
        : isStored ? "The files that can be shown equal yours. Variables and hidden files may differ."
        : "No file is stored for the stack's present state. The plan shows what your version would change."),
      differences.map((difference) => contentDiff(...difference)),
    ],
    async run() {
      draft.rebase(stored);
      onEdit();
      dialog.close();
      review(draft, onEdit);
    },
  });
}

/** @param {Draft} draft @param {() => void} onEdit */
export async function review(draft, onEdit) {
  const { name, registry } = draft;
  const refuse = (/** @type {string} */ text) => void inform(`Cannot plan ${name}`, notice("bad", text));
  const truncated = draft.options.Build && draft.truncatedFile();
  if (truncated) return refuse(`${truncated} is too large for a build from this page. Remove it, or use swarmctl.`);
  const Registry = registry.Username ? { ...registry, Server: registry.Server || "docker.io" } : undefined;
  const source = { ...draft.source(), Registry, Base: draft.stored.Base };
  const onRefusal = (/** @type {Error} */ error) => showConflict(error, draft, onEdit);
  const plan = await makePlan(name, source).catch(onRefusal).catch((error) => refuse(error.message));
  if (!plan) return;
  const deletes = plan.Plan.Changes.some(({ Kind, Action }) => Action === "remove" && /^(secret|config)$/.test(Kind));
  const request = { ...source, Fingerprint: plan.Fingerprint, AcceptDataLoss: losesData(plan) || undefined };
  confirmAction({
    title: `Deploy ${name}?`, label: "Deploy", cancelLabel: "Back",
    danger: deletes || isHarmful(plan), typeName: deletes ? name : undefined,
    body: planDetails(plan),
    command: deployCommand(draft, losesData(plan)),
    run: () => post(`${stackPath(name)}/deploy`, request).then(({ ID }) => {
      draft.markSent(ID);
      location.hash = links.stack(name);
    }, onRefusal),
  });
}
