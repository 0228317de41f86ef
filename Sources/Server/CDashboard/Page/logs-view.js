// The logs of a whole service, or of one of its tasks.
import { request } from "./api.js";
import {
  button, card, emptyState, errorState, loading, notice, pageHeader, searchField, select,
} from "./components.js";
import { h, keep } from "./dom.js";
import { Follower } from "./follower.js";
import { compareNames, count, shortID } from "./format.js";
import { LINES_MAX, LogBuffer } from "./log-buffer.js";
import { LogDecoder } from "./log-decoder.js";
import { LogList } from "./log-list.js";
import { searchPattern } from "./log-text.js";
import { byTaskName, isCurrent, links, nodeName, taskName, taskState } from "./model.js";
import { paced } from "./pacing.js";
import { store } from "./store.js";

/** @typedef {import("./store.js").Service} Service */
/** @typedef {import("./store.js").Task} Task */

/** Lines that arrive within this time are drawn together. */
const DRAW_MILLISECONDS = 100;
/** How many earlier lines are requested of each task. The number shrinks as the tasks share the buffer. */
const TAIL = { least: 5, most: 1000 };
/** The nodes are asked once typing has paused for this long. */
const SEARCH_MILLISECONDS = 300;
/** How the manager's lines about missing logs begin. */
const WARNING = "warning: incomplete log stream: ";
const WARNINGS_MAX = 3;

/** @returns {Service[]} */
const sortedServices = () => [...store.services.values()].sort((a, b) => compareNames(a.Name, b.Name));

/** @param {Task} task @returns {[string, string]} */
function taskOption(task) {
  const ending = isCurrent(task) ? "" : ` (${taskState(task).label.toLowerCase()}, ${task.ID.slice(0, 6)})`;
  return [task.ID, `${taskName(task)} on ${nodeName(task.NodeID)}${ending}`];
}

/** @param {string} wanted The service that the address names, if any. @returns {import("./dom.js").Child} */
function picker(wanted) {
  const services = sortedServices();
  const choices = services.map((service) => h("a.choice-tile", { key: service.ID, href: links.logs(service.ID) },
    h("span.name.truncate", service.Name), h("span.muted", `${service.Running} running`)));
  const text = services.length ? "Its tasks' lines appear as they are written, from every node."
    : "Logs appear here once a service exists.";
  const title = wanted ? "There is no such service" : services.length ? "Choose a service" : "No services yet";
  return [
    pageHeader({ title: "Logs" }),
    card({}, emptyState({ icon: "logs", title, text }), h("div.choice-tiles", choices)),
  ];
}

class LogsPage {
  #buffer = new LogBuffer();
  #list = new LogList(() => this.#update());
  /** @type {import("./log-buffer.js").LogLine[]} The buffer's lines that pass the filters. */
  #selected = [];
  #wraps = true;
  /** The text that the nodes search for. */
  #searched = "";
  #searchTimer = 0;
  /** @type {string[]} The latest warnings, which no filter hides. */
  #warnings = [];
  #updateSoon = paced(() => this.#update(), DRAW_MILLISECONDS);
  #view;
  #service;
  #follower;
  #refresh;

  /** @param {import("./router.js").ViewContext} view @param {Service} service */
  constructor(view, service) {
    [this.#view, this.#service] = [view, service];
    view.setTitle(`Logs of ${service.Name}`);
    this.#follower = this.#follow();
    this.#refresh = view.live(() => this.#render());
  }

  /** @param {string} name @returns {string} */
  #filter(name) {
    return this.#view.query.get(name) ?? "";
  }

  /** @returns {Task[]} The tasks that can have logs, the current ones first. */
  #tasks() {
    const tasks = store.tasksOfService(this.#service.ID).filter((task) => task.ContainerID);
    return tasks.sort((a, b) => +isCurrent(b) - +isCurrent(a) || byTaskName(a, b));
  }

  /** @returns {Follower} */
  #follow() {
    const [service, task] = [this.#service.ID, this.#filter("task")];
    const path = task ? `/swarmd/tasks/${encodeURIComponent(task)}/logs` : `/swarmd/services/${service}/logs`;
    const share = Math.floor(LINES_MAX / (task ? 1 : this.#tasks().length));
    const tail = Math.max(TAIL.least, Math.min(share, TAIL.most));
    this.#searched = this.#filter("q");
    const search = this.#searched ? { grep: this.#searched, "ignore-case": 1 } : {};
    const query = { stdout: 1, stderr: 1, follow: 1, timestamps: 1, details: 1, tail, ...search };
    return new Follower({
      signal: this.#view.signal,
      open: (signal) => request("GET", path, { query, signal }),
      read: (response, signal) => this.#read(response, signal),
      onChange: () => this.#updateSoon(),
      isComplete: () => (task ? !store.tasks.has(task) || !isCurrent(store.tasks.get(task))
        : !store.services.has(service)),
    });
  }

  /** @param {Response} response @param {AbortSignal} signal */
  async #read(response, signal) {
    const decoder = new LogDecoder(!response.headers.get("Content-Type")?.endsWith("raw-stream"));
    const reader = /** @type {ReadableStream} */ (response.body).getReader();
    // After a reconnect the tail is read again. Replacing the buffer leaves neither a gap nor duplicates.
    const buffer = new LogBuffer();
    this.#warnings = [];
    for (let chunk = await reader.read(); !chunk.done && !signal.aborted; chunk = await reader.read()) {
      const records = decoder.write(chunk.value);
      const warnings = records.filter((record) => record.isError && record.raw.startsWith(WARNING));
      this.#warnings.push(...warnings.map(({ raw }) => raw.slice(WARNING.length)));
      this.#warnings = this.#warnings.slice(-WARNINGS_MAX);
      buffer.add(records.filter((record) => record.task));
      this.#buffer = buffer;
      this.#updateSoon();
    }
  }

  #update() {
    const pattern = searchPattern(this.#filter("q"));
    this.#selected = this.#buffer.select({
      // Until the nodes are asked, the loaded lines give a first result.
      pattern: this.#filter("q") === this.#searched ? null : pattern,
      node: this.#filter("node"), errorsOnly: !!this.#filter("stderr"),
    });
    this.#list.show(this.#selected, pattern);
    this.#refresh();
  }

  /** @param {Record<string, string | null>} values */
  #setFilter(values) {
    this.#view.setQuery(values);
    if ("task" in values) return this.#reload();
    if ("q" in values) {
      clearTimeout(this.#searchTimer);
      this.#searchTimer = setTimeout(() => this.#reload(), SEARCH_MILLISECONDS);
    }
    this.#list.reset();
    this.#update();
  }

  #reload() {
    clearTimeout(this.#searchTimer);
    if (this.#view.signal.aborted) return;
    this.#follower.stop();
    this.#buffer = new LogBuffer();
    this.#follower = this.#follow();
    this.#list.reset();
    this.#update();
  }

  #toggleWrap() {
    this.#wraps = !this.#wraps;
    this.#refresh();
    if (!this.#list.isPaused) this.#list.scrollToEnd();
  }

  #download() {
    const text = this.#selected.map((line) => {
      const task = store.tasks.get(line.task);
      const name = task ? taskName(task) : line.taskName ?? shortID(line.task);
      return `${line.time} ${name} ${nodeName(line.node)} ${line.text}\n`;
    });
    const href = URL.createObjectURL(new Blob(text, { type: "text/plain" }));
    h("a", { href, download: `${this.#service.Name}.log` }).click();
    URL.revokeObjectURL(href);
  }

  /** @returns {HTMLElement} */
  #toolbar() {
    const [tasks, task, node] = [this.#tasks(), this.#filter("task"), this.#filter("node")];
    const taskOptions = tasks.map(taskOption);
    if (task && !tasks.some((each) => each.ID === task)) taskOptions.push([task, `Task ${shortID(task)}`]);
    const nodes = [...new Set([...tasks.map((each) => each.NodeID ?? ""), node])].filter(Boolean);
    const nodeOptions = nodes.map((id) => [id, nodeName(id)]).sort((a, b) => compareNames(a[1], b[1]));
    const errorsOnly = !!this.#filter("stderr");
    return h("div.toolbar.log-toolbar",
      searchField("Search the logs", this.#filter("q"), (q) => this.#setFilter({ q })),
      select("Task", [["", "All tasks"], ...taskOptions], task, (id) => this.#setFilter({ task: id, node: null })),
      !task && select("Node", [["", "All nodes"], ...nodeOptions], node, (id) => this.#setFilter({ node: id })),
      button("stderr only", {
        "aria-pressed": errorsOnly, onclick: () => this.#setFilter({ stderr: errorsOnly ? null : "1" }),
      }));
  }

  /** @returns {import("./dom.js").Child} What stands in the place of the lines, if there are none to show. */
  #placeholder() {
    const { state, error } = this.#follower;
    if (this.#selected.length > 0 || this.#list.isPaused) return null;
    const loaded = this.#buffer.lines.length;
    if (loaded > 0 || (this.#searched && !error && state !== "connecting")) {
      const onclick = () => this.#setFilter({ q: null, node: null, stderr: null });
      const text = loaded ? `The filters apply to the ${count(loaded, "line")} that this page has loaded.`
        : "The nodes search all stored lines, also those of removed tasks. Matches appear here as they are found.";
      const action = button("Clear filters", { onclick });
      return emptyState({ icon: "search", title: "No line matches", text, action });
    }
    if (error) return errorState("Cannot read the logs", error);
    if (state === "connecting") return loading();
    const text = state === "ended" ? "Nothing was written." : "New lines appear here as they are written.";
    return emptyState({ icon: "logs", title: "No output", text });
  }

  /** @returns {HTMLElement} */
  #footer() {
    const [shown, total] = [this.#selected.length, this.#buffer.lines.length];
    const summary = (shown === total ? "" : `${shown.toLocaleString("en-US")} of `) + count(total, "line");
    const note = !store.services.has(this.#service.ID) ? "the service was removed"
      : this.#buffer.isFull && "older lines were discarded";
    const small = { kind: "quiet", small: true };
    return h("footer.panel-footer", h("span.grow.truncate", summary, note && ` · ${note}`),
      button("Wrap", { ...small, "aria-pressed": this.#wraps, onclick: () => this.#toggleWrap() }),
      button("Download", { ...small, icon: "download", disabled: shown === 0, onclick: () => this.#download() }));
  }

  /** @returns {import("./dom.js").Child} */
  #render() {
    const { ID, Name } = this.#service;
    const services = sortedServices().map((service) => [service.ID, service.Name]);
    if (!store.services.has(ID)) services.push([ID, Name]);
    const placeholder = this.#placeholder();
    const unseen = this.#list.countNew(this.#selected);
    const resume = () => {
      this.#list.resume();
      this.#list.element.focus();
      this.#update();
    };
    const tasks = this.#tasks();
    const widthOf = (/** @type {string[]} */ names) => `${Math.max(4, ...names.map((name) => name.length))}ch`;
    const style = {
      "--task-width": widthOf(tasks.map(taskName)), "--node-width": widthOf(tasks.map((task) => nodeName(task.NodeID))),
    };
    return [
      pageHeader({
        title: "Logs", crumbs: [["Services", "#/services"], [Name, links.service(ID)]], status: this.#follower.badge(),
        actions: select("Service", services, ID, (id) => (location.hash = links.logs(id))),
      }),
      this.#toolbar(),
      this.#warnings.length > 0
        && notice("warn", h("strong", "Incomplete logs"), this.#warnings.map((text) => h("div", text))),
      h("section.card.panel.grow", { class: this.#wraps && "wraps", "data-card": "logs", style },
        keep(this.#list.element),
        placeholder && h("div.panel-placeholder", placeholder),
        this.#list.isPaused && button(unseen ? `Paused · ${count(unseen, "new line")}` : "Paused · go to the end", {
          class: "primary log-resume", icon: "play", "data-action": "resume", onclick: resume,
        }),
        this.#footer()),
    ];
  }
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const wanted = view.query.get("service") ?? store.tasks.get(view.query.get("task") ?? "")?.ServiceID ?? "";
  const service = store.findService(wanted);
  if (!service) return void view.live(() => picker(wanted));
  root.classList.add("fill");
  new LogsPage(view, service);
}
