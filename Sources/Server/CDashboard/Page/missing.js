// The page of an object that does not exist.
import { button, card, emptyState, pageHeader } from "./components.js";
import { capitalize } from "./format.js";
import { store } from "./store.js";

/** @param {string} kind @param {string} name @param {string} section @returns {HTMLElement[]} */
export function missingPage(kind, name, section) {
  const text = "It was removed, it never existed, or your token cannot see it.";
  const action = button(`Show all ${section}`, { href: `#/${section}` });
  return [
    pageHeader({ title: name, crumbs: [[capitalize(section), `#/${section}`]] }),
    card({ name: "missing" }, emptyState({ icon: "search", title: `There is no such ${kind}`, text, action })),
  ];
}

/**
 * Calls `show` once `find` has a result, and shows the page of a missing object until then.
 * @template Found
 * @param {import("./router.js").ViewContext} view
 * @param {() => Found | undefined} find
 * @param {() => HTMLElement[]} missing
 * @param {(found: Found) => void} show
 */
export function whenFound(view, find, missing, show) {
  const waiting = new AbortController();
  const check = () => {
    const found = find();
    if (!found) return;
    waiting.abort();
    show(found);
  };
  store.subscribe(check, AbortSignal.any([view.signal, waiting.signal]));
  check();
  if (!waiting.signal.aborted) view.root.replaceChildren(...missing());
}
