// What the next feature level would close or restrict, and the button by which an admin confirms it.
import { get, post } from "./api.js";
import { button, card } from "./components.js";
import { confirmAction } from "./dialogs.js";
import { h } from "./dom.js";
import { capitalize, count } from "./format.js";
import { icon } from "./icons.js";
import { can } from "./session.js";

/** @typedef {{Subject: string, Text: string, Remedy: string}} PendingChange */
/** @typedef {{PendingChanges?: PendingChange[], SupportedLevel?: number}} FeatureReport */

const pollMilliseconds = 30000;

/** @param {PendingChange} change @returns {HTMLElement} */
function changeRow({ Text, Remedy }) {
  return h("li.row.warn", { key: Text }, icon("warn"),
    h("div.row-text", h("p", capitalize(Text)), h("p.muted", `Before that, ${Remedy}.`)));
}

/**
 * @param {import("./router.js").ViewContext} view
 * @param {import("./paging.js").Pager} pager
 * @param {() => void} onChange
 * @returns {() => import("./dom.js").Child} Draws the card, if anything is pending.
 */
export function followPendingChanges(view, pager, onChange) {
  /** @type {FeatureReport} */
  let report = {};
  /** @param {FeatureReport | null} answer @returns {void} */
  const show = (answer) => {
    report = answer ?? report;
    onChange();
  };
  // The page already says when the daemon cannot be reached.
  view.poll(pollMilliseconds, async () => show(await get("/swarmd/features", { signal: view.signal }).catch(() => null)));
  return () => {
    const changes = report.PendingChanges ?? [];
    const level = `feature level ${report.SupportedLevel}`;
    const onclick = () => confirmAction({
      title: `Go to ${level}?`, label: "Confirm", danger: true, command: "swarmctl swarm features --confirm",
      body: h("p", `This makes ${count(changes.length, "change")}, which can cut off what is not prepared.`),
      run: async () => show(await post("/swarmd/features/confirm", {})),
    });
    const actions = can("administer") && button("Confirm…", { small: true, onclick });
    return changes.length > 0 && card({ title: `Changes at ${level}`, name: "pending-changes", flush: true, actions },
      h("ul.rows", pager.shown(changes).map(changeRow)), pager.footer(changes));
  };
}
