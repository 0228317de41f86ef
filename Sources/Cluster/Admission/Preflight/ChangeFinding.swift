/// One thing that a check or a rehearsal has found out about a change. Its code and its subject identify it.
package struct ChangeFinding: Sendable, Equatable {
    /// The gravest comes first.
    package enum Severity: String, Sendable, CaseIterable {
        case refusal, harm, warning, note
    }

    package enum Code: String, Sendable {
        /// The write itself would be refused or would warn, and no other code says why.
        case write
        case prune, admission, option, network, secret, job, placement, image, mount, route
        case imageAvailability = "image-availability"
        case logOptions = "log-options"
        /// A service that has left the stack's files stays, and is in the way.
        case leftover
        /// A service enters or leaves the mesh, or its partner's network.
        case transition
        /// A service that the change does not write has a route that cannot work.
        case keptRoute = "kept-route"
        case firewall, identity
        case restart, removal, pending, waiting, preemption, port, host, backup, quorum
        /// A service has a time with no serving task.
        case outage
        /// A service is left with no serving task.
        case stop
        case dataMove = "data-move"
        case dataLoss = "data-loss"
        case secondWriter = "second-writer"
    }

    /// The object that a finding is about.
    package struct Subject: Sendable, Hashable, CustomStringConvertible {
        package static let swarm: Subject = Subject("swarm")

        /// Its kind and its name, such as `service shop_web`.
        package let description: String

        package init(_ description: String) { self.description = description }
        package init(_ kind: String, _ name: String) { description = "\(kind) \(name)" }

        package static func service(_ name: String) -> Subject { Subject("service", name) }
    }

    package struct Identity: Hashable {
        let code: Code
        let subject: Subject
        let severity: Severity
    }

    package let severity: Severity
    package let code: Code
    package let subject: Subject
    /// A whole statement that names the subject, without a full stop.
    package let text: String
    /// It is nil if there is none, or if the text is an error's message and has its own.
    package let remedy: String?
    /// The names of the services that it concerns, as far as the caller may see them.
    package let services: [String]
    /// Whether it is harm to data that a user has to accept.
    package var needsConsent: Bool?

    package init(
        _ severity: Severity, _ code: Code, about subject: Subject, services: [String] = [], _ text: String,
        remedy: String? = nil
    ) {
        self.severity = severity
        self.code = code
        self.subject = subject
        self.services = services
        self.text = text
        self.remedy = remedy
    }

    package init(_ severity: Severity, _ code: Code, service name: String, _ text: String, remedy: String? = nil) {
        self.init(severity, code, about: .service(name), services: [name], text, remedy: remedy)
    }

    /// A finding that has become graver is another one.
    package var identity: Identity { Identity(code: code, subject: subject, severity: severity) }

    /// The text with its remedy, which is a sentence of its own if it begins with a capital.
    package var sentence: String {
        remedy.map { text + ($0.first?.isUppercase == true ? ". " : ": ") + $0 } ?? text
    }
}
