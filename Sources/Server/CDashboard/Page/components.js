// The building blocks that all views share. Their styles are in components.css.
import { h } from "./dom.js";
import * as format from "./format.js";
import { icon } from "./icons.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {"ok" | "warn" | "bad" | "busy" | "idle" | "info"} Tone Each tone has a colour and an icon of its own. */

/**
 * @param {{title: string, crumbs?: [string, string][], status?: Child, subtitle?: Child, actions?: Child}} options
 *   `crumbs` are the labels and addresses of the pages above this one.
 * @returns {HTMLElement}
 */
export function pageHeader({ title, crumbs, status, subtitle, actions }) {
  return h("header.page-header",
    h("div.page-heading",
      crumbs && h("nav.crumbs", { "aria-label": "Breadcrumb" },
        crumbs.map(([label, href]) => [h("a", { href }, label), icon("chevron")])),
      h("div.page-title", h("h1", title), status),
      subtitle && h("p.subtitle", subtitle)),
    actions && h("div.actions", actions));
}

/**
 * @param {{title?: Child, note?: Child, actions?: Child, flush?: boolean, name?: string}} options `flush` leaves out
 *   the padding, for tables and lists. `name` identifies the card, also as `data-card`.
 * @param {...Child} children
 * @returns {HTMLElement}
 */
export function card({ title, note, actions, flush, name }, ...children) {
  return h("section.card", { key: name, "data-card": name },
    title && h("header.card-header",
      h("h2", title), note && h("span.card-note", note), actions && h("div.actions", actions)),
    h("div.card-body", { class: flush && "flush" }, children));
}

/** A state as a pill. @param {Tone} tone @param {Child} text @returns {HTMLElement} */
export function badge(tone, text) {
  return h("span.badge", { class: tone }, icon(tone), text);
}

/** A state as plain text with an icon, for tables. @param {Tone} tone @param {Child} text @returns {HTMLElement} */
export function status(tone, text) {
  return h("span.status", { class: tone }, icon(tone), text);
}

/** A neutral label. @param {Child} text @returns {HTMLElement} */
export function tag(text) {
  return h("span.tag", text);
}

/**
 * @param {Child} label
 * @param {{icon?: string, kind?: "primary" | "danger" | "quiet", small?: boolean} & Record<string, any>} [options]
 *   Other options become properties. With `href`, the result is a link.
 * @returns {HTMLElement}
 */
export function button(label, { icon: name, kind, small, ...props } = {}) {
  const classes = [kind, small && "small"].filter(Boolean).join(" ");
  return h(props.href ? "a.button" : "button.button", { type: props.href ? null : "button", class: classes, ...props },
    name && icon(name), label);
}

/** @param {Tone} tone @param {...Child} children @returns {HTMLElement} */
export function notice(tone, ...children) {
  return h("div.notice", { class: tone, role: tone === "bad" ? "alert" : "status" }, icon(tone), h("div", children));
}

/**
 * @param {{icon?: string, title: string, text?: Child, action?: Child}} options
 * @returns {HTMLElement}
 */
export function emptyState({ icon: name = "info", title, text, action }) {
  return h("div.empty", h("span.empty-icon", icon(name)), h("h3", title), text && h("p", text), action);
}

/** @param {string} [text] @returns {HTMLElement} */
export function loading(text = "Loading…") {
  return h("div.loading", { role: "status" }, h("span.spinner"), text);
}

/**
 * @param {string} title What failed.
 * @param {Error} error
 * @param {() => void} [retry]
 * @returns {HTMLElement}
 */
export function errorState(title, error, retry) {
  const action = retry && button("Try again", { onclick: retry });
  return h("div.error-state", { role: "alert" }, emptyState({ icon: "warn", title, text: error.message, action }));
}

/**
 * A table. On a phone, each row becomes a block in which the cells carry their column's label.
 * @template Row
 * @param {{label: string, cell: (row: Row) => Child, class?: string}[]} columns Useful classes: `number` aligns
 *   right, `wide` takes the spare width, `optional` is hidden on narrow screens, `labelled` keeps its label there,
 *   and `buttons` needs no label.
 * @param {Row[]} rows
 * @param {(row: Row) => string} key Also becomes the row's `data-id`.
 * @param {(row: Row) => Record<string, any>} [props] More properties of a row.
 * @returns {HTMLElement}
 */
export function table(columns, rows, key, props) {
  const cells = (/** @type {Row} */ row) =>
    columns.map((column) => h("td", { class: column.class, "data-label": column.label }, column.cell(row)));
  return h("div.table-scroll", h("table.table",
    h("thead", h("tr", columns.map((column) => h("th", { class: column.class, scope: "col" },
      column.label || h("span.visually-hidden", "Actions"))))),
    h("tbody", rows.map((row) => h("tr", { key: key(row), "data-id": key(row), ...props?.(row) }, cells(row))))));
}

/** Names and values; a pair without a value is left out. @param {[string, Child][]} pairs @returns {HTMLElement} */
export function facts(pairs) {
  const shown = pairs.filter(([, value]) => (Array.isArray(value) ? value.length : value || value === 0));
  return h("dl.facts", shown.map(([name, value]) => h("div", { key: name }, h("dt", name), h("dd", value))));
}

/** Old and new values. @param {import("./spec-fields.js").Change[]} changes @returns {HTMLElement} */
export function changeList(changes) {
  // Without quotes, an empty value or a stray line break would be invisible.
  const visible = (/** @type {string} */ text) => (/^$|^\s|\s$/.test(text) ? JSON.stringify(text) : text);
  return h("dl.changes.mono", changes.map((change) => h("div", h("dt", change.name),
    change.old !== undefined && h("dd.bad", h("del", visible(change.old))),
    change.new !== undefined && h("dd.ok", h("ins", visible(change.new))))));
}

/** The whole text of an error that is shown by its cause. @param {string} [text] @returns {Child} */
export function fullError(text = "") {
  return format.errorCause(text) !== text && h("details.full-error", h("summary", "Full error"), h("p.mono", text));
}

/**
 * The key "/" moves the focus to the page's first search field.
 * @param {string} label
 * @param {string} value
 * @param {(value: string) => void} onChange
 * @returns {HTMLElement}
 */
export function searchField(label, value, onChange) {
  const oninput = (/** @type {any} */ event) => onChange(event.target.value);
  return h("label.search", icon("search"),
    h("input", { type: "search", placeholder: label, "aria-label": label, spellcheck: "false", value, oninput }));
}

/**
 * @param {string} label
 * @param {[string, string][]} options Values and their texts.
 * @param {string} value
 * @param {(value: string) => void} onChange
 * @returns {HTMLElement}
 */
export function select(label, options, value, onChange) {
  const onchange = (/** @type {any} */ event) => onChange(event.target.value);
  return h("select", { "aria-label": label, onchange },
    options.map(([id, text]) => h("option", { key: id, value: id, selected: id === value }, text)));
}

/**
 * A row of buttons, one of which is pressed.
 * @param {string} label
 * @param {[string, Child][]} options Values and their contents.
 * @param {string} value
 * @param {(value: string) => void} onChange
 * @returns {HTMLElement}
 */
export function segmented(label, options, value, onChange) {
  return h("div.segmented", { role: "group", "aria-label": label }, options.map(([id, content]) => h("button",
    { key: id, type: "button", "data-value": id, "aria-pressed": id === value, onclick: () => onChange(id) },
    content)));
}

/**
 * @param {string} label
 * @param {number | undefined} fraction Undefined if it was not measured.
 * @param {string} text
 * @returns {HTMLElement}
 */
export function meter(label, fraction, text) {
  const width = `${Math.min(100, (fraction ?? 0) * 100).toFixed(1)}%`;
  const isHigh = (fraction ?? 0) >= 0.9;
  return h("div.meter", { class: isHigh && "high" },
    h("span.meter-label", label), h("span.meter-value", isHigh && icon("warn"), text),
    h("span.meter-track", h("span", { style: { width } })));
}

/** "3 min ago", with the full time as a tooltip. @param {string | number} time @returns {HTMLElement} */
export function timeAgo(time) {
  return h("time", { title: format.dateTime(time) }, format.ago(time));
}
