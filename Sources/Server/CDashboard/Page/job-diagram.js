// Draws one graph of jobs, with the state of each in one of its runs.
import { card, select, status } from "./components.js";
import { h } from "./dom.js";
import { count, dateTime, errorCause } from "./format.js";
import { instants, layout, runAt } from "./job-graph.js";
import { links } from "./model.js";
import { retryButton, runDuration, runState } from "./runs.js";

/** @typedef {import("./job-graph.js").Job} Job */
/** @typedef {import("./job-graph.js").Place} Place */

/** In pixels. */
const BOX = { width: 210, height: 68, columnGap: 52, rowGap: 20 };

/** @param {Place} place @returns {number} */
const left = ({ column }) => column * (BOX.width + BOX.columnGap);
/** @param {Place} place @returns {number} */
const top = ({ row }) => row * (BOX.height + BOX.rowGap);

/** An edge that skips columns runs between the rows, where no box is. @param {{from: Place, to: Place}} edge */
function arrow({ from, to }) {
  const [x1, y1, x2, y2] = [left(from) + BOX.width, top(from) + BOX.height / 2, left(to), top(to) + BOX.height / 2];
  const [gap, half, lane] = [BOX.columnGap, BOX.columnGap / 2, top(from) + BOX.height + BOX.rowGap / 2];
  const bend = (/** @type {number} */ x, /** @type {number} */ fromY, /** @type {number} */ toY) =>
    `C${x + half} ${fromY} ${x + half} ${toY} ${x + gap} ${toY}`;
  const line = to.column - from.column > 1 ? `${bend(x1, y1, lane)}H${x2 - gap}${bend(x2 - gap, lane, y2)}`
    : bend(x1, y1, y2);
  const name = `${from.job.Name} ${to.job.Name}`;
  return h("path", { key: name, "data-edge": name, d: `M${x1} ${y1}${line}m-7 -4l7 4l-7 4` });
}

/** @param {Place} place @param {string | undefined} instant @param {() => void} reload @returns {HTMLElement} */
function box(place, instant, reload) {
  const { job } = place;
  const run = runAt(job, instant);
  const { tone, label } = runState(run);
  const style = { translate: `${left(place)}px ${top(place)}px`, width: `${BOX.width}px`, height: `${BOX.height}px` };
  const title = errorCause(run?.Reason);
  return h("li.job-box", { key: job.ServiceID, class: tone, "data-job": job.Name, title, style },
    h("a.name.truncate", { href: links.service(job.ServiceID), title: job.Name }, job.Name),
    job.After.length > 0 && h("span.visually-hidden", `after ${job.After.join(", ")}`),
    h("div.job-state", status(tone, label),
      run && (retryButton(job, run, reload) || h("span.muted", runDuration(run)))));
}

/**
 * @param {Job[]} graph
 * @param {Map<string, string>} chosen The run that the user has selected, by graph. Without one, the latest is shown.
 * @param {{refresh: () => void, reload: () => void}} page
 * @returns {HTMLElement}
 */
export function graphCard(graph, chosen, { refresh, reload }) {
  const { places, edges } = layout(graph);
  const [id, times] = [graph[0].ServiceID, instants(graph)];
  const selected = times.find((time) => time === chosen.get(id));
  const width = Math.max(...places.map(left)) + BOX.width;
  const height = Math.max(...places.map(top)) + BOX.height + BOX.rowGap;
  const options = [["", "Latest run"], ...times.map((time) => [time, dateTime(time)])];
  const choose = (/** @type {string} */ time) => {
    chosen.set(id, time);
    refresh();
  };
  return card({
    title: places.filter(({ column }) => column === 0).map(({ job }) => job.Name).join(", "),
    note: [count(graph.length, "job"), times.length > 0 && ` · run of ${dateTime(selected ?? times[0])}`],
    name: `graph ${id}`,
    actions: times.length > 1 && select("Run", options, selected ?? "", choose),
  }, h("div.job-scroll", h("div.job-diagram", { style: { width: `${width}px`, height: `${height}px` } },
    h("svg", { width, height, "aria-hidden": true }, edges.map(arrow)),
    h("ul", places.map((place) => box(place, selected ?? times[0], reload))))));
}
