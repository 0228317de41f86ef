// Suggests keys and values for a place in a YAML text, from a JSON schema. The text is usually unfinished, so the
// place is found from the indentation, without a parser.

/** @typedef {{column: number, key?: string}} Step Into the value of a key or, without one, into an item of a list. */
/** @typedef {{name: string, text: string, description: string}} Suggestion `text` replaces the typed word. */

/** Matching a longer line would make typing slow. */
const lineLengthMax = 1000;
const keyPattern = /^("[^"]*"|'[^']*'|[^\s#"'[{][^#]*?):(?: +|$)/;

/** @param {string} line @returns {{steps: Step[], column: number, rest: string}} `rest` follows the last step. */
function parse(line) {
  const start = /^ *(?:- +|-$)*/.exec(line)?.[0] ?? "";
  /** @type {Step[]} */
  const steps = [...start.matchAll(/-/g)].map(({ index }) => ({ column: index }));
  const [matched = "", key] = keyPattern.exec(line.slice(start.length, lineLengthMax)) ?? [];
  if (key) steps.push({ column: start.length, key: key.replace(/^["']|["']$/g, "") });
  return { steps, column: start.length, rest: line.slice(start.length + matched.length) };
}

/** Whether the value is on the following lines. @param {string} rest */
const isOpen = (rest) => /^([&!]\S* *)*(#.*)?$/.test(rest);

/** @param {string} line Up to the cursor. @returns {number} The indentation of the next line. */
export function indentationAfter(line) {
  const { steps, column, rest } = parse(line);
  const last = steps.at(-1);
  if (!last?.key) return last?.column ?? column;
  return isOpen(rest.replace(/^[|>][-+\d]* */, "")) || /^[[{] *$/.test(rest) ? column + 2 : column;
}

/** @param {string[]} lines @param {Step} first @returns {Step[] | undefined} Undefined inside a scalar. */
function ancestors(lines, first) {
  const path = [first];
  for (let index = lines.length - 1; index >= 0 && (path[0].column > 0 || !path[0].key); index--) {
    const { steps, rest } = parse(lines[index]);
    for (const step of steps.toReversed()) {
      // A list may be indented as far as its key.
      if (step.column >= path[0].column + (step.key && !path[0].key ? 1 : 0)) continue;
      if (step === steps.at(-1) && !isOpen(rest)) return undefined;
      path.unshift(step);
    }
  }
  return path.slice(0, -1);
}

/**
 * @param {string[]} lines The last one ends at the cursor.
 * @returns {{path: (string | undefined)[], word: string, takesKey: boolean, takesValue: boolean} | undefined}
 */
function placeOf(lines) {
  const line = lines.at(-1) ?? "";
  if (line.length > lineLengthMax || /(^|\s)#|:$/.test(line)) return undefined;
  const { steps, column, rest } = parse(line);
  const outer = ancestors(lines.slice(0, -1), steps[0] ?? { column, key: "?" });
  if (!outer) return undefined;
  const path = [...outer, ...steps].map(({ key }) => key);
  let [word, takesKey, takesValue] = [rest, !steps.at(-1)?.key, steps.length > 0];
  if (/^[[{]/.test(rest)) {
    /** @type {{isList: boolean, key?: string}[]} */
    const open = [];
    word = "";
    for (const [token] of rest.matchAll(/"[^"]*"|'[^']*'|\$\{[^}]*\}|: |./g)) {
      const inner = open.at(-1);
      if (token === "{" || token === "[") open.push({ isList: token === "[" });
      else if (token === "}" || token === "]") open.pop();
      else if (inner?.isList === false && token === ": ") inner.key = word.trim();
      else if (inner && token === ",") inner.key = undefined;
      word = /^([[\]{},]|: )$/.test(token) ? "" : (word + token).trimStart();
    }
    const inner = open.at(-1);
    if (!inner) return undefined;
    takesKey = !inner.isList && !inner.key;
    takesValue = !takesKey;
    path.push(...open.slice(0, takesKey ? -1 : undefined).map(({ key }) => key));
  }
  return { path, word, takesKey, takesValue };
}

/** A schema with all its alternatives. @param {any} root @param {any} node @returns {any[]} */
function expand(root, node, seen = new Set()) {
  if (typeof node !== "object" || !node || seen.has(node)) return [];
  seen.add(node);
  const target = node.$ref && String(node.$ref).split("/").slice(1).reduce((at, key) => at?.[key], root);
  return [node, ...[target, node.anyOf, node.oneOf, node.allOf].flat().flatMap((one) => expand(root, one, seen))];
}

/** @param {any} node @param {string | undefined} key @returns {any[]} */
function children(node, key) {
  if (key === undefined) return [node.items];
  if (Object.hasOwn(node.properties ?? {}, key)) return [node.properties[key]];
  const matching = Object.entries(node.patternProperties ?? {}).filter(([pattern]) => new RegExp(pattern).test(key));
  return matching.length ? matching.map(([, child]) => child) : [node.additionalProperties];
}

/** @param {any[]} nodes @returns {string} */
const descriptionOf = (nodes) => nodes.find((node) => node.description)?.description ?? "";

/**
 * @param {any} schema
 * @param {string[]} lines The text before the cursor.
 * @param {string} after The rest of the cursor's line.
 * @returns {{word: string, tail: string, suggestions: Suggestion[]}} The word before the cursor, and its rest behind.
 */
export function complete(schema, lines, after) {
  const place = placeOf(lines);
  const tail = /^[\w.-]*/.exec(after)?.[0] ?? "";
  if (!place) return { word: "", tail, suggestions: [] };
  const { path, takesKey, takesValue } = place;
  const at = (/** @type {(string | undefined)[]} */ keys) => keys.reduce(
    (nodes, key) => nodes.flatMap((node) => children(node, key)).flatMap((node) => expand(schema, node)),
    expand(schema, schema));
  const keys = (/** @type {any[]} */ nodes, /** @type {string} */ separator) =>
    nodes.flatMap((node) => Object.entries(node.properties ?? {})).map(([name, node]) => ({
      name, text: /^[:=]/.test(after.slice(tail.length)) ? name : name + separator,
      description: descriptionOf(expand(schema, node)),
    }));
  const values = (/** @type {any[]} */ nodes, isQuoted = false) =>
    nodes.flatMap((node) => node.enum ?? ([node.type].flat().includes("boolean") && !isQuoted ? [true, false] : []))
      .filter((value) => value !== null && value !== "").map(String).map((name) => ({
        name, text: !isQuoted && /^(no|yes|on|off)$/.test(name) ? `"${name}"` : name,
        description: descriptionOf(nodes),
      }));
  const isQuoted = /^["']/.test(place.word);
  let word = place.word.slice(Number(isQuoted));
  let names = takesKey && !isQuoted ? keys(at(path), ": ") : [];
  let choices = takesValue ? values(at(path), isQuoted) : [];
  if (path.at(-1) === undefined && path.at(-2) === "labels") {
    // In a list, a label is NAME=VALUE.
    const [label, value] = word.split("=");
    if (value === undefined) names = keys(at(path.slice(0, -1)), "=");
    else [word, choices] = [value, values(at([...path.slice(0, -1), label]), true)];
  }
  const found = [
    ...[...names, ...choices].filter(({ name }) => name.startsWith(word)),
    ...names.filter(({ name }) => name.includes(word)),
  ];
  return { word, tail, suggestions: [...new Map(found.map((one) => [one.name, one])).values()] };
}
