// Who is signed in, and what their role allows. The server checks every request; this decides what is shown.

/** @typedef {{Name: string, Role: string, Stacks?: string[]}} Caller */
/**
 * @typedef {"view" | "disks" | "logs" | "environment" | "deploy" | "exec" | "maintain" | "operate"
 *   | "administer" | "expiries"} Right
 */

const storageKey = "swarmd.token";
const providerKey = "swarmd.from-provider";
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

export const session = {
  token: storage()?.getItem(storageKey) ?? "",
  /** @type {Caller | undefined} */
  caller: undefined,
  /** @type {(reason: string, title?: string) => void} Called at the end. The reason is empty after signing out. */
  onEnd: () => {},
  isFromProvider: () => storage()?.getItem(providerKey) === "true",

  /** Keeps the token for this tab only. @param {string} token */
  begin(token, isFromProvider = false) {
    this.token = token;
    this.caller = undefined;
    storage()?.setItem(storageKey, token);
    storage()?.setItem(providerKey, String(isFromProvider));
  },

  /** @param {string} [reason] @param {string} [title] */
  end(reason = "", title = undefined) {
    this.token = "";
    this.caller = undefined;
    storage()?.removeItem(storageKey);
    storage()?.removeItem(providerKey);
    this.onEnd(reason, title);
  },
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
