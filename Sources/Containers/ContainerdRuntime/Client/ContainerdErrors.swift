package import GRPCCore
import SwarmCore

/// Classifies containerd's errors. This is the only place that reads their text: containerd 1.6 reports every error of
/// a shim, of runc and of the kernel as UNKNOWN.
extension RPCError {
    /// The transport gave up on the call; containerd's own refusals have other codes.
    var isLostAnswer: Bool { code == .unavailable }

    var swarmCode: SwarmError.Code {
        switch code {
        case .notFound: .notFound
        case .alreadyExists: .conflict
        case .failedPrecondition: .failedPrecondition
        case .invalidArgument, .outOfRange: .invalidArgument
        case .unavailable: .unavailable
        case .deadlineExceeded: .deadlineExceeded
        case .resourceExhausted: .resourceExhausted
        case .unimplemented: .unimplemented
        case _ where isDiskFull: .resourceExhausted
        // Its clock was a little faster than ours.
        case _ where message.contains("context deadline exceeded"): .deadlineExceeded
        case _ where message.contains("process already finished") || message.contains("not found"): .notFound
        default: .unknown
        }
    }

    var isNoArchive: Bool {
        has("mount callback failed") && ["invalid tar header", "unexpected EOF"].contains(where: has)
    }

    /// The snapshotter has the record of a layer, but not its directory.
    var isParentMissing: Bool { has("failed to stat parent") && has("no such file or directory") }

    var isDiskFull: Bool { message.contains("no space left on device") }
    var isDiskReadOnly: Bool { message.contains("read-only file system") }

    /// The shim exits with the process, sometimes in the middle of a response.
    var isShimGone: Bool { message.contains("ttrpc: closed") }

    /// The runtime's program was removed, or gVisor's sandbox has exited.
    var isRuntimeGone: Bool { message.contains("fork/exec") || message.contains("sandbox is not running") }

    var isProgramMissing: Bool {
        ["executable file not found", "no such file or directory"].contains(where: has)
    }

    /// runc got as far as the container, and could not start the process there. A full disk is the node's fault.
    var isProcessRefused: Bool {
        Self.processRefusals.contains(where: has) && !isDiskFull && !message.contains("too many open files in system")
    }

    /// Two each of runc and gVisor. ``CrunMessage`` rewords those of crun.
    private static let processRefusals: [String] = [
        "unable to start container process", "starting container process caused", "error finding executable",
        "in sandbox: failed to load",
    ]

    private func has(_ text: String) -> Bool { message.contains(text) }

    /// runc's message without containerd's prefixes, or nil if the error is not runc's.
    var runcMessage: String? { message.firstRange(of: "OCI runtime").map { String(message[$0.lowerBound...]) } }
}

extension RPCError: PlainError {
    package var plainText: String { message }
}

extension RuntimeError: PlainError {
    package var plainText: String { code == .clientIsStopped ? "the connection was closed" : message }
}

extension SwarmError {
    init(_ error: RPCError, in call: String) {
        var error: RPCError = error
        error.message = CrunMessage.normalized(error.message)
        let detail = error.cause.map { " (\($0))" } ?? ""
        self.init(
            error.swarmCode, error.message, cause: "containerd \(call): \(error.code)\(detail)",
            reason: error.isDiskFull ? .diskFull : nil, underlying: error)
    }

    /// The first error in the chain of underlying errors that is not a `SwarmError`.
    var origin: (any Error)? { (underlying as? SwarmError).map(\.origin) ?? underlying }

    /// Nil unless this error comes from containerd.
    var rpc: RPCError? { origin as? RPCError }

    /// containerd did not answer, so the call may or may not have taken effect.
    var isUnanswered: Bool { code == .unavailable || code == .deadlineExceeded }
}

/// Like `try?`, for something that may be missing or damaged, but throws if containerd did not answer.
nonisolated(nonsending) func unlessMissing<Value>(
    _ body: nonisolated(nonsending) () async throws -> Value
) async throws(SwarmError) -> Value? {
    do { return try await body() } catch {
        if let error = error as? SwarmError, error.isUnanswered { throw error }
        return nil
    }
}
