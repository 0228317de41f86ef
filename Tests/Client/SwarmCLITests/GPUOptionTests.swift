import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct GPUOptionTests {
    @Test(arguments: [
        ("all", "gpu=all"), ("2", "gpu:2"), ("0", ""), ("device=GPU-a", "gpu=GPU-a"), ("\"device=0,1\"", "gpu=0,gpu=1"),
        ("driver=nvidia", "nvidia.com/gpu:1"), ("all,\"capabilities=compute,utility\"", "gpu=all"),
    ])
    func `Docker's spellings are understood`(text: String, claims: String) throws {
        #expect(try GPUOption.parse(text).claims().text == claims)
    }

    @Test(arguments: ["", "many", "-2", "1,count=2", "device=0,1", "device=", "colour=red", "options=a=b", "99999"])
    func `others are refused`(text: String) { #expect(throws: SwarmError.self) { try GPUOption.check(text) } }
}
