import GRPCCore
import SwarmCore
import Testing

@testable import ContainerdRuntime

struct ErrorCodeTests {
    @Test(arguments: [
        // A stop whose grace was over by containerd's clock before it was by ours was taken for a failure,
        // and the container was never killed.
        ("context deadline exceeded: unknown", SwarmError.Code.deadlineExceeded),
        ("write /var/lib/x: no space left on device: unknown", .resourceExhausted),
        ("process already finished: unknown", .notFound),
        ("ttrpc: closed: unknown", .unknown),
    ])
    func `what a shim says is told from its words, for containerd calls all of it UNKNOWN`(
        message: String, code: SwarmError.Code
    ) {
        #expect(RPCError(code: .unknown, message: message).swarmCode == code)
    }

    @Test func `a containerd error is still recognized after it was wrapped`() {
        let text = "failed to create shim task: OCI runtime create failed: executable file not found"
        let error = SwarmError(RPCError(code: .unknown, message: text), in: "Tasks.Create")
        let wrapped = RequestCheck.startFailure("reworded", underlying: error)
        #expect(wrapped.reason == .startFailure && wrapped.rpc?.isProgramMissing == true)
        #expect(wrapped.rpc?.runcMessage == "OCI runtime create failed: executable file not found")
    }

    @Test func `a full disk is recognized only in containerd's errors`() {
        let text = "write /x: no space left on device"
        let error = SwarmError(RPCError(code: .unknown, message: text), in: "Content.Write")
        #expect(ImageService.explain(error).reason == .diskFull)
        // A registry whose own disk is full may send the same text.
        #expect(ImageService.explain(SwarmError(.unknown, text)).reason == nil)
    }
}
