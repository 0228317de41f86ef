// How far a secret's new value has come.
import { button, card, status, table } from "./components.js";
import { h } from "./dom.js";
import { count } from "./format.js";
import { isJob, isPaused, links, serviceState } from "./model.js";
import { followReport } from "./report.js";
import { store } from "./store.js";

/** @param {any} user @returns {HTMLElement} */
function progress({ ID, OutdatedTasks, StoppingTasks }) {
  const service = store.services.get(ID);
  if (service && isJob(service)) return status("idle", "Gets the new value at its next run");
  const left = OutdatedTasks.length + StoppingTasks.length;
  if (!left) return status("ok", "No task has the old value");
  const obstacle = service && (isPaused(service) ? "the update is paused" : service.Canary && "a canary must end");
  const text = `The old value is in ${count(left, "task")}`;
  return obstacle ? status("warn", `${text}: ${obstacle}`) : status("busy", text);
}

/** @param {any} user @returns {import("./dom.js").Child} */
function health({ ID }) {
  const service = store.services.get(ID);
  return service && status(serviceState(service).tone, serviceState(service).label);
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {any} secret
 * @param {() => void} refresh
 * @param {() => void} onclick Hides the card.
 * @returns {() => HTMLElement}
 */
export function followRotation(view, { ID, Spec }, refresh, onclick) {
  const report = followReport(view, { subject: "the progress", path: `/swarmd/secrets/${ID}/users` }, refresh);
  const title = `Rotation of ${Spec.Name}`;
  const hide = () => button("Hide", { small: true, kind: "quiet", onclick });
  return () => card({ title, note: "The new value is stored.", name: "rotation", actions: hide(), flush: true },
    report.show((/** @type {any[]} */ users) => (users.length ? table([
      { label: "Service", class: "lead", cell: (user) => h("a.name", { href: links.service(user.ID) }, user.Name) },
      { label: "State", cell: health },
      { label: "Progress", class: "wide", cell: progress },
    ], users, (user) => user.Name) : h("p.card-footer", "No service uses it."))));
}
