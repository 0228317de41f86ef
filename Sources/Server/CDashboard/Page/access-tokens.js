// API tokens and sessions: their table, and the dialogs that create and revoke them.
import { post, remove } from "./api.js";
import { swarmctl } from "./command.js";
import { button, notice, status, table, tag, timeAgo } from "./components.js";
import { confirmAction, inform, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { copyButton, entriesOf, selectField, textField, textOf } from "./form-fields.js";
import { capitalize, dateTime, duration, now } from "./format.js";
import { session } from "./session.js";

const roles = [
  ["viewer", "Viewer: reads the state"], ["deployer", "Deployer: also deploys and reads logs"],
  ["operator", "Operator: also terminals and maintenance"], ["admin", "Admin: root on every node"],
  ["alerter", "Alerter: only sends alerts to jobs"],
];
const lifetimes = [["1h", "1 hour"], ["24h", "1 day"], ["720h", "30 days"], ["8760h", "1 year"], ["", "No expiry"]];

/** Whether a token comes from single sign-on or from `swarmctl dashboard`. @param {any} token @returns {boolean} */
export const isSession = (token) => Boolean(token.Issuer) || token.Name.startsWith("dashboard-link-");

/** @param {any} token @returns {boolean} */
const isOwn = (token) => session.caller?.Name.replace(/^token /, "") === token.Name;

/** @param {{Name: string, Role: string, Token: string}} created */
function showSecret({ Name, Role, Token }) {
  const field = h("input.mono", { name: "token", readonly: true, value: Token, "aria-label": "Token" });
  const use = button("Stay signed in with it", { "data-action": "use-token", onclick: () => session.switchTo(Token) });
  inform(`Created the token ${Name}`, notice("warn", "Copy it now. It cannot be shown again."), field,
    h("div.actions", Role === "admin" && !session.isFromProvider() && use, copyButton(field, { autofocus: true })));
}

/** @param {() => void} reload */
export function createToken(reload) {
  const grantOf = (/** @type {FormData} */ form) => ({
    Name: textOf(form, "name"), Role: textOf(form, "role"), Expires: textOf(form, "expires") || undefined,
    Stacks: textOf(form, "stacks") ? entriesOf(textOf(form, "stacks")) : undefined,
  });
  const dialog = confirmAction({
    title: "Create a token", label: "Create",
    body: [
      textField("Name", "name", { required: true }), selectField("Role", "role", roles),
      textField("Limit to stacks, separated by commas", "stacks", { placeholder: "All stacks" }),
      selectField("Lifetime", "expires", lifetimes, session.isFromProvider() ? "1h" : "720h"),
    ],
    command(form) {
      const { Name, Role, Stacks, Expires } = grantOf(form);
      return swarmctl("token", "create", "--role", Role, Stacks?.map((stack) => ["--stack", stack]),
        Expires && ["--expires", Expires], Name || "NAME");
    },
    async run(form) {
      const created = await post("/swarmd/tokens", grantOf(form));
      // Closing it first lets the focus return to the page after the second dialog.
      dialog.close();
      if (session.caller) showSecret({ ...grantOf(form), ...created });
      reload();
    },
  });
}

/** @param {any} token @param {() => void} reload */
function revoke(token, reload) {
  confirmAction({
    title: `Revoke ${token.Name}?`, label: "Revoke", danger: true, command: swarmctl("token", "rm", token.Name),
    body: [h("p", "Its users lose access at once. This cannot be undone."),
      isOwn(token) && notice("warn", "You are signed in with it, and will be signed out.")],
    async run() {
      await remove(`/swarmd/tokens/${token.ID}`);
      toast("ok", `Revoked ${token.Name}`);
      reload();
    },
  });
}

/** @param {any[]} tokens @param {() => void} reload @returns {HTMLElement} */
export function tokenTable(tokens, reload) {
  const expiry = (/** @type {any} */ { Expired, ExpiresAt }) => (Expired ? status("idle", "Expired") : !ExpiresAt
    ? "Never" : h("time", { title: dateTime(ExpiresAt) }, `in ${duration(Date.parse(ExpiresAt) - now())}`));
  const origin = (/** @type {any} */ { CreatedAt, CreatedBy, Issuer, Subject }) =>
    [timeAgo(CreatedAt), Issuer ? ` for ${Subject} of ${Issuer}` : CreatedBy && ` by ${CreatedBy}`];
  return table([
    { label: "Name", class: "lead", cell: (token) => [h("span.name", token.Name), isOwn(token) && tag("You")] },
    { label: "Role", cell: ({ Role }) => capitalize(Role) },
    { label: "Stacks", class: "labelled", cell: ({ Stacks }) => Stacks?.join(", ") ?? "All" },
    { label: "Expires", class: "labelled", cell: expiry },
    { label: "Created", class: "wide labelled muted", cell: origin },
    {
      label: "", class: "buttons", cell: (token) => button("Revoke", {
        small: true, "data-action": "revoke", "aria-label": `Revoke ${token.Name}`,
        onclick: () => revoke(token, reload),
      }),
    },
  ], tokens, (token) => token.Name);
}
