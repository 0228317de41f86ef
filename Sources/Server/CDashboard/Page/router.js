// Mounts the view that the address names, and unmounts the one before.
import { sleep } from "./api.js";
import { button, card, emptyState, errorState, loading, pageHeader } from "./components.js";
import { closeDialogs } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { matchRoute } from "./routes.js";
import { whyNot } from "./session.js";
import { store } from "./store.js";

/** @typedef {(() => void) & {soon: () => void}} Refresh Renders now; `soon` merges calls. */

/** How often relative times are brought up to date. */
const tickMilliseconds = 10000;

/** What a view gets when it is mounted. Everything that it starts through this ends when it is unmounted. */
export class ViewContext {
  /**
   * @param {HTMLElement} root
   * @param {AbortSignal} signal Aborts when the view is unmounted.
   * @param {Record<string, string>} [params]
   * @param {URLSearchParams} [query]
   */
  constructor(root, signal, params = {}, query = new URLSearchParams()) {
    this.root = root;
    this.signal = signal;
    this.params = params;
    this.query = query;
  }

  /** @param {string} title */
  setTitle(title) {
    document.title = `${title} · swarmd`;
  }

  /** Changes the address without mounting the view again. @param {Record<string, string | null | undefined>} values */
  setQuery(values) {
    for (const [name, value] of Object.entries(values)) {
      if (value) this.query.set(name, value);
      else this.query.delete(name);
    }
    const query = String(this.query);
    history.replaceState(history.state, "", (location.hash.split("?")[0] || "#/") + (query && `?${query}`));
  }

  /**
   * Shows the result of `render`, now and after each change of the store.
   * @param {() => import("./dom.js").Child} render
   * @param {Element} [target]
   * @returns {Refresh}
   */
  live(render, target = this.root) {
    let isScheduled = false;
    const refresh = () => {
      if (!this.signal.aborted) patch(target, render());
    };
    // A hidden tab gets no animation frames, and so does no work.
    refresh.soon = () => {
      if (isScheduled) return;
      isScheduled = true;
      requestAnimationFrame(() => {
        isScheduled = false;
        refresh();
      });
    };
    const timer = setInterval(refresh.soon, tickMilliseconds);
    this.signal.addEventListener("abort", () => clearInterval(timer));
    store.subscribe(refresh.soon, this.signal);
    refresh();
    return refresh;
  }

  /**
   * Runs `work` now, and again after each pause, while the tab is visible.
   * @param {number} milliseconds
   * @param {() => Promise<void>} work
   * @returns {() => void} Ends the current or next pause.
   */
  poll(milliseconds, work) {
    let pause = new AbortController();
    const wake = () => pause.abort();
    document.addEventListener("visibilitychange", wake, { signal: this.signal });
    this.signal.addEventListener("abort", wake);
    (async () => {
      while (!this.signal.aborted) {
        pause = new AbortController();
        try {
          if (!document.hidden) await work();
        } catch (error) {
          if (!this.signal.aborted) reportError(error);
        }
        await sleep(milliseconds, pause.signal);
      }
    })();
    return wake;
  }
}

/** @param {AbortSignal} signal @param {HTMLElement} root @returns {Promise<void>} */
function firstSnapshot(signal, root) {
  return new Promise((resolve) => {
    const done = new AbortController();
    const check = () => {
      if (store.updatedAt) {
        done.abort();
        resolve();
      } else if (store.connection === "lost") {
        patch(root, card({}, errorState("Cannot load the cluster yet", new Error(store.problem))));
      }
    };
    store.subscribe(check, AbortSignal.any([signal, done.signal]));
    check();
  });
}

/** @param {ReturnType<typeof matchRoute>} match @param {ViewContext} view */
async function mountView(match, view) {
  const { root, signal } = view;
  if (!match) {
    const action = button("Go to the overview", { href: "#/" });
    return patch(root, card({}, emptyState({ icon: "search", title: "There is no such page", action })));
  }
  const { name, title, right } = match.route;
  const text = right && whyNot(right);
  if (text) {
    const refusal = emptyState({ icon: "lock", title: "Your token does not allow this", text });
    return patch(root, pageHeader({ title }), card({ name: "refusal" }, refusal));
  }
  patch(root, loading());
  try {
    const [module] = await Promise.all([import(`./${name}-view.js`), firstSnapshot(signal, root)]);
    if (signal.aborted) return;
    root.replaceChildren();
    module.mount(root, view);
  } catch (error) {
    // A browser remembers that a module failed to load until the page is reloaded.
    patch(root, card({}, errorState("Cannot show this page", error, () => location.reload())));
    reportError(error);
  }
}

/**
 * Shows the address's view in `main` until `signal` aborts.
 * @param {HTMLElement} main
 * @param {AbortSignal} signal
 * @param {(section: string) => void} onNavigate
 */
export function startRouter(main, signal, onNavigate) {
  let mounted = new AbortController();
  const navigate = async () => {
    mounted.abort();
    closeDialogs();
    mounted = new AbortController();
    const [path, ...query] = location.hash.slice(1).split("?");
    const match = matchRoute(path);
    const view = new ViewContext(h("div.view"), mounted.signal, match?.params, new URLSearchParams(query.join("?")));
    delete document.body.dataset.view;
    main.replaceChildren(view.root);
    view.setTitle(match?.route.title ?? "Not found");
    onNavigate(match?.route.section ?? match?.route.name ?? "");
    await mountView(match, view);
    if (view.signal.aborted) return;
    document.body.dataset.view = match?.route.name ?? "not-found";
    scrollTo(0, history.state?.scrollY ?? 0);
  };
  // The browser would restore the position before the view has its height.
  history.scrollRestoration = "manual";
  addEventListener("click", (event) => {
    if (event.target instanceof Element && event.target.closest("a")) history.replaceState({ scrollY }, "");
  }, { signal });
  addEventListener("hashchange", () => {
    main.focus({ preventScroll: true });
    navigate();
  }, { signal });
  signal.addEventListener("abort", () => mounted.abort());
  navigate();
}
