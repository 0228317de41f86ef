import APITypes
import SwarmClient
package import SwarmCore
import SwarmModel

/// Decides what to copy from one swarm to another. It never plans to replace or remove an object of the target.
package struct MigrationPlanner {
    /// Docker writes its allocation into this option.
    private static let allocatedOption = "com.docker.network.driver.overlay.vxlanid_list"

    private let source: SwarmInventory
    private let target: SwarmInventory
    private let options: MigrationOptions
    private let matching: NodeMatching
    private var plan = MigrationPlan()
    /// The volumes that `planArrivals` has looked at.
    private var arrivedVolumes: Set<String> = []
    /// The target's nodes with the labels that the plan adds.
    private var labelledNodes: [Node]

    package static func plan(
        from source: SwarmInventory, to target: SwarmInventory, options: MigrationOptions = MigrationOptions()
    ) throws(SwarmError) -> MigrationPlan {
        if let id = source.cluster?.id, id == target.cluster?.id {
            throw SwarmError(
                .invalidArgument,
                "the source and the target are the same swarm. Give Docker's address to --from and swarmd's to --host")
        }
        let matching = try NodeMatching(source: source.nodes, target: target.nodes, renamed: options.nodeNames)
        var planner = MigrationPlanner(
            source: source, target: target, options: options, matching: matching, labelledNodes: target.nodes)
        return try planner.run()
    }

    private init(
        source: SwarmInventory, target: SwarmInventory, options: MigrationOptions, matching: NodeMatching,
        labelledNodes: [Node]
    ) {
        (self.source, self.target, self.options) = (source, target, options)
        (self.matching, self.labelledNodes) = (matching, labelledNodes)
    }

    private mutating func run() throws(SwarmError) -> MigrationPlan {
        let services = try selectedServices().map { ($0, PortableService.named($0.spec, in: source)) }
        let needed = Set(services.flatMap { PortableService.references(of: $1) }.map { "\($0.kind)/\($0.name)" })
        let options = options
        func isSelected(_ kind: MigrationPlan.Kind, _ name: String, _ labels: [String: String]?) -> Bool {
            options.selects(labels: labels) || needed.contains("\(kind)/\(name)")
        }
        for node in matching.sourceNodes { planLabels(of: node) }
        planNetworks(source.networks.filter { $0.isUserDefined && isSelected(.network, $0.spec.name, $0.spec.labels) })
        if source.hasEncryptedIngress, !target.hasEncryptedIngress {
            plan.steps.append(
                "Encrypt the ingress network, as it is in the source. While no service publishes a port, remove it and "
                    + "run: swarmctl network create --driver overlay --ingress --opt encrypted ingress")
        }
        for config in source.configs.map(\.spec).sorted(by: { $0.name < $1.name })
        where isSelected(.config, config.name, config.labels) {
            plan.add(.config, config.name, outcome(of: config))
        }
        let advice = MigrationAdvice(source: source, target: target, options: options)
        for secret in source.secrets.sorted(by: { $0.spec.name < $1.spec.name })
        where isSelected(.secret, secret.spec.name, secret.spec.labels) {
            let exists = target.secret(named: secret.spec.name) != nil
            plan.add(.secret, secret.spec.name, exists ? .exists : .skip("Docker does not reveal its value"))
            if !exists { plan.steps.append(advice.step(for: secret)) }
        }
        var pending: [Service] = []
        for (service, spec) in services {
            let outcome = outcome(of: service, spec)
            planArrivals(for: service)
            plan.add(.service, spec.name, outcome)
            if case .copy(.createService(let copy)) = outcome {
                plan.items[plan.items.count - 1].awaitedVolumes = missingData(of: service, as: copy).awaited
                checkPlacement(of: copy)
            }
            if target.service(named: spec.name) == nil { pending.append(service) }
        }
        plan.steps += advice.steps(for: pending)
        if options.selectsEverything { plan.steps += advice.swarmSteps(matching) }
        return plan
    }

    private func selectedServices() throws(SwarmError) -> [Service] {
        if let name = options.services.sorted().first(where: { source.service(named: $0) == nil }) {
            throw SwarmError(.notFound, "the source has no service named \(name)")
        }
        let stacks = source.services.compactMap { $0.spec.labels?[StackLabel.namespace] }
        if let name = options.stacks.subtracting(stacks).min() {
            throw SwarmError(.notFound, "the source has no stack named \(name)")
        }
        return source.services.filter {
            options.selects(labels: $0.spec.labels) || options.services.contains($0.spec.name)
        }
        .sorted { $0.spec.name < $1.spec.name }
    }

    // MARK: Nodes

    private mutating func planLabels(of node: Node) {
        guard !node.spec.labels.isEmpty else { return }
        guard let match = matching.counterpart(of: node),
            let index = labelledNodes.firstIndex(where: { $0.id == match.id })
        else {
            let reason =
                "its labels need exactly one node of that name here. Join it, or use --node \(node.hostName)=NAME"
            if options.selectsEverything { plan.add(.node, node.hostName, .skip(reason)) }
            return
        }
        let present = labelledNodes[index].spec.labels
        let missing = node.spec.labels.filter { present[$0.key] == nil }
        let different = node.spec.labels.filter { present[$0.key] ?? $0.value != $0.value }.keys.sorted()
        labelledNodes[index].spec.labels.merge(missing) { old, _ in old }
        if !missing.isEmpty { plan.add(.node, match.hostName, .copy(.addLabels(nodeID: match.id, missing))) }
        if !different.isEmpty {
            let reason = "these labels have other values here, which are kept: \(different.joined(separator: ", "))"
            plan.add(.node, match.hostName, .skip(reason))
        } else if missing.isEmpty {
            plan.add(.node, match.hostName, .exists)
        }
    }

    private mutating func checkPlacement(of spec: ServiceSpec) {
        let texts = spec.taskTemplate.constraintTexts
        let constraints = texts.compactMap { try? PlacementConstraint($0) }
        guard !texts.isEmpty, !labelledNodes.contains(where: { node in constraints.allSatisfy { $0.matches(node) } })
        else { return }
        plan.steps.append(
            "Add or label a node for service \(spec.name). None here meets \(texts.joined(separator: ", ")).")
    }

    // MARK: Networks and configs

    private mutating func planNetworks(_ networks: [SwarmInventory.Network]) {
        let taken = target.networks.filter { $0.spec.scope == "swarm" }.flatMap(\.subnets)
        func overlaps(_ network: SwarmInventory.Network) -> Bool {
            network.subnets.contains { subnet in taken.contains { $0.overlaps(subnet) } }
        }
        let sorted = networks.sorted { $0.spec.name < $1.spec.name }
        // Networks that need a new subnet come last, so that they do not take the subnet of another.
        let needsSubnet = { (network: SwarmInventory.Network) in network.subnets.isEmpty || overlaps(network) }
        for network in sorted.filter({ !needsSubnet($0) }) + sorted.filter(needsSubnet) {
            let outcome = outcome(of: network.spec, keepsSubnet: !overlaps(network))
            plan.add(.network, network.spec.name, outcome)
            guard case .copy = outcome, overlaps(network) else { continue }
            let subnets = network.subnets.map(\.description).joined(separator: ", ")
            plan.steps.append(
                "Update any setting that names \(subnets). It is in use here, so network \(network.spec.name) gets "
                    + "another subnet.")
        }
    }

    private func outcome(of original: NetworkSpec, keepsSubnet: Bool) -> MigrationPlan.Outcome {
        if let present = target.network(named: original.name)?.spec {
            let isSame =
                present.scope == "swarm" && present.driverName == original.driverName
                && (present.isInternal == true) == (original.isInternal == true)
            if isSame, original.isOverlay, original.isEncrypted, !present.isEncrypted {
                return .skip("a network of that name exists and is not encrypted. Remove it")
            }
            return isSame
                ? .exists : .skip("a network of that name with another scope, driver or --internal exists. Remove it")
        }
        let remedy = "If you can do without, create the network yourself"
        do throws(SwarmError) {
            if try DualStack.subnet(in: original.ipamOptions?.configs ?? []) != nil, original.driverName == "macvlan",
                original.configFrom == nil
            {
                return .skip("only overlay and bridge networks can have IPv6. \(remedy)")
            }
        } catch { return .skip("\(error.message). \(remedy)") }
        let addressDriver = original.ipamOptions?.driver?.name ?? ""
        guard ["overlay", "bridge", "macvlan"].contains(original.driverName), ["", "default"].contains(addressDriver)
        else { return .skip("swarmd does not have its network or IPAM driver. \(remedy)") }
        var spec = original
        spec.driverConfiguration?.options?[Self.allocatedOption] = nil
        if !keepsSubnet { spec.ipamOptions?.configs = nil }
        var body = spec.creation
        body.Scope = "swarm"
        if let configuration = spec.configFrom?.network {
            guard target.network(named: configuration) != nil else {
                return .skip(
                    "create its configuration on each node: swarmctl network create --config-only \(configuration)")
            }
            // Docker shows the queried node's configuration as if it were the network's own.
            (body.Options, body.Labels) = ([:], [:])
            body.IPAM = NetworkBody.Addressing(driver: "default", options: [:], ranges: [])
            body.ConfigFrom = NetworkBody.Source(network: configuration)
        }
        return .copy(.createNetwork(body))
    }

    private func outcome(of config: ConfigSpec) -> MigrationPlan.Outcome {
        guard let present = target.config(named: config.name)?.spec else { return .copy(.createConfig(config)) }
        return present.data == config.data && present.templating?.name == config.templating?.name
            ? .exists : .skip("a config of that name with other content exists. Remove it")
    }

    // MARK: Services

    private func outcome(of service: Service, _ named: ServiceSpec) -> MigrationPlan.Outcome {
        var spec = named
        let constraints = spec.taskTemplate.constraintTexts.map { (text: $0, new: matching.translate(constraint: $0)) }
        if !constraints.isEmpty { spec.taskTemplate.placement?.constraints = constraints.map { $0.new ?? $0.text } }
        if let present = target.service(named: spec.name) {
            let documents = [spec, PortableService.named(present.spec, in: target)].map {
                (try? JSONValue(encoding: $0)) ?? .null
            }
            let fields = JSONDifference.paths(documents[0], documents[1]).joined(separator: ", ")
            return fields.isEmpty ? .exists : .skip("it exists with another \(fields), and is kept as it is")
        }
        var reasons = constraints.filter { $0.new == nil }.map {
            "the node of its constraint \($0.text) is not here. Join it, or use --node"
        }
        do throws(SwarmError) {
            try spec.validate()
            try spec.checkLimits()
        } catch {
            reasons.append("swarmd rejects it: \(error.message)")
        }
        let missing = PortableService.references(of: spec).filter { !isAvailable($0.kind, $0.name) }
        if !missing.isEmpty {
            reasons.append("it needs " + missing.map { "\($0.kind.rawValue) \($0.name)" }.joined(separator: ", "))
        }
        reasons += VolumeMigration(source: source, target: target).missingDefinitions(of: service).map {
            "it needs volume \($0) with the driver and options that it has in the source"
        }
        reasons += portConflicts(of: spec)
        if spec.isJob, !spec.isScheduledJob, !options.services.contains(spec.name) {
            reasons.append("creating a job runs it again. If you want that, use --service \(spec.name)")
        }
        if options.isSourceLive, !options.allowsSharedData,
            let data = SharedData.writable(by: service, in: source, alsoIn: target)
        {
            reasons.append(
                "both swarms would write to \(data). Use --save, remove the service from the source and migrate from "
                    + "the file, or use --allow-shared-data")
        }
        let blocking: [String] = options.acceptsDataLoss ? [] : missingData(of: service, as: spec).blocking
        if !blocking.isEmpty {
            reasons.append(
                "it would start without the data of \(MigrationAdvice.list(blocking)). Copy that as the steps say. "
                    + "To start it with what the nodes here have, use --service \(spec.name) --\(DataConsent.flag)")
        }
        return reasons.isEmpty ? .copy(.createService(spec)) : .skip(reasons.joined(separator: "; "))
    }

    private func missingData(of service: Service, as copy: ServiceSpec) -> MissingData {
        var labelled: SwarmInventory = target
        labelled.nodes = labelledNodes
        return MissingData(of: service, as: copy, from: source, to: labelled)
    }

    private mutating func planArrivals(for service: Service) {
        for name in MissingData.volumes(of: service) where arrivedVolumes.insert(name).inserted {
            if let node = target.arrival(ofVolume: name) { plan.add(.volume, name, .copy(.adoptVolume(node: node))) }
        }
    }

    private func isAvailable(_ kind: MigrationPlan.Kind, _ name: String) -> Bool {
        kind == .network && SwarmInventory.Network.predefined.contains(name)
            || plan.items.contains { $0.kind == kind && $0.name == name && !$0.isSkipped }
    }

    /// Host-mode ports conflict only with ingress ports, because their tasks can run on different nodes.
    private func portConflicts(of spec: ServiceSpec) -> [String] {
        (spec.endpointSpec?.ports ?? []).compactMap { port in
            guard let number = port.publishedPort, number != 0 else { return nil }
            let owner = target.services.first { service in
                (service.endpoint.ports ?? []).contains {
                    $0.publishedPort == number && $0.effectiveProtocol == port.effectiveProtocol
                        && !($0.isHostMode && port.isHostMode)
                }
            }
            return owner.map {
                "service \($0.spec.name) already publishes port \(number)/\(port.effectiveProtocol) here"
            }
        }
    }
}
