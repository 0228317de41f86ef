import SwarmClient
import SwarmCore

/// `swarmctl stack baseline`, which the Terraform module runs after a deployment.
enum StackBaselineVerb {
    static let command: Command = Command(
        "baseline", "Record a stack's present state, so that Terraform can detect drift", usage: "STACK MARK",
        arguments: .exactly(2), flags: []
    ) { invocation in
        let (stack, mark): (String, String) = (invocation.arguments[0], invocation.arguments[1])
        _ = try await invocation.client.bytes(.post, "/swarmd/stacks/\(stack)/baseline", ["mark": mark])
    }
}
