import LogDrivers
import Ports
import SwarmCore
import SwarmModel

/// What Docker refuses in a container, in its order and words: before anything is made, or as a start that fails.
enum RequestCheck {
    /// A container that Docker would create and could not start; tasks tell the two apart (rejected, failed).
    static func startFailure(_ words: String, underlying: SwarmError) -> SwarmError {
        SwarmError(
            .unknown, "starting container failed: " + words, reason: .startFailure,
            underlying: SwarmError(.invalidArgument, words, underlying: underlying))
    }

    /// - Parameter processors: what this machine has of them.
    static func check(_ request: ContainerRequest, processors: Int) throws(SwarmError) {
        let spec = request.spec
        if let directory = spec.dir, !directory.isEmpty, !directory.hasPrefix("/") {
            throw refusal("the working directory '\(directory)' is invalid, it needs to be an absolute path")
        }
        if let signal = spec.stopSignal, !signal.isEmpty { _ = try SignalName.number(signal) }
        try checkProcessors(request.limits?.nanoCPUs, processors: processors)
        for (option, names) in [("CapAdd", spec.capabilityAdd), ("CapDrop", spec.capabilityDrop)] {
            for name in (names ?? []).map(CapabilityName.normalized)
            where name != "ALL" && !BoundingSet.known.contains(name) {
                throw refusal("invalid \(option): unknown capability: \"\(name)\"")
            }
        }
        try checkLogging(request.logDriver, request.logOptions)
    }

    /// - Parameter nanoCPUs: billionths of a processor that are asked for.
    static func checkProcessors(_ nanoCPUs: Int64?, processors: Int) throws(SwarmError) {
        guard let nanoCPUs, nanoCPUs < 0 || nanoCPUs > Int64(processors) * 1_000_000_000 else { return }
        throw refusal(
            "range of CPUs is from 0.01 to \(processors).00, as there are only \(processors) CPUs available")
    }

    /// - Parameter present: what there is, as `0-3,8`.
    static func checkPlaces(_ asked: String, present: String, _ kind: String) throws(SwarmError) {
        let known = ranges(present)
        let isThere = ranges(asked).allSatisfy { part in
            known.contains { $0.lowerBound <= part.lowerBound && part.upperBound <= $0.upperBound }
        }
        guard !isThere else { return }
        throw refusal("Requested \(kind) are not available - requested \(asked), available: \(present)")
    }

    private static func ranges(_ list: String) -> [ClosedRange<Int>] {
        list.split(separator: ",").compactMap { part -> ClosedRange<Int>? in
            let ends = part.split(separator: "-").compactMap { Int($0) }
            guard let first = ends.first, let last = ends.last, first <= last else { return nil }
            return first...last
        }
    }

    private static func checkLogging(_ name: String, _ options: [String: String]) throws(SwarmError) {
        guard name != "none" else { return }
        let driver = try LogOptionCheck.check(driver: name, options: options)
        do throws(SwarmError) {
            _ = try LogRetention(driver: driver, options: options)
        } catch { throw loggingFailure(error) }
    }

    static func loggingFailure(_ error: SwarmError) -> SwarmError {
        startFailure("failed to initialize logging driver: \(error)", underlying: error)
    }

    private static func refusal(_ words: String) -> SwarmError { SwarmError(.invalidArgument, words) }
}
