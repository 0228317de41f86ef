// Who is signed in, and what their role allows. The server checks every request; this decides what is shown.

/** @typedef {{Name: string, Role: string, Stacks?: string[]}} Caller */
/**
 * @typedef {"view" | "disks" | "logs" | "environment" | "deploy" | "exec" | "maintain" | "operate"
 *   | "administer" | "expiries"} Right
 */

const storageKey = "swarmd.token";
const providerKey = "swarmd.from-provider";
const keptKey = "swarmd.kept-sign-in";
const roles = ["viewer", "deployer", "operator", "admin"];
/** @type {Record<Right, {role: string, activity: string, needsAllStacks?: boolean}>} */
const rights = {
  view: { role: "viewer", activity: "Viewing the cluster" },
  disks: { role: "viewer", activity: "Viewing disk use", needsAllStacks: true },
  expiries: { role: "viewer", activity: "Viewing what expires", needsAllStacks: true },
  logs: { role: "deployer", activity: "Reading logs" },
  environment: { role: "deployer", activity: "Reading private values" },
  deploy: { role: "deployer", activity: "Deploying" },
  exec: { role: "operator", activity: "Opening a terminal" },
  maintain: { role: "operator", activity: "Moving or deleting data" },
  operate: { role: "operator", activity: "Changing a node", needsAllStacks: true },
  administer: { role: "admin", activity: "Reading the audit log", needsAllStacks: true },
};

/** A browser may forbid storage. The token then lasts until the page is reloaded. @returns {Storage | undefined} */
export function storage() {
  try {
    return sessionStorage;
  } catch {
    return undefined;
  }
}

/** The sign-in that all tabs share. @returns {{token: string, isFromProvider: boolean} | undefined} */
export function keptSignIn() {
  try {
    const kept = JSON.parse(localStorage.getItem(keptKey) ?? "null");
    return typeof kept?.token === "string" ? kept : undefined;
  } catch {
    return undefined;
  }
}

/** Sends the other tabs the token whose session has `ended`, the sign-in now `kept`, and the token `dropped` for it. */
const tabs = new BroadcastChannel("swarmd.session");
const ownToken = () => storage()?.getItem(storageKey);
let isFromProvider = ownToken() ? storage()?.getItem(providerKey) === "true" : Boolean(keptSignIn()?.isFromProvider);

function clearOwnToken() {
  storage()?.removeItem(storageKey);
  storage()?.removeItem(providerKey);
}

export const session = {
  /** A tab's own token comes before the kept one, so a link changes only the tab in which it is opened. */
  token: ownToken() ?? keptSignIn()?.token ?? "",
  /** @type {Caller | undefined} */
  caller: undefined,
  /** When the token expires. Empty if it never does. */
  expiresAt: "",
  /** @type {(reason: string, title?: string) => void} Called at the end. The reason is empty after signing out. */
  onEnd: () => {},
  /** @type {(keeps: boolean) => void} Called when `switchTo` or `resume` has set a token. */
  onSwitch: () => {},
  /** Called in each tab that has the token, when the user signs out in one of them. */
  onSignOut: () => {},
  isFromProvider: () => isFromProvider,
  isKept: () => keptSignIn()?.token === session.token,

  /** Holds the token for this tab only. @param {string} token */
  begin(token, fromProvider = false) {
    [this.token, this.caller, isFromProvider] = [token, undefined, fromProvider];
    storage()?.setItem(storageKey, token);
    storage()?.setItem(providerKey, String(isFromProvider));
  },

  /** Signs in with another token, and keeps it once it is accepted. @param {string} token */
  switchTo(token) {
    this.begin(token);
    this.onSwitch(true);
  },

  /** Signs in with the kept token. */
  resume(kept = keptSignIn()) {
    if (!kept) return this.leave("It was ended in another tab.");
    clearOwnToken();
    [this.token, this.caller, isFromProvider] = [kept.token, undefined, kept.isFromProvider];
    this.onSwitch(false);
  },

  /** Shares the token with all tabs, also after a restart of the browser. Throws if the browser forbids that. */
  keep() {
    const [replaced, kept] = [keptSignIn()?.token, { token: this.token, isFromProvider }];
    localStorage.setItem(keptKey, JSON.stringify(kept));
    clearOwnToken();
    tabs.postMessage({ kept, dropped: replaced !== this.token && replaced });
  },

  /** Takes the token from the other tabs. */
  stopKeeping() {
    if (!this.isKept()) return;
    localStorage.removeItem(keptKey);
    storage()?.setItem(storageKey, this.token);
    storage()?.setItem(providerKey, String(isFromProvider));
    tabs.postMessage({ dropped: this.token });
  },

  /** Ends the session in this tab only. @param {string} reason @param {string} [title] */
  leave(reason, title = undefined) {
    [this.token, this.caller, isFromProvider] = ["", undefined, false];
    clearOwnToken();
    this.onEnd(reason, title);
  },

  /** Ends the session in every tab that has this token. @param {string} [reason] @param {string} [title] */
  end(reason = "", title = undefined) {
    if (this.isKept()) localStorage.removeItem(keptKey);
    if (this.token) tabs.postMessage({ ended: this.token, reason });
    if (!reason) this.onSignOut();
    this.leave(reason, title);
  },
};

// A tab that is signed in never takes another identity by itself.
tabs.onmessage = ({ data: { ended, reason, dropped, kept } }) => {
  if (!session.token) return kept && session.resume(kept);
  if (ended === session.token) {
    if (!reason) session.onSignOut();
    session.leave(reason);
  } else if (dropped === session.token && !ownToken()) session.leave("Another tab has stopped keeping this sign-in.");
};

/** Why the caller lacks a right, or "" if they have it. @param {Right} right @returns {string} */
export function whyNot(right) {
  const { role, activity, needsAllStacks } = rights[right];
  const caller = session.caller;
  if (!caller) return "You are not signed in.";
  if (roles.indexOf(caller.Role) < roles.indexOf(role)) {
    return `${activity} needs the role ${role}, and your token has the role ${caller.Role}.`;
  }
  if (needsAllStacks && caller.Stacks) {
    return `${activity} needs a token for all stacks, and yours is limited to ${caller.Stacks.join(", ")}.`;
  }
  return "";
}

/** @param {Right} right @returns {boolean} */
export const can = (right) => whyNot(right) === "";
