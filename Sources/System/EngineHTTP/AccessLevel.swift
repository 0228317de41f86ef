import NIOHTTP1
package import SwarmModel

/// The right that a route, or a part of its work, needs.
package enum AccessLevel: Sendable, CaseIterable {
    /// Every client that can connect.
    case open
    case viewer
    /// Reading what containers write.
    case logs
    /// Reading environment values, the data of configs, and the options of log and volume drivers.
    case environment
    case deployer
    /// Sending alerts to the jobs that accept them.
    case alert
    /// Building images, which runs the Dockerfile's commands on the node.
    case build
    /// Running commands in containers, and reading or writing their files.
    case exec
    case `operator`
    case admin

    /// This role and those above it have the right. An alerter has only ``alert``.
    package var requiredRole: Role? {
        switch self {
        case .open: nil
        case .viewer: .viewer
        case .logs, .environment, .deployer, .alert, .build: .deployer
        case .exec, .operator: .operator
        case .admin: .admin
        }
    }

    /// The name in refusals and in the manual.
    package var right: String {
        switch self {
        case .open: "none"
        case .viewer: "view"
        case .logs: "logs"
        case .environment: "environment"
        case .deployer: "deploy"
        case .alert: "alert"
        case .build: "build"
        case .exec: "exec"
        case .operator: "operate"
        case .admin: "administer"
        }
    }

    /// Throws status 403 if the principal's role is too low for `operation`.
    fileprivate func check(_ principal: Principal, operation: @autoclosure () -> String) throws(APIError) {
        guard let required = requiredRole, !principal.has(self) else { return }
        let roles: String = required.rawValue + (self == .alert ? " or alerter" : "")
        throw APIError(
            .forbidden,
            "permission denied: \(operation()) needs the right \"\(right)\" (role \(roles)), and "
                + "\(principal) has the role \(principal.role.rawValue)")
    }
}

/// What a route does for a caller that is limited to some stacks.
package enum StackScope: Sendable {
    /// The router answers with status 403.
    case refused
    /// The route concerns no stack's objects, so it is the same for every caller.
    case shared
    /// The handler shows and changes only what belongs to the caller's stacks.
    case filtered
}

extension Principal {
    package func has(_ right: AccessLevel) -> Bool {
        if role == .alerter, right == .alert { return true }
        return right.requiredRole.map { role >= $0 } ?? true
    }

    /// Throws status 403 if the principal is limited to some stacks.
    fileprivate func checkAllStacks(operation: @autoclosure () -> String) throws(APIError) {
        guard let stacks else { return }
        throw APIError(
            .forbidden,
            "permission denied: \(operation()) needs the right \"all stacks\", and \(self) is limited to the "
                + "\(stacks.count == 1 ? "stack" : "stacks") \(stacks.joined(separator: ", "))")
    }
}

extension Router.Declaration {
    /// Throws status 403 unless the principal may call the route.
    package func check(_ principal: Principal) throws(APIError) {
        try access.check(principal, operation: "\(method.rawValue) \(pattern)")
        guard stacks == .refused, access != .open else { return }
        try principal.checkAllStacks(operation: "\(method.rawValue) \(pattern)")
    }
}

extension Request {
    /// Throws status 403 unless the caller has the right. `action` follows "to", as in "change a node's role".
    package func require(_ right: AccessLevel, to action: @autoclosure () -> String) throws(APIError) {
        try right.check(principal, operation: "a request to \(action())")
    }

    /// Throws status 403 if the caller is limited to some stacks.
    package func requireAllStacks(to action: @autoclosure () -> String) throws(APIError) {
        try principal.checkAllStacks(operation: "a request to \(action())")
    }
}
