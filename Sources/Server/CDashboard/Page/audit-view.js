// The audit log, newest first. The manager applies the filters, so they reach records of any age.
import { jsonLines, request } from "./api.js";
import * as ui from "./components.js";
import { inform } from "./dialogs.js";
import { h } from "./dom.js";
import { Follower } from "./follower.js";
import { capitalize, count, dateTime } from "./format.js";
import { Pager } from "./paging.js";
import { timeCell, visible } from "./record-cells.js";

/** @typedef {Record<string, any> & {ID: string, Time: string, Action: string, Result: string}} AuditRecord */

const RECORDS_MAX = 1000;
/** The filters that are typed, with their labels. */
const FIELDS = { actor: "Actor", action: "Action", object: "Object", stack: "Stack" };
const FILTERS = [...Object.keys(FIELDS), "result", "since"];
const RESULTS = [["", "Any result"], ["ok", "Succeeded"], ["refused", "Refused"], ["failed", "Failed"]];
const PERIODS = [["", "Any time"], ["1h", "Last hour"], ["24h", "Last 24 hours"], ["168h", "Last 7 days"]];
const TONES = new Map([["ok", "ok"], ["refused", "warn"], ["failed", "bad"]]);

/** @param {AuditRecord} record @returns {HTMLElement} */
function resultOf({ Result, Status, Count }) {
  const text = `${Result === "ok" ? "OK" : capitalize(Result)}${Status ? ` (${Status})` : ""}`;
  return ui.status(TONES.get(Result) ?? "idle", Count ? `${text} ×${Count}` : text);
}

/** @param {AuditRecord} record */
function showRecord(record) {
  const names = {
    Actor: "Actor", Role: "Role", TokenID: "Token", Client: "Client", Node: "Received by", Name: "Object",
    ObjectID: "Object ID", Stack: "Stack", Detail: "Detail", Fields: "Changed fields", Reason: "Reason",
  };
  const values = Object.entries(names).map(([key, name]) => [name, visible([record[key] ?? ""].flat().join(", "))]);
  inform(record.Action, ui.facts([["Time", dateTime(record.Time)], ["Result", resultOf(record)], ...values]));
}

/** @type {{label: string, class?: string, cell: (record: AuditRecord) => import("./dom.js").Child}[]} */
const COLUMNS = [
  { label: "Time", cell: (record) => timeCell(record.Time) },
  { label: "Actor", cell: (record) => h("span.record-name.truncate", visible(record.Actor ?? "")) },
  { label: "Action", cell: (record) => h("button.link", { onclick: () => showRecord(record) }, record.Action) },
  { label: "Object", cell: (record) => record.Name && h("span.name.record-name.truncate", visible(record.Name)) },
  { label: "Result", cell: resultOf },
  {
    label: "Details", class: "wide muted optional",
    cell: ({ Reason, Fields, Detail }) =>
      h("span.record-detail", visible([Reason, Fields?.join(", "), Detail].filter(Boolean).join("; "))),
  },
];

class AuditPage {
  /** @type {AuditRecord[]} Newest first. */
  #records = [];
  #pager = new Pager(100, () => this.#refresh());
  /** Why records may be missing. */
  #warning = "";
  #view;
  #follower;
  #refresh;

  /** @param {import("./router.js").ViewContext} view */
  constructor(view) {
    this.#view = view;
    this.#follower = this.#follow();
    this.#refresh = view.live(() => this.#render());
  }

  /** @returns {Follower} */
  #follow() {
    const filters = Object.fromEntries(FILTERS.map((name) => [name, this.#view.query.get(name) || null]));
    const query = { ...filters, tail: RECORDS_MAX, follow: true };
    return new Follower({
      signal: this.#view.signal,
      open: (signal) => request("GET", "/swarmd/audit", { query, signal }),
      read: async (response, signal) => {
        this.#warning = response.headers.get("X-Swarmd-Warning") ?? "";
        for await (const records of jsonLines(response)) {
          if (signal.aborted) return;
          const unique = new Map([...records.reverse(), ...this.#records].map((record) => [record.ID, record]));
          const sorted = [...unique.values()].sort((a, b) => Date.parse(b.Time) - Date.parse(a.Time));
          this.#records = sorted.slice(0, RECORDS_MAX);
          this.#refresh.soon();
        }
      },
      onChange: () => this.#refresh.soon(),
    });
  }

  /** @param {Record<string, string | null>} values */
  #setFilter(values) {
    this.#view.setQuery(values);
    this.#follower.stop();
    this.#records = [];
    this.#follower = this.#follow();
    this.#refresh();
  }

  /** @returns {import("./dom.js").Child} */
  #content() {
    const records = this.#records;
    if (records.length > 0) {
      const note = records.length < RECORDS_MAX ? count(records.length, "record")
        : `The newest ${count(RECORDS_MAX, "record")}. Use the filters, or swarmctl audit, for older ones.`;
      return [
        ui.table(COLUMNS, this.#pager.shown(records), (record) => record.ID),
        this.#pager.footer(records) || h("p.card-footer", note),
      ];
    }
    if (this.#follower.error) return ui.errorState("Cannot read the audit log", this.#follower.error);
    if (this.#follower.state === "connecting") return ui.loading();
    if (this.#view.query.size === 0) return ui.emptyState({ icon: "audit", title: "No records yet" });
    const onclick = () => this.#setFilter(Object.fromEntries(FILTERS.map((name) => [name, null])));
    const text = "Filters match whole names, such as the actor ci or the action service.update.";
    const action = ui.button("Clear filters", { onclick });
    return ui.emptyState({ icon: "search", title: "No record matches", text, action });
  }

  /** @returns {import("./dom.js").Child} */
  #render() {
    const valueOf = (/** @type {string} */ name) => this.#view.query.get(name) ?? "";
    const fields = Object.entries(FIELDS).map(([name, label]) => h("input.filter-field", {
      key: name, name, placeholder: label, "aria-label": label, value: valueOf(name), autocapitalize: "off",
      spellcheck: "false",
      onchange: (/** @type {any} */ event) => this.#setFilter({ [name]: event.target.value.trim() }),
    }));
    return [
      ui.pageHeader({
        title: "Audit", status: this.#follower.badge(), subtitle: "Who changed what, and what was refused",
      }),
      h("div.toolbar.filters", fields,
        ui.select("Result", RESULTS, valueOf("result"), (result) => this.#setFilter({ result })),
        ui.select("Period", PERIODS, valueOf("since"), (since) => this.#setFilter({ since }))),
      this.#warning && ui.notice("warn", capitalize(this.#warning)),
      ui.card({ name: "audit", flush: true }, this.#content()),
    ];
  }
}

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  new AuditPage(view);
}
