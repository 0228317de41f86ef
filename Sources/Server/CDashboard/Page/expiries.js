// The list of all that expires, as the overview shows it.
import { get } from "./api.js";
import { card } from "./components.js";
import { h } from "./dom.js";
import { capitalize, count } from "./format.js";
import { icon } from "./icons.js";
import { can } from "./session.js";

/** @typedef {{Expiries: any[], Unanswered: string[]}} ExpiryList */

/** Each request asks every node. */
const pollMilliseconds = 300000;
const tones = { ok: "ok", near: "info", due: "warn", urgent: "bad" };

/** @param {import("./router.js").ViewContext} view @param {() => void} onChange @returns {ExpiryList} */
export function followExpiries(view, onChange) {
  const list = { Expiries: [], Unanswered: [] };
  if (!can("expiries")) return list;
  view.poll(pollMilliseconds, async () => {
    // The page already says when the daemon cannot be reached.
    const answer = await get("/swarmd/expiries", { signal: view.signal }).catch(() => null);
    if (answer) Object.assign(list, answer);
    if (answer) onChange();
  });
  return list;
}

/** @param {any} row @returns {import("./health.js").Finding} */
function finding({ Kind, Name, State, Message, Remedy, Nodes }) {
  const place = !Nodes || Kind === "node-certificate" ? ""
    : ` (on ${Nodes.length > 3 ? count(Nodes.length, "node") : Nodes.join(", ")})`;
  return {
    id: `expiry:${Kind}:${Name}:${Nodes}`, tone: tones[State], title: capitalize(Message) + place, href: "",
    detail: State === "ok" ? "" : `${capitalize(Remedy)}.`,
  };
}

const isDue = (/** @type {any} */ { State }) => State === "due" || State === "urgent";

/** @param {ExpiryList} list @returns {import("./health.js").Finding[]} Those that need attention. */
export const expiryFindings = (list) => list.Expiries.filter(isDue).map(finding);

/** @param {ExpiryList} list @param {import("./paging.js").Pager} pager @returns {import("./dom.js").Child} */
export function expiryCard({ Expiries, Unanswered }, pager) {
  const rows = Expiries.filter((row) => !isDue(row)).map(finding);
  const note = Unanswered.length > 0 && `Without ${count(Unanswered.length, "node")} that did not answer`;
  return rows.length > 0 && card({ title: "Next to expire", name: "expiries", note, flush: true },
    h("ul.rows", pager.shown(rows).map(({ id, tone, title, detail }) => h("li.row", { key: id, class: tone }, icon(tone),
      h("div.row-text", h("p", title), detail && h("p.muted", detail))))),
    pager.footer(rows));
}
