/// The rule for the names of local volumes, for callers that pass a name on to other nodes.
package enum LocalVolumeName {
    package static func isValid(_ name: String) -> Bool {
        (try? LocalVolumes.checkName(name)) != nil
    }
}
