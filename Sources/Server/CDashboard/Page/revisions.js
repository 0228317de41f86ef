// A service's revisions, and what each of them changed.
import { actionButton, rollBackTo } from "./actions.js";
import { getExact } from "./api.js";
import { button, card, changeList, notice, tag, timeAgo } from "./components.js";
import { inform } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { capitalize, image } from "./format.js";
import { Pager } from "./paging.js";
import { followReport } from "./report.js";
import { whyNot } from "./session.js";
import { fieldName, redacted, specChanges } from "./spec-fields.js";
import { store } from "./store.js";

/** @typedef {import("./store.js").Service} Service */

/**
 * The fields whose values the manager leaves out of differences.
 * @param {Service} service @param {any[]} revisions @returns {Promise<(name: string) => boolean>}
 */
async function privateFields(service, revisions) {
  const all = await getExact(`/swarmd/services/${service.ID}/history`, { query: { redact: true } }).catch(() => []);
  const forms = revisions.map(({ Revision }) => all.find((/** @type {any} */ one) => one.Revision === Revision));
  if (!forms.every(Boolean)) return () => true;
  const names = revisions.flatMap(({ Spec }, i) => specChanges(Spec, forms[i].Spec).map(({ name }) => name));
  return (name) => names.includes(name);
}

/** @param {Service} service @param {any} revision @param {any} previous */
async function showChanges(service, revision, previous) {
  const { Revision, Spec, ChangedFields = [], Message } = revision;
  const changes = specChanges(previous.Spec, Spec);
  const refusal = whyNot("environment");
  // Two redacted values look the same, so only the manager knows that they differ.
  const hidden = refusal ? ChangedFields.map(fieldName)
    .filter((name) => /^(Env|Command|Args|Healthcheck|Labels\.com\.swarmd\.|Mounts|LogDriver)/.test(name)) : [];
  const isPrivate = refusal ? () => false : await privateFields(service, [previous, revision]);
  const masked = (/** @type {string | undefined} */ value) => (value === undefined ? value : redacted);
  const list = h("div", changeList(changes.map((one) =>
    (isPrivate(one.name) ? { name: one.name, old: masked(one.old), new: masked(one.new) } : one))));
  const onclick = (/** @type {any} */ { currentTarget }) => {
    patch(list, changeList(changes));
    currentTarget.remove();
  };
  inform(`Changes from revision ${previous.Revision} to ${Revision}`,
    changes.length > 0 && list,
    changes.some(({ name }) => isPrivate(name))
      && h("p", button("Show values", { small: true, "data-action": "changed-values", onclick })),
    hidden.length > 0 && notice("info", `Hidden values may have changed in ${hidden.join(", ")}. ${refusal}`),
    !changes.length && !hidden.length && h("p", "No setting has a different value."),
    Message && h("p.muted", capitalize(Message)));
}

/** @param {Service} service @param {any} revision @param {any} previous If it is kept. @returns {HTMLElement} */
function revisionRow(service, revision, previous) {
  const { Revision, Current, CreatedAt, Author, Outcome, RollbackTo, ChangedFields, Spec } = revision;
  const changes = RollbackTo ? `Rollback to ${RollbackTo}` : Revision === 1 ? "Created"
    : ChangedFields?.map(fieldName).sort().join(", ");
  return h("li.row", { key: Revision, "data-revision": Revision }, h("span.revision", Revision),
    h("div.row-text",
      h("p", h("span.mono", image(Spec.TaskTemplate.ContainerSpec?.Image)), " ", Current && tag("current")),
      h("p.muted", changes),
      h("p.muted", [Outcome, Author].filter(Boolean).join(" · "), CreatedAt && [" · ", timeAgo(CreatedAt)])),
    h("div.actions",
      previous && button("Changes", {
        key: "changes", small: true, "data-action": "changes", "aria-label": `Changes of revision ${Revision}`,
        onclick: () => showChanges(service, revision, previous),
      }),
      !Current && actionButton("Restore", "deploy",
        { small: true, "aria-label": `Restore revision ${Revision}`, run: () => rollBackTo(service, revision) })));
}

/**
 * Loads the revisions again whenever the service changes.
 * @param {import("./router.js").ViewContext} view
 * @param {string} id
 * @param {() => void} refresh
 * @returns {(service: Service) => HTMLElement}
 */
export function followRevisions(view, id, refresh) {
  const pager = new Pager(5, refresh);
  const version = () => store.services.get(id)?.Version;
  const report = followReport(view,
    { subject: "the revisions", path: `/swarmd/services/${id}/history`, version, isExact: true }, refresh);
  return (service) => card({ title: "Revisions", name: "revisions", flush: true }, report.show((oldestFirst) => {
    const all = oldestFirst.toReversed();
    return [h("ul.rows", pager.shown(all).map((one, i) => revisionRow(service, one, all[i + 1]))), pager.footer(all)];
  }));
}
