import ClusterSecurity
import Logging
import SwarmCore

/// The only writer of the node's record and keys. Their files change in the order of the calls.
@NodeLoop
struct CredentialFiles {
    private let context: NodeContext

    init(_ context: NodeContext) { self.context = context }

    /// The record goes last: it is what makes the node a member after a restart.
    func save(_ credentials: SwarmCredentials) throws(SwarmError) {
        try StateDirectory.make(context.paths.directory)
        try saveKeys(credentials.identity, unlockKey: credentials.unlockKey)
        try saveRecord(credentials.record, of: credentials.identity)
    }

    func saveKeys(_ identity: NodeIdentity, unlockKey: UnlockKey?) throws(SwarmError) {
        try IdentityStore(directory: context.paths.certificates).save(identity, unlockKey: unlockKey)
    }

    func saveRecord(_ record: NodeRecord, of identity: NodeIdentity) throws(SwarmError) {
        let (path, ring): (String, KeyRing) = (context.paths.record, identity.storageRing(.secret))
        try context.files.saveNow(path) { () throws(SwarmError) in try record.save(to: path, with: ring) }
    }

    /// Only logs a failure.
    func updateRecord(_ record: NodeRecord, of identity: NodeIdentity, waitsForDisk: Bool) {
        let (path, ring): (String, KeyRing) = (context.paths.record, identity.storageRing(.secret))
        let write: @Sendable () -> Void = { [logger = context.logger] in
            do throws(SwarmError) { try record.save(to: path, with: ring) } catch {
                logger.error("failed to save this node's swarm membership", metadata: ["error": "\(error)"])
            }
        }
        if waitsForDisk { try? context.files.saveNow(path, write) } else { context.files.save(path, write) }
    }
}
