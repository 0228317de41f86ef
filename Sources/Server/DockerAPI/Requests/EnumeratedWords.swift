import APITypes
import SwarmModel

/// A body with words that dockerd reads in any case, as in `"Protocol": "UDP"`: those that its
/// `daemon/cluster/convert` looks up in SwarmKit's enumerations. It stores and returns them in lower case.
protocol EnumeratedWords {
    mutating func lowercaseWords()
}

extension ServiceSpec: EnumeratedWords {
    mutating func lowercaseWords() {
        for (index, port) in (endpointSpec?.ports ?? []).enumerated() {
            endpointSpec?.ports?[index].proto = port.proto?.lowercased()
            endpointSpec?.ports?[index].publishMode = port.publishMode?.lowercased()
        }
        for (index, mount) in (taskTemplate.containerSpec?.mounts ?? []).enumerated() {
            var changed: Mount = mount
            changed.type = mount.type?.lowercased()
            changed.bindOptions?.propagation = mount.bindOptions?.propagation?.lowercased()
            taskTemplate.containerSpec?.mounts?[index] = changed
        }
    }
}

extension NodeSpec: EnumeratedWords {
    mutating func lowercaseWords() { (role, availability) = (role.lowercased(), availability.lowercased()) }
}

extension SwarmInitBody: EnumeratedWords {
    mutating func lowercaseWords() { Availability = Availability?.lowercased() }
}

extension SwarmJoinBody: EnumeratedWords {
    mutating func lowercaseWords() { Availability = Availability?.lowercased() }
}
