import { equal } from "/check.js";
import { findings, pastFailures } from "/page/health.js";
import { serviceState } from "/page/model.js";
import { store } from "/page/store.js";

/** Far from the browser's clock, because only the manager's counts. */
const managerTime = Date.parse("2020-01-01T12:00:00Z");
const secondsAgo = (/** @type {number} */ seconds) => new Date(managerTime - seconds * 1000).toISOString();
const failed = (/** @type {number} */ seconds, more = {}) =>
  ({ State: "failed", DesiredState: "shutdown", Err: "exit 1", Timestamp: secondsAgo(seconds), ...more });
const exited = (/** @type {number} */ seconds) =>
  ({ State: "complete", DesiredState: "shutdown", Timestamp: secondsAgo(seconds) });

const is = (/** @type {string} */ State, Reason = "", more = {}) => ({ Verdict: { State, Reason, ...more } });

/**
 * Loads a cluster with the service web. Each argument has only what differs from a healthy object.
 * @param {object} service @param {object[]} tasks @param {object[]} [nodes]
 * @returns {string[]} The service's state, and then the findings.
 */
function judge(service, tasks, nodes = [{}]) {
  const node = { Role: "worker", State: "ready", Availability: "active" };
  const task = { ServiceID: "s", NodeID: "n0", Name: "web.1", Slot: 1, State: "running", DesiredState: "running" };
  store.apply({
    Type: "snapshot",
    Time: secondsAgo(0),
    Nodes: nodes.map((own, index) => ({ ...node, ID: `n${index}`, Hostname: `node${index}`, ...own })),
    Services: [{ ID: "s", Name: "web", Mode: "replicated", Running: 1, Desired: 1, Completed: 0, ...is("healthy"),
      ...service }],
    Tasks: tasks.map((own, index) => ({ ...task, ID: `t${index}`, Timestamp: secondsAgo(5), ...own })),
  });
  return [serviceState(store.services.get("s")).label, ...findings().map(({ tone, title }) => `${tone}: ${title}`)];
}

export default {
  "failures that are over are history"() {
    equal(judge({}, [{}, failed(500), failed(600), failed(700)]), ["Healthy"]);
    equal(pastFailures(findings()).map(({ task, failures }) => [task.ID, failures]), [["t1", 3]]);
  },
  "a restart loop is a problem even while the task runs"() {
    equal(judge(is("degraded", "restarting"), [{}, failed(10)]), ["Degraded", "warn: web is restarting"]);
    equal(pastFailures(findings()), []);
  },
  "a service without a serving task needs attention, and its failure is not resolved"() {
    const waiting = [{ State: "ready", DesiredState: "ready" }, failed(500)];
    equal(judge({ Running: 0, ...is("down") }, waiting), ["Down", "bad: web is down: 0 of 1 task running"]);
    equal([findings()[0].detail, pastFailures(findings())], ["web.1: exit 1", []]);
    equal(judge({ Running: 0, ...is("starting") }, waiting), ["Starting", "warn: web is starting"]);
    equal(pastFailures(findings()), []);
    equal(judge({ Desired: 2, ...is("starting") }, [{}, { State: "preparing" }]), ["Starting"]);
  },
  "an unreachable service shows the cause and the remedy"() {
    const verdict = is("unreachable", "wrong-port", { Message: "it does not listen", Remedy: "Correct it." });
    equal(judge(verdict, [{}]), ["Unreachable", "bad: web is unreachable"]);
    equal(findings()[0].detail, "It does not listen. Correct it.");
  },
  "an update is blamed only for its own failures"() {
    const updating = { Desired: 2, UpdateStatus: { State: "updating" } };
    equal(judge(updating, [{}, { State: "starting" }, failed(900)]), ["Updating"]);
    equal(judge(updating, [{}, { State: "starting" }, failed(9)])[1], "warn: web has problems in its update");
  },
  "a canary task does not make up for a missing replica"() {
    const canary = { UpdateStatus: { State: "updating" }, Canary: { State: "waiting for promotion", Share: "5%" } };
    equal(judge({ ...canary, Running: 2, Desired: 2, ...is("degraded") }, [{ Outdated: true }, { Canary: true }]),
      ["Degraded", "warn: web is degraded: 1 of 2 tasks running"]);
  },
  "a failed job names its latest run"() {
    const job = { Mode: "replicated-job", Running: 0, ...is("failed") };
    equal(judge({ ...job, ...is("completed") }, [exited(10), failed(20)]), ["Completed"]);
    equal(judge(job, [failed(10)]), ["Failed", "bad: web has failed"]);
    const FailedRun = { Number: 7, Reason: "timed out after 1h0m0s" };
    equal(judge({ ...job, FailedRun }, [exited(10)]), ["Failed", "bad: Run 7 of web has failed"]);
    equal(findings()[0].detail, FailedRun.Reason);
    equal(judge({ ...job, FailedRun: { Number: 8, Missed: true } }, [])[1], "bad: Run 8 of web was missed");
  },
  "a paused update and a waiting canary need attention"() {
    const paused = { UpdateStatus: { State: "paused" }, ...is("degraded", "update-paused") };
    equal(judge(paused, [{}]), ["Degraded", "warn: web has a paused update"]);
    const canary = { UpdateStatus: { State: "updating" }, Canary: { State: "waiting for promotion", Share: "5%" } };
    equal(judge(canary, [{}]), ["Awaiting promotion", "info: web is waiting for promotion"]);
  },
  "a lost manager shows the risk to the quorum"() {
    const manager = { Role: "manager", Reachability: "reachable" };
    const nodes = [manager, manager, { ...manager, State: "down", Reachability: "unreachable" }];
    equal(judge({}, [{}], nodes), ["Healthy", "bad: Manager node2 is down"]);
    equal(findings()[0].detail, "2 of 3 managers are reachable, and the cluster cannot lose another");
  },
  "a drained worker may be down"() {
    equal(judge({}, [{}], [{}, { State: "down", Availability: "drain" }]), ["Healthy", "info: Node node1 is down"]);
  },
};
