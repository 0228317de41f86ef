import CLinux
import ContainerdRuntime
import DNSServer
import DockerAPI
import EngineHTTP
import FoundationEssentials
import Glibc
import LinuxNetwork
package import Logging
import NIOCore
import NameService
import Overlay
import Ports
import SwarmCore
import SwarmNode

/// The whole daemon: brings its parts up in order and, on SIGTERM, down again without touching containers.
package enum Daemon {
    package static func run(_ configuration: DaemonConfiguration, logger: Logger) async throws {
        clinux_limit_heap()
        DaemonProcess.raiseDescriptorLimit()
        // Whoever serves and dials shares these threads. What they pass on goes to a thread of its own; where there are
        // fewer of them, more of it goes together.
        NIOSingletons.groupLoopCountSuggestion = max(1, System.coreCount / 2)
        guard getuid() == 0 else {
            throw SwarmError(
                .permissionDenied, "swarmd needs root: it runs containers and programs the kernel's network")
        }
        guard !configuration.stopsContainers else {
            for case .unix(let path) in try configuration.addresses() {
                guard unsafe clinux_unix_socket_accepts(path) == 0 else {
                    throw SwarmError(
                        .failedPrecondition,
                        "cannot stop the containers: a daemon is serving \(path) and would restart them. Stop it first")
                }
            }
            let runtime = RuntimeConfiguration(
                dataDirectory: configuration.dataDirectory, runDirectory: configuration.runDirectory,
                containerdSocket: configuration.containerdSocket)
            return try await ContainerShutdown(configuration: runtime, logger: logger).run()
        }
        try StateDirectory.make(configuration.dataDirectory)
        try StateDirectory.make(configuration.runDirectory)
        let sockets = try APISockets(configuration)
        let containerSocket = configuration.removesEverything ? nil : try sockets.listenForContainers()
        let network = KernelNetwork(
            configuration: .init(runDirectory: configuration.runDirectory + "/network"), logger: logger)
        try await network.start()
        var runtime = RuntimeConfiguration(
            dataDirectory: configuration.dataDirectory, runDirectory: configuration.runDirectory,
            containerdSocket: configuration.containerdSocket, cgroupParent: configuration.cgroupParent)
        runtime.registries = try configuration.registries.settings(
            insecure: configuration.insecureRegistries, environment: ProcessInfo.processInfo.environment,
            logger: logger)
        runtime.dockerPaths = sockets.dockerPaths
        let service = try ContainerdRuntimeService(configuration: runtime, logger: logger)
        try await service.start()
        if configuration.removesEverything {
            for info in try await service.containers() { try await service.remove(info.id, force: true) }
            await service.shutdown(everything: true)
            await network.shutdown(removeEverything: true)
            sockets.unlinkDockerSocket()
            return
        }
        let names = try NameServer(
            host: HostResolverFile(),
            namespacePath: { network.namespacePath(of: $0) }, logger: logger)
        let driver = NodeDriver(
            configuration: configuration, facts: MachineFacts.read(configuration), service: service,
            network: network, names: names, logger: logger)
        try await driver.start()
        let collector = Task { await ImageCollector(service, policy: configuration.registries.collection).run() }
        let headers = [
            ("Api-Version", EngineRoutes.maximumVersion.description), ("Ostype", "linux"),
            ("Server", "Docker/\(MachineFacts.version) (linux)"), ("Docker-Experimental", "false"),
        ]
        var router = EngineRoutes.router(driver)
        DoctorRoute.add(to: &router, driver)
        let asked = APIListeners(configuration)
        let metrics = try asked.metrics(MetricsRoutes.router(driver), logger)
        let forContainers = containerSocket.map { Listener($0, router: router, commonHeaders: headers, logger: logger) }
        let listeners =
            try asked.make(router, headers, logger, group: sockets.group) + [forContainers, metrics].compactMap(\.self)
        let (listening, started) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingOldest(listeners.count))
        let serving = Task {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for listener in listeners {
                    group.addTask { try await listener.run { started.yield() } }
                }
                group.addTask {
                    for await _ in listening.prefix(listeners.count) {}
                    guard !Task.isCancelled else { return }
                    sockets.linkDockerSocket(logger: logger)
                    await ReadinessNotifier(
                        socket: ProcessInfo.processInfo.environment["NOTIFY_SOCKET"], logger: logger
                    ).notify()
                    await SocketMountRepair(runtime: service, sockets: sockets.paths, logger: logger).run()
                }
                group.addTask { await driver.followVolumePlugins() }
                // One address that cannot be served ends the daemon, with its name in the error.
                for try await _ in group {}
            }
        }
        let stop = Task {
            await DaemonProcess.stopSignal()
            logger.info("stopping; containers go on")
            serving.cancel()
        }
        try await serving.value
        stop.cancel()
        collector.cancel()
        await driver.handOver()
        await names.shutdown()
        await service.shutdown(everything: false)
        await network.shutdown(removeEverything: false)
        // Last: the driver goes on until here, and what it learns is kept.
        await driver.files.finish()
    }
}

extension NameServer {
    /// Before the kernel changes: forget what goes.
    func prepare(_ view: NameSpaceView) {
        replaceDirectory(view.directory)
        detach(except: view.scopes)
    }

    /// After the kernel changed: serve what came.
    func apply(_ view: NameSpaceView) async -> [String: String] {
        replaceDirectory(view.directory)
        detach(except: view.scopes)
        return await attach(view.scopes, upstreams: view.upstreams)
    }
}

enum LocalImages {
    static func make(_ service: ContainerdRuntimeService) -> any ImageStore {
        LocalImageStore(service)
    }
}
