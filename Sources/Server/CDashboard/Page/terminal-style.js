// The colours and attributes of a terminal's text.

/**
 * A colour is null for the default, one of the theme's 16 by its number, or a CSS colour that this module built.
 * @typedef {null | number | string} Colour
 * @typedef {Readonly<{foreground: Colour, background: Colour, bold: boolean, faint: boolean, italic: boolean,
 *   underline: boolean, inverse: boolean, hidden: boolean, struck: boolean}>} Style
 */

/** @type {Style} */
export const PLAIN = Object.freeze({
  foreground: null,
  background: null,
  bold: false,
  faint: false,
  italic: false,
  underline: false,
  inverse: false,
  hidden: false,
  struck: false,
});

/** @type {Record<number, Partial<Style>>} */
const CHANGES = {
  0: PLAIN,
  1: { bold: true },
  2: { faint: true },
  3: { italic: true },
  4: { underline: true },
  7: { inverse: true },
  8: { hidden: true },
  9: { struck: true },
  22: { bold: false, faint: false },
  23: { italic: false },
  24: { underline: false },
  27: { inverse: false },
  28: { hidden: false },
  29: { struck: false },
  39: { foreground: null },
  49: { background: null },
};

/** @param {number[]} channels @returns {string} */
function rgb(channels) {
  return `rgb(${[0, 1, 2].map((index) => Math.min(channels[index] ?? 0, 255)).join(", ")})`;
}

/** @param {number} index One of xterm's 256 colours. @returns {Colour} */
function indexedColour(index) {
  if (index < 16) return index;
  if (index > 255) return null;
  if (index >= 232) return rgb(Array(3).fill(8 + (index - 232) * 10));
  const levels = [36, 6, 1].map((weight) => Math.floor((index - 16) / weight) % 6);
  return rgb(levels.map((level) => (level === 0 ? 0 : 55 + level * 40)));
}

/**
 * Applies the parameters of a "select graphic rendition" sequence.
 * @param {Style} style
 * @param {number[][]} parameters
 * @returns {Style}
 */
export function restyle(style, parameters) {
  const next = { ...style };
  const rest = [...parameters];
  for (let parameter = rest.shift(); parameter; parameter = rest.shift()) {
    const [code, ...parts] = parameter;
    if (code === 38 || code === 48 || code === 58) {
      // The colour follows after colons, or as further parameters.
      if (parts.length === 0) parts.push(...rest.splice(0, rest[0]?.[0] === 2 ? 4 : 2).map((each) => each[0]));
      const colour = parts[0] === 2 ? rgb(parts.slice(1).slice(-3)) : indexedColour(parts[1] ?? 0);
      if (code !== 58) next[code === 38 ? "foreground" : "background"] = colour;
    } else if (code >= 30 && code <= 37) next.foreground = code - 30;
    else if (code >= 40 && code <= 47) next.background = code - 40;
    else if (code >= 90 && code <= 97) next.foreground = code - 82;
    else if (code >= 100 && code <= 107) next.background = code - 92;
    else Object.assign(next, code === 4 && parts[0] === 0 ? CHANGES[24] : CHANGES[code]);
  }
  return Object.entries(PLAIN).every(([name, value]) => next[name] === value) ? PLAIN : next;
}

/** @param {Style} style @returns {[string, string]} The CSS colours of the text and of its background. */
export function cssColours({ foreground, background, inverse }) {
  const text = typeof foreground === "number" ? `var(--ansi-${foreground})` : foreground ?? "var(--terminal-text)";
  // Some colours have a darker shade for backgrounds, on which programs put white text.
  const back = typeof background === "number" ? `var(--ansi-back-${background}, var(--ansi-${background}))`
    : background ?? "var(--terminal-back)";
  return inverse ? [back, text] : [text, back];
}
