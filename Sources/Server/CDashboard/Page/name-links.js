// Services, stacks and hosts that a report names, as links.
import { h } from "./dom.js";
import { links } from "./model.js";
import { store } from "./store.js";

/** @param {string} name @returns {import("./dom.js").Child} Plain text unless the user can see such a service. */
export function serviceLink(name, text = name) {
  return store.findService(name) ? h("a", { href: links.service(name) }, text) : text;
}

/** @param {string[]} names @returns {import("./dom.js").Child} */
export const serviceLinks = (names) => names.map((name, index) => [index > 0 && ", ", serviceLink(name)]);

/** @param {string} name @returns {HTMLElement} */
export const stackLink = (name) => h("a", { href: links.stack(name) }, name);

/** @param {{Host: string}} host Of the edge. @returns {import("./dom.js").Child} Plain text for a wildcard. */
export function hostLink({ Host }) {
  const port = store.findService("edge")?.Ports?.find((one) => one.TargetPort === 443)?.PublishedPort || 443;
  return /^[a-z0-9.-]+$/i.test(Host)
    ? h("a", { href: `https://${Host}:${port}/`, target: "_blank", rel: "noreferrer" }, Host) : Host || "None";
}
