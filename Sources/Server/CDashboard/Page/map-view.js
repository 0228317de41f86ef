// Which service talks to which: a diagram, and the same as a table.
import { get } from "./api.js";
import * as ui from "./components.js";
import { h, patch } from "./dom.js";
import { compareNames, count } from "./format.js";
import { MARGIN, diagram } from "./map-diagram.js";
import { activityOf, linksOf } from "./map-graph.js";
import { layOut } from "./map-layout.js";
import { links as addresses, nodeName, serviceState, stackOf } from "./model.js";
import { Pager } from "./paging.js";
import { store } from "./store.js";

/** @typedef {import("./map-graph.js").MapLink} MapLink */

const POLL_MILLISECONDS = 5000;
/** More links than these make no readable picture. */
const DRAWN_LINKS_MAX = 400;
/** With more linked services than these, the diagram starts with one box for each stack. */
const UNGROUPED_MAX = 30;
const LAYOUT_WIDTH = 1100;
/** The diagram shrinks to fit, but its text stays readable unless the user zooms out. */
const SCALE = { least: 0.25, leastFitted: 0.7, most: 1.5, step: 1.25 };

/** @param {import("./map-graph.js").End} end @returns {HTMLElement} */
function endCell({ name, service }) {
  return service ? h("a.name", { href: addresses.service(service.ID) }, name) : h("span", name);
}

/** @param {MapLink} link @returns {HTMLElement} */
function stateCell(link) {
  const activity = activityOf(link);
  if (activity === "refused") return ui.status("bad", `Refused by policy on ${link.refusedPorts.join(", ")}`);
  return activity === "active" ? ui.status("ok", "Active") : ui.status("idle", ["Seen ", ui.timeAgo(link.lastSeen)]);
}

/** @type {{label: string, class?: string, cell: (link: MapLink) => import("./dom.js").Child}[]} */
const COLUMNS = [
  { label: "From", cell: (link) => endCell(link.ends[0]) },
  { label: "To", class: "map-target", cell: (link) => endCell(link.ends[1]) },
  { label: "Ports", class: "wide map-ports", cell: (link) => h("span.mono.muted", link.ports.join(", ")) },
  { label: "State", cell: stateCell },
  { label: "Open", class: "number", cell: (link) => link.open.toLocaleString("en-US") },
  { label: "Last 2 min", class: "number", cell: (link) => link.recent.toLocaleString("en-US") },
];

class MapPage {
  /** @type {{Edges?: any[], Refused?: any[], SilentNodes?: string[]} | undefined} */
  #connections;
  /** @type {Error | undefined} */
  #error;
  /** The last layout, and the links for which it was made. */
  #laidOut = { signature: "", layout: layOut([], 0) };
  /** @type {number | undefined} Undefined while the diagram is fitted to the page. */
  #zoom;
  #pointed = "";
  #pager = new Pager(100, () => this.#refresh());
  /** Redraws the diagram alone. */
  #redraw = () => {};
  #view;
  #refresh;

  /** @param {import("./router.js").ViewContext} view */
  constructor(view) {
    this.#view = view;
    this.#refresh = view.live(() => this.#render());
    addEventListener("resize", this.#refresh.soon, { signal: view.signal });
    view.poll(POLL_MILLISECONDS, async () => {
      try {
        this.#connections = await get("/swarmd/connections", { signal: view.signal });
        this.#error = undefined;
      } catch (error) {
        this.#error = error;
      }
      this.#refresh();
    });
  }

  /** @param {Record<string, string | null>} values */
  #setFilter(values) {
    this.#view.setQuery(values);
    [this.#zoom, this.#pointed] = [undefined, ""];
    this.#refresh();
  }

  /** @param {MapLink[]} links @param {string} selected @param {HTMLElement | false} choice @returns {HTMLElement} */
  #diagramCard(links, selected, choice) {
    const heading = { name: "map", flush: true, title: choice && "Diagram", actions: choice };
    if (links.length > DRAWN_LINKS_MAX) {
      const title = `${count(links.length, "link")} are too many to draw`;
      return ui.card(heading, ui.emptyState({ icon: "map", title, text: "Choose a stack or a service." }));
    }
    const signature = links.map((link) => `${link.from} ${link.to}`).sort().join("\n");
    if (signature !== this.#laidOut.signature) this.#laidOut = { signature, layout: layOut(links, LAYOUT_WIDTH) };
    const { layout } = this.#laidOut;
    const room = (this.#view.root.firstElementChild?.clientWidth ?? LAYOUT_WIDTH) - MARGIN;
    const fitted = Math.min(1, room / (layout.width + 2 * MARGIN), (innerHeight * 0.75) / layout.height);
    const scale = this.#zoom ?? Math.max(SCALE.leastFitted, fitted);
    const draw = () => diagram(links, layout, scale, {
      selected, pointed: this.#pointed,
      onSelect: ({ key, stack }) => this.#setFilter(stack ? { stack } : { service: key === selected ? null : key }),
      onPoint: (key) => {
        this.#pointed = key;
        requestAnimationFrame(() => this.#redraw());
      },
    });
    this.#redraw = () => {
      const canvas = this.#view.root.querySelector(".map-canvas");
      if (canvas) patch(canvas, draw());
    };
    /** @param {string} text @param {string} label @param {number | undefined} zoom */
    const zoomButton = (text, label, zoom) => ui.button(text, {
      kind: "quiet", small: true, "aria-label": label, onclick: () => {
        this.#zoom = zoom && Math.max(SCALE.least, Math.min(zoom, SCALE.most));
        this.#refresh();
      },
    });
    const legend = [["active", "Active"], ["quiet", "Earlier this hour"], ["refused", "Refused"]];
    return ui.card(heading,
      h("div.map-canvas", { tabindex: 0, role: "group", "aria-label": "Diagram of the connections" }, draw()),
      h("footer.panel-footer",
        h("span.map-legend.grow", legend.map(([name, text]) => h("span", h("span.map-sample", { class: name }), text))),
        zoomButton("−", "Zoom out", scale / SCALE.step), zoomButton("+", "Zoom in", scale * SCALE.step),
        zoomButton("Reset", "Reset the zoom", undefined)));
  }

  /** @param {MapLink[]} links @returns {HTMLElement} */
  #tableCard(links) {
    return ui.card({ name: "connections", title: "Connections", flush: true },
      ui.table(COLUMNS, this.#pager.shown(links), (link) => `${link.from} ${link.to}`),
      this.#pager.footer(links));
  }

  /** @param {import("./store.js").Service[]} services Those that pass the stack filter. @param {string} selected */
  #content(services, selected) {
    if (!this.#connections) {
      return ui.card({}, this.#error ? ui.errorState("Cannot load the map", this.#error) : ui.loading());
    }
    const names = new Set(selected ? [selected] : services.map((service) => service.Name));
    const links = linksOf(this.#connections, store.services)
      .filter((link) => names.has(link.from) || names.has(link.to))
      .sort((a, b) => compareNames(a.from, b.from) || compareNames(a.to, b.to));
    const linked = new Set(links.flatMap((link) => [link.from, link.to]));
    const alone = selected ? [] : services.filter((service) => !linked.has(service.Name));
    const stacks = new Set(services.filter((service) => linked.has(service.Name)).map(stackOf));
    const canGroup = !selected && linked.size > UNGROUPED_MAX && stacks.size > 1;
    const grouping = this.#view.query.get("show") ?? "";
    const drawn = canGroup && !grouping ? linksOf(this.#connections, store.services, true) : links;
    const choice = canGroup && ui.segmented("Boxes", [["", "Stacks"], ["services", "Services"]],
      grouping, (show) => this.#setFilter({ show }));
    const silent = (this.#connections.SilentNodes ?? []).map(nodeName).sort(compareNames);
    const text = "Links appear once tasks connect to each other, to outside hosts, or get clients on a published port.";
    return [
      this.#error && ui.notice("warn", `The map is not up to date. ${this.#error.message}`),
      silent.length > 0 && ui.notice("warn", `Connections may be missing: no response from ${silent.join(", ")}.`),
      drawn.length > 0 && this.#diagramCard(drawn, selected, choice),
      links.length > 0 ? this.#tableCard(links)
        : ui.card({ name: "empty" }, ui.emptyState({ icon: "map", title: "No connections seen", text })),
      alone.length > 0 && ui.card({ name: "alone", title: "Without connections", note: count(alone.length, "service") },
        h("div.choice-tiles", alone.map((service) =>
          h("a.choice-tile", { key: service.ID, href: addresses.service(service.ID) },
            ui.status(serviceState(service).tone, h("span.visually-hidden", serviceState(service).label)),
            h("span.name.truncate.grow", service.Name))))),
    ];
  }

  /** @returns {import("./dom.js").Child} */
  #render() {
    const [stack, selected] = ["stack", "service"].map((name) => this.#view.query.get(name) ?? "");
    const all = [...store.services.values()].sort((a, b) => compareNames(a.Name, b.Name));
    const services = all.filter((service) => !stack || stackOf(service) === stack);
    /** @param {string} everything @param {string[]} values */
    const options = (everything, values) =>
      [["", everything], ...[...new Set(values)].filter(Boolean).map((value) => [value, value.replace(/^[<>]/, "")])];
    const service = selected && store.findService(selected);
    return [
      ui.pageHeader({ title: "Map", subtitle: "Which service talks to which, as observed on the nodes" }),
      h("div.toolbar.filters",
        ui.select("Stack", options("All stacks", [...all.map(stackOf), stack]), stack,
          (value) => this.#setFilter({ stack: value, service: null })),
        ui.select("Service", options("All services", [...services.map((each) => each.Name), selected]), selected,
          (value) => this.#setFilter({ service: value })),
        service && ui.button("Open the service", { icon: "arrow", href: addresses.service(service.ID) }),
        selected && ui.button("Show all", { kind: "quiet", onclick: () => this.#setFilter({ service: null }) })),
      this.#content(services, selected),
    ];
  }
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  new MapPage(view);
}
