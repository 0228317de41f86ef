// The value of a secret or config: typed, uploaded or generated.
import { codeEditor } from "./code-editor.js";
import { button, notice } from "./components.js";
import { fromBlob, fromText, randomPassword, sizeOf, toText, verbatim } from "./content.js";
import { h, patch } from "./dom.js";
import { bytes } from "./format.js";
import { uploadButton } from "./upload.js";

/** @typedef {{element: HTMLElement, data: () => string}} ValueField `data` is in base 64. */

/** Above the limits of secrets and configs, so the manager refuses a file that is cut here. */
const readBytesMax = 1 << 20;

/** @param {(data: string, name: string) => void} take @returns {HTMLElement} */
const upload = (take) =>
  uploadButton("Upload a file", {}, async ([file]) => take(await fromBlob(file.slice(0, readBytesMax)), file.name));

/** @returns {ValueField} */
export function secretField() {
  let data = "";
  const hint = h("div.dialog-error");
  const take = (/** @type {string} */ value, placeholder = "") => {
    [data, area.placeholder] = [value, placeholder];
    const text = toText(data) ?? "";
    patch(hint, text !== text.trim() && !text.trim().includes("\n")
      && notice("warn", "The value begins or ends with a line break or another invisible character, which is kept."));
  };
  const oninput = () => take(fromText(area.value));
  const area = h("textarea.text.mono", { ...verbatim, rows: 2, oninput });
  const generate = () => {
    area.value = randomPassword();
    oninput();
  };
  const element = h("div.dialog-body", h("label.field", "Value", area),
    h("div.actions", button("Generate", { small: true, onclick: generate }), upload((value, name) => {
      area.value = "";
      take(value, `The content of ${name} (${bytes(sizeOf(value))})`);
    })),
    hint, h("p.muted", "The value is never shown again. Copy it now if you need it elsewhere."));
  return { element, data: () => data };
}

/** @param {string} [data] @returns {ValueField} */
export function configField(data = "") {
  const frame = h("div");
  const take = (/** @type {string} */ value) => {
    data = value;
    frame.replaceChildren(codeEditor("Content", data, (edited) => (data = edited), "Content").element);
  };
  take(data);
  return { element: h("div.dialog-body", frame, upload(take)), data: () => data };
}
