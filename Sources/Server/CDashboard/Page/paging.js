// Shows a long list in parts, or filtered, so that its length does not slow the page down.
import { button, searchField } from "./components.js";
import { h } from "./dom.js";

export class Pager {
  #size;
  #limit;
  #onChange;

  /** @param {number} size How many items are shown at first, and added each time. @param {() => void} onChange */
  constructor(size, onChange) {
    this.#size = this.#limit = size;
    this.#onChange = onChange;
  }

  /** @template Item @param {Item[]} items @returns {Item[]} */
  shown(items) {
    return items.slice(0, this.#limit);
  }

  /** @param {any[]} items @returns {HTMLElement | false} A button for more, if some are hidden. */
  footer(items) {
    const onclick = () => {
      this.#limit += Math.max(this.#size, 25);
      this.#onChange();
    };
    return items.length > this.#limit && h("div.pager",
      `Showing ${this.#limit} of ${items.length}`, button("Show more", { small: true, onclick }));
  }
}

/**
 * A search field whose text is the address's parameter `q`.
 * @param {import("./router.js").ViewContext} view @param {string} label @param {() => void} onChange
 * @returns {{matches: (...texts: string[]) => boolean, toolbar: () => HTMLElement}}
 */
export function queryFilter(view, label, onChange) {
  const value = () => view.query.get("q") ?? "";
  return {
    matches: (...texts) => texts.some((text) => text.toLowerCase().includes(value().toLowerCase())),
    toolbar: () => h("div.toolbar", searchField(label, value(), (q) => {
      view.setQuery({ q });
      onChange();
    })),
  };
}
