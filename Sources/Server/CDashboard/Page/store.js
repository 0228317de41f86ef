// The cluster's nodes, services, tasks and volumes, kept current by the stream /swarmd/watch.
import { jsonLines, request, sleep } from "./api.js";
import { setServerTime } from "./format.js";

/**
 * @typedef {object} ClusterNode
 * @property {string} ID
 * @property {string} Hostname
 * @property {"manager" | "worker"} Role
 * @property {"active" | "pause" | "drain"} Availability
 * @property {"ready" | "down" | "unknown" | "disconnected"} State
 * @property {string} [Message]
 * @property {string} [Pressure] What the node is short of: "disk", "memory", or both with a comma.
 * @property {string} [PressureDetails]
 * @property {string} [Addr]
 * @property {"reachable" | "unreachable" | "unknown"} [Reachability] Only managers have it.
 * @property {number} NanoCPUs
 * @property {number} MemoryBytes
 * @property {string} [EngineVersion]
 * @property {string} [Architecture]
 * @property {Record<string, string>} [Labels]
 * @property {string} UpdatedAt
 */
/**
 * @typedef {object} Service
 * @property {string} ID
 * @property {number} Version
 * @property {string} Name
 * @property {string} [Stack]
 * @property {string} Image
 * @property {"replicated" | "global" | "replicated-job" | "global-job"} Mode
 * @property {number} Running
 * @property {number} Desired
 * @property {number} Completed
 * @property {number} UpToDate Running tasks of the current version.
 * @property {{Protocol: string, TargetPort: number, PublishedPort?: number, PublishMode: string,
 *   Addresses?: string[]}[]} [Ports] Without `Addresses`, a port is open on all of a node's.
 * @property {string[]} [Networks]
 * @property {string[]} [Secrets] Their IDs.
 * @property {string[]} [Configs] Their IDs.
 * @property {number} [CPULimit] Cores for each task.
 * @property {number} [MemoryLimit] Bytes for each task.
 * @property {{State: string, StartedAt?: string, CompletedAt?: string, Message?: string}} [UpdateStatus]
 * @property {string} [PreviousImage] Present if the service can be rolled back.
 * @property {boolean} [Quarantined]
 * @property {{State: string, Reason?: string, Message?: string, Remedy?: string}} Verdict
 * @property {boolean} [Scheduled] Whether it is a scheduled job.
 * @property {{Number: number, Missed?: boolean, Reason?: string}} [FailedRun] Its latest run, unless that succeeded.
 * @property {boolean} [Autoscaled]
 * @property {{State: string, Step: number, Steps: string[], Share: string, StepEndsAt?: string}} [Canary]
 * @property {string} CreatedAt
 * @property {string} UpdatedAt
 */
/**
 * @typedef {object} Task
 * @property {string} ID
 * @property {string} ServiceID
 * @property {string} [NodeID]
 * @property {number} [Slot]
 * @property {string} Name
 * @property {string} Image
 * @property {string} State
 * @property {string} DesiredState
 * @property {string} Timestamp When the task entered its state.
 * @property {string} CreatedAt
 * @property {string} [Err]
 * @property {number} [ExitCode]
 * @property {string} [ContainerID]
 * @property {boolean} [Outdated] The task does not have the service's current version.
 * @property {boolean} [Canary]
 * @property {boolean} [NotListening] Whether it listens on none of the ports that lead to it.
 * @property {boolean} [NotReady]
 * @property {string} [Role]
 * @property {boolean} [Quarantined]
 */
/**
 * @typedef {object} Volume
 * @property {string} ID Its name.
 * @property {string} [Stack]
 * @property {string} [NodeID]
 * @property {string} [Hostname] Of the node, which may have been removed.
 * @property {string[]} [Services] The IDs of those that use it.
 * @property {boolean} [HasData]
 * @property {"down" | "removed" | "missing"} [Lost]
 * @property {boolean} [Awaited] A task waits for the lost data.
 * @property {number} [MoveFailures] While the data still has to move.
 * @property {{Action: "move" | "backup" | "restore", Phase: string, NodeID: string}} [Operation]
 * @property {{Time: string, Target: string}} [LastBackup] The last good one.
 * @property {boolean} [BackupFailed] The last attempt failed.
 * @property {boolean} [TargetMissing] Its schedule names a backup target that does not exist.
 * @property {string} [BackupDue] When its schedule expects the next good backup.
 * @property {string} [VerifiedAt] When a backup last passed its verification.
 * @property {boolean} [VerificationFailed] The last attempt failed.
 */

/** The server sends a heartbeat every 5 s. */
const silenceMilliseconds = 15000;
const retryMilliseconds = { first: 250, longest: 4000 };
/** A browser opens only six connections to one address, so a tab gives its stream up when it is hidden this long. */
const hiddenMilliseconds = 10000;

/** @param {AbortSignal} signal @returns {Promise<void>} Never resolves once `signal` has aborted. */
function visibilityChange(signal) {
  return new Promise((resolve) => {
    document.addEventListener("visibilitychange", () => resolve(), { once: true, signal });
  });
}

class Store {
  /** @type {Map<string, ClusterNode>} */
  nodes = new Map();
  /** @type {Map<string, Service>} */
  services = new Map();
  /** @type {Map<string, Task>} */
  tasks = new Map();
  /** @type {Map<string, Volume>} */
  volumes = new Map();
  /** @type {{ID?: string, NodeID?: string, LeaderID?: string}} `NodeID` is the manager that serves the page. */
  cluster = {};
  /** @type {"loading" | "live" | "lost"} */
  connection = "loading";
  /** Why the connection was lost. */
  problem = "";
  /** The manager's time of the last message; empty until the first snapshot. */
  updatedAt = "";
  /** @type {Set<() => void>} */
  #listeners = new Set();
  /** @type {Map<string, Task[]> | undefined} Tasks by the ID of their service and of their node. */
  #tasksByOwner;

  /** @param {() => void} listener Called after each change. @param {AbortSignal} [signal] Ends the subscription. */
  subscribe(listener, signal) {
    if (signal?.aborted) return;
    this.#listeners.add(listener);
    signal?.addEventListener("abort", () => this.#listeners.delete(listener));
  }

  /** Includes ended tasks. @param {string} id @returns {readonly Task[]} */
  tasksOfService(id) {
    return this.#tasksOf(id);
  }

  /** Includes ended tasks. @param {string} id @returns {readonly Task[]} */
  tasksOfNode(id) {
    return this.#tasksOf(id);
  }

  /** @param {string} idOrName @returns {Service | undefined} */
  findService(idOrName) {
    return this.services.get(idOrName) ?? [...this.services.values()].find((service) => service.Name === idOrName);
  }

  /** @param {string} idOrName @returns {ClusterNode | undefined} */
  findNode(idOrName) {
    const named = [...this.nodes.values()].filter((node) => node.Hostname === idOrName);
    return this.nodes.get(idOrName) ?? named.find((node) => node.State !== "down") ?? named[0];
  }

  /** Follows the cluster until `signal` aborts, and then discards everything. @param {AbortSignal} signal */
  async follow(signal) {
    signal.addEventListener("abort", () => {
      this.#clear();
      Object.assign(this, { cluster: {}, connection: "loading", problem: "", updatedAt: "" });
    });
    let delay = retryMilliseconds.first;
    while (!signal.aborted) {
      const startedAt = performance.now();
      const problem = await this.#readStream(signal);
      if (signal.aborted) return;
      Object.assign(this, { connection: problem ? "lost" : "loading", problem });
      this.#notify();
      if (!problem) {
        while (document.hidden) await visibilityChange(signal);
        continue;
      }
      if (performance.now() - startedAt > silenceMilliseconds) delay = retryMilliseconds.first;
      await sleep(delay * (0.75 + Math.random() / 2), signal);
      delay = Math.min(delay * 2, retryMilliseconds.longest);
    }
  }

  /** @param {AbortSignal} signal @returns {Promise<string>} Why the stream ended; empty if the tab is hidden. */
  async #readStream(signal) {
    const silence = new AbortController();
    let timer = setTimeout(() => silence.abort(), silenceMilliseconds);
    let visibleAt = performance.now();
    // A page that the browser keeps for its Back button would hold one of the six connections.
    const leave = () => silence.abort("hidden");
    addEventListener("pagehide", leave);
    try {
      const response = await request("GET", "/swarmd/watch", { signal: AbortSignal.any([signal, silence.signal]) });
      for await (const messages of jsonLines(response)) {
        if (signal.aborted) break;
        clearTimeout(timer);
        timer = setTimeout(() => silence.abort(), silenceMilliseconds);
        for (const message of messages) this.apply(message);
        if (messages.some((message) => message.Type !== "heartbeat")) this.#notify();
        if (!document.hidden) visibleAt = performance.now();
        else if (performance.now() - visibleAt > hiddenMilliseconds) return "";
      }
      return "The manager closed the connection.";
    } catch (error) {
      if (silence.signal.reason === "hidden") return "";
      if (silence.signal.aborted) return "The manager has stopped responding.";
      return error.name === "ApiError" ? error.message : "The connection to the manager was interrupted.";
    } finally {
      clearTimeout(timer);
      removeEventListener("pagehide", leave);
    }
  }

  /** @param {any} message One line of the stream. */
  apply(message) {
    setServerTime(message.Time);
    this.updatedAt = message.Time;
    if (message.Type === "heartbeat") return;
    if (message.Type === "snapshot") this.#clear();
    Object.assign(this, { cluster: message.Cluster ?? this.cluster, connection: "live", problem: "" });
    const kinds = { Nodes: this.nodes, Services: this.services, Tasks: this.tasks, Volumes: this.volumes };
    for (const [kind, objects] of Object.entries(kinds)) {
      for (const object of message[kind] ?? []) objects.set(object.ID, object);
      for (const id of message.Removed?.[kind] ?? []) objects.delete(id);
    }
    this.#tasksByOwner = undefined;
  }

  #clear() {
    for (const objects of [this.nodes, this.services, this.tasks, this.volumes]) objects.clear();
    this.#tasksByOwner = undefined;
  }

  #notify() {
    for (const listener of [...this.#listeners]) {
      try {
        listener();
      } catch (error) {
        reportError(error);
      }
    }
  }

  /** @param {string} owner @returns {Task[]} */
  #tasksOf(owner) {
    if (!this.#tasksByOwner) {
      const index = (this.#tasksByOwner = new Map());
      for (const task of this.tasks.values()) {
        for (const id of [task.ServiceID, task.NodeID]) index.get(id)?.push(task) ?? index.set(id, [task]);
      }
    }
    return this.#tasksByOwner.get(owner) ?? [];
  }
}

export const store = new Store();
