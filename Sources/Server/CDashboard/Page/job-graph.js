// Groups scheduled jobs into graphs and lays them out. Nothing here touches the page.
import { compareNames } from "./format.js";

/**
 * @typedef {object} Run
 * @property {number} Number
 * @property {string} ScheduledAt The same in all jobs of one run of a graph.
 * @property {string} Trigger
 * @property {string} [Alert] The name of the alert that is its input.
 * @property {string} State
 * @property {string} [StartedAt]
 * @property {string} [EndedAt]
 * @property {string} [Reason]
 * @property {string[]} Tasks
 */
/**
 * @typedef {object} Job
 * @property {string} ServiceID
 * @property {string} Name
 * @property {boolean} [Alerts] Whether alerts start it.
 * @property {string} [Schedule]
 * @property {string} TimeZone
 * @property {string[]} After The names of its parents.
 * @property {string} Overlap
 * @property {boolean} Suspended
 * @property {string} [NextRun]
 * @property {string} [Problem]
 * @property {Run[]} Runs Newest first.
 */
/** @typedef {{job: Job, column: number, row: number}} Place */

/** @param {Job} a @param {Job} b @returns {number} */
const byName = (a, b) => compareNames(a.Name, b.Name);

/**
 * The groups of two or more jobs that are connected through their parents. A parent that is not listed is left out.
 * @param {Job[]} jobs
 * @returns {Job[][]} Sorted by name.
 */
export function graphs(jobs) {
  const named = new Map(jobs.map((job) => [job.Name, job]));
  const neighbours = new Map(jobs.map((job) => [job, /** @type {Job[]} */ ([])]));
  for (const job of jobs) {
    for (const parent of job.After.flatMap((name) => named.get(name) ?? [])) {
      neighbours.get(job)?.push(parent);
      neighbours.get(parent)?.push(job);
    }
  }
  const seen = new Set();
  return jobs.toSorted(byName).flatMap((first) => {
    if (seen.has(first)) return [];
    // A set's iterator also visits what is added meanwhile.
    const members = new Set([first]);
    for (const job of members) {
      seen.add(job);
      for (const other of neighbours.get(job) ?? []) members.add(other);
    }
    return members.size > 1 ? [[...members].sort(byName)] : [];
  });
}

/**
 * Puts each job in a column to the right of all its parents, and near their rows.
 * @param {Job[]} graph
 * @returns {{places: Place[], edges: {from: Place, to: Place}[]}}
 */
export function layout(graph) {
  const names = new Set(graph.map((job) => job.Name));
  /** @type {Map<string, Place>} */
  const placed = new Map();
  const parents = (/** @type {Job} */ job) => job.After.flatMap((name) => placed.get(name) ?? []);
  const meanRow = (/** @type {Job} */ job) =>
    parents(job).reduce((sum, { row }) => sum + row, 0) / (parents(job).length || 1);
  for (let column = 0, rest = graph; rest.length; column++, rest = rest.filter((job) => !placed.has(job.Name))) {
    const ready = rest.filter((job) => job.After.every((name) => placed.has(name) || !names.has(name)));
    // The manager refuses cycles, but one must not hang the page.
    const next = (ready.length ? ready : rest).toSorted((a, b) => meanRow(a) - meanRow(b));
    next.forEach((job, row) => placed.set(job.Name, { job, column, row }));
  }
  const places = [...placed.values()];
  return { places, edges: places.flatMap((to) => parents(to.job).map((from) => ({ from, to }))) };
}

/** The times for which any job of the graph has a run, newest first. @param {Job[]} graph @returns {string[]} */
export function instants(graph) {
  const times = new Set(graph.flatMap((job) => job.Runs.map((run) => run.ScheduledAt)));
  return [...times].sort((a, b) => Date.parse(b) - Date.parse(a));
}

/** @param {Job} job @param {string | undefined} instant @returns {Run | undefined} The last attempt for that time. */
export const runAt = (job, instant) => job.Runs.find((run) => run.ScheduledAt === instant);
