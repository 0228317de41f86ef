// CPU, memory and connections: the current values, and charts of the last hour.
import { get } from "./api.js";
import { Chart } from "./chart.js";
import { meter } from "./components.js";
import { h } from "./dom.js";
import { bytes, count, number, percent } from "./format.js";

/** @typedef {import("./router.js").ViewContext} ViewContext */
/** @typedef {{CPU?: number, Memory?: number, Connections?: number, ConnectionRate?: number}} Sample */
/** @typedef {{Nodes: Record<string, Sample>, Services: Record<string, Sample>, Tasks: Record<string, Sample>}} Usage */

/** The charts begin at the first sample of the last hour, but cover at least this time. */
const shortestSeconds = 300;

/** CPU as `docker stats` shows it: 100% is one core. @param {number | undefined} cores @returns {string} */
export const cpuText = (cores) => (cores == null ? "–" : percent(cores));
/** @param {number | undefined} value @returns {string} */
export const memoryText = (value) => (value == null ? "–" : bytes(value));

/**
 * Keeps the returned object current while the view is mounted. It is empty when the values are unknown.
 * @param {ViewContext} view
 * @param {Record<string, string | undefined>} query Names the service or node whose tasks are wanted too.
 * @param {() => void} onChange
 * @returns {Usage}
 */
export function followUsage(view, query, onChange) {
  const usage = { Nodes: {}, Services: {}, Tasks: {} };
  view.poll(5000, async () => {
    const answer = await get("/swarmd/usage", { query, signal: view.signal }).catch(() => undefined);
    Object.assign(usage, { Nodes: answer?.Nodes ?? {}, Services: answer?.Services ?? {}, Tasks: answer?.Tasks ?? {} });
    onChange();
  });
  return usage;
}

/**
 * The table columns for CPU and memory.
 * @template {{ID: string}} Row
 * @param {Record<string, Sample>} samples
 * @returns {{label: string, class: string, cell: (row: Row) => string}[]}
 */
export function usageColumns(samples) {
  return [
    { label: "CPU", class: "number", cell: ({ ID }) => (samples[ID] ? cpuText(samples[ID].CPU) : "") },
    { label: "Memory", class: "number", cell: ({ ID }) => (samples[ID] ? memoryText(samples[ID].Memory) : "") },
  ];
}

/** @param {import("./store.js").ClusterNode} node @param {Usage} usage @returns {HTMLElement} */
export function nodeMeters(node, usage) {
  const { CPU, Memory } = (node.State === "ready" && usage.Nodes[node.ID]) || {};
  const cores = node.NanoCPUs / 1e9;
  const cpu = CPU == null || !cores ? undefined : Math.min(1, CPU / cores);
  const memory = Memory == null || !node.MemoryBytes ? undefined : Memory / node.MemoryBytes;
  const text = (/** @type {number | undefined} */ share, /** @type {string} */ whole) =>
    (share === undefined ? whole : `${Math.round(share * 100)}% of ${whole}`);
  return h("div.meters",
    meter("CPU", cpu, text(cpu, count(cores, "core"))), meter("Memory", memory, text(memory, bytes(node.MemoryBytes))));
}

/**
 * Three charts that stay current while the view is mounted. Place the element with `keep`.
 * @param {ViewContext} view
 * @param {Record<string, string | undefined>} query Names a service, a stack or a node, or nothing.
 * @returns {HTMLElement}
 */
export function usageCharts(view, query) {
  const charts = {
    CPU: new Chart({ title: "CPU", unit: "100% is one core", format: percent, least: 0.02 }),
    Memory: new Chart({ title: "Memory", format: bytes, least: 2 ** 20, binary: true }),
    Connections: new Chart({ title: "Open connections", format: number, least: 4 }),
  };
  view.poll(10000, async () => {
    let history;
    try {
      history = await get("/swarmd/usage/history", { query, signal: view.signal });
    } catch (error) {
      for (const chart of Object.values(charts)) chart.showFailure(error.message);
      return;
    }
    const { Start, Step, Memory } = history;
    const first = Memory.findIndex((/** @type {number | null} */ value) => value != null);
    const skipped = Math.max(0, Math.min(first, Memory.length - Math.ceil(shortestSeconds / Step)));
    for (const [name, chart] of Object.entries(charts)) {
      chart.show({ start: Start + skipped * Step, step: Step, values: history[name].slice(skipped) });
    }
  });
  return h("section.charts", { "aria-label": "Usage in the last hour" },
    Object.values(charts).map((chart) => chart.element));
}
