import SwarmModel

/// Finds the secrets that must outlive their stack.
package enum StackSecrets {
    /// Returns the names of the secrets that a service with a writable volume uses, and that the files do not define.
    ///
    /// A new deployment could not bring such a value back, and the data may need it. It has the stack's label if a
    /// caller that is limited to the stack has created it. What has filled a project's volume stays too, so that the
    /// next deployment notices an edit.
    package static func irreplaceable(in revision: Revision) -> Set<String> {
        let containers = revision.services.compactMap(\.spec.taskTemplate.containerSpec).filter { container in
            container.mounts?.contains { $0.type != "tmpfs" && $0.readOnly != true } == true
        }
        let seeds: [String] = revision.services.flatMap { ProjectVolumeMount.all(of: $0.spec) }.compactMap(\.seedSecret)
        return Set(containers.flatMap { $0.secrets ?? [] }.map(\.secretName)).subtracting(revision.secrets.map(\.name))
            .union(seeds)
    }
}
