import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
import Logging
package import Ports
package import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Containers that are no tasks: their process is made at the start, which may be often, and clients attach to it.
extension ContainerdRuntimeService {
    /// How long output of an ended container may still be on its way to who is attached; longer only when a child of
    /// it keeps the pipe open, and then Docker gives up after the same time.
    private static let drainTimeout = Duration.seconds(2)
    private static let withdrawalPause = Duration.milliseconds(20)

    func startStandalone(_ id: String) async throws(SwarmError) -> Int {
        if let pid = table[id].pid { return pid }
        guard !table[id].isStarting else { throw SwarmError(.conflict, "container \(id) is being started already") }
        table[id].operations.starts += 1
        defer {
            table[id].operations.starts -= 1
            releaseEndedTasks()
        }
        try await withdrawFormerTask(of: id)
        let before = try table.record(of: id)
        table[id].beginRun()
        forgetHealth(of: id)
        do throws(SwarmError) {
            try await makeTask(of: table.record(of: id))
            let pid = try await startProcess(of: id)
            watchHealth(of: id)
            return pid
        } catch {
            await endAttempt(of: id)
            table[id].startFailed(restoring: before, exitCode: Self.exitCode(ofStartFailure: error))
            // It only says how a start failed; the next one is not kept by it.
            try? saveRecord(of: id)
            throw Self.dockerStartFailure(error)
        }
    }

    /// containerd knows one task of a container: the last one must be gone before the next is made.
    private func withdrawFormerTask(of id: String) async throws(SwarmError) {
        while table[id].isDeleting || table[id].endedTask != nil {
            _ = try table.record(of: id)
            if table[id].isDeleting {
                try? await Task.sleep(for: Self.withdrawalPause)
                continue
            }
            await releaseTask(of: id)
            guard table[id].endedTask == nil else {
                throw SwarmError(
                    .unavailable, "containerd has not released the previous run of container \(id); try again")
            }
        }
    }

    private func makeTask(of record: ContainerRecord) async throws(SwarmError) {
        let id = record.id
        try await discardUnsupportedLimits(of: record)
        let mounts = try await client.snapshotMounts(of: id)
        for mount in record.mounts ?? [] where mount.type == "volume" {
            try await remountVolume(mount, for: id)
            _ = try Self.source(of: mount)
        }
        try await followRenamedVolumes(of: record)
        try await renewDevices(of: record)
        try await appArmor.prepare(record.process?.apparmorProfile)
        // It may have been removed meanwhile, and nothing would release what is opened here.
        _ = try table.record(of: id)
        try sharedNamespaces.prepare(record, partners: table, isSandboxed: isSandboxed)
        defer { sharedNamespaces.release(record) }
        try openInput(of: record)
        logStore.open(record)
        try await createTask(of: record, rootfs: mounts, input: inputPath(of: id))
    }

    /// runc's words with Docker's in front.
    private static func dockerStartFailure(_ error: SwarmError) -> SwarmError {
        guard let message = error.rpc?.runcMessage else { return error }
        let words = "failed to create task for container: failed to create shim task: "
        return SwarmError(.invalidArgument, words + message, underlying: error)
    }

    /// Docker's and the shell's codes: 127 for a file that is not there, 126 for a program that cannot be run.
    private static func exitCode(ofStartFailure error: SwarmError) -> Int {
        error.rpc?.isProgramMissing == true || (error.origin as? FileError)?.number == ENOENT ? 127 : 126
    }

    private func endAttempt(of id: String) async {
        _ = await deleteTask(of: id)
        let taps = pump.taps(of: id)
        pump.remove(containerID: id)
        for tap in taps { tap.end() }
        await table[id].input.take()?.exited()
    }

    // MARK: Standard input

    private func inputBase(of id: String) -> String { pipeDirectory(of: id) + "/main" }
    func inputPath(of id: String) -> String { table[id].input == nil ? "" : inputBase(of: id) + "-stdin" }

    func openInput(of record: ContainerRecord) throws(SwarmError) {
        guard record.takesInput, table[record.id].input == nil else { return }
        try Directory.make(pipeDirectory(of: record.id))
        table[record.id].input = try ExecSession(
            base: inputBase(of: record.id), input: true, outputs: [], poller: poller)
    }

    private func closeInput(of id: String) async {
        guard let session = table[id].input, await session.closeInput() else { return }
        await client.closeInput(of: id)
    }

    // MARK: Attached clients

    package func attach(_ containerID: String, input: Bool) async throws(SwarmError) -> any ProcessStreams {
        let record = try table.record(of: containerID)
        guard !table[containerID].isPaused else {
            throw SwarmError(
                .conflict, "container \(containerID) is paused, unpause the container before attach")
        }
        let takesInput = input && record.takesInput
        let closes = takesInput && record.standalone?.closesStdinWithClient != false && record.spec.tty != true
        return ContainerStreams(
            runtime: self, tap: pump.attach(containerID: containerID), pump: pump,
            takesInput: takesInput, closesInput: closes)
    }

    /// Whether the container could start, and no client would get its first output.
    package func awaitsClient(_ containerID: String) -> Bool {
        table[containerID].record != nil && pump.taps(of: containerID).isEmpty
    }

    func write(_ bytes: [UInt8], toInputOf id: String) async throws {
        if table[id].input == nil, let record = table[id].record, table[id].state != .exited {
            try openInput(of: record)
        }
        guard let session = table[id].input else {
            throw SwarmError(.conflict, "the standard input of container \(id) is closed")
        }
        try await session.write(bytes)
    }

    func clientEndedInput(of id: String) async {
        // Kept in the pipe by a container that is not started yet: its end comes when the process is there.
        let deadline = ContinuousClock.now + Self.startPatience
        while table[id].isAtRest || table[id].isStarting, ContinuousClock.now < deadline, !Task.isCancelled {
            try? await Task.sleep(for: Self.withdrawalPause)
        }
        await closeInput(of: id)
    }

    /// A client attaches, ends its input and only then starts the container; it does so at once.
    private static let startPatience = Duration.seconds(60)

    /// The container has ended; so do, once its pipes are empty, those who are attached.
    func endAttachments(of id: String) {
        let taps = pump.taps(of: id)
        // The shim discards what it still holds when its task is deleted, so the pipes cannot wait for a slow client.
        for tap in taps { tap.makeRoomForLastOutput() }
        pump.resume(containerID: id)
        let session = table[id].input.take()
        Task {
            await session?.exited()
            guard !taps.isEmpty else { return }
            try? await Task.sleep(for: Self.drainTimeout)
            for tap in taps { self.pump.detach(tap) }
        }
    }

    package func resize(_ containerID: String, width: Int, height: Int) async throws(SwarmError) {
        _ = try table.record(of: containerID)
        guard table[containerID].pid != nil else { throw .notRunning(containerID) }
        try await client.resizeTerminal(of: containerID, width: width, height: height)
    }

    // MARK: What changes over its life

    package func rename(_ containerID: String, to name: String) async throws(SwarmError) {
        try changeRecord(of: containerID) { $0.name = name }
    }

    package func update(_ containerID: String, _ wishes: StandaloneContainer) async throws(SwarmError) {
        let record = try table.record(of: containerID)
        var standalone = wishes
        // Whoever keeps its wishes has its share of the machine from the day it was made.
        if let host = record.standalone?.host { standalone.takeShare(of: host) }
        guard record.standalone != standalone else { return }
        try changeRecord(of: containerID) { $0.standalone = standalone }
    }

    package func setHosts(_ containerID: String, _ hosts: [String]) async throws(SwarmError) {
        _ = try table.record(of: containerID)
        try writeHosts(hosts, in: directory(of: containerID))
    }

    package func remove(_ containerID: String, force: Bool, keepsVolumes: Bool) async throws(SwarmError) {
        guard keepsVolumes else { return try await remove(containerID, force: force) }
        let kept = table[containerID].record?.anonymousVolumes ?? []
        table[containerID].updateRecord { $0.anonymousVolumes = [] }
        do throws(SwarmError) {
            try await remove(containerID, force: force)
        } catch {
            table[containerID].updateRecord { $0.anonymousVolumes = kept }
            throw error
        }
    }
}

/// The handle of one attached client.
private struct ContainerStreams: ProcessStreams {
    let runtime: ContainerdRuntimeService
    let tap: OutputTap
    let pump: LogPump
    let takesInput: Bool
    let closesInput: Bool

    var output: AsyncThrowingStream<(LogLine.Stream, [UInt8]), any Error> {
        AsyncThrowingStream {
            let chunk = await tap.next()
            pump.resume(containerID: tap.containerID)
            return chunk
        }
    }
    func write(_ bytes: [UInt8]) async throws {
        guard takesInput else { return }
        try await runtime.write(bytes, toInputOf: tap.containerID)
    }
    func closeInput() async {
        guard closesInput else { return }
        await runtime.clientEndedInput(of: tap.containerID)
    }
    func wait() async throws(SwarmError) -> Int { try await runtime.wait(tap.containerID, for: .notRunning) }
    func detach() { pump.detach(tap) }
}
