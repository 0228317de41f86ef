// A text area with line numbers. Tab leaves it, as it leaves every field.
import { editable, verbatim } from "./content.js";
import { h, patch } from "./dom.js";

/**
 * @typedef {object} Editor
 * @property {HTMLElement} element
 * @property {(lines: [number, string][]) => void} mark Takes line numbers with their tones.
 * @property {(line?: number, column?: number) => void} goTo
 */

/**
 * @param {string} label
 * @param {string} data In base 64.
 * @param {(data: string) => void} onChange
 * @param {string} [placeholder]
 * @returns {Editor}
 */
export function codeEditor(label, data, onChange, placeholder) {
  const content = editable(data);
  if (!content) {
    const element = h("p.code-closed", "This content is binary, too long to edit here, or ",
      "has mixed line ends. To change it, upload a file.");
    return { element, mark() {}, goTo() {} };
  }
  const [numbers, marks] = [h("pre"), h("div")];
  const behind = h("div.code-lines", { "aria-hidden": true }, marks, numbers);
  const number = () => patch(numbers, area.value.split("\n").map((_, index) => index + 1).join("\n"));
  const area = h("textarea.mono", {
    ...verbatim, "aria-label": label, wrap: "off", placeholder, value: content.text,
    onscroll: () => behind.style.setProperty("top", `${-area.scrollTop}px`),
    oninput() {
      number();
      onChange(content.encode(area.value));
    },
  });
  area.setSelectionRange(0, 0);
  number();
  return {
    element: h("div.code-editor", behind, area),
    mark: (lines) => patch(marks,
      lines.map(([line, tone]) => h("div.code-mark", { class: tone, "data-line": line, style: { "--line": line } }))),
    goTo(line = 1, column = 1) {
      const offset = area.value.split("\n", line - 1).reduce((sum, text) => sum + text.length + 1, column - 1);
      area.setSelectionRange(offset, offset);
      area.focus();
      area.scrollTop = line * parseFloat(getComputedStyle(area).lineHeight) - area.clientHeight / 2;
    },
  };
}
