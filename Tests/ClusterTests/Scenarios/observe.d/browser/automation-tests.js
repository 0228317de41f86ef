import { equal, randomNumbers } from "/check.js";
import { describe } from "/page/event-text.js";
import { graphCard } from "/page/job-diagram.js";
import { graphs, instants, layout, runAt } from "/page/job-graph.js";
import { runTable } from "/page/runs.js";
import { decisionText, scalingCard } from "/page/scaling.js";
import { session } from "/page/session.js";
import { volumeState, volumeTable } from "/page/volumes.js";

const markup = '<b class="injected">x</b>';
const [monday, tuesday] = ["2026-01-05T02:00:00Z", "2026-01-06T02:00:00Z"];
const job = (Name, After = [], Runs = []) => ({ ServiceID: `id-${Name}`, Name, After, Runs });
const run = (Number, ScheduledAt, State, Reason) =>
  ({ Number, ScheduledAt, State, Reason, Trigger: "manual", Tasks: [] });
const texts = (element, selector) => [...element.querySelectorAll(selector)].map((each) => each.textContent);

export default {
  "jobs are grouped by their links, and a job alone is no graph"() {
    const jobs = [job("d", ["a", "b"]), job("alone", ["hidden"]), job("a"), job("b"), job("y", ["x"]), job("x")];
    equal(graphs(jobs).map((graph) => graph.map(({ Name }) => Name)), [["a", "b", "d"], ["x", "y"]]);
  },
  "every job has a place of its own, to the right of its parents"() {
    for (let seed = 1; seed <= 100; seed++) {
      const random = randomNumbers(seed);
      const parents = (i) => [...new Set(Array.from({ length: i && random(4) }, () => `j${random(i)}`))];
      const jobs = Array.from({ length: 2 + random(20) }, (_, i) => job(`j${i}`, parents(i))).reverse();
      const { places, edges } = layout(jobs);
      equal(new Set(places.map(({ column, row }) => `${column} ${row}`)).size, jobs.length);
      equal(edges.filter(({ from, to }) => from.column < to.column).length, jobs.flatMap(({ After }) => After).length);
    }
  },
  "a cycle is still laid out"() {
    equal(layout([job("a", ["b"]), job("b", ["a"])]).places.length, 2);
  },
  "a graph shows the chosen run, and the last attempt of each job"() {
    session.caller = { Name: "token test", Role: "deployer" };
    const first = job("a", [], [run(3, monday, "succeeded"), run(2, tuesday, "failed"), run(1, monday, "failed")]);
    const graph = [first, job("b", ["a"], [run(1, monday, "running")])];
    equal(instants(graph), [tuesday, monday]);
    equal(runAt(first, monday).Number, 3);
    equal(texts(graphCard(graph, new Map(), {}), ".status"), ["Failed", "No run"]);
    equal(texts(graphCard(graph, new Map([["id-a", monday]]), {}), ".status"), ["Succeeded", "Running"]);
    equal(texts(runTable(first, first.Runs), "tr:has([data-action=retry]) td:first-child"), ["2"]);
  },
  "a decision names its numbers and its limit"() {
    const decision = { Metric: "cpu", Unit: "percent", Value: 210, Target: 70, Desired: 6, Limit: "max" };
    equal(decisionText(decision), "CPU was 210% for a target of 70%, which needs 6 replicas. Limited by the maximum.");
    equal(decisionText({ Desired: 2, Limit: "min" }), "Limited by the minimum.");
  },
  "users' text stays text"() {
    const failing = job(markup, [], [run(1, monday, "failed", markup)]);
    const Metrics = [{ Name: "query", Unit: "number", Target: 1, Error: markup }];
    const scaling = { State: "unreadable", Message: markup, Min: 1, Max: 2, Replicas: 1, Metrics, Decisions: [] };
    const graph = graphCard([failing, job("b", [markup])], new Map(), {});
    for (const element of [runTable(failing, failing.Runs), graph, scalingCard(scaling)]) {
      equal([element.querySelector(".injected"), element.textContent.includes(markup)], [null, true]);
    }
  },
  "events of runs, scaling and rebalancing have headlines"() {
    const shown = (Action, Attributes) => {
      const event = { Type: "service", Action, Actor: { ID: "i", Attributes }, timeNano: 1 };
      const { tone, title, detail } = describe(event);
      return [tone, title, detail];
    };
    equal(shown("run", { run: "7", state: "failed", reason: "exit 1" }), ["bad", "Run 7 failed", "reason exit 1"]);
    const step = { "replicas.old": "1", "replicas.new": "2", "autoscale.metric": "cpu", "autoscale.value": "90" };
    equal(shown("update", step), ["info", "Autoscaled", "replicas 1 → 2, metric cpu, value 90"]);
    equal(shown("autoscale", { "autoscale.state": "at-max" }), ["warn", "Autoscaling needs attention", "state at-max"]);
    equal(shown("rebalance", { state: "completed", from: "a", to: "b" }), ["ok", "Move completed", "from a, to b"]);
  },
  "a volume shows its worst state, and its names as text"() {
    const states = [
      { Lost: "down", Awaited: true, MoveFailures: 1 }, { Lost: "removed" }, { MoveFailures: 2 },
      { HasData: true, BackupFailed: true }, { HasData: true, BackupDue: "2001-01-01T00:00:00Z" },
    ].map((volume) => Object.values(volumeState(volume)).join(" "));
    equal(states, ["bad Node down", "idle Node removed", "warn Move failed", "ok Available", "warn Backup overdue"]);
    equal(volumeState({ HasData: true, TargetMissing: true }).label, "Backup target missing");
    const table = volumeTable([{ ID: "data", Hostname: markup, LastBackup: { Time: monday, Target: markup } }]);
    equal([table.querySelector(".injected"), texts(table, "td").slice(0, 2)], [null, ["data", markup]]);
  },
  "events of tracked volumes belong to the cluster"() {
    const shown = (Action, Attributes) => {
      const { tone, title, isLocal } = describe({ Type: "volume", Action, Actor: { Attributes }, timeNano: 1 });
      return [tone, title, isLocal];
    };
    equal(shown("backup", { state: "failed" }), ["bad", "Backup failed", false]);
    equal(shown("lost", { node: "a" }), ["bad", "Data out of reach", false]);
    equal(shown("create", { driver: "local" }), ["info", "Created", true]);
  },
};
