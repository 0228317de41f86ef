// A stack's revisions: the difference between any two, and the rollback to one.
import { get, post } from "./api.js";
import { equivalentCommand, swarmctl } from "./command.js";
import { badge, button, card, emptyState, loading, notice, select, tag, timeAgo } from "./components.js";
import { confirmAction, inform } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { capitalize } from "./format.js";
import { can } from "./session.js";
import { isHarmful, losesData, makePlan, planChanges, planDetails, stackPath } from "./stack-plan.js";

/** @typedef {(operation: import("./operation.js").Operation) => void} OnStart */

/** @type {Record<string, import("./components.js").Tone>} */
const tones = { "converged": "ok", "failed": "bad", "in progress": "busy", "unknown": "idle" };

/** @param {any} stack @param {{from: number, to: number}} pair */
function compare({ Name, Revisions }, pair) {
  const result = h("div.dialog-body.plan");
  const load = async () => {
    const query = pair;
    patch(result, loading());
    const changes = await get(`${stackPath(Name)}/diff`, { query })
      .then(planChanges, (error) => notice("bad", error.message));
    if (query === pair) patch(result, changes, equivalentCommand(swarmctl("stack", "diff", Name, pair.from, pair.to)));
  };
  const options = Revisions.map((/** @type {any} */ one) => [String(one.Number), `Revision ${one.Number}`]);
  const choice = (/** @type {"from" | "to"} */ side) => select(capitalize(side), options, String(pair[side]), (id) => {
    pair = { ...pair, [side]: Number(id) };
    load();
  });
  inform(`Changes of ${Name}`, h("div.actions", choice("from"), "to", choice("to")), result);
  load();
}

/** @param {any} stack @param {number} Revision @param {OnStart} onStart */
async function rollBack({ Name, Base }, Revision, onStart) {
  const plan = await makePlan(Name, { Revision, Base })
    .catch((error) => void inform(`Cannot roll back ${Name}`, notice("bad", error.message)));
  if (!plan) return;
  const request = { Revision, Base, Fingerprint: plan.Fingerprint, AcceptDataLoss: losesData(plan) || undefined };
  confirmAction({
    title: `Roll ${Name} back to revision ${Revision}?`,
    label: "Roll back",
    danger: isHarmful(plan),
    body: [planDetails(plan), h("p.muted", "The data in volumes is not rolled back. For that, restore a backup.")],
    command: swarmctl("stack", "rollback", "--wait", [losesData(plan) && "--accept-data-loss"], "--to", Revision, Name),
    run: async () => onStart(await post(`${stackPath(Name)}/rollback`, request)),
  });
}

/**
 * @param {any} stack
 * @param {import("./paging.js").Pager} pager
 * @param {OnStart | false} onStart False if no rollback can start now.
 * @returns {HTMLElement}
 */
export function historyCard(stack, pager, onStart) {
  const { Revisions: all, Drift } = stack;
  const row = (/** @type {any} */ { Number: to, Origin, Author, CreatedAt, Outcome, Error: reason },
    /** @type {number} */ index) =>
    h("li.row", { key: to, "data-revision": to }, h("span.revision", to),
      h("div.row-text",
        h("p", Origin === "deploy" ? "Deployment" : capitalize(Origin ?? ""), " ",
          badge(tones[Outcome], capitalize(Outcome)), " ", index === 0 && tag("newest")),
        reason && h("p.muted", capitalize(reason)),
        h("p.muted", timeAgo(CreatedAt), Author && ` by ${Author}`)),
      can("deploy") && h("div.actions",
        all[index + 1] && button("Changes", {
          key: "changes", small: true, "aria-label": `Changes of revision ${to}`,
          onclick: () => compare(stack, { from: all[index + 1].Number, to }),
        }),
        onStart && (index > 0 || Drift.length > 0) && button("Roll back", {
          small: true, "aria-label": `Roll back to revision ${to}`, onclick: () => rollBack(stack, to, onStart),
        })));
  const text = "Deployments from this page and from swarmctl are recorded. Those from Docker's client are not.";
  return card({ title: "History", name: "history", flush: true },
    all.length ? [h("ul.rows", pager.shown(all).map(row)), pager.footer(all)]
      : emptyState({ icon: "rollback", title: "No revisions", text }));
}
