import SwarmCLI
import SwarmCore
import SwarmModel
import Testing

struct UpgradeFloorTests {
    private func node(_ name: String, _ version: String, state: String = "ready") -> Node {
        var node = Node(
            id: "id-" + name, spec: NodeSpec(), description: NodeDescription(hostname: name),
            status: NodeStatus(state: state))
        node.description.engine.engineVersion = version
        return node
    }

    /// `levels` are by host name, and nil for a manager that reports none.
    private func obstacle(to version: String, _ nodes: [Node], levels: [String: Int]?) throws -> String? {
        let features: JSONValue? = try levels.map { levels in
            let entries: [String] = levels.map { #"{"ID":"id-\#($0.key)","Level":\#($0.value)}"# }
            return try JSONValue(parsing: Array(#"{"Nodes":[\#(entries.joined(separator: ","))]}"#.utf8))
        }
        let package = try DebianPackage(path: "swarmd.deb", fields: "swarmd \(version) amd64")
        return UpgradeFloor.obstacle(to: package, among: nodes, features: features)
    }

    @Test func `nodes at the floor or above may be upgraded`() throws {
        let nodes = [node("a", "0.5.0"), node("b", "0.6.0"), node("c", "0.4.0+git1.abc", state: "down")]
        #expect(try obstacle(to: "0.6.0+git2.abc", nodes, levels: ["a": 17, "b": 18, "c": 17]) == nil)
    }

    @Test func `nodes below the floor are named with the way forward, also those that are down`() throws {
        let nodes = [node("c", "0.1.0", state: "down"), node("a", "0.5.0"), node("b", "0.4.0")]
        let text = try #require(try obstacle(to: "0.6.0", nodes, levels: ["a": 17, "b": 16, "c": 5]))
        #expect(text.contains("below 17): b, c (down).\n"))
        #expect(text.contains("Upgrade to 0.5 first") && text.contains("stop all nodes") && text.contains("node rm"))
    }

    @Test func `versions decide if the manager reports no levels`() throws {
        let text = try obstacle(to: "0.6.0", [node("a", "0.1.0"), node("b", "0.5.0")], levels: nil)
        #expect(text?.contains("below 17): a.\n") == true && text?.contains("node rm") == false)
    }

    @Test(arguments: [("0.5.0+git1.abc", true), ("0.6.0", false), ("0.50.0", false)])
    func `only the package of 0.5 is installed beside older nodes`(version: String, isAllowed: Bool) throws {
        #expect((try obstacle(to: version, [node("a", "0.4.0")], levels: ["a": 16]) == nil) == isAllowed)
    }
}
