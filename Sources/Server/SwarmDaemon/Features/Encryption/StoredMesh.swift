import ClusterSecurity
import LibCrypto
import SwarmCore

/// The copy of a node's WireGuard state that outlasts a reboot.
extension SwarmSession {
    var storedMesh: [UInt8]? {
        get {
            guard let sealed = record.sealedMesh.flatMap({ Base64.decode(Array($0.utf8)) }) else { return nil }
            return try? identity.storageRing(.secret).open(sealed)
        }
        set {
            let sealed: String? = newValue.map { Base64.string(identity.storageRing(.secret).seal($0)) }
            if sealed != record.sealedMesh { updateRecord { $0.sealedMesh = sealed } }
        }
    }
}
