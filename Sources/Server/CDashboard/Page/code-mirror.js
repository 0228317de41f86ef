// The editor of a stack's files: CodeMirror if the manager has it, and otherwise the plain editor.
import { get } from "./api.js";
import { codeEditor } from "./code-editor.js";
import { h } from "./dom.js";
import { loadLibrary } from "./library.js";
import { complete, indentationAfter } from "./yaml-completion.js";

/** @typedef {import("./code-editor.js").Editor} Editor */

/** The browser's search finds only the lines that are drawn. Drawing more than these makes typing slow. */
const drawnLinesMax = 500;

/** @type {any} CodeMirror, once it has loaded with its style sheet. */
let library;
/** @type {any} */
let schema;
let isTabDown = false;
for (const type of ["keydown", "keyup", "pointerdown"]) {
  addEventListener(type, (event) => (isTabDown = type === "keydown" && Reflect.get(event, "key") === "Tab"), true);
}

/** Never fails. Without the package libjs-codemirror, the manager serves empty files. */
export async function loadEditor() {
  await loadLibrary("codemirror").then(() => (library = Reflect.get(globalThis, "CodeMirror")), () => {});
  if (library && !schema) get("/swarmd/stack-schema").then((answer) => (schema = answer), () => {});
}

/** @param {any} view @param {boolean} isAsked Otherwise the list opens only for an unfinished word. */
function suggest(view, isAsked) {
  const hint = () => {
    const { line, ch } = view.getCursor();
    const lines = view.getRange({ line: 0, ch: 0 }, { line, ch }).split("\n");
    const { word, tail, suggestions } = complete(schema, lines, view.getLine(line).slice(ch));
    // Enter after a finished word must start a new line.
    const isFinished = suggestions.some(({ name }) => name === word);
    const list = (isFinished || (!isAsked && (!word || tail)) ? [] : suggestions).map((one) => ({
      text: one.text,
      render: (/** @type {HTMLElement} */ item) => item.append(h("span.mono", one.name), h("p", one.description)),
    }));
    return { list, from: { line, ch: ch - word.length }, to: { line, ch: ch + tail.length } };
  };
  if (schema) view.showHint({ hint, completeSingle: false });
}

/** @param {any} view @param {boolean} isYAML */
function breakLine(view, isYAML) {
  view.replaceSelections(view.listSelections().map((/** @type {any} */ range) => {
    const before = view.getLine(range.from().line).slice(0, range.from().ch);
    return "\n" + (isYAML ? " ".repeat(indentationAfter(before)) : /^\s*/.exec(before)?.[0]);
  }), "end", "+input");
  view.scrollIntoView(null);
}

/** Tab leaves the editor after Escape, and while the user only passes through it with Tab. @param {any} view */
function handleTab(view) {
  let leaves = false;
  view.on("keydown", (/** @type {any} */ _, /** @type {any} */ event) => {
    if (event.key === "Tab") event.codemirrorIgnore = leaves;
    else if (event.key !== "Shift") leaves = event.key === "Escape";
  });
  view.on("mousedown", () => (leaves = false));
  view.on("change", () => (leaves = false));
  view.on("focus", () => (leaves = isTabDown));
  view.addKeyMap({
    Tab: () => (view.somethingSelected() ? view.execCommand("indentMore")
      : view.replaceSelection(" ".repeat(2 - (view.getCursor().ch % 2)), "end", "+input")),
    "Shift-Tab": "indentLess",
  });
}

/**
 * Takes the arguments of `codeEditor`, whose text area stays in the page, hidden, with the same text.
 * @param {string} path
 * @param {string} data In base 64.
 * @param {(data: string) => void} onChange
 * @param {string} placeholder
 * @param {boolean} isStackFile Whether the schema applies.
 * @returns {Editor}
 */
export function fileEditor(path, data, onChange, placeholder, isStackFile) {
  const plain = codeEditor(path, data, onChange, placeholder);
  const area = plain.element.querySelector("textarea");
  if (!area || !library) return plain;
  const isYAML = /\.ya?ml$/.test(path);
  area.hidden = true;
  const frame = h("div.code-editor.rich", area);
  const view = library(frame, {
    value: area.value, mode: isYAML ? "yaml" : null, theme: "swarmd", placeholder, screenReaderLabel: path,
    lineNumbers: true, gutters: ["code-marks", "CodeMirror-linenumbers"], maxHighlightLength: 1000,
    viewportMargin: drawnLinesMax,
    extraKeys: { Enter: () => breakLine(view, isYAML), "Ctrl-Space": () => isStackFile && suggest(view, true) },
  });
  handleTab(view);
  view.getInputField().setAttribute("aria-describedby", "code-keys");
  /** @type {any[]} */
  let marked = [];
  let markedAs = "";
  view.on("changes", () => {
    markedAs = "";
    if (area.value === view.getValue()) return;
    area.value = view.getValue();
    area.dispatchEvent(new Event("input"));
  });
  area.addEventListener("input", () => area.value === view.getValue() || view.setValue(area.value));
  // An open list would follow only at the next frame, so a fast Enter would pick from an old one.
  view.on("inputRead", (/** @type {any} */ _, /** @type {any} */ { origin }) => {
    if (isStackFile && origin !== "paste") suggest(view, false);
  });
  // CodeMirror cannot measure its lines before it is in the page. Its suggestions would outlast it there.
  new ResizeObserver(() => (frame.isConnected ? view.refresh() : view.closeHint())).observe(frame);
  const keys = h("p.muted.code-keys", { id: "code-keys" }, "Tab indents. To leave the editor, press Esc and then Tab.",
    isStackFile && " Ctrl+Space suggests keys and values.");
  return {
    element: h("div", frame, keys),
    mark(lines) {
      if (markedAs === String(lines)) return;
      markedAs = String(lines);
      view.operation(() => {
        view.clearGutter("code-marks");
        for (const line of marked) if (line) view.removeLineClass(line, "background");
        // An error is drawn over a warning of the same line.
        marked = [...new Map(lines.toSorted(([, a], [, b]) => b.localeCompare(a)))].map(([line, tone]) => {
          const row = Math.min(line, view.lineCount()) - 1;
          view.setGutterMarker(row, "code-marks", h("div.code-mark", { class: tone, "data-line": line }));
          return view.addLineClass(row, "background", `code-row ${tone}`);
        });
      });
    },
    goTo(line = 1, column = 1) {
      view.refresh();
      view.focus();
      view.setCursor(line - 1, column - 1);
      view.scrollIntoView(null, frame.clientHeight / 3);
    },
  };
}
