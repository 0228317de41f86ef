// A line chart of one series over time. The pointer or the arrow keys pick a sample.
import { h, patch } from "./dom.js";
import { clock, minute } from "./format.js";

/** @typedef {{start: number, step: number, values: (number | null)[]}} Series Times are in seconds since 1970. */
/**
 * @typedef {object} ChartOptions
 * @property {string} title
 * @property {string} [unit] Explains the values.
 * @property {(value: number) => string} format
 * @property {number} least The axis reaches at least this value, so that noise looks flat.
 * @property {boolean} [binary] The axis is divided in powers of two.
 */

/** The plot is drawn in a square of this size, and stretched to its place. */
const size = 100;
const tickSeconds = [60, 120, 300, 600, 900];

/** The smallest round value that is at least `value`, and whose half is round. @param {number} value */
function roundUp(value, binary = false) {
  if (binary) return 2 ** Math.ceil(Math.log2(value));
  const magnitude = 10 ** Math.floor(Math.log10(value));
  return magnitude * ([1, 2, 4, 6, 8].find((factor) => factor * magnitude >= value) ?? 10);
}

/** The runs of samples between gaps, as points. @param {(number | null)[]} values @param {number} top */
function runsOf(values, top) {
  /** @type {string[][][]} */
  const runs = [];
  values.forEach((value, index) => {
    if (value == null) return;
    if (values[index - 1] == null) runs.push([]);
    runs.at(-1)?.push([(index / (values.length - 1)) * size, size - (value / top) * size].map((n) => n.toFixed(2)));
  });
  return runs;
}

export class Chart {
  element = h("figure.chart.card");
  #options;
  /** @type {Series | undefined} */
  #series;
  /** Why the last attempt to load samples failed. */
  #failure = "";
  /** @type {number | undefined} The index of the picked sample. */
  #picked;

  /** @param {ChartOptions} options */
  constructor(options) {
    this.#options = options;
    this.element.dataset.chart = options.title;
    this.#render();
  }

  /** @param {Series} series */
  show(series) {
    this.#series = series;
    this.#failure = "";
    this.#render();
  }

  /** Keeps the last samples, and marks them as old. @param {string} reason */
  showFailure(reason) {
    this.#failure = reason;
    this.#render();
  }

  /** @param {number | undefined} index */
  #pick(index) {
    const last = (this.#series?.values.length ?? 1) - 1;
    this.#picked = index === undefined ? undefined : Math.max(0, Math.min(last, Math.round(index)));
    this.#render();
  }

  #render() {
    const { title, unit, format } = this.#options;
    const values = this.#series?.values ?? [];
    const samples = /** @type {number[]} */ (values.filter((value) => value != null));
    // The newest sample may still be on its way.
    const latest = values.slice(-3).findLast((value) => value != null);
    const peak = Math.max(...samples);
    const failure = this.#failure;
    const placeholder = failure ? "Cannot load the samples" : this.#series ? "No samples" : "Loading…";
    patch(this.element,
      h("figcaption", h("span.chart-title", title, unit && h("span", unit)),
        h("strong", latest == null ? "–" : format(latest)),
        samples.length > 0
          && h("span.chart-peak", { title: failure }, failure ? "Out of date" : `Peak ${format(peak)}`)),
      this.#series && samples.length ? this.#plot(this.#series, peak)
        : h("p.chart-empty", { title: failure }, placeholder));
  }

  /** @param {Series} series @param {number} peak @returns {HTMLElement} */
  #plot({ start, step, values }, peak) {
    const { title, format, least, binary } = this.#options;
    const top = roundUp(Math.max(peak, least), binary);
    const last = values.length - 1;
    const runs = runsOf(values, top);
    const line = runs.map((run) => `M${run.join("L")}h0`).join("");
    const area = runs.map((run) => `M${run[0][0]},${size}L${run.join("L")}V${size}z`).join("");
    const interval = tickSeconds.find((seconds) => (last * step) / seconds <= 5) ?? 900;
    const ticks = [];
    for (let time = Math.ceil(start / interval) * interval; time <= start + last * step; time += interval) {
      const place = (time - start) / (last * step);
      if (place < 0.04 || place > 0.96) continue;
      ticks.push(h("span", { key: time, style: { left: `${place * 100}%` } }, minute(time * 1000)));
    }
    const index = Math.min(this.#picked ?? last, last);
    const value = values[index];
    const [time, text] = [clock((start + index * step) * 1000), value == null ? "No sample" : format(value)];
    const onpointermove = (/** @type {any} */ event) => {
      const box = event.currentTarget.getBoundingClientRect();
      this.#pick(((event.clientX - box.left) / box.width) * last);
    };
    const onkeydown = (/** @type {KeyboardEvent} */ event) => {
      const move = { ArrowLeft: -1, ArrowRight: 1, PageDown: -30, PageUp: 30, Home: -last, End: last }[event.key];
      if (!move || event.altKey || event.metaKey) return;
      event.preventDefault();
      this.#pick(index + move);
    };
    const leave = () => this.#pick(undefined);
    return h("div.chart-body",
      h("div.chart-y", { "aria-hidden": true }, [format(top), format(top / 2), "0"].map((label) => h("span", label))),
      h("div.chart-plot", {
        tabindex: 0, role: "slider", "aria-label": `${title} over time`, "aria-valuemin": 0, "aria-valuemax": last,
        "aria-valuenow": index, "aria-valuetext": `${text} at ${time}`,
        onpointermove, onpointerdown: onpointermove, onpointerleave: leave, onblur: leave, onkeydown,
      },
      h("svg", { viewBox: `0 0 ${size} ${size}`, preserveAspectRatio: "none" },
        h("path.chart-grid", { d: [0, size / 2, size].map((y) => `M0,${y}H${size}`).join("") }),
        h("path.chart-area", { d: area }), h("path.chart-line", { d: line })),
      this.#picked !== undefined && h("div.chart-cursor", { style: { left: `${(index / last) * 100}%` } },
        value != null && h("span.chart-dot", { style: { bottom: `${(value / top) * 100}%` } }),
        h("span.chart-tip", { class: index > last / 2 && "before" }, h("strong", text), time))),
      h("div.chart-x", { "aria-hidden": true }, ticks));
  }
}
