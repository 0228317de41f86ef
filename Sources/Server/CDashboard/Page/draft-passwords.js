// Takes the passwords that are written into a stack file out of its stored draft. They are known only by their look.
import { fromText, toBytes, toText } from "./content.js";

const secretName = /(PASS|SECRET|TOKEN|_KEY|[Pp]assword|PASSWORD|PASSWD|_PWD)$/;
/** NAME: VALUE or NAME=VALUE, with their opening quotes. */
const setting = /^([ -]*(["']?)(\w+)(?:=|\2: +(?:&\S+ +)?(["']?)))(\S.*)/gm;
/** The same within one line's braces or brackets. */
const inBraces = /([{,] *["']?(\w+)["']?: +)(?:(["'])(.*?)\3|([^\s,[\]{}\0][^\n,[\]{}]*))/g;
const inBrackets = /([[,] *)(?:(["'])(\w+)=(.*?)\2|(\w+)=([^\n,[\]{}]*))/g;
const inAddress = /(:\/\/[^\s:@/]*:)([^\s$@/\0][^\s@/]*)(?=@)/g;
const harmless = /^(\0|\$([\w{($]|$)|\/(run|etc)\/|(yes|no|true|false|null|[01~])?$)/i;
/** A text that can be edited has no zero bytes. */
const gap = /\0(\w+) (-?\d+)\0/g;

/** @param {string} text @param {(name: string, password: string) => string} replace @returns {string} */
function replacePasswords(text, replace) {
  // The option secret-env has settings whose values are the names of secrets.
  const declared = new Set(/^secrets:[^]*?(?=^\w|(?![^]))/m.exec(text)?.[0].match(/\b[\w.-]{1,64}(?=:)/g));
  const isSecret = (/** @type {string} */ name, /** @type {string} */ value) =>
    secretName.test(name) && !harmless.test(value) && !declared.has(value.replace(/["'].*/, ""));
  return text.replace(setting, (line, start, nameQuote, name, valueQuote, rest) => {
    const quote = valueQuote ?? nameQuote;
    if (valueQuote === "" && /^[[{|>&*#]/.test(rest)) return line;
    const end = quote ? rest.lastIndexOf(quote) : rest.indexOf(" #");
    const value = (end < 0 ? rest : rest.slice(0, end)).trimEnd();
    return isSecret(name, value) ? start + replace(name, value) + rest.slice(value.length) : line;
  }).replace(inBraces, (all, start, name, quote = "'", quoted, bare) => {
    const value = quoted ?? bare.trimEnd();
    return isSecret(name, value) && !bare?.startsWith("*") ? start + quote + replace(name, value) + quote : all;
  }).replace(inBrackets, (all, start, quote = "'", quotedName, quoted, bareName, bare) => {
    const [name, value] = [quotedName ?? bareName, quoted ?? bare.trimEnd()];
    return isSecret(name, value) ? `${start}${quote}${name}=${replace(name, value)}${quote}` : all;
  }).replace(inAddress, (_, start, value) => start + replace("URL_PASSWORD", value));
}

/** @param {string | null} [data] In base 64, like all content here. @returns {string[]} */
export function passwordsIn(data) {
  /** @type {string[]} */
  const found = [];
  replacePasswords(toText(data ?? "") ?? "", (_, password) => (found.push(password), "\0"));
  return found;
}

/**
 * Leaves a gap for each password, with the name of a variable and the password's position in the deployed file.
 * @param {string} data
 * @param {string | null} [deployed]
 * @returns {string}
 */
export function withoutPasswords(data, deployed) {
  const [text, known] = [toText(data) ?? "", passwordsIn(deployed)];
  const taken = new Set(text.match(/(?<=\$\{?)\w+/g));
  /** @type {Map<string, string>} */
  const variables = new Map();
  const result = replacePasswords(text, (name, password) => {
    for (let number = 1; !variables.has(password); number++) {
      const variable = number > 1 ? `${name}_${number}` : name;
      if (!taken.has(variable)) variables.set(password, variable);
      taken.add(variable);
    }
    return `\0${variables.get(password)} ${known.indexOf(password)}\0`;
  });
  return variables.size ? fromText(result) : data;
}

/**
 * Fills each gap from the deployed file, or else with a required variable, which stops a deployment until it is set.
 * @param {string} data
 * @param {string | null} [deployed] The same file as for `withoutPasswords`, if it is still there.
 * @returns {{data: string, variables: string[]}}
 */
export function withPasswords(data, deployed) {
  const [known, variables] = [passwordsIn(deployed), new Set()];
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(toBytes(data));
  const filled = text.replace(gap, (_, name, index) =>
    known[index] ?? (variables.add(name), `\${${name}:?the draft did not keep this password}`));
  return { data: filled === text ? data : fromText(filled), variables: [...variables] };
}
