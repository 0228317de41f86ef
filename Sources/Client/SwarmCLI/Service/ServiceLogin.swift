import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Decides which registry login a service gets, and whether its tasks could start with that.
struct ServiceLogin: Sendable {
    enum Mode: Sendable {
        /// The login is sent if the tasks need it.
        case automatic
        case always
        /// No login is sent and none is missed, as with Docker's client.
        case never

        init(_ flags: ParsedFlags) {
            let isChosen: Bool = flags.isSet(ServiceLogin.flagName) || flags.isOn("strict")
            self = flags.isOn(ServiceLogin.flagName) ? .always : isChosen ? .never : .automatic
        }

        /// The login that is sent whatever the registry needs.
        func header(for image: String) -> String? { self == .always ? RegistryLogin.header(for: image) : nil }
    }

    /// What the lookup of an image has shown.
    enum Need: Sendable {
        case none
        /// The registry has not shown the image, or was not asked.
        case possible
        /// The registry has shown the image only with the user's login.
        case proven
    }

    typealias Ask = (_ header: String?) async -> ImageAccessReport

    static let flagName: String = "with-registry-auth"

    /// The value of `X-Registry-Auth`. Without one, a service keeps its stored login.
    var header: String?
    /// Whether the login is sent although the user did not ask for that.
    var isAutomatic: Bool = false
    /// The registry's words, if no task could get the image.
    var refusal: String?
    /// Whether the registry has refused a login of the user's.
    var isRejected: Bool = false

    /// `login` may run a credential helper, so it is called only if a registry could need it.
    static func choose(_ mode: Mode, _ need: Need, login: () -> String?, ask: Ask) async -> ServiceLogin {
        var choice: ServiceLogin = ServiceLogin(header: mode == .always ? login() : nil)
        guard mode != .never, need != .none else { return choice }
        var report: ImageAccessReport = await ask(choice.header)
        // A stored login that works stays: it may well outlive the user's.
        guard report.access != .granted else { return choice }
        choice.isRejected = choice.header != nil
        if mode == .automatic, let header = login() {
            let own: ImageAccessReport = need == .proven ? ImageAccessReport(.granted) : await ask(header)
            if own.access == .granted || own.access == .unknown && report.access != .unknown {
                return ServiceLogin(header: header, isAutomatic: true)
            }
            (report, choice.isRejected) = (own, true)
        }
        if report.access == .refused { choice.refusal = report.error ?? "" }
        return choice
    }

    /// A service that keeps its image or has no replicas is never refused, because the change makes nothing worse.
    static func choose(
        for spec: ServiceSpec, over deployed: ServiceSpec?, _ need: Need, _ invocation: Invocation
    ) async -> ServiceLogin {
        guard let image = spec.taskTemplate.containerSpec?.image, !spec.isExternal else { return ServiceLogin() }
        var asked: ServiceSpec = spec
        // A service that replaces another of its name does not inherit the stored login.
        if deployed == nil { asked.name = "" }
        var choice: ServiceLogin = await choose(Mode(invocation.flags), need) {
            RegistryLogin.header(for: image)
        } ask: { header in
            // Docker Engine lacks the route, and a viewer may ask for a plan.
            let answer: [UInt8]? = try? await invocation.client.post(
                "/swarmd/image-access", body: asked, headers: header.map { [("X-Registry-Auth", $0)] } ?? [])
            return answer.flatMap { try? EngineClient.decode($0) } ?? ImageAccessReport(.unknown)
        }
        if image == deployed?.taskTemplate.containerSpec?.image || spec.mode.replicated?.replicas == 0 {
            choice.refusal = nil
        }
        return choice
    }

    /// One line for each registry whose login is sent unasked.
    static func notices(_ choices: [(spec: ServiceSpec, login: ServiceLogin)], isPlan: Bool) -> [String] {
        Dictionary(grouping: choices.filter(\.login.isAutomatic).map(\.spec), by: registry)
            .sorted { $0.key < $1.key }.map { registry, specs in
                let names: [String] = specs.map(\.name).filter { !$0.isEmpty }.sorted()
                let services: String =
                    names.isEmpty ? "the service" : "service\(names.count > 1 ? "s" : "") \(WarningSummary.list(names))"
                let action: String = "\(isPlan ? "Would send" : "Sending") your login for \(registry) with \(services)"
                return "\(action), because the registry needs one. --\(flagName)=false prevents that.".printable
            }
    }

    /// Fails if the tasks of one of the services could not get their image.
    static func requireAccess(
        _ choices: [(spec: ServiceSpec, login: ServiceLogin)], isHosted: Bool
    ) throws(CommandFailure) {
        let lines: [String] = choices.compactMap { spec, login in
            guard let reason = login.refusal else { return nil }
            let (image, registry): (String, String) = (spec.taskTemplate.containerSpec?.image ?? "", registry(of: spec))
            let cause: String = login.isRejected ? "refuses your login" : "needs a login, or hides the repository"
            let logIn: String =
                isHosted ? "enter a valid registry login under Options" : "run `swarmctl login \(registry)`"
            let service: String = spec.name.isEmpty ? "the service" : "service \(spec.name)"
            let line: String =
                "\(service) cannot start: no node that may run it can get image \(image), because \(registry) "
                + "\(cause) (\(reason)). Check the image's name. If it is private, \(logIn)."
            return line.printable
        }
        guard !lines.isEmpty else { return }
        let bypass: String = isHosted ? "" : " To go on without a login, give --\(flagName)=false."
        throw CommandFailure((lines + ["Nothing was changed." + bypass]).joined(separator: "\n"))
    }

    private static func registry(of spec: ServiceSpec) -> String {
        ImageReference(spec.taskTemplate.containerSpec?.image ?? "")?.domain ?? ImageReference.defaultDomain
    }
}
