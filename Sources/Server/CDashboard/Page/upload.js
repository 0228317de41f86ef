// A button that lets the user choose files.
import { button } from "./components.js";
import { toast } from "./dialogs.js";
import { h } from "./dom.js";

/**
 * @param {string} label
 * @param {Record<string, any>} props Of the file input, such as `multiple`.
 * @param {(files: File[]) => Promise<void>} take
 * @returns {HTMLElement}
 */
export function uploadButton(label, props, take) {
  const onchange = (/** @type {any} */ { target }) => {
    const files = [...target.files];
    // Otherwise, choosing the same file again would be no change.
    target.value = "";
    if (files.length) take(files).catch((error) => toast("bad", `Cannot upload: ${error.message}`));
  };
  const onclick = (/** @type {any} */ event) => event.currentTarget.nextSibling.click();
  return h("span.upload", { key: label },
    button(label, { small: true, onclick }), h("input", { type: "file", hidden: true, ...props, onchange }));
}
