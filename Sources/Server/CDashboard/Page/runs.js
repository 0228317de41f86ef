// The runs of a scheduled job, and the actions that start or cancel one.
import { actionButton } from "./actions.js";
import { post } from "./api.js";
import { swarmctl } from "./command.js";
import { card, emptyState, facts, fullError, notice, status, table } from "./components.js";
import { confirmAction, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { capitalize, dateTime, duration, errorCause, now } from "./format.js";
import { links } from "./model.js";
import { Pager } from "./paging.js";
import { followReport } from "./report.js";
import { can } from "./session.js";
import { store } from "./store.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./job-graph.js").Job} Job */
/** @typedef {import("./job-graph.js").Run} Run */

/** @type {Map<string, import("./components.js").Tone>} */
const tones = new Map([
  ["waiting", "busy"], ["running", "busy"], ["succeeded", "ok"], ["failed", "bad"], ["missed", "warn"],
]);
const overlaps = new Map([
  ["forbid", "A run does not start while another is active"],
  ["allow", "Runs may overlap"],
  ["replace", "A new run stops the active one"],
]);

/** @param {Run | undefined} run @returns {import("./model.js").State} */
export function runState(run) {
  return { tone: tones.get(run?.State ?? "") ?? "idle", label: run ? capitalize(run.State) : "No run" };
}

/** @param {Run} run @returns {string} Empty if it never started. */
export function runDuration({ StartedAt, EndedAt }) {
  return StartedAt ? duration((EndedAt ? Date.parse(EndedAt) : now()) - Date.parse(StartedAt)) : "";
}

/** @param {Job} job @returns {Child} */
export function scheduleText({ Schedule, TimeZone, After, Alerts }) {
  const parts = [Schedule && [h("span.mono", Schedule), ` (${TimeZone})`],
    After.length > 0 && `after ${After.join(", ")}`, Alerts && "on alerts"];
  return parts.filter(Boolean).map((part, index) => [index > 0 && ", ", part]);
}

/** @param {Job} job @returns {Child} */
export function nextRun({ Suspended, NextRun }) {
  if (Suspended) return "Suspended";
  return NextRun && h("time", { title: dateTime(NextRun) }, `in ${duration(Date.parse(NextRun) - now())}`);
}

/** @param {Job} job @param {() => void} reload @returns {HTMLElement} */
export function runNowButton(job, reload) {
  const run = () => confirmAction({
    title: `Run ${job.Name} now?`,
    command: swarmctl("service", "trigger", job.Name),
    label: "Run now",
    body: h("p", "The schedule does not change. Jobs that run after this one follow when it succeeds."),
    async run() {
      const answer = await post(`/swarmd/services/${job.ServiceID}/trigger`);
      toast("ok", `Requested run ${answer.Number} of ${job.Name}`);
      reload();
    },
  });
  return actionButton("Run now", "deploy", { icon: "play", small: true, "data-action": "run-now", run });
}

/**
 * @param {Job} job
 * @param {Run} failed
 * @param {() => void} reload
 * @returns {HTMLElement | false} Only for a failed, missed or cancelled run that is the last attempt for its time.
 */
export function retryButton(job, failed, reload) {
  const isLast = job.Runs.find(({ ScheduledAt }) => ScheduledAt === failed.ScheduledAt) === failed;
  const run = () => confirmAction({
    title: `Retry run ${failed.Number} of ${job.Name}?`,
    command: swarmctl("service", "retry", "--run", failed.Number, job.Name),
    label: "Retry",
    body: h("p", "The job runs again. The jobs that were skipped because of it follow when it succeeds."),
    async run() {
      await post(`/swarmd/services/${job.ServiceID}/retry`, undefined, { query: { run: failed.Number } });
      toast("ok", `Retrying run ${failed.Number} of ${job.Name}`);
      reload();
    },
  });
  return ["failed", "missed", "cancelled"].includes(failed.State) && isLast
    && actionButton("Retry", "deploy", { icon: "restart", small: true, "data-action": "retry", run });
}

/** @param {Job} job @param {Run} active @param {() => void} reload @returns {HTMLElement | false} */
function cancelButton(job, active, reload) {
  const run = () => confirmAction({
    title: `Cancel run ${active.Number} of ${job.Name}?`,
    command: swarmctl("service", "cancel", "--run", active.Number, job.Name),
    label: "Cancel the run",
    cancelLabel: "Keep it",
    danger: true,
    body: h("p", "Its tasks are stopped. The schedule does not change."),
    async run() {
      await post(`/swarmd/services/${job.ServiceID}/cancel`, undefined, { query: { run: active.Number } });
      toast("ok", `Cancelled run ${active.Number} of ${job.Name}`);
      reload();
    },
  });
  return ["waiting", "running"].includes(active.State)
    && actionButton("Cancel", "deploy", { icon: "close", small: true, "data-action": "cancel-run", run });
}

/** @param {Job} job @param {Run[]} runs @param {() => void} reload @returns {HTMLElement} */
export function runTable(job, runs, reload) {
  const logs = (/** @type {Run} */ { Tasks }) => {
    const task = Tasks.findLast((id) => store.tasks.has(id));
    return task && can("logs") && h("a", { href: links.logs(job.ServiceID, task) }, "Logs");
  };
  return table([
    { label: "Run", class: "number", cell: (run) => run.Number },
    { label: "State", cell: (run) => status(runState(run).tone, runState(run).label) },
    { label: "Scheduled for", cell: (run) => dateTime(run.ScheduledAt) },
    { label: "Trigger", cell: (run) => [capitalize(run.Trigger), run.Alert && `: ${run.Alert}`] },
    { label: "Duration", class: "number", cell: runDuration },
    { label: "Reason", class: "wide", cell: (run) => [errorCause(run.Reason), fullError(run.Reason)] },
    { label: "Logs", cell: logs },
    { label: "Actions", cell: (run) => retryButton(job, run, reload) || cancelButton(job, run, reload) },
  ], runs, (run) => String(run.Number));
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {string} id A service's.
 * @param {() => void} refresh
 * @returns {() => Child} The card of its runs, while it is a scheduled job.
 */
export function followRuns(view, id, refresh) {
  const isWanted = () => store.services.get(id)?.Scheduled === true;
  const report = followReport(view, { subject: "the runs", path: `/swarmd/services/${id}/runs`, isWanted }, refresh);
  const pager = new Pager(10, refresh);
  const render = (/** @type {Job} */ job) =>
    card({ title: "Runs", name: "runs", flush: true, actions: runNowButton(job, report.reload) },
      h("div.card-intro", job.Problem && notice("warn", job.Problem), facts([
        ["Schedule", scheduleText(job)], ["Next run", nextRun(job)], ["Overlap", overlaps.get(job.Overlap)],
      ])),
      job.Runs.length ? [runTable(job, pager.shown(job.Runs), report.reload), pager.footer(job.Runs)]
        : emptyState({ icon: "jobs", title: "No runs yet" }));
  return () => isWanted() && report.show(render);
}
