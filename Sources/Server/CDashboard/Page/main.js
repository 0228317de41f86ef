// Starts the page, and switches between signing in and the dashboard.
import { get, sleep } from "./api.js";
import { button, emptyState, loading } from "./components.js";
import { closeDialogs } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { discardDrafts } from "./draft-storage.js";
import { capitalize } from "./format.js";
import { keepSignIn, mountFrame } from "./frame.js";
import { session } from "./session.js";
import { signInPage, tokenIn } from "./sign-in.js";
import { finishSignIn, hasReturned, leaveFor, providerNames } from "./single-sign-on.js";
import { store } from "./store.js";
import { restoreTheme } from "./theme.js";

const retryMilliseconds = 3000;
const root = /** @type {HTMLElement} */ (document.getElementById("app"));
let screen = new AbortController();
let wasSignedIn = Boolean(session.token);

/** Ends whatever is shown, with its requests. @returns {AbortSignal} Aborts when the next screen ends. */
function nextScreen() {
  screen.abort();
  screen = new AbortController();
  closeDialogs();
  root.replaceChildren();
  document.getElementById("toasts")?.replaceChildren();
  delete document.body.dataset.view;
  delete document.body.dataset.connection;
  return screen.signal;
}

/** @param {string} reason Why the token was rejected; empty if none was. */
async function showSignIn(reason, title = wasSignedIn ? "Your session has ended" : "The token was not accepted") {
  const signal = nextScreen();
  wasSignedIn = false;
  const problem = reason ? { title, detail: capitalize(reason) } : undefined;
  /** @type {string[] | undefined} */
  let providers;
  const choose = (/** @type {string} */ name, /** @type {boolean} */ keeps) => leaveFor(name, keeps).catch(showFailure);
  const draw = () => patch(root, signInPage(problem, signIn, providers ?? [], choose));
  draw();
  // The page offers the kept sign-in, which other tabs change.
  addEventListener("storage", draw, { signal });
  document.title = "Sign in · swarmd";
  document.body.dataset.view = "sign-in";
  root.querySelector("input[name=token]")?.focus();
  // A manager without a quorum cannot list the providers.
  while (!signal.aborted) {
    providers = await providerNames(signal).catch(() => undefined);
    if (providers && !signal.aborted) return draw();
    await sleep(retryMilliseconds, signal);
  }
}

/** @param {Error} error */
function showFailure(error) {
  showSignIn(error.message.replace(/^sign-in refused: /, ""), "You could not be signed in");
}

/** @param {string} text A token or a sign-in link. @param {boolean} keeps */
function signIn(text, keeps) {
  const token = tokenIn(text);
  wasSignedIn = false;
  if (!token) return session.leave("This is not a token. Copy all of it, starting with swarmd_.");
  session.begin(token);
  showDashboard(keeps);
}

/**
 * Waits for a manager that can verify the token. A rejected token ends the session, and so this screen.
 * @param {boolean} keeps Whether to keep the sign-in once the token is accepted.
 */
async function showDashboard(keeps) {
  const signal = nextScreen();
  patch(root, h("main.sign-in", loading("Signing in…")));
  while (!session.caller) {
    try {
      const { ExpiresAt = "", ...caller } = await get("/swarmd/whoami", { signal });
      [session.caller, session.expiresAt] = [caller, ExpiresAt];
    } catch (error) {
      if (signal.aborted) return;
      const text = [capitalize(error.message.replace(/\.?$/, ".")), " Trying again…"];
      const action = button("Use another token", { onclick: () => session.leave("") });
      const state = emptyState({ icon: "warn", title: "The cluster is not available", text, action });
      patch(root, h("main.sign-in", h("div.card.error-state", { role: "alert" }, state)));
      await sleep(retryMilliseconds, signal);
    }
    if (signal.aborted) return;
  }
  wasSignedIn = true;
  if (keeps) keepSignIn();
  store.follow(signal);
  mountFrame(root, signal);
}

/** Signs in with the token in the address, and removes it from there. @returns {boolean} Whether there was one. */
function signInFromLink() {
  const link = location.hash;
  if (!link.startsWith("#token=")) return false;
  history.replaceState(null, "", "#/");
  signIn(link, false);
  return true;
}

restoreTheme();
session.onEnd = showSignIn;
session.onSwitch = showDashboard;
session.onSignOut = discardDrafts;
addEventListener("hashchange", signInFromLink);
if (hasReturned()) {
  patch(root, h("main.sign-in", loading("Signing in…")));
  finishSignIn().then(showDashboard, showFailure);
} else if (!signInFromLink()) {
  if (session.token) showDashboard(false);
  else showSignIn("");
}
