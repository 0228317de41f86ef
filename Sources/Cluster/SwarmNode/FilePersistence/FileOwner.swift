import Store
import SwarmCore
import SwarmModel

/// The name and stack that a persisted file belongs to, and the secret that holds the file while no service has them.
///
/// The secret lacks the stack's label, so no client's `stack rm` removes it, and no limited caller can make or read it.
struct FileOwner: Hashable, Sendable {
    private static let stackLabel = ServiceOptionTable.prefix + "persisted.stack"

    private let name: String
    private let stack: String?

    init(_ service: Service) {
        name = service.spec.name
        stack = service.spec.labels?[StackLabel.namespace]
    }

    /// Returns nil for a file that an earlier release has saved.
    init?(_ file: CustomResource) {
        guard let name = file.spec.labels[PersistOption.serviceLabel] else { return nil }
        self.name = name
        stack = file.spec.labels[StackLabel.namespace]
    }

    var resourceLabels: [String: String] {
        [PersistOption.serviceLabel: name, StackLabel.namespace: stack].compactMapValues(\.self)
    }

    func secret(in store: ObjectStore) -> Secret? {
        guard let secret = store.secrets.named(secretName), let labels = secret.spec.labels else { return nil }
        let isOwn = labels[PersistOption.serviceLabel] == name && labels[Self.stackLabel] == stack
        return isOwn && labels[StackLabel.namespace] == nil ? secret : nil
    }

    func secretSpec(holding file: PersistedFile) -> SecretSpec {
        var spec = file.secretSpec(named: secretName)
        spec.labels?[PersistOption.serviceLabel] = name
        spec.labels?[Self.stackLabel] = stack
        return spec
    }

    /// A service's name alone may be too long, and two stacks may have used it.
    private var secretName: String {
        let digest = Packed.digest(of: Array([stack, name].compactMap(\.self).joined(separator: "/").utf8)[...])
        return "\(name.prefix(44)).persisted-\(Identifier.hexadecimal(digest).suffix(8))"
    }
}
