import CLinux
import ContainerdRuntime
import DockerAPI
import EngineHTTP
import FoundationEssentials
import Glibc
import HostSystem
import LinuxNetwork
package import Logging
import NIOCore
import NameService
import Overlay
import Ports
import ServiceLifecycle
import SwarmCore
import SwarmNode
import UnixSignals

/// The whole daemon: brings its parts up in order and, on SIGTERM, down again without touching containers.
package enum Daemon {
    package static func run(
        _ configuration: DaemonConfiguration, dashboardFiles: @escaping @Sendable () -> [String: String], logger: Logger
    ) async throws {
        // The usual 1,024 is too few for a node.
        Posix.raiseDescriptorLimit()
        _ = signal(SIGPIPE, SIG_IGN)
        // Whoever serves and dials shares these threads. What they pass on goes to a thread of its own; where there are
        // fewer of them, more of it goes together.
        NIOSingletons.groupLoopCountSuggestion = max(1, System.coreCount / 2)
        guard getuid() == 0 else {
            throw SwarmError(
                .permissionDenied, "swarmd needs root: it runs containers and programs the kernel's network")
        }
        let keeperFiles = KeeperFiles(directory: configuration.runDirectory)
        guard !configuration.stopsKeeper else { return try KeeperProcess.stop(keeperFiles) }
        let formats = StoredFormats(dataDirectory: configuration.dataDirectory)
        try formats.check()
        let migration = NodeMigration(
            dataDirectory: configuration.dataDirectory, runDirectory: configuration.runDirectory, logger: logger)
        guard !configuration.stopsContainers else {
            for case .unix(let path) in try configuration.addresses() {
                guard unsafe clinux_unix_socket_accepts(path) == 0 else {
                    throw SwarmError(
                        .failedPrecondition,
                        "cannot stop the containers: a daemon is serving \(path) and would restart them. Stop it first")
                }
            }
            migration.run()
            let runtime = RuntimeConfiguration(
                dataDirectory: configuration.dataDirectory, runDirectory: configuration.runDirectory,
                containerdSocket: configuration.containerdSocket)
            defer { try? KeeperProcess.stop(keeperFiles) }
            return try await ContainerShutdown(configuration: runtime, logger: logger).run()
        }
        OOMScore.protectThisProcess()
        InotifyLimit.raise()
        DaemonProcess.startEventLoops()
        NodeLoop.raisePriority(logger: logger)
        for feature in DaemonFeatures.all { try feature.checkBeforeStart(configuration, logger: logger) }
        let tracing = try DaemonTracing.start(configuration, logger: logger)
        try StateDirectory.make(configuration.dataDirectory)
        try StateDirectory.make(configuration.runDirectory)
        migration.run()
        var networking = KernelNetwork.Configuration(runDirectory: configuration.runDirectory + "/network")
        networking.userChainHold = UserChainHold(dataDirectory: configuration.dataDirectory)
        formats.stamp(logger: logger)
        let sockets = try APISockets(configuration)
        if configuration.removesEverything { try KeeperProcess.stop(keeperFiles) }
        let keeper = KeeperSupervisor(keeperFiles, logger: logger)
        let pump = configuration.removesEverything ? nil : try keeper.start()
        let containerSocket = configuration.removesEverything ? nil : try sockets.listenForContainers()
        let network = KernelNetwork(configuration: networking, logger: logger)
        try await network.start()
        let wireGuard = configuration.wireGuard.mesh(in: network.configuration.runDirectory)
        var runtime = RuntimeConfiguration(
            dataDirectory: configuration.dataDirectory, runDirectory: configuration.runDirectory,
            containerdSocket: configuration.containerdSocket, cgroupParent: configuration.cgroupParent)
        runtime.registries = try configuration.registries.settings(
            insecure: configuration.insecureRegistries, environment: ProcessInfo.processInfo.environment,
            logger: logger)
        (runtime.dockerPaths, runtime.serviceSockets) = (sockets.dockerPaths, sockets.services)
        runtime.pump = pump
        runtime.logArchive = configuration.logArchive
        runtime.runtimes = configuration.runtimes
        if !configuration.removesEverything { try CrunDetection.complete(&runtime, logger: logger) }
        var completed = configuration
        completed.runtimes = runtime.runtimes
        runtime.cdiDirectories = configuration.devices.directories
        let peers = SocketPeerNetwork(ownLinkPrefix: network.configuration.namePrefix, logger: logger)
        let prober = SocketProber { peers.addresses().interfaces.map(\.address.description) }
        runtime.prober = prober
        let service = try ContainerdRuntimeService(configuration: runtime, logger: logger)
        try await service.start()
        if configuration.removesEverything {
            for info in try await service.containers() { try await service.remove(info.id, force: true) }
            await service.removeTrial()
            await service.shutdown(everything: true)
            await WireGuardMesh(wireGuard, logger: logger).remove()
            await network.shutdown(removeEverything: true)
            sockets.unlinkDockerSocket()
            return
        }
        let names = await ContainerResolvers(keeper, namespacePath: { network.namespacePath(of: $0) }, logger: logger)
        let encryptor = await OverlayEncryptor(wireGuard, clock: LoopClock(), logger: logger)
        let ports = NodePorts(
            clock: LoopClock(), storage: DiskLogStorage(), peers: peers,
            network: KernelContainerNetwork(kernel: network, resolvers: names, encryptor: encryptor), runtime: service,
            prober: SystemProber(runtime: service, sockets: prober), terminate: { DaemonProcess.exit(code: 1) },
            encryptor: encryptor, sockets: SocketReader(service))
        let node = await LocalNode(
            NodeContext(
                configuration: completed, facts: MachineFacts.read(completed), ports: ports, logger: logger,
                tracer: tracing?.tracer))
        let api = NodeAPI(node: node, runtime: service, images: LocalImageStore(service), volumes: service)
        let host = DaemonHost(
            api: api, kernel: network, runtime: service, inheritedNames: await keeper.currentState().directory,
            dashboardFiles: dashboardFiles)
        for feature in node.features { try await feature.start(on: host) }
        let events = try await node.start()
        let server = try await APIServer(api, sockets: sockets, containerSocket: containerSocket) {
            sockets.linkDockerSocket(logger: logger)
            await ReadinessNotifier(socket: ProcessInfo.processInfo.environment["NOTIFY_SOCKET"], logger: logger)
                .notify()
            await SocketMountRepair(runtime: service, sockets: sockets.paths, logger: logger).run()
        }
        // They stop from last to first, each after the one below it has ended.
        let services: [any ServiceLifecycle.Service] = [
            StopAction { pump?.stop(hasSuccessor: true) },
            StopAction { await keeper.synchronize() },
            StopAction { await tracing?.finish() },
            StopAction { await node.context.files.finish() },
            StopAction { for feature in node.features { await feature.stop() } },
            StopAction { await network.shutdown(removeEverything: false) },
            StopAction { await service.shutdown(everything: false) },
            StopAction { await node.driver.stop() },
            BackgroundJobs([
                { await node.follow(events) }, { await node.maintain() }, { await node.followRuntime() },
                { await NetworkWatcher.run(network) }, { await repairPeriodically(network) },
                { await TunnelTracking.run(network, logger: logger) },
            ]),
            BackgroundJobs(node.features.map { feature in { await feature.run(api) } }),
            StopAction { await node.lifecycle.transferLeadership() },
            server,
            StopAction { logger.info("swarmd is stopping; containers keep running") },
        ]
        // The default name describes all of a service's fields by reflection, which takes a tenth of the start.
        let named: [ServiceGroupConfiguration.ServiceConfiguration] = services.map {
            .init(service: $0, serviceName: "\(type(of: $0))")
        }
        try await ServiceGroup(
            configuration: .init(services: named, gracefulShutdownSignals: [.sigterm, .sigint], logger: logger)
        ).run()
    }

    /// Finds the damage that the kernel sends no notification of.
    private static func repairPeriodically(_ network: KernelNetwork) async {
        while (try? await Task.sleep(for: .seconds(30))) != nil {
            _ = await network.repair()
            clinux_trim_heap()
        }
    }
}
