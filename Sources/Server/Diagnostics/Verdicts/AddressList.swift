package import APITypes
import Admission
import Edge
package import Store
package import SwarmModel

/// The published ports and the hosts of services, each with what stands behind it.
package struct AddressList {
    private let store: ObjectStore
    private let certificates: [String: String]
    private let refusals: [ObjectID: String]
    private var routes: RouteReview
    /// Why the edge is open on no address.
    private let edgeProblem: String?

    /// `certificates` are by host, and Traefik's `refusals` by service.
    package init(_ store: ObjectStore, certificates: [String: String], refusals: [ObjectID: String]) {
        (self.store, self.certificates, self.refusals, routes) = (store, certificates, refusals, RouteReview(store))
        let edge: AddressCensus? = store.services.named(EdgeService.name).flatMap {
            EdgeService.isEdge($0.spec) ? AddressCensus(of: $0, in: store) : nil
        }
        edgeProblem = edge?.isTotal == true ? edge?.gaps.first.map { "the edge's " + $0.problem } : nil
    }

    /// Of a service's published ports, it lists as many as are checked.
    package mutating func addresses(of service: Service) -> [ServiceAddress] {
        let spec: ServiceSpec = service.spec
        guard !spec.isJob, spec.isGlobal || spec.isExternal || spec.replicas > 0 else { return [] }
        let (ports, review) = (PortCensus(of: service.id, in: store), routes.review(service.spec))
        func address(_ text: String, _ way: WayIn, to targets: [TaskPort], failure: String? = nil) -> ServiceAddress {
            let (state, problem): (String, String?) =
                failure.map { ("unreachable", $0) } ?? Self.state(of: targets, way, ports, service)
            return ServiceAddress(text, service: service.spec.name, state: state, problem: problem)
        }
        var all: [ServiceAddress] = []
        for route in review.routes {
            let failure: String? =
                review.failure(of: route)?.text
                ?? ([nil, .someRoutes].contains(review.failure?.extent) ? refusals[service.id] : nil)
                ?? (routes.isEdgeServing ? edgeProblem : "the edge has no ready task")
            for (text, host) in route.addresses {
                var item: ServiceAddress = address(text, .routed, to: route.ports, failure: failure)
                item.certificate = host.map { certificates[$0] ?? "none" }
                if !all.contains(item) { all.append(item) }
            }
        }
        let (options, census) = (service.spec.options, AddressCensus(of: service, in: store))
        let (items, common) = (options.portAddresses, options.publishAddress)
        for port in (service.endpoint.ports ?? service.spec.endpointSpec?.ports ?? []).prefix(TaskPort.maximumChecked) {
            let own: [String] = items.filter { $0.applies(to: port) }.map(\.host)
            let hosts: [String] = own.isEmpty ? common.map { "\($0)" } : own
            let number: String = port.publishedPort.flatMap { $0 == 0 ? nil : String($0) } ?? "*"
            let text: String =
                "\(hosts.isEmpty ? "*" : hosts.joined(separator: ",")):\(number)/\(port.effectiveProtocol)"
            var item: ServiceAddress = address(text, .published, to: TaskPort(targetOf: port).map { [$0] } ?? [])
            if let gap = census.gaps.first(where: { $0.port == port }), gap.isTotal || item.problem == nil {
                (item.state, item.problem) = (gap.isTotal ? "unreachable" : "degraded", gap.problem)
            } else if item.state == "listening", census.unknown.contains(port) {
                item.state = "unknown"
            }
            all.append(item)
        }
        return all
    }

    private static func state(
        of targets: [TaskPort], _ way: WayIn, _ ports: PortCensus, _ service: Service
    ) -> (String, String?) {
        guard !targets.isEmpty, !service.spec.isExternal else { return ("unknown", nil) }
        guard ports.tasks > 0 else { return ("unreachable", "no task serves") }
        guard let gap = targets.compactMap({ ports.gap(on: $0, for: way) }).first else {
            return (targets.allSatisfy { ports.isOpenEverywhere($0, for: way) } ? "listening" : "unknown", nil)
        }
        let state: String = ports.isClosedEverywhere(gap.port, for: way) ? "unreachable" : "degraded"
        return (gap.isOverdue ? state : "starting", ports.describe(gap))
    }
}
