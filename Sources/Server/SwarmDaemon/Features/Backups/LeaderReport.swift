import HostSystem
import SwarmCore
import SwarmNode

/// A node's answer to a ``LeaderInquiry``.
struct LeaderReport: Codable, Sendable {
    static let call = NodeCall<Anyone, ReenrolmentRequest, LeaderReport>("swarm.leader")
    /// It outlasts an election, and every recovery waits this long.
    private static let patience: Duration = .seconds(3)

    let epoch: UInt64
    let hasLeader: Bool
    /// The time since the node opened its swarm's state. It is no date, because the two clocks may differ.
    let uptimeNanoseconds: Int64

    @NodeLoop init(_ driver: NodeDriver) async throws(SwarmError) {
        let deadline = driver.clock.now() + Self.patience
        let isLed = await Deadline.value(within: Self.patience) { await Self.findsQuorum(driver, until: deadline) }
        guard let session = driver.session, let epoch = driver.epoch else {
            throw SwarmError(.unavailable, SwarmText.notMember)
        }
        self.epoch = epoch
        hasLeader = isLed == true
        uptimeNanoseconds = (driver.clock.now() - session.openedAt).wholeNanoseconds
    }

    /// A session outlives its leader by seconds, so only a read that a quorum confirms is proof.
    @NodeLoop private static func findsQuorum(_ driver: NodeDriver, until deadline: Instant) async -> Bool {
        repeat {
            do throws(SwarmError) {
                if driver.isManager {
                    _ = try await driver.read()
                } else {
                    _ = try await ManagerClient(driver: driver).call(ClusterCall.gossipKeys, (), timeout: patience / 2)
                }
                return true
            } catch { _ = await driver.clock.sleep(for: .milliseconds(250)) }
        } while driver.clock.now() < deadline && !Task.isCancelled
        return false
    }
}
