import SwarmCore
import SwarmModel

/// Refuses a value that cannot be a variable, before any task is replaced for it.
enum SecretVariableCheck {
    static func check(_ spec: ServiceSpec, secret find: (ObjectID) -> Secret?) throws(SwarmError) {
        for variable in spec.options.containerSecretEnv {
            guard let data = variable.secret(in: spec.taskTemplate.containerSpec).flatMap(find)?.spec.data else {
                continue
            }
            do { _ = try variable.entry(for: Base64.decode(data, allowing: .anyAlphabet) ?? []) } catch {
                throw SwarmError(error.code, "service \(spec.name): \(error.message)")
            }
        }
    }
}
