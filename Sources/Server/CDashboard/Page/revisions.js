// A service's revisions, and what each of them changed.
import { actionButton, rollBackTo } from "./actions.js";
import { button, card, changeList, notice, tag, timeAgo } from "./components.js";
import { inform } from "./dialogs.js";
import { h } from "./dom.js";
import { capitalize, image } from "./format.js";
import { Pager } from "./paging.js";
import { followReport } from "./report.js";
import { whyNot } from "./session.js";
import { fieldName, specChanges } from "./spec-fields.js";
import { store } from "./store.js";

/** @typedef {import("./store.js").Service} Service */

/** @param {any} revision @param {any} previous */
function showChanges({ Revision, Spec, ChangedFields = [], Message }, previous) {
  const changes = specChanges(previous.Spec, Spec);
  const refusal = whyNot("environment");
  // Two redacted values look the same, so only the manager knows that they differ.
  const hidden = refusal ? ChangedFields.map(fieldName).filter((name) => /^(Env|Mounts|LogDriver)/.test(name)) : [];
  inform(`Changes from revision ${previous.Revision} to ${Revision}`,
    changes.length > 0 && changeList(changes),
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
        onclick: () => showChanges(revision, previous),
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
