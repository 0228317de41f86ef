package import SwarmCore
package import SwarmModel

/// Refuses a value that cannot be a variable, before any task is replaced for it.
package enum SecretVariableCheck {
    package static func check(_ spec: ServiceSpec, secret find: (ObjectID) -> Secret?) throws(SwarmError) {
        let variables: [SecretVariable] = spec.options.containerSecretEnv
        guard !variables.isEmpty else { return }
        let secrets: [String: ObjectID] = SecretVariable.secrets(in: spec.taskTemplate.containerSpec)
        for variable in variables {
            guard let data = secrets[variable.path].flatMap(find)?.spec.data else { continue }
            do { _ = try variable.entry(for: Base64.decode(lenient: data) ?? []) } catch {
                throw SwarmError(error.code, "service \(spec.name): \(error.message)")
            }
        }
    }
}
