import Admission
import EngineHTTP
import Ports
import SwarmCore
import SwarmModel

/// Finds what lets a container reach its node. Entering such a container is root on the node, so it is for admins.
enum HostAccess {
    /// Throws status 403 if the container is not isolated from the node, unless the caller is an admin.
    static func check(entering info: ContainerInfo, _ request: Request, _ volumes: any VolumeStore) async throws {
        guard !request.principal.hasHostAccess else { return }
        var found = reason(info)
        for mount in info.mounts where found == nil && mount.type == "volume" {
            let volume = try await volumes.volume(mount.name)
            if reachesHost(Driver(name: volume.driver, options: volume.options)) {
                found = "has the volume \(mount.name), whose options can mount the node's files"
            }
        }
        guard let found else { return }
        try request.requireHostAccess(to: "enter container \(info.name), which \(found),")
    }

    /// Whether the options could name files or devices of the node. A network share cannot; a plugin's options might.
    static func reachesHost(_ driver: Driver) -> Bool {
        var mount = Mount(type: "volume", source: "volume", target: "/volume")
        mount.volumeOptions = VolumeOptions(driverConfig: driver)
        var spec = ContainerSpec()
        spec.mounts = [mount]
        return violatedRules(spec).contains { rule in
            rule == .volumeOptions || rule == .volumeDriver && driver.options?.isEmpty == false
        }
    }

    private static func reason(_ info: ContainerInfo) -> String? {
        guard let request = info.request else { return "has no record of its settings" }
        let host = request.host
        if request.isPrivileged { return "is privileged" }
        if !info.isRuntimeAllowed { return "has the runtime \(info.runtime) instead of the node's default" }
        if info.mounts.contains(where: { $0.type == "bind" }) { return "mounts a path of the node" }
        if !host.devices.isEmpty || !host.deviceRules.isEmpty { return "has devices of the node" }
        if host.deviceClaims != nil { return "has CDI devices of the node" }
        let modes = [host.pidMode, host.ipcMode, host.utsMode, request.standalone?.networkMode ?? ""]
        if request.network == .host || modes.contains(where: { $0 == "host" || $0.hasPrefix("container:") }) {
            return "shares a namespace with the node or with another container"
        }
        let changesProfile = (host.securityOptions ?? []).contains { !$0.hasPrefix("no-new-privileges") }
        let rules = violatedRules(request.spec)
        if changesProfile || host.maskedPaths != nil || host.readonlyPaths != nil || rules.contains(.securityProfile) {
            return "replaces a default security profile"
        }
        return rules.contains(.capabilities) ? "has added capabilities" : nil
    }

    private static func violatedRules(_ container: ContainerSpec) -> [AdmissionRule] {
        var service = ServiceSpec(name: "container")
        service.taskTemplate.containerSpec = container
        return LevelCheck.violations(of: service, at: .baseline).map(\.rule)
    }
}

extension Principal {
    /// An admin that is limited to stacks is not root on the nodes.
    var hasHostAccess: Bool { has(.admin) && !isLimited }
}

extension Request {
    /// Throws status 403 unless the caller is an admin of all stacks.
    func requireHostAccess(to action: @autoclosure () -> String) throws(APIError) {
        try require(.admin, to: action())
        try requireAllStacks(to: action())
    }
}
