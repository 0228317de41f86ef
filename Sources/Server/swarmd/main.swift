import CBuildInfo
import CCrashReport
import CLinux
import ContainerdRuntime
import FoundationEssentials
import Glibc
import Logging
import SwarmCore
import SwarmDaemon
import Telemetry

// Before any other thread starts, or that one gets an arena of its own, whose free end is never given back.
clinux_limit_heap()
let version: DaemonVersion = DaemonVersion(build: unsafe String(cString: build_info_commit()))
unsafe crash_report_install(version.line)
TrialProgram.runIfInvoked(with: CommandLine.arguments)
LeaseGuard.runIfInvoked(as: CommandLine.arguments.first ?? "")
await Keeper.runIfInvoked(as: CommandLine.arguments.first ?? "")
let arguments = Array(CommandLine.arguments.dropFirst())
if arguments.contains("--help") || arguments.contains("-h") {
    print(SettingsHelp.usage)
    exit(0)
}
if arguments == ["--version"] {
    print(version.line)
    exit(0)
}
// Containers read files that the daemon writes, so their modes must not depend on how it was started.
umask(0o022)
do {
    var configuration = try DaemonConfiguration.load(
        arguments: arguments, environment: ProcessInfo.processInfo.environment)
    configuration.version = version
    let logger = ProcessLog.start(configuration)
    for warning in configuration.warnings { logger.warning("\(warning)") }
    PrometheusRegistry.bootstrap()
    try await Daemon.run(configuration, dashboardFiles: dashboardFiles, logger: logger)
    DaemonProcess.exit(code: 0)
} catch {
    print("swarmd: \(error)")
    DaemonProcess.exit(code: 1)
}
