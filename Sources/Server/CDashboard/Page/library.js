// Loads a library that the manager serves from a Debian package.
import { h } from "./dom.js";

/** @type {Record<string, Promise<any>>} */
const loading = {};

/** @param {string} name @returns {Promise<any>} Its module, which is empty if the manager lacks the package. */
export function loadLibrary(name) {
  return (loading[name] ??= Promise.all([
    import(`./${name}.js`),
    new Promise((onload, onerror) =>
      document.head.prepend(h("link", { rel: "stylesheet", href: `${name}.css`, onload, onerror }))),
  ]).then(([module]) => module));
}
