// The content of files, secrets and configs. It is kept in base 64, so that what nobody edits keeps its exact bytes.

/** A longer text makes typing slow. */
const editableBytesMax = 1 << 20;

/** The properties of a field whose text the browser must neither correct nor remember. */
export const verbatim = { spellcheck: "false", autocomplete: "off", autocapitalize: "off", autocorrect: "off" };

/** @param {Uint8Array} bytes @returns {string} */
export function fromBytes(bytes) {
  let binary = "";
  for (let i = 0; i < bytes.length; i += 8192) binary += String.fromCharCode(...bytes.subarray(i, i + 8192));
  return btoa(binary);
}

/** @param {string} data @returns {Uint8Array} */
export const toBytes = (data) => Uint8Array.from(atob(data), (character) => character.charCodeAt(0));

/** Letters and digits need no quoting in an address or a shell. @returns {string} */
export const randomPassword = () =>
  fromBytes(crypto.getRandomValues(new Uint8Array(48))).replace(/\W/g, "").slice(0, 32);
/** @param {string} text @returns {string} */
export const fromText = (text) => fromBytes(new TextEncoder().encode(text));
/** @param {Blob} blob @returns {Promise<string>} */
export const fromBlob = async (blob) => fromBytes(new Uint8Array(await blob.arrayBuffer()));
/** @param {string} data @returns {number} In bytes. */
export const sizeOf = (data) => (data.length / 4) * 3 - (data.endsWith("==") ? 2 : Number(data.endsWith("=")));

/** @param {string} data @returns {string | undefined} Undefined if it is binary, or too long to show. */
export function toText(data) {
  if (sizeOf(data) > editableBytesMax) return undefined;
  const bytes = toBytes(data);
  try {
    return bytes.includes(0) ? undefined : new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/**
 * A text area turns every line end into LF, which `encode` undoes. It cannot do so for mixed line ends.
 * @param {string} data
 * @returns {{text: string, encode: (text: string) => string} | undefined}
 */
export function editable(data) {
  const original = toText(data);
  if (original === undefined) return undefined;
  const text = original.replace(/\r\n?/g, "\n");
  const end = text === original ? "\n" : "\r\n";
  if (text.replaceAll("\n", end) !== original) return undefined;
  return { text, encode: (edited) => fromText(edited.replaceAll("\n", end)) };
}
