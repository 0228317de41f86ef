import NIOHTTP1
package import SwarmModel

/// The least role that may call a route.
package enum AccessLevel: Sendable, CaseIterable {
    /// Every client that can connect.
    case open
    case viewer, deployer, `operator`, admin

    package var requiredRole: Role? {
        switch self {
        case .open: nil
        case .viewer: .viewer
        case .deployer: .deployer
        case .operator: .operator
        case .admin: .admin
        }
    }

    /// Throws status 403 if the principal's role is too low for `operation`.
    func check(_ principal: Principal, operation: @autoclosure () -> String) throws(APIError) {
        guard let required = requiredRole, principal.role < required else { return }
        throw APIError(
            .forbidden,
            "\(operation()) needs the role \(required.rawValue), and \(principal) has the role "
                + principal.role.rawValue)
    }
}
