// Signing in at an identity provider. The manager makes and checks the state, the nonce and the PKCE verifier; this
// tab keeps them, as an encrypted ticket, while the browser is away.
import { get, post, request } from "./api.js";
import { session, storage } from "./session.js";

const path = "/swarmd/sign-in";
const pendingKey = "swarmd.sign-in";

/** @param {AbortSignal} [signal] @returns {Promise<string[]>} */
export async function providerNames(signal) {
  /** @type {{Name: string, Flows: string[]}[]} */
  const offers = await get(path, { signal });
  return offers.filter((offer) => offer.Flows.includes("browser")).map((offer) => offer.Name);
}

/** @param {string} provider @param {boolean} keeps Whether the user wants to stay signed in. */
export async function leaveFor(provider, keeps) {
  if (!storage()) throw new Error("This browser forbids session storage. Allow it for this site, or use a token.");
  const prompt = await post(`${path}/${provider}/start`, { RedirectURL: `${location.origin}/` });
  storage()?.setItem(pendingKey, JSON.stringify({ provider, ticket: prompt.Ticket, view: location.hash, keeps }));
  location.assign(prompt.URL);
}

/** Whether a provider has sent the browser here. A link cannot end a session this way. @returns {boolean} */
export const hasReturned = () => new URLSearchParams(location.search).has("state")
  && (!session.token || (session.isKept() && Boolean(storage()?.getItem(pendingKey))));

/** Removes the provider's response from the address, and begins the session. Returns whether to keep it. */
export async function finishSignIn() {
  // The requests below must not carry a kept token: their refusal would end its session.
  session.token = "";
  const callback = Object.fromEntries(new URLSearchParams(location.search));
  const pending = JSON.parse(storage()?.getItem(pendingKey) ?? "{}");
  storage()?.removeItem(pendingKey);
  history.replaceState(null, "", `/${pending.view ?? ""}`);
  // A response that this tab did not ask for goes to the manager too, which refuses and audits it.
  const provider = pending.provider ?? (await providerNames())[0];
  if (!provider) throw new Error("This swarm has no identity provider.");
  const outcome = await post(`${path}/${provider}/finish`, { Ticket: pending.ticket, Callback: callback });
  session.begin(outcome.Session.Token, true);
  return pending.keeps === true;
}

/** Also revokes a provider's session. A token that was pasted may be in use elsewhere, and stays valid. */
export function signOut() {
  const revocation = session.isFromProvider() ? request("DELETE", "/swarmd/session") : undefined;
  session.end();
  revocation?.catch((error) => {
    if (error.status === 401 || session.token) return;
    session.end(error.message, "Signed out, but the session is valid until it expires");
  });
}
