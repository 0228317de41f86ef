import { equal, randomNumbers } from "/check.js";
import { h, keep, patch } from "/page/dom.js";

/** @param {(root: HTMLElement) => void} test Gets an element that is in the document while it runs. */
function inDocument(test) {
  const root = document.body.appendChild(h("div"));
  try {
    test(root);
  } finally {
    root.remove();
  }
}

/** @param {string[]} names */
const list = (names) => h("ul", names.map((name) => h("li", { key: name }, h("a", { href: `#${name}` }, name))));

export default {
  "strings become text, and absent values are left out"() {
    const element = h("p.note", { title: '"><b>', hidden: false, class: false }, "<b>", null, false, [0, ["&amp;"]]);
    equal([element.children.length, element.textContent], [0, "<b>0&amp;"]);
    equal([element.title, element.className, element.hidden], ['"><b>', "note", false]);
  },
  "a patched list has the new order and the old elements"() {
    const random = randomNumbers(3);
    const root = h("div");
    for (let round = 0; round < 200; round++) {
      const before = new Map([...root.querySelectorAll("li")].map((item) => [item.textContent, item]));
      const names = [...new Set(Array.from({ length: random(12) }, () => `n${random(12)}`))];
      patch(root, list(names));
      const items = [...root.querySelectorAll("li")];
      equal(items.map((item) => item.textContent), names);
      equal(items.every((item) => (before.get(item.textContent) ?? item) === item), true);
    }
  },
  "the focus follows an item that moves"() {
    inDocument((root) => {
      patch(root, list(["a", "b", "c"]));
      root.querySelectorAll("a")[2].focus();
      patch(root, h("p", "a notice"), list(["c", "d", "a"]));
      equal(document.activeElement.textContent, "c");
    });
  },
  "a selection, a scroll position and an opened section survive"() {
    inDocument((root) => {
      const render = (/** @type {number} */ number) => [
        h("p", "selected", h("span", number)), h("details", { open: false }),
        h("pre", { style: { height: "20px", overflow: "auto" } }, `${number}\n`.repeat(50)),
      ];
      patch(root, render(1));
      const [text, details, lines] = root.children;
      getSelection().setBaseAndExtent(text.firstChild, 0, text.firstChild, 6);
      details.open = true;
      lines.scrollTop = 40;
      patch(root, h("h2", "new"), render(2));
      equal([String(getSelection()), details.open, lines.scrollTop], ["select", true, 40]);
      equal(text.textContent, "selected2");
    });
  },
  "a patch replaces listeners and removes attributes"() {
    const [root, clicks] = [h("div"), []];
    patch(root, h("button", { title: "old", class: false, onclick: () => clicks.push("old") }));
    patch(root, h("button", { class: false, onclick: () => clicks.push("new") }));
    root.firstChild.click();
    equal([clicks, root.firstChild.hasAttribute("title")], [["new"], false]);
  },
  "a kept element is not changed"() {
    const [root, kept] = [h("div"), h("div", "own text")];
    patch(root, h("section", keep(kept)));
    patch(root, h("section", h("div", "before"), keep(kept)));
    equal([root.textContent, root.firstChild.lastChild === kept], ["beforeown text", true]);
  },
};
