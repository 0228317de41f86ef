// A terminal in a task.
import { swarmctl } from "./command.js";
import { badge, button, card, emptyState, notice, pageHeader } from "./components.js";
import { toast } from "./dialogs.js";
import { h, keep, patch } from "./dom.js";
import { capitalize, errorCause, image } from "./format.js";
import { links, nodeName, taskName } from "./model.js";
import { store } from "./store.js";
import { makeTerminal } from "./terminal-library.js";
import { TerminalSession } from "./terminal-session.js";
import { TerminalWidget } from "./terminal-widget.js";

/** @typedef {import("./store.js").Task} Task */

const SHELL = ["sh", "-c", "if command -v bash >/dev/null; then exec bash; else exec sh; fi"];
/** The keys that a phone's keyboard lacks, with their labels and key codes. */
const TOUCH_KEYS = /** @type {const} */ ([
  ["Escape", "Esc", 27], ["Tab", "Tab", 9], ["ArrowLeft", "←", 37], ["ArrowDown", "↓", 40], ["ArrowUp", "↑", 38],
  ["ArrowRight", "→", 39],
]);
const BADGES = /** @type {const} */ ({
  connecting: ["busy", "Connecting"], open: ["ok", "Connected"], exited: ["idle", "Closed"], failed: ["bad", "Failed"],
});

class TerminalPage {
  /** @type {TerminalSession | undefined} */
  #session;
  #hasWarned = false;
  #task;
  #widget;
  #refresh;

  /** @param {import("./router.js").ViewContext} view @param {Task} task */
  constructor(view, task) {
    this.#task = task;
    this.#widget = new TerminalWidget({
      signal: view.signal, onInput: (text) => this.#send(text), onResize: (size) => {
        this.#session?.resize(size);
        this.#refresh.soon();
      },
    });
    this.#refresh = view.live(() => this.#render());
    view.signal.addEventListener("abort", () => this.#session?.close());
    this.#start("");
  }

  /** @param {string} command Words that are separated by spaces, or nothing for a shell. */
  #start(command) {
    this.#session = undefined;
    this.#refresh();
    this.#widget.start();
    this.#session = new TerminalSession({
      container: this.#task.ContainerID ?? "", command: command.match(/\S+/g) ?? SHELL, size: this.#widget.size,
      onOutput: (bytes) => this.#widget.write(bytes), onChange: () => this.#refresh(),
    });
    this.#refresh();
  }

  /** @param {string} text */
  #send(text) {
    const isSent = this.#session?.send(text) ?? true;
    if (!isSent && !this.#hasWarned) toast("warn", "The input was not sent: at most 1 MiB can wait for the task.");
    this.#hasWarned = !isSent;
    this.#refresh.soon();
  }

  /** @param {TerminalSession} session @returns {HTMLElement} */
  #ending({ state, message }) {
    const onsubmit = (/** @type {any} */ event) => {
      event.preventDefault();
      this.#start(event.target.elements.command.value);
    };
    const isRunning = store.tasks.get(this.#task.ID)?.State === "running";
    return notice(state === "failed" ? "bad" : "idle", h("div.terminal-ending",
      h("span.grow", { title: message }, capitalize(errorCause(message)),
        !isRunning && " The task is no longer running."),
      isRunning && h("form.toolbar", { onsubmit },
        h("input", { name: "command", placeholder: "bash or sh", "aria-label": "Command", autocapitalize: "off" }),
        button("Start again", { type: "submit", kind: "primary", icon: "terminal", "data-action": "start" }))));
  }

  /** @returns {HTMLElement} */
  #touchKeys() {
    const widget = this.#widget;
    /** @param {string} label @param {() => void} action @param {Record<string, any>} props */
    const key = (label, action, props) => button(label, {
      small: true, ...props,
      // The focus stays in the terminal, so that the on-screen keyboard stays open.
      onmousedown: (/** @type {Event} */ event) => event.preventDefault(),
      onclick: () => {
        action();
        widget.focus();
        this.#refresh();
      },
    });
    return h("div.terminal-keys",
      key("Ctrl", () => (widget.holdsControl = !widget.holdsControl), { "aria-pressed": widget.holdsControl }),
      TOUCH_KEYS.map(([name, label, code]) => key(label, () => widget.press(code), { "aria-label": name })));
  }

  /** @returns {import("./dom.js").Child} */
  #render() {
    const [task, session] = [this.#task, this.#session];
    const state = session?.state ?? "connecting";
    const hasEnded = state === "exited" || state === "failed";
    const { rows, columns } = this.#widget.size;
    return [
      pageHeader({
        title: "Terminal", crumbs: crumbsOf(task), status: badge(...BADGES[state]),
        subtitle: h("code", { title: "Equivalent command" }, swarmctl("service", "exec", "-it", task.Name, "sh")),
        actions: [
          button("Logs", { icon: "logs", href: links.logs(task.ServiceID, task.ID) }),
          !hasEnded && button("Close", { icon: "close", "data-action": "close", onclick: () => session?.close() }),
        ],
      }),
      session && hasEnded && this.#ending(session),
      h("section.card.panel.terminal-panel.grow", { "data-terminal": state },
        keep(this.#widget.element),
        this.#touchKeys(),
        h("footer.panel-footer",
          h("span.grow.truncate", `${taskName(task)} on ${nodeName(task.NodeID)} · ${image(task.Image)}`),
          h("span.terminal-hint", h("kbd", "Shift"), "+", h("kbd", "Tab"), " leaves the terminal"),
          h("span", { "data-size": `${rows} ${columns}` }, `${columns}×${rows}`))),
    ];
  }
}

/** @param {Task} task @returns {[string, string][]} */
function crumbsOf(task) {
  const service = store.services.get(task.ServiceID)?.Name ?? "Service";
  return [["Services", "#/services"], [service, links.service(task.ServiceID)], [taskName(task), links.task(task.ID)]];
}

/** @param {HTMLElement} root @param {import("./router.js").ViewContext} view */
export function mount(root, view) {
  const task = store.tasks.get(view.params.id);
  if (!makeTerminal) {
    const text = "Run apt install node-xterm on this manager, restart swarmd there, and reload the page.";
    return patch(root, pageHeader({ title: "Terminal", crumbs: task && crumbsOf(task) }),
      card({}, emptyState({ icon: "terminal", title: "The terminal needs the package node-xterm", text })));
  }
  if (task?.ContainerID && (task.State === "running" || task.State === "starting")) {
    view.setTitle(`Terminal in ${taskName(task)}`);
    root.classList.add("fill");
    return void new TerminalPage(view, task);
  }
  const title = task ? "This task is not running" : "There is no such task";
  const action = button(task ? "Go to the service" : "Go to the services",
    { href: task ? links.service(task.ServiceID) : "#/services" });
  patch(root, pageHeader({ title: "Terminal", crumbs: task && crumbsOf(task) }),
    card({}, emptyState({ icon: "terminal", title, text: "A terminal needs a running task.", action })));
}
