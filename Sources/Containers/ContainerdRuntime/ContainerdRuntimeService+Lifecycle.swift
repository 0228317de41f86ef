import CLinux
import ContainerdAPI
import Execution
import FoundationEssentials
import GRPCCore
import Glibc
import HostSystem
import Logging
package import Ports
package import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Creating, starting, stopping and removing one container.
extension ContainerdRuntimeService {
    package func create(_ request: ContainerRequest) async throws(SwarmError) {
        let began = ContinuousClock.now
        defer { metrics.record(.create, since: began) }
        guard !table[request.id].isCreating else {
            throw SwarmError(.conflict, "container \(request.id) is being created already")
        }
        let volumes = (request.spec.mounts ?? []).compactMap(\.source) + request.slotVolumes.values.map(\.name)
        guard table[request.id].beginCreation(volumes: volumes) else { return }
        do throws(SwarmError) {
            try RequestCheck.check(request, processors: sysconf(Int32(_SC_NPROCESSORS_ONLN)))
            let host = request.host
            try ControlGroupSupport.checkPlaces(processors: host.processors, memoryNodes: host.memoryNodes)
            if request.standalone != nil { try ControlGroupSupport.current.checkProcessors(request.limits?.nanoCPUs) }
            var whole = ControlGroupSupport.current.supported(request)
            // As process 1, most commands would ignore Ctrl-C and the stop signal.
            if request.labels[OneOffCommand.containerLabel] != nil, InitProgram.path != nil {
                whole.spec.initProcess = true
            }
            try await make(whole)
            await takeFirstLook(at: request.id)
        } catch {
            // Docker would create a task's container, and its start would fail.
            let isDeferred = error.reason == .startFailure && request.standalone == nil
            table[request.id].creationFailed(startFailure: isDeferred ? error : nil)
            guard error.reason == .startFailure else { throw blamingDisk(error) }
            guard isDeferred else { throw error.underlying as? SwarmError ?? error }
        }
    }

    /// A full disk fails whichever write comes first, each in its own words.
    private func blamingDisk(_ error: SwarmError) -> SwarmError {
        var error = error
        if FreeSpace(at: configuration.dataDirectory)?.has(TreeSize(bytes: 1 << 20, inodes: 50)) == false {
            error.reason = .diskFull
        } else if unsafe access(configuration.dataDirectory, W_OK) != 0, errno == EROFS {
            error.reason = .diskReadOnly
        }
        return error
    }

    private func prepareSnapshot(_ id: String, of image: ResolvedImage) async throws(SwarmError) -> SnapshotMounts {
        do { return try await prepareSnapshot(id, parent: image.topChainID) } catch {
            guard error.code == .notFound else { throw error }
            return try await UnpackedFiles(images: images).restore(of: image) { () throws(SwarmError) in
                try await self.prepareSnapshot(id, parent: image.topChainID)
            }
        }
    }

    private func make(_ request: ContainerRequest) async throws(SwarmError) {
        let runtime: NodeRuntimes.Runtime = try await runtime(for: request)
        let image = try await images.use(request.image, under: request.imageRule)
        let edits = try await deviceEdits(for: request.host)
        let directory = directory(of: request.id)
        let healthcheck = HealthConfig.merged(
            task: request.spec.healthcheck, image: image.configuration.healthcheck)
        if HealthSettings(healthcheck, probe: request.healthProbe) != nil {
            broadcast(.health(containerID: request.id, .starting, output: ""))
        }
        let imageVolumes = (image.configuration.volumes ?? [:]).keys.map(ContainerPath.normalized).sorted()
        var planned = try MountPlan.mounts(
            requested: request.spec.mounts ?? [], imageVolumes: imageVolumes, files: request.files.map(\.path))
        let claimed = try await claimedVolumes(of: request, among: planned, imageID: image.id)
        let subdirectories = MountPlan.subdirectories(among: planned, of: request, claimed: Set(claimed.keys))
        planned.removeAll { subdirectories[$0.mountPoint] != nil }
        let anonymous = planned.filter { claimed[$0.mountPoint] == nil }
            .compactMap { Self.anonymousVolumeName(for: $0, of: request.id) }
        table[request.id].reserve(volumes: anonymous)
        var staging: Task<SwarmError?, Never>?
        do throws(SwarmError) {
            try await makeFiles(for: request, in: directory)
            try recordFiles.newVolumes(of: request.id).note(anonymous)
            let mounts = try await prepareSnapshot(request.id, of: image)
            let user: OCISpecification.User
            do throws(SwarmError) {
                user = try UserLookup(image: image, lowerDirectories: mounts.lowerDirectories)
                    .resolve(
                        request.spec.user ?? image.configuration.user ?? "", groups: request.spec.groups ?? []
                    )
            } catch { throw RequestCheck.startFailure(error.message, underlying: error) }
            try mounts.writeMarkerFiles()
            if request.hasIdentity { try identityDirectory(of: request.id).create(uid: user.uid, gid: user.gid) }
            let owner = (uid: user.uid, gid: user.gid)
            let archives = try await TaskArchive.unpack(request, in: secretDirectory(of: request.id), user: owner)
            let resolved = try await taskMounts(
                planned, claimed: claimed, of: request, imageID: image.id,
                contents: MountContents(lower: mounts.lowerDirectories, archives: archives, user: owner))
            try await seed(subdirectories, in: resolved, lower: mounts.lowerDirectories)
            var specification = try SpecificationBuilder(
                request: request, image: image.configuration, user: user,
                cgroupParent: configuration.cgroupParent,
                directory: directory, usesCgroupV2: Self.usesCgroupV2,
                taskMounts: resolved.map(\.specification),
                anonymousTargets: Set(
                    planned.filter { Self.anonymousVolumeName(for: $0, of: request.id) != nil }.map(\.mountPoint)),
                devices: try GatheredDevices(request.host, isPrivileged: request.isPrivileged),
                sharedDirectory: sharedNamespaces.directory,
                limitsSwap: ControlGroupSupport.current.countsSwap, hasAppArmor: AppArmorLoader.isAvailable
            ).build()
            try await NestedMounts(specification.mounts, resolved.compactMap(\.description), archives: archives)
                .makeMountPoints()
            if request.spec.oomScoreAdj ?? 0 == 0 { specification.process.oomScoreAdj = Int64(initialOOMScore) }
            let secretNames = Set(request.secretVariables.map { $0.prefix { $0 != "=" } })
            specification.process.env.removeAll { secretNames.contains($0.prefix { $0 != "=" }) }
            var record = ContainerRecord(
                id: request.id, name: request.name, image: request.image, imageID: image.id,
                labels: request.labels,
                arguments: SpecificationBuilder.command(of: specification.process.args),
                environment: specification.process.env,
                stopSignal: request.spec.stopSignal ?? image.configuration.stopSignal ?? "SIGTERM",
                createdAt: Timestamp(nanoseconds: ImageService.wallClock()), spec: request.spec)
            record.anonymousVolumes = anonymous
            if !request.slotVolumes.isEmpty { record.slotVolumes = request.slotVolumes.mapValues(\.name) }
            if request.isJob { record.isJob = true }
            if edits != nil, request.standalone != nil { record.deviceBaseline = specification.baseline }
            if let edits { try specification.apply(edits) }
            // After the record has its environment, which clients can inspect.
            specification.process.env += request.secretVariables
            record.process = specification.process
            record.imageDirectory = image.configuration.workingDir
            record.imagePorts = (image.configuration.exposedPorts ?? [:]).keys.sorted()
                .map { $0.contains("/") ? $0 : $0 + "/tcp" }
            (record.logDriver, record.logOptions) = (request.logDriver, request.logOptions)
            record.mounts = resolved.compactMap(\.description)
            (record.healthcheck, record.healthProbe) = (healthcheck, request.healthProbe)
            record.expectedPorts = request.expectedPorts
            (record.limits, record.reservations) = (request.limits, request.reservations)
            record.networkNamespace = Self.namespacePath(request.network)
            record.standalone = request.standalone
            record.taskHost = request.taskHost
            (record.stack, record.serviceName, record.nodeName) = (request.stack, request.serviceName, request.nodeName)
            record.runtime = runtime.name == NodeRuntimes.runc ? nil : runtime.name
            record.mountHistory = await mountHistory(of: record, imageVolumes: imageVolumes)
            try LogStore.check(record)
            logStore.open(record)
            try await createContainer(request.id, image: image, runtime: runtime, specification)
            // The disk works while the shim starts.
            staging = recordFiles.startStaging(record)
            if request.standalone == nil {
                try await appArmor.prepare(specification.process.apparmorProfile)
                do throws(SwarmError) {
                    try openInput(of: record)
                    try await createTask(
                        of: record, rootfs: mounts.proto, input: inputPath(of: record.id),
                        readsOutput: record.isLogged || record.isOneOff)
                } catch  where error.rpc?.runcMessage != nil {
                    // runc refuses at creation what Docker meets at the start.
                    throw RequestCheck.startFailure(error.message, underlying: error)
                }
            }
            if let failure = await staging?.value { throw failure }
            try recordFiles.commit(record)
            // runc has created its mount points by now.
            record.mountHistory?.since = Self.wallTime()
            table[request.id].created(record)
        } catch {
            _ = await staging?.value
            await discard(request.id)
            // No record names them yet.
            releaseVolumes((request.spec.mounts ?? []).compactMap(\.source), of: request.id)
            removeVolumes(anonymous, of: request.id)
            throw error
        }
    }

    private static func namespacePath(_ network: ContainerRequest.NetworkMode) -> String? {
        switch network {
        case .namespace(let path): path
        case .host: ""
        case .none: nil
        }
    }

    private func createContainer(
        _ id: String, image: ResolvedImage, runtime: NodeRuntimes.Runtime, _ specification: OCISpecification
    ) async throws(SwarmError) {
        let bytes = try ImageService.encode(specification)
        try await containerdOnce("Containers.Create") {
            _ = try await client.containers.create(
                .with {
                    $0.container.id = id
                    $0.container.image = image.name
                    $0.container.snapshotter = ImageService.snapshotter
                    $0.container.snapshotKey = id
                    try configuration.select(runtime, in: &$0)
                    $0.container.spec.typeURL = "types.containerd.io/opencontainers/runtime-spec/1/Spec"
                    $0.container.spec.value = Data(bytes)
                }, options: ContainerdClient.quick)
        }
    }

    /// Creates the task in containerd. `input` is the path of its standard input, if it has any.
    func createTask(
        of record: ContainerRecord, rootfs: [Containerd_Types_Mount], input: String = "", readsOutput: Bool = true
    ) async throws(SwarmError) {
        let (id, hasTerminal) = (record.id, record.spec.tty == true)
        let pipes = readsOutput ? try OutputPipes(in: pipeDirectory(of: id), hasTerminal: hasTerminal) : nil
        let file = logStore[id] ?? .nowhere
        do {
            var pid: UInt32?
            try await programs.create(id, with: record.runtime, client) { () throws(SwarmError) in
                try await containerdOnce("Tasks.Create") {
                    pid = try await client.tasks.create(
                        .with {
                            ($0.containerID, $0.rootfs, $0.terminal) = (id, rootfs, hasTerminal)
                            ($0.stdin, $0.stdout, $0.stderr) = (input, pipes?.stdout ?? "", pipes?.stderr ?? "")
                        }, options: ContainerdClient.slow
                    ).pid
                }
            }
            if record.runtime != nil {
                // The response may have been lost.
                let known = if let pid, pid > 0 { pid } else { try await client.waitingProcess(of: id) }
                try runc.note(pid: known, of: id)
            }
            pipes?.attach(to: pump, containerID: id, file: file)
        } catch {
            pipes?.close()
            throw error
        }
    }

    package func start(_ containerID: String) async throws(SwarmError) -> Int {
        let began = ContinuousClock.now
        defer { metrics.record(.start, since: began) }
        if case .unstartable(let failure) = table[containerID].state { throw failure }
        let record = try table.record(of: containerID)
        if record.standalone != nil { return try await startStandalone(containerID) }
        guard record.finishedAt == nil else {
            throw SwarmError(
                .failedPrecondition,
                "container \(containerID) has ended and cannot be started again; create another one")
        }
        // Its task stays until containerd has answered, however short its process lives.
        table[containerID].operations.starts += 1
        defer {
            table[containerID].operations.starts -= 1
            releaseEndedTasks()
        }
        defer { if record.isOneOff, table[containerID].pid == nil { endAttachments(of: containerID) } }
        let pid = try await startProcess(of: containerID)
        watchHealth(of: containerID)
        scheduleLooks(at: containerID)
        return pid
    }

    /// Starts the process of a task that containerd has, and notes it.
    func startProcess(of containerID: String) async throws(SwarmError) -> Int {
        interruptHolds(by: containerID)
        let pid: Int
        do throws(SwarmError) { pid = try await client.startProcess(containerID) } catch {
            // The answer may be lost, or the previous daemon's call may have come first.
            guard case .running(let found) = runc.state(of: containerID, wasStarted: false) else {
                // A start that was reported as failed must not happen later, beside the task's replacement.
                if error.isUnanswered { _ = runc.process(of: containerID)?.signal(SIGKILL) }
                throw error
            }
            pid = found
        }
        let events = table[containerID].started(pid: pid, at: Self.wallTime())
        _ = try table.record(of: containerID)
        do throws(SwarmError) { try saveRecord(of: containerID) } catch {
            // It runs all the same, and the next daemon finds that out.
            logger.warning("failed to save a container's start time", metadata: ["error": "\(error)"])
        }
        for event in events { broadcast(event) }
        return pid
    }

    package func kill(_ containerID: String, signal: String) async throws(SwarmError) {
        try await kill(containerID, signal: signal, isDirect: false)
    }

    private func kill(_ containerID: String, signal: String, isDirect: Bool) async throws(SwarmError) {
        _ = try table.record(of: containerID)
        let number = try SignalName.number(signal)
        // A frozen process handles no signal.
        if table[containerID].isPaused { interruptHolds(by: containerID) }
        let state = table[containerID].state
        // First, for the process may have ended before containerd has answered.
        if table[containerID].pid != nil {
            broadcast(.signalled(containerID: containerID, signal: Int(number)))
        }
        if isDirect, case .running(let pid) = state, !isSandboxed(containerID),
            ContainerProcess(pid: pid, containerID: containerID).signal(Int32(clamping: number))
        {
            return
        }
        do {
            try await containerdOnce("Tasks.Kill") {
                _ = try await client.tasks.kill(
                    .with {
                        $0.containerID = containerID
                        $0.signal = number
                    }, options: ContainerdClient.slow)
            }
        } catch  where error.code == .notFound || error.rpc?.isShimGone == true || error.rpc?.isRuntimeGone == true {
            // containerd may have lost a task that still runs.
            if runc.process(of: containerID)?.signal(Int32(clamping: number)) != true { throw .notRunning(containerID) }
        }
    }

    package func stop(
        _ containerID: String, signal: String?, gracePeriod: Duration?
    ) async throws(SwarmError) {
        guard let record = table[containerID].record else { return }
        keepThawed(containerID)
        defer { table[containerID].operations.thawedCalls -= 1 }
        let gracePeriod = gracePeriod ?? .seconds(10)
        // containerd starts a runc for each signal. Hundreds of stops at once would leave the heartbeats no CPU.
        do throws(SwarmError) {
            try await kill(containerID, signal: signal ?? record.stopSignal, isDirect: true)
        } catch {
            // The grace period begins only when the signal has been delivered.
            if error.code == .conflict { return }
            throw error
        }
        do throws(SwarmError) { return try await waitForExit(containerID, within: gracePeriod) } catch {
            guard error.code == .deadlineExceeded else { throw error }
        }
        do throws(SwarmError) {
            try await kill(containerID, signal: "SIGKILL", isDirect: true)
            try await waitForExit(containerID, within: .seconds(30))
        } catch {
            // It ended between the two.
            guard error.code == .conflict else { throw error }
        }
    }

    private func waitForExit(_ containerID: String, within timeout: Duration) async throws(SwarmError) {
        // One deadline for however many connections the call is lost with.
        let deadline = ContinuousClock.now + timeout
        do throws(SwarmError) {
            let exit = try await containerd("Tasks.Wait") {
                try await client.tasks.wait(
                    .with { $0.containerID = containerID },
                    options: ContainerdClient.within(max(.zero, ContinuousClock.now.duration(to: deadline))))
            }
            // Whoever stopped it may start it at once: its end is not left to an event that comes later.
            if table[containerID].record?.standalone != nil {
                ended(containerID, code: Int(exit.exitStatus), seconds: exit.exitedAt)
            }
        } catch {
            // Its shim may go between its end and the answer.
            if table[containerID].state == .exited { return }
            guard error.code == .notFound else { throw error }
            // containerd may have lost a task that still runs.
            let process = table[containerID].pid.map { ContainerProcess(pid: $0, containerID: containerID) }
            while process?.isAlive == true {
                guard ContinuousClock.now < deadline else {
                    throw SwarmError(.deadlineExceeded, "container \(containerID) did not exit in time")
                }
                try await Self.awaitTurn()
            }
        }
    }

    package func remove(_ containerID: String, force: Bool) async throws(SwarmError) {
        let began = ContinuousClock.now
        defer { metrics.record(.delete, since: began) }
        if !force, try await isRunning(containerID) {
            let text = "You cannot remove a running container \(containerID). "
            throw SwarmError(.conflict, text + "Stop the container before attempting removal or force remove")
        }
        await discard(containerID)
    }

    private func isRunning(_ id: String) async throws(SwarmError) -> Bool {
        do {
            let status = try await containerd("Tasks.Get") {
                try await client.tasks.get(.with { $0.containerID = id }, options: ContainerdClient.quick).process
            }.status
            return status == .running || status == .unknown && table[id].isRunning
        } catch  where error.code == .notFound {
            return runc.process(of: id) != nil
        }
    }

    /// Whether something of a container is gone from containerd, as it also is when it was never there.
    private func isGone(
        _ id: String, _ call: String, _ body: nonisolated(nonsending) () async throws -> Void
    ) async -> Bool {
        do throws(SwarmError) {
            try await containerdOnce(call, body)
            return true
        } catch {
            if error.code == .notFound { return true }
            logger.warning(
                "failed to remove a container completely; will retry",
                metadata: ["container.id": "\(id)", "error": "\(error)"])
            return false
        }
    }

    func deleteTask(of id: String) async -> Bool {
        await isGone(id, "Tasks.Delete") {
            _ = try await client.tasks.delete(.with { $0.containerID = id }, options: ContainerdClient.slow)
        }
    }

    /// Takes away everything of a container, whatever of it is there; what containerd keeps goes with the next beat.
    func discard(_ id: String) async {
        table[id].operations.deletions += 1
        defer { table[id].operations.deletions -= 1 }
        if table[id].isPaused { interruptHolds(by: id) }
        await client.killTask(id)
        // If containerd could not kill it, it must still not outlive its record and its files.
        _ = runc.process(of: id)?.signal(SIGKILL)
        let taskIsGone = await deleteTask(of: id)
        let recordIsGone = await isGone(id, "Containers.Delete") {
            _ = try await client.containers.delete(.with { $0.id = id }, options: ContainerdClient.quick)
        }
        let snapshotIsGone = await isGone(id, "Snapshots.Remove") {
            _ = try await client.snapshots.remove(
                .with {
                    $0.snapshotter = ImageService.snapshotter
                    $0.key = id
                }, options: ContainerdClient.quick)
        }
        hasGarbage = true
        if !(taskIsGone && recordIsGone && snapshotIsGone) { hasLeftovers = true }
        await takeLastLook(at: id)?.value
        forgetHealth(of: id)
        // Nothing suspends from here until the files are gone, so no other call sees a half-removed container.
        let (removed, sessions) = (table[id].remove(), execs.removeAll(of: id))
        pump.remove(containerID: id)
        if let record = removed.record, let log = StoredLog(record), let file = try? logStore.readableFile(of: record) {
            file.closeFiles()
            logArchive.add(file, as: log)
        }
        logStore.remove(id)
        releaseVolumes((removed.record?.mounts ?? []).map(\.name), of: id)
        if let record = removed.record { leaveVolumes(of: record) }
        removeVolumes(recordFiles.newVolumes(of: id).names, of: id)
        unsafe umount2(secretDirectory(of: id), Int32(MNT_DETACH))
        sharedNamespaces.remove(id)
        for path in [
            directory(of: id), pipeDirectory(of: id), secretDirectory(of: id), recordFiles.privateDirectory(of: id),
        ] {
            // Absence is what is wanted.
            try? FileManager.default.removeItem(atPath: path)
        }
        // containerd has synced its part, so a record that came back could never start.
        if removed.record?.standalone != nil { try? DiskSync.name(of: directory(of: id)) }
        let code = removed.record?.exitCode ?? (removed.record?.startedAt == nil ? 0 : 137)
        for waiter in removed.waiters.values { waiter.resume(with: code) }
        for session in sessions { await session.discard() }
        await removed.input?.exited()
    }
}
