// Keeps drafts in the tab's session storage, apart for each caller. Signing out removes them.
import { session, storage } from "./session.js";

/** Changes with the form of what is stored. */
const version = 1;
const prefix = "swarmd.draft.";

/** @type {Map<string, import("./stack-draft.js").Draft>} The drafts in memory, which have their secrets, by key. */
export const drafts = new Map();

export function discardDrafts() {
  drafts.clear();
  for (const key of Object.keys(storage() ?? {})) if (key.startsWith(prefix)) storage()?.removeItem(key);
}

/** @param {string} stack Empty for a new one. @returns {string} */
export function draftKey(stack) {
  const { Name, Role, Stacks } = session.caller ?? {};
  // Each link of `swarmctl dashboard` has a new name, so links with the same rights share what is stored.
  const name = Name?.replace(/^(token dashboard-link-)[0-9a-f]{8}$/, "$1");
  return prefix + JSON.stringify([version, name, Role, Stacks, stack]);
}

/** @param {string} key @returns {any} Null if there is none. */
export function readDraft(key) {
  try {
    return JSON.parse(storage()?.getItem(key) ?? "null");
  } catch {
    return null;
  }
}

/** @param {string} key @param {object | undefined} draft Undefined removes it. @returns {string} Why it failed. */
export function writeDraft(key, draft) {
  const forbidden = "this browser forbids session storage. Allow it for this site";
  try {
    // An older version must not come back in place of one that does not fit.
    storage()?.removeItem(key);
    if (draft) storage()?.setItem(key, JSON.stringify(draft));
    return storage() ? "" : forbidden;
  } catch (error) {
    return error.name === "QuotaExceededError" ? "the browser's storage is full. Keep a copy of your files" : forbidden;
  }
}
