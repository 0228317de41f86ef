// The command that does what an action of the page does.
import { h } from "./dom.js";

/** @typedef {string | number | false | null | undefined | Word[]} Word */

/** Quotes the words for a shell. False, null, undefined and "" are left out. @param {Word[]} words */
export function commandLine(words) {
  return words.flat(Infinity).filter((word) => word || word === 0).map(String)
    .map((word) => (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(" ");
}

/** @param {...Word} words @returns {string} */
export const swarmctl = (...words) => commandLine(["swarmctl", words]);

/** @param {string} text @param {string} [label] @returns {HTMLElement} */
export function equivalentCommand(text, label = "Equivalent command") {
  return h("figure.equivalent", h("figcaption", label), h("code", text));
}
