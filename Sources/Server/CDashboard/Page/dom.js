// Builds elements and updates them in place. Strings always become text nodes, never markup.

/** @typedef {Node | string | number | boolean | null | undefined | Child[]} Child */
/** @typedef {Record<string, any>} Props */

const svgNamespace = "http://www.w3.org/2000/svg";
const svgTags = new Set("svg g path circle rect line polyline polygon text tspan title defs marker".split(" "));
const noProps = Object.freeze({});
/** @type {WeakMap<Node, Props>} The properties that an element was last given. */
const propsOf = new WeakMap();
/** @type {WeakMap<Node, Element>} The element that a placeholder from `keep` stands for. */
const keptElements = new WeakMap();

/**
 * Creates an element: `h("a.button.primary", { href, onclick }, "Open")`.
 *
 * Properties are attributes, except `key` (identity for `patch`), `on...` (listeners), `style` (an object of CSS
 * properties), `value`, `checked` and `selected`. Null, undefined and false leave a property or a child out.
 * @param {string} selector A tag name, followed by classes.
 * @param {...(Props | Child)} rest Optional properties, then children.
 * @returns {any}
 */
export function h(selector, ...rest) {
  const [tag, ...classes] = selector.split(".");
  const element = svgTags.has(tag) ? document.createElementNS(svgNamespace, tag) : document.createElement(tag);
  let props = rest[0]?.constructor === Object ? /** @type {Props} */ (rest.shift()) : noProps;
  if (classes.length) props = { ...props, class: [...classes, props.class || ""].join(" ").trim() };
  for (const node of toNodes(rest, [])) element.appendChild(node);
  applyProps(element, noProps, props);
  return element;
}

/**
 * Stands for a long-lived element among the arguments of `patch`, which then neither moves nor changes it.
 * @param {Element} element
 * @returns {Node}
 */
export function keep(element) {
  const placeholder = document.createComment("");
  keptElements.set(placeholder, element);
  return placeholder;
}

/**
 * Makes the children of `parent` look like `children`, and reuses the elements that are there. Focus, scroll
 * positions and text selections survive. Give the items of a list a `key`.
 * @param {Element} parent
 * @param {...Child} children
 */
export function patch(parent, ...children) {
  const focused = document.activeElement;
  patchChildren(parent, toNodes(children, []));
  // Moving an element within its list takes the focus from it.
  if (focused instanceof HTMLElement && focused.isConnected && document.activeElement === document.body) {
    focused.focus({ preventScroll: true });
  }
}

/** @param {any[]} children @param {Node[]} nodes @returns {Node[]} */
function toNodes(children, nodes) {
  for (const child of children) {
    if (Array.isArray(child)) toNodes(child, nodes);
    else if (child instanceof Node) nodes.push(child);
    else if (child != null && typeof child !== "boolean" && child !== "") nodes.push(new Text(String(child)));
  }
  return nodes;
}

/** @this {Element} @param {Event} event */
function dispatch(event) {
  propsOf.get(this)?.["on" + event.type]?.(event);
}

/** @param {any} element @param {Props} old @param {Props} props */
function applyProps(element, old, props) {
  propsOf.set(element, props);
  for (const name in old) if (!(name in props)) applyProp(element, name, old[name], undefined);
  for (const name in props) if (props[name] !== old[name]) applyProp(element, name, old[name], props[name]);
}

/** @param {any} element @param {string} name @param {any} old @param {any} value */
function applyProp(element, name, old, value) {
  if (name === "key") return;
  if (name.startsWith("on")) {
    if (!old) element.addEventListener(name.slice(2), dispatch);
  } else if (name === "style") {
    // The content security policy forbids the attribute, but allows the object model.
    for (const property in old) if (!(property in (value ?? noProps))) element.style.removeProperty(property);
    for (const property in value) {
      if (value[property] !== old?.[property]) element.style.setProperty(property, value[property]);
    }
  } else if (name === "value") {
    if (element.value !== String(value ?? "")) element.value = value ?? "";
  } else if (name === "checked" || name === "selected") {
    element[name] = Boolean(value);
  } else if (name.startsWith("aria-") && typeof value === "boolean") {
    element.setAttribute(name, String(value));
  } else if (value == null || value === false) {
    element.removeAttribute(name);
  } else {
    element.setAttribute(name, value === true ? "" : value);
  }
}

/** @type {WeakSet<Node>} */
const everKept = new WeakSet();

/** Nodes with the same identity can be updated into each other. @param {Node} node @returns {string} */
function identity(node) {
  const props = propsOf.get(node);
  return `${node.nodeName} ${props?.key ?? "." + (props?.class || "").split(" ", 1)[0]}`;
}

/** @param {Node} parent @param {Node[]} wanted */
function patchChildren(parent, wanted) {
  /** @type {Map<string, Node[]>} Each list is in reverse order. */
  const unused = new Map();
  for (let node = parent.lastChild; node; node = node.previousSibling) {
    if (everKept.has(node)) continue;
    const name = identity(node);
    unused.get(name)?.push(node) ?? unused.set(name, [node]);
  }
  const result = wanted.map((node) => {
    const old = keptElements.has(node) ? undefined : unused.get(identity(node))?.pop();
    if (!old) return resolvePlaceholders(node);
    if (old !== node) patchNode(old, node);
    return old;
  });
  const staying = new Set(result);
  for (const node of [...parent.childNodes]) if (!staying.has(node)) node.remove();
  let next = parent.firstChild;
  for (const node of result) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/** @param {Node} old @param {Node} fresh */
function patchNode(old, fresh) {
  if (old instanceof Element) {
    patchChildren(old, [...fresh.childNodes]);
    applyProps(old, propsOf.get(old) ?? noProps, propsOf.get(fresh) ?? noProps);
  } else if (old.nodeValue !== fresh.nodeValue) {
    old.nodeValue = fresh.nodeValue;
  }
}

/** @param {Node} node @returns {Node} */
function resolvePlaceholders(node) {
  const kept = keptElements.get(node);
  if (kept) {
    everKept.add(kept);
    return kept;
  }
  for (let child = node.firstChild; child; child = child.nextSibling) {
    const resolved = /** @type {ChildNode} */ (resolvePlaceholders(child));
    if (resolved !== child) child.replaceWith(resolved);
    child = resolved;
  }
  return node;
}
