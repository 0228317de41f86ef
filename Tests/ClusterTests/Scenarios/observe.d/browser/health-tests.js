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
    Services: [{ ID: "s", Name: "web", Mode: "replicated", Running: 1, Desired: 1, Completed: 0, ...service }],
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
    equal(judge({}, [{}, failed(10), failed(30), failed(50)]), ["Restarting", "warn: web is restarting"]);
    equal(pastFailures(findings()), []);
    equal(judge({}, [{}, exited(10), exited(30), exited(50)])[0], "Restarting");
  },
  "failures of a version that was rolled back are history"() {
    const tasks = [{}, ...[10, 20, 30].map((seconds) => failed(seconds, { Outdated: true }))];
    equal(judge({ UpdateStatus: { State: "rollback_completed" } }, tasks), ["Healthy"]);
  },
  "starting tasks are no problem, but tasks without a node are"() {
    equal(judge({ Running: 0 }, [{ State: "preparing" }]), ["Starting"]);
    const pending = { State: "pending", NodeID: undefined, Err: "no suitable node" };
    equal(judge({ Running: 0 }, [pending]), ["Down", "bad: web is down: 0 of 1 task running"]);
    equal(judge({ Desired: 2 }, [{}, pending])[0], "Degraded");
    equal(findings()[0].detail, "web.1: no suitable node");
  },
  "an update is blamed only for its own failures"() {
    const updating = { Desired: 2, UpdateStatus: { State: "updating" } };
    equal(judge(updating, [{}, { State: "starting" }, failed(900)]), ["Updating"]);
    equal(judge(updating, [{}, { State: "starting" }, failed(9)])[1], "warn: web has problems in its update");
  },
  "a canary task does not make up for a missing replica"() {
    const canary = { UpdateStatus: { State: "updating" }, Canary: { State: "waiting for promotion", Share: "5%" } };
    equal(judge({ ...canary, Running: 2, Desired: 2 }, [{ Outdated: true }, { Canary: true }])[0], "Degraded");
  },
  "a one-time service is down only if it failed"() {
    equal(judge({ Running: 0 }, [exited(500), failed(600)]), ["Finished"]);
    equal(judge({ Running: 0 }, [failed(500), exited(600)])[0], "Down");
  },
  "a job is judged by its last task"() {
    const job = { Mode: "replicated-job", Running: 0 };
    equal(judge({ ...job, Completed: 1 }, [exited(10), failed(20)]), ["Completed"]);
    equal(judge(job, [failed(10)]), ["Failed", "bad: web has failed"]);
  },
  "a scheduled job is judged by its latest run"() {
    const job = { Mode: "replicated-job", Running: 0, Scheduled: true };
    equal(judge(job, [failed(10)]), ["Scheduled"]);
    const FailedRun = { Number: 7, Reason: "timed out after 1h0m0s" };
    equal(judge({ ...job, FailedRun }, [exited(10)]), ["Failed", "bad: Run 7 of web has failed"]);
    equal(findings()[0].detail, FailedRun.Reason);
    equal(judge({ ...job, FailedRun: { Number: 8, Missed: true } }, []), ["Missed", "warn: Run 8 of web was missed"]);
  },
  "a paused update and a waiting canary need attention"() {
    equal(judge({ UpdateStatus: { State: "paused" } }, [{}]), ["Update paused", "warn: web has a paused update"]);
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
