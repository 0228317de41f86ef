// Turns keys and pasted text into the input that xterm sends.

/** @typedef {{key: string, ctrlKey?: boolean, altKey?: boolean, shiftKey?: boolean, metaKey?: boolean}} Key */

/** @type {Record<string, string>} */
const CURSOR_KEYS = { ArrowUp: "A", ArrowDown: "B", ArrowRight: "C", ArrowLeft: "D", Home: "H", End: "F" };
/** @type {Record<string, string>} */
const FIRST_FUNCTION_KEYS = { F1: "P", F2: "Q", F3: "R", F4: "S" };
/** @type {Record<string, number>} */
const NUMBERED_KEYS = { Insert: 2, Delete: 3, PageUp: 5, PageDown: 6, F5: 15, F6: 17, F7: 18, F8: 19, F9: 20, F10: 21 };
/** @type {Record<string, string>} */
const CONTROL_KEYS = { Enter: "\r", Backspace: "\x7f", Tab: "\t", Escape: "\x1b" };

/**
 * @param {Key} event
 * @param {boolean} applicationKeys Whether the program has asked for application cursor keys.
 * @returns {string | null} Null leaves the key to the browser: it types text, pastes, or moves the focus.
 */
export function encodeKey({ key, ctrlKey = false, altKey = false, shiftKey = false, metaKey }, applicationKeys) {
  // Shift+Tab is the way out for keyboard users, and Shift+Insert pastes.
  if (metaKey || (shiftKey && (key === "Tab" || key === "Insert"))) return null;
  const modifiers = 1 + +shiftKey + 2 * +altKey + 4 * +ctrlKey;
  const letter = CURSOR_KEYS[key] ?? FIRST_FUNCTION_KEYS[key];
  if (letter && modifiers > 1) return `\x1b[1;${modifiers}${letter}`;
  if (letter) return (applicationKeys || key in FIRST_FUNCTION_KEYS ? "\x1bO" : "\x1b[") + letter;
  if (key in NUMBERED_KEYS) return `\x1b[${NUMBERED_KEYS[key]}${modifiers > 1 ? `;${modifiers}` : ""}~`;
  if (key in CONTROL_KEYS) return (altKey ? "\x1b" : "") + CONTROL_KEYS[key];
  // AltGr is Ctrl+Alt on Windows, and types a character.
  if (key.length !== 1 || ctrlKey === altKey) return null;
  if (altKey) return /[a-z0-9.]/i.test(key) ? `\x1b${key}` : null;
  if (key === "v" || (shiftKey && /[a-z]/i.test(key))) return null;
  return /[a-z@[\\\]^_ ]/i.test(key) ? String.fromCharCode(key.toUpperCase().charCodeAt(0) & 0x1f) : null;
}

/**
 * Control characters are dropped, so that pasted text cannot end the bracket or act as keys.
 * @param {string} text
 * @param {boolean} isBracketed Whether the program has asked for bracketed paste.
 * @returns {string}
 */
export function encodePaste(text, isBracketed) {
  const typed = text.replace(/\r?\n/g, "\r").replace(/[^\P{Cc}\t\r]/gu, "");
  return isBracketed ? `\x1b[200~${typed}\x1b[201~` : typed;
}
