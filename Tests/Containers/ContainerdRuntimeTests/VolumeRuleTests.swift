import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct VolumeRuleTests {
    private let rule = VolumeRule(stack: "shop", shared: ["shop_nfs*"])
    private let refusal = SwarmError(.permissionDenied, "")

    private func check(_ requested: Driver? = nil) -> VolumeRuleCheck {
        VolumeRuleCheck(name: "shop_data", rule: rule, requested: requested)
    }

    @Test func `the rule covers the stack's names that are not shared`() {
        #expect(["shop_data", "shop_nfs1", "common"].map(rule.covers) == [true, false, false])
        #expect(VolumeRule(stack: nil, shared: []).covers("common"))
    }

    @Test func `an existing mount is refused unless the task asks for the same one`() throws {
        let bind = ["type": "none", "o": "bind", "device": "/"]
        #expect(throws: refusal) { try check().check(labels: [:], options: bind, isMount: true) }
        #expect(throws: refusal) { try check(Driver(options: [:])).check(labels: [:], options: [:], isMount: true) }
        #expect(throws: refusal) { try check().check(plugin: "sshfs") }
        try check(Driver(options: bind)).check(labels: [:], options: bind, isMount: true)
        try check(Driver(name: "sshfs")).check(plugin: "sshfs")
    }

    @Test func `a volume records its stack, and another stack's is refused`() throws {
        let other = [StackLabel.namespace: "shop_eu"]
        #expect(throws: refusal) { try check().check(labels: other, options: [:], isMount: false) }
        #expect(check().labels(other) == [StackLabel.namespace: "shop"])
        try check().check(labels: check().labels([:]), options: [:], isMount: false)
    }
}
