import SwarmModel
import Testing

struct RuntimeMessageTests {
    @Test(arguments: ["", "error during container init: "])
    func `a failed start is reduced to its cause`(stage: String) {
        let prefixes: String =
            "starting container failed: failed to create shim task: OCI runtime create failed: runc create failed: "
            + "unable to start container process: "
        let cause: String = "exec: \"runc create failed: \": executable file not found in $PATH"
        #expect(RuntimeMessage.cause(of: "\(prefixes)\(stage)\(cause): unknown") == cause)
    }

    @Test(arguments: ["", "task: non-zero exit (1)", "No such image: unknown", "starting container failed: "])
    func `other errors stay whole`(text: String) {
        #expect(RuntimeMessage.cause(of: text) == text)
    }
}
