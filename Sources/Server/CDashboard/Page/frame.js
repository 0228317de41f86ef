// What surrounds every view: the menu, the account, and the state of the connection.
import { button, notice } from "./components.js";
import { closeDialogs, inform } from "./dialogs.js";
import { h, keep } from "./dom.js";
import { capitalize, clock } from "./format.js";
import { findings, worstTone } from "./health.js";
import { icon } from "./icons.js";
import { startRouter, ViewContext } from "./router.js";
import { routes } from "./routes.js";
import { can, session } from "./session.js";
import { signOut } from "./single-sign-on.js";
import { store } from "./store.js";
import { themeSwitch } from "./theme.js";

const connectionStates = { loading: ["idle", "Connecting"], live: ["ok", "Live"], lost: ["bad", "Offline"] };
/** A phone's menu has room for these. The other pages are under "More". */
const primaryPages = new Set(["overview", "stacks", "services", "nodes"]);

/** @returns {HTMLElement} */
function account() {
  const { Name = "", Role = "", Stacks } = session.caller ?? {};
  const rights = Stacks ? `${Role} of ${Stacks.join(", ")}` : Role;
  return h("div.account", themeSwitch(),
    h("div.caller",
      h("div.caller-text",
        h("strong.truncate", { title: Name }, Name.replace(/^token /, "")),
        h("span.muted.truncate", { title: rights }, capitalize(rights))),
      button("Sign out", { kind: "quiet", small: true, "data-action": "sign-out", onclick: signOut })));
}

/** @param {string} section The current one. @returns {HTMLElement} */
function menu(section) {
  const open = store.connection === "live" ? findings() : [];
  const tone = worstTone(open);
  const pages = routes.filter((route) => !route.section && can(route.right ?? "view"));
  const others = pages.filter(({ name }) => !primaryPages.has(name));
  const link = (/** @type {import("./routes.js").Route} */ { path, name, title }) => h(
    primaryPages.has(name) ? "a" : "a.secondary",
    { href: `#${path}`, "aria-current": name === section ? "page" : null }, icon(name), title,
    name === "overview" && open.length > 0 && h("span.menu-count", { class: tone === "ok" ? "info" : tone },
      open.length, h("span.visually-hidden", " need attention")));
  const more = {
    type: "button", "aria-haspopup": "dialog", "aria-current": others.some(({ name }) => name === section) || null,
    onclick: () => inform("More pages", h("nav.more-pages", { onclick: closeDialogs }, others.map(link))),
  };
  return h("nav.menu", { "aria-label": "Main" }, pages.map((page) => [page.startsGroup && h("hr"), link(page)]),
    h("button.menu-more", more, icon("more"), "More"));
}

/** @returns {import("./dom.js").Child} */
function banner() {
  if (store.connection !== "lost" || !store.updatedAt) return null;
  return notice("bad", h("strong", "Disconnected. "), capitalize(store.problem.replace(/\.?$/, ". ")),
    `This is the cluster as of ${clock(store.updatedAt)}. Reconnecting…`);
}

/** Moves the focus to the page's search field when "/" is pressed. @param {KeyboardEvent} event */
function focusSearch(event) {
  if (event.key !== "/" || event.ctrlKey || event.metaKey || event.defaultPrevented) return;
  if (event.target instanceof Element && event.target.closest("input, textarea, select, dialog")) return;
  const field = document.querySelector("main input[type=search]");
  if (!(field instanceof HTMLElement)) return;
  event.preventDefault();
  field.focus();
}

/** Shows the dashboard in `root` until `signal` aborts. @param {HTMLElement} root @param {AbortSignal} signal */
export function mountFrame(root, signal) {
  const main = h("main", { tabindex: -1 });
  let section = "";
  const refresh = new ViewContext(root, signal).live(() => {
    const [tone, label] = connectionStates[store.connection];
    document.body.dataset.connection = store.connection;
    return h("div.frame",
      h("button.skip.button", { type: "button", onclick: () => main.focus() }, "Skip to the content"),
      h("aside.sidebar",
        h("div.sidebar-top",
          h("a.brand", { href: "#/" }, h("img", { src: "icon.svg", alt: "", width: 26, height: 26 }), "swarmd"),
          h("span.connection", { class: tone, role: "status" }, label),
          button(null, {
            icon: "user", class: "account-button quiet", "aria-label": "Account and theme",
            onclick: () => inform("Account and theme", account()),
          })),
        menu(section), account()),
      h("div.content", h("div.banner", banner()), keep(main)));
  });
  addEventListener("keydown", focusSearch, { signal });
  startRouter(main, signal, (name) => {
    section = name;
    refresh();
  });
}
