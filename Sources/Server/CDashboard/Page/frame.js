// What surrounds every view: the menu, the account, and the state of the connection.
import { button, notice } from "./components.js";
import { closeDialogs, confirmAction, inform, toast } from "./dialogs.js";
import { h, keep } from "./dom.js";
import { capitalize, clock, dateTime, duration, now } from "./format.js";
import { findings, worstTone } from "./health.js";
import { icon } from "./icons.js";
import { startRouter, ViewContext } from "./router.js";
import { routes } from "./routes.js";
import { can, keptSignIn, session } from "./session.js";
import { signOut } from "./single-sign-on.js";
import { store } from "./store.js";
import { themeSwitch } from "./theme.js";

const connectionStates = { loading: ["idle", "Connecting"], live: ["ok", "Live"], lost: ["bad", "Offline"] };
/** A phone's menu has room for these. The other pages are under "More". */
const primaryPages = new Set(["overview", "stacks", "services", "nodes"]);

/** Keeps the sign-in, or reports why the browser does not. */
export function keepSignIn() {
  try {
    session.keep();
  } catch {
    toast("warn", "This browser forbids local storage, so the sign-in holds only in this tab.");
  }
}

/** The boxes show what is stored, which other tabs change too. */
function showKept() {
  for (const box of document.querySelectorAll(".sign-in-state input")) box.checked = session.isKept();
}

function toggleKept() {
  const keep = async () => {
    keepSignIn();
    showKept();
  };
  if (session.isKept()) session.stopKeeping();
  else if (!keptSignIn()) keep();
  else {
    confirmAction({
      title: "Replace the kept sign-in?", label: "Replace", run: keep,
      body: h("p", "This browser keeps another sign-in. The tabs that use it will be signed out."),
    });
  }
  showKept();
}

/** @returns {HTMLElement} */
function signInState() {
  const end = session.expiresAt;
  const canExtend = end && can("administer") && !session.isFromProvider();
  return h("div.sign-in-state",
    h("label.choice", h("input", { type: "checkbox", checked: session.isKept(), onchange: toggleKept }),
      "Stay signed in"),
    h("p.muted", end ? h("time", { title: dateTime(end) }, `Ends in ${duration(Math.max(0, Date.parse(end) - now()))}`)
      : "The token does not expire",
    canExtend && [" · ", h("a", { href: "#/access", title: "Create a token that lasts longer" }, "Extend")]));
}

/** @returns {HTMLElement} */
function account() {
  const { Name = "", Role = "", Stacks } = session.caller ?? {};
  const rights = Stacks ? `${Role} of ${Stacks.join(", ")}` : Role;
  return h("div.account", themeSwitch(),
    h("div.caller",
      h("div.caller-text",
        h("strong.truncate", { title: Name }, Name.replace(/^token /, "")),
        h("span.muted.truncate", { title: rights }, capitalize(rights))),
      button("Sign out", { kind: "quiet", small: true, "data-action": "sign-out", onclick: signOut })),
    signInState());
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
  addEventListener("storage", showKept, { signal });
  startRouter(main, signal, (name) => {
    section = name;
    refresh();
  });
}
