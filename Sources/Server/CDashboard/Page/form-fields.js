// Labelled fields for the form of a dialog.
import { button } from "./components.js";
import { h } from "./dom.js";

/** @param {string} label @param {string} name @param {Record<string, any>} [props] @returns {HTMLElement} */
export function textField(label, name, props = {}) {
  return h("label.field", label,
    h("input", { name, autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...props }));
}

/** @param {string} label @param {string} name @param {Record<string, any>} [props] @returns {HTMLElement} */
export function textArea(label, name, props = {}) {
  return h("label.field", label, h("textarea.text.mono",
    { name, rows: 3, autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...props }));
}

/** Fields that few users need. @param {string} summary @param {...HTMLElement} fields @returns {HTMLElement} */
export function foldedFields(summary, ...fields) {
  return h("details.disclosure", h("summary", summary), h("div.dialog-body", fields));
}

/**
 * A button that copies the text of a field or another element, followed by the result.
 * @param {HTMLElement} source
 * @param {Record<string, any>} [options] Those of `button`.
 * @returns {HTMLElement[]}
 */
export function copyButton(source, options = {}) {
  const result = h("span.muted", { role: "status" });
  const onclick = async () => {
    const isField = source instanceof HTMLInputElement;
    if (isField) source.select();
    else getSelection()?.selectAllChildren(source);
    const text = isField ? source.value : source.textContent ?? "";
    const isCopied = await navigator.clipboard?.writeText(text).then(() => true, () => false);
    result.textContent = isCopied ? "Copied" : "The browser refused. Copy the selected text.";
  };
  return [button("Copy", { "data-action": "copy", onclick, ...options }), result];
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
