package import SwarmModel

/// The body of `POST /swarm/init`.
package struct SwarmInitBody: Sendable, Codable {
    package var ListenAddr: String?
    package var AdvertiseAddr: String?
    package var DataPathAddr: String?
    package var DataPathPort: UInt32?
    package var ForceNewCluster: Bool?
    package var AutoLockManagers: Bool?
    package var Availability: String?
    package var DefaultAddrPool: [String]?
    package var SubnetSize: UInt32?
    package var Spec: ClusterSpec?

    package init() {}
}

/// The body of `POST /swarm/join`.
package struct SwarmJoinBody: Sendable, Codable {
    package var ListenAddr: String?
    package var AdvertiseAddr: String?
    package var DataPathAddr: String?
    package var RemoteAddrs: [String]?
    package var JoinToken: String?
    package var Availability: String?

    package init() {}
}

/// The body of `POST /swarm/unlock`.
package struct SwarmUnlockBody: Sendable, Codable {
    package var UnlockKey: String?

    package init(key: String) { UnlockKey = key }
}
