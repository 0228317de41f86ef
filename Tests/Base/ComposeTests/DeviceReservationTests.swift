import SwarmModel
import Testing

@testable import Compose

@Suite struct DeviceReservationTests {
    private static func reserving(_ item: String) -> String {
        "deploy: {resources: {reservations: {devices: [{\(item)}]}}}"
    }

    @Test(arguments: [
        ("gpus: all", "gpu=all"), ("gpus: [{driver: amd, count: 2}]", "amd.com/gpu:2"),
        (reserving("capabilities: [gpu]"), "gpu=all"), (reserving("capabilities: [tpu], count: '2'"), "tpu:2"),
        (reserving("driver: nvidia, count: all, capabilities: [compute, utility]"), "nvidia.com/gpu=all"),
        (reserving("capabilities: [gpu], device_ids: ['0', GPU-a]"), "gpu=0,gpu=GPU-a"),
        (reserving("driver: cdi, capabilities: [gpu], device_ids: [a.com/b=c]"), "a.com/b=c"),
        ("devices: [a.com/b=c, /dev/fuse, {source: 'a.com/b=0:1'}]", "a.com/b=c,a.com/b=0:1"),
    ])
    func `every spelling reserves devices`(keys: String, claims: String) throws {
        let spec = try specs("services: {a: {image: x, \(keys)}}").services.first?.spec
        #expect(spec?.options.containerCDIDevices.text == claims)
    }

    @Test(arguments: [
        "gpus: many", "gpus: [{cuont: 1}]", "gpus: [{count: 1, device_ids: ['0']}]", "gpus: [{options: {a: b}}]",
        reserving("count: 1"), reserving("capabilities: [gpu, tpu]"), reserving("capabilities: gpu"),
    ])
    func `a request that CDI cannot express is refused`(keys: String) {
        #expect(throws: StackFileErrors.self) { try specs("services: {a: {image: x, \(keys)}}") }
    }

    @Test func `only a path under devices is warned of`() throws {
        let text = "services: {a: {image: x, devices: [/dev/fuse]}, b: {image: x, devices: [a.com/b=c]}}"
        #expect(try specs(text).warnings.map(\.path) == ["services.a.devices"])
    }
}
