// Labelled fields for the form of a dialog.
import { h } from "./dom.js";

/** @param {string} label @param {string} name @param {Record<string, any>} [props] @returns {HTMLElement} */
export function textField(label, name, props = {}) {
  return h("label.field", label,
    h("input", { name, autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...props }));
}

/**
 * @param {string} label
 * @param {string} name
 * @param {(string | string[])[]} options Values, or values with their texts.
 * @param {string} [chosen]
 * @returns {HTMLElement}
 */
export function selectField(label, name, options, chosen) {
  return h("label.field", label, h("select", { name }, options.map((option) => [option].flat()).map(
    ([value, text = value]) => new Option(text, value, value === chosen, value === chosen))));
}

/** @param {FormData} form @param {string} name @returns {string} */
export const textOf = (form, name) => String(form.get(name) ?? "").trim();

/** The entries of a list that commas or spaces separate. @param {string} text @returns {string[]} */
export const entriesOf = (text) => [...new Set(text.split(/[\s,]+/).filter(Boolean))];
