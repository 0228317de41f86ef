// All scheduled jobs, and the graphs that they form.
import { card, emptyState, pageHeader, searchField, status, table, timeAgo } from "./components.js";
import { h } from "./dom.js";
import { compareNames, count } from "./format.js";
import { graphCard } from "./job-diagram.js";
import { graphs } from "./job-graph.js";
import { links } from "./model.js";
import { Pager } from "./paging.js";
import { followReport } from "./report.js";
import { nextRun, runDuration, runNowButton, runState, scheduleText } from "./runs.js";

/** @typedef {import("./job-graph.js").Job} Job */

const runsShown = 10;

/** @param {Job} job @returns {HTMLElement} One mark for each run, oldest first. */
function history({ Runs }) {
  const texts = Runs.toReversed().map((run) => `Run ${run.Number}: ${run.State}`);
  return h("span.run-marks", { role: "img", "aria-label": texts.join(", ") || "No runs" },
    Runs.toReversed().map((run, i) => h("span", { key: run.Number, class: runState(run).tone, title: texts[i] })));
}

/** @param {Job[]} jobs @param {() => void} reload @returns {HTMLElement} */
function jobTable(jobs, reload) {
  const schedule = (/** @type {Job} */ job) =>
    [scheduleText(job), job.Problem && h("div", status("warn", job.Problem))];
  return table([
    { label: "Job", class: "lead", cell: (job) => h("a.name", { href: links.service(job.ServiceID) }, job.Name) },
    { label: "Schedule", class: "wide", cell: schedule },
    { label: "Last run", cell: ({ Runs: [run] }) => status(runState(run).tone, runState(run).label) },
    { label: "When", class: "optional", cell: ({ Runs: [run] }) => run && timeAgo(run.StartedAt ?? run.ScheduledAt) },
    { label: "Duration", class: "number optional", cell: ({ Runs: [run] }) => run && runDuration(run) },
    { label: "History", class: "optional", cell: history },
    { label: "Next run", cell: nextRun },
    { label: "Actions", cell: (job) => runNowButton(job, reload) },
  ], jobs, (job) => job.ServiceID, (job) => ({ "data-job": job.Name }));
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const later = () => refresh.soon();
  const report = followReport(view, { subject: "the jobs", path: "/swarmd/jobs", query: { runs: runsShown } }, later);
  const [jobPager, graphPager] = [new Pager(100, later), new Pager(5, later)];
  /** @type {Map<string, string>} */
  const chosen = new Map();
  const search = (/** @type {string} */ q) => {
    view.setQuery({ q });
    refresh();
  };
  const render = (/** @type {Job[]} */ all) => {
    if (!all.length) {
      const text = ["Give a job the label ", h("code", "com.swarmd.cron.schedule"), " to run it on a schedule."];
      return card({}, emptyState({ icon: "jobs", title: "No scheduled jobs", text }));
    }
    const filter = view.query.get("q") ?? "";
    const matches = (/** @type {Job} */ job) => job.Name.toLowerCase().includes(filter.toLowerCase());
    const jobs = all.filter(matches).sort((a, b) => compareNames(a.Name, b.Name));
    const groups = graphs(all).filter((graph) => graph.some(matches));
    return [
      h("div.toolbar", searchField("Filter by name", filter, search)),
      graphPager.shown(groups).map((graph) => graphCard(graph, chosen, { refresh: later, reload: report.reload })),
      graphPager.footer(groups),
      card({ title: "Scheduled jobs", note: count(jobs.length, "job"), name: "jobs", flush: true },
        jobs.length ? [jobTable(jobPager.shown(jobs), report.reload), jobPager.footer(jobs)]
          : emptyState({ icon: "search", title: "No job matches" })),
    ];
  };
  const refresh = view.live(() =>
    [pageHeader({ title: "Jobs", subtitle: "Scheduled jobs and their graphs" }), report.show(render)]);
}
