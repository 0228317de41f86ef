// The page for choosing an identity provider or entering a token.
import { button, notice } from "./components.js";
import { h } from "./dom.js";
import { keptSignIn, session } from "./session.js";

/**
 * Finds the token in a sign-in link, or in a text that is nothing but a token.
 * @param {string} text
 * @returns {string} Empty if there is none that can be sent in a header.
 */
export function tokenIn(text) {
  return /^(?:\S*#token=)?([\w.~-]{1,256})$/.exec(text.trim())?.[1] ?? "";
}

/**
 * The fields have the names and types that password managers look for. They fill them without key events, so the
 * values are read only when the form is sent.
 * @param {{title: string, detail: string} | undefined} problem Why the last attempt or session ended.
 * @param {(text: string, keeps: boolean) => void} onSubmit
 * @param {string[]} providers
 * @param {(provider: string, keeps: boolean) => void} onChoose
 * @returns {HTMLElement}
 */
export function signInPage(problem, onSubmit, providers, onChoose) {
  const onsubmit = (/** @type {any} */ event) => {
    event.preventDefault();
    const { token, keep } = event.target.elements;
    onSubmit(token.value, keep.checked);
  };
  const provider = (/** @type {string} */ name) => button(`Sign in with ${name}`, {
    kind: "primary", "data-provider": name,
    onclick: (/** @type {any} */ event) => onChoose(name, event.currentTarget.form.elements.keep.checked),
  });
  return h("main.sign-in",
    h("form.card", { method: "post", onsubmit },
      h("span.brand", h("img", { src: "icon.svg", alt: "", width: 30, height: 30 }), "swarmd"),
      h("h1", "Sign in"),
      problem && notice("bad", h("strong", problem.title), h("p", problem.detail)),
      keptSignIn() && notice("info", h("p", "This browser keeps another sign-in."),
        button("Continue with it", { small: true, "data-action": "resume", onclick: () => session.resume() })),
      h("div.sign-in-providers", { hidden: !providers.length }, providers.map(provider)),
      h("label.field", "Name for your password manager (optional)",
        h("input", { name: "username", autocomplete: "username", autocapitalize: "off", spellcheck: "false" })),
      h("label.field", "Token or sign-in link",
        h("input", { name: "token", type: "password", required: true, autocomplete: "current-password" })),
      h("div", h("label.choice", h("input", { name: "keep", type: "checkbox" }), "Stay signed in"),
        h("p.muted", "In every tab, until the token expires or you sign out. Not for a shared computer.")),
      button("Sign in", { type: "submit", kind: providers.length ? undefined : "primary", "data-action": "sign-in" }),
      h("p.sign-in-help", "To get a link that signs you in, run this on a manager:", h("code", "swarmctl dashboard"))));
}
