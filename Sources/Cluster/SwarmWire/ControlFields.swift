import SwarmCore
import SwarmModel
import SwarmNode

// Requests of clients on their way to the leader.

extension WireWriter {
    mutating func controlRequest(_ request: ControlRequest) throws(SwarmError) {
        switch request {
        case .initializeSwarm(let initialization):
            byte(1)
            try swarmInitialization(initialization)
        case .leaveSwarm(let force):
            byte(2)
            flag(force)
        case .updateSwarm(let version, let spec, let rotation):
            byte(3)
            number(version)
            flag(rotation.workerToken)
            flag(rotation.managerToken)
            flag(rotation.unlockKey)
            text(rotation.freshUnlockKey)
            try object(spec)
            if let root = rotation.root { try object(root) }
        case .createService(let spec, let registryAuth):
            byte(4)
            try optional(registryAuth) { writer, text throws(SwarmError) in writer.text(text) }
            try object(spec)
        case .updateService(let id, let version, let spec, let options):
            try update(5, id, version, spec)
            try optional(options.registryAuth) { writer, text throws(SwarmError) in writer.text(text) }
            // A revision travels in the field of the source.
            let source = options.revision.map { "revision=\($0)" } ?? options.registryAuthFrom
            try optional(source) { writer, text throws(SwarmError) in writer.text(text) }
            flag(options.rollback)
        case .removeService(let id): remove(6, id)
        case .createNetwork(let spec): try create(7, spec)
        case .removeNetwork(let id): remove(8, id)
        case .createSecret(let spec): try create(9, spec)
        case .updateSecret(let id, let version, let spec): try update(10, id, version, spec)
        case .removeSecret(let id): remove(11, id)
        case .createConfig(let spec): try create(12, spec)
        case .updateConfig(let id, let version, let spec): try update(13, id, version, spec)
        case .removeConfig(let id): remove(14, id)
        case .updateNode(let id, let version, let spec): try update(15, id, version, spec)
        case .removeNode(let id, let force, let isWiped):
            remove(16, id)
            flag(force)
            if isWiped { flag(true) }
        case .joinSwarm(let join):
            byte(17)
            text(join.nodeID)
            text(join.role)
            text(join.availability)
            text(join.address)
            try object(join.description)
        case .attachment(let nodeID, let request):
            byte(18)
            text(nodeID)
            attachmentRequest(request)
        case .resource(let request):
            switch request {
            case .create(let spec): try create(19, spec)
            case .update(let id, let version, let spec): try update(20, id, version, spec)
            case .remove(let kind, let id):
                remove(21, id)
                text(kind)
            }
        }
    }

    mutating func attachmentRequest(_ request: AttachmentRequest) {
        switch request {
        case .attach(let containerID, let wish):
            byte(1)
            text(containerID)
            text(wish.network)
            text(wish.containerName)
            texts(wish.aliases)
            // One field holds both addresses.
            text([wish.address?.description, wish.ipv6Address?.description].compactMap(\.self).joined(separator: " "))
        case .detach(let attachment):
            byte(2)
            text(attachment)
        }
    }

    private mutating func create(_ tag: UInt8, _ spec: some Encodable) throws(SwarmError) {
        byte(tag)
        try object(spec)
    }

    private mutating func update(
        _ tag: UInt8, _ id: ObjectID, _ version: UInt64, _ spec: some Encodable
    ) throws(SwarmError) {
        byte(tag)
        text(id)
        number(version)
        try object(spec)
    }

    private mutating func remove(_ tag: UInt8, _ id: ObjectID) {
        byte(tag)
        text(id)
    }

    private mutating func swarmInitialization(_ value: SwarmInitialization) throws(SwarmError) {
        text(value.listenAddress)
        text(value.advertiseAddress)
        text(value.dataPathAddress)
        number(UInt64(value.dataPathPort))
        flag(value.forceNewCluster)
        text(value.availability)
        texts(value.defaultAddressPool)
        number(UInt64(value.subnetSize))
        try object(value.spec)
    }
}

extension WireReader {
    mutating func controlRequest() throws(SwarmError) -> ControlRequest {
        switch try byte() {
        case 1: return .initializeSwarm(try swarmInitialization())
        case 2: return .leaveSwarm(force: try flag())
        case 3:
            let version = try number()
            var rotation = SwarmRotation(
                workerToken: try flag(), managerToken: try flag(), unlockKey: try flag(),
                freshUnlockKey: try text())
            let spec = try self.spec(ClusterSpec.self)
            if remaining > 0 { rotation.root = try self.spec(RootChange.self) }
            return .updateSwarm(version: version, spec, rotation)
        case 4:
            let registryAuth = try optionalText()
            return .createService(try self.spec(ServiceSpec.self), registryAuth: registryAuth)
        case 5:
            let (id, version, spec) = (try text(), try number(), try self.spec(ServiceSpec.self))
            var options = ServiceUpdateOptions()
            options.registryAuth = try optionalText()
            options.registryAuthFrom = try optionalText()
            if let source = options.registryAuthFrom, source.hasPrefix("revision=") {
                (options.revision, options.registryAuthFrom) = (Int(source.dropFirst("revision=".count)), nil)
            }
            options.rollback = try flag()
            return .updateService(id: id, version: version, spec, options)
        case 6: return .removeService(id: try text())
        case 7: return .createNetwork(try self.spec(NetworkSpec.self))
        case 8: return .removeNetwork(id: try text())
        case 9: return .createSecret(try self.spec(SecretSpec.self))
        case 10: return .updateSecret(id: try text(), version: try number(), try self.spec(SecretSpec.self))
        case 11: return .removeSecret(id: try text())
        case 12: return .createConfig(try self.spec(ConfigSpec.self))
        case 13: return .updateConfig(id: try text(), version: try number(), try self.spec(ConfigSpec.self))
        case 14: return .removeConfig(id: try text())
        case 15: return .updateNode(id: try text(), version: try number(), try self.spec(NodeSpec.self))
        case 16:
            let (id, force, isWiped) = (try text(), try flag(), remaining > 0)
            if isWiped, try !flag() { throw unknown("option of a node's removal") }
            return .removeNode(id: id, force: force, isWiped: isWiped)
        case 17:
            let (nodeID, role, availability, address) = (try text(), try text(), try text(), try text())
            return .joinSwarm(
                NodeJoin(
                    nodeID: nodeID, role: role, availability: availability,
                    description: try object(NodeDescription.self), address: address))
        case 18: return .attachment(nodeID: try text(), try attachmentRequest())
        case 19: return .resource(.create(try spec(CustomResourceSpec.self)))
        case 20: return .resource(.update(id: try text(), version: try number(), try spec(CustomResourceSpec.self)))
        case 21:
            let id = try text()
            return .resource(.remove(kind: try text(), id: id))
        case let other: throw unknown("request \(other)")
        }
    }

    mutating func attachmentRequest() throws(SwarmError) -> AttachmentRequest {
        switch try byte() {
        case 1:
            let (containerID, network, name) = (try text(), try text(), try text())
            let (aliases, addresses) = (try texts(), try text().split(separator: " ", maxSplits: 1).map(String.init))
            var wish = AttachmentWish(
                network: network, containerName: name, aliases: aliases, address: IPv4Address(addresses.first ?? ""))
            wish.ipv6Address = IPv6Address(addresses.last ?? "")
            return .attach(containerID: containerID, wish)
        case 2: return .detach(attachment: try text())
        case let other: throw unknown("request \(other) for an attachment")
        }
    }

    private mutating func optionalText() throws(SwarmError) -> String? {
        try optional { reader throws(SwarmError) in try reader.text() }
    }

    private mutating func swarmInitialization() throws(SwarmError) -> SwarmInitialization {
        var value = SwarmInitialization(listenAddress: try text(), advertiseAddress: try text())
        value.dataPathAddress = try text()
        value.dataPathPort = try small()
        value.forceNewCluster = try flag()
        value.availability = try text()
        value.defaultAddressPool = try texts()
        value.subnetSize = try small()
        value.spec = try self.spec(ClusterSpec.self)
        return value
    }

    private mutating func small() throws(SwarmError) -> UInt32 {
        guard let value = UInt32(exactly: try number()) else { throw damaged("a number is too large") }
        return value
    }
}
