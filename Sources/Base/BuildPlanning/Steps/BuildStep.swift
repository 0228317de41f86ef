/// One instruction with its variables expanded: what is left to do to the files.
package struct BuildStep: Sendable {
    package enum Action: Sendable {
        case run(RunStep)
        case copy(CopyStep)
        case makeFolder(WorkingFolder)
    }

    /// What `WORKDIR` creates if it is missing.
    package struct WorkingFolder: Sendable, Equatable, Encodable {
        package var path: String
        package var owner: String
    }

    package var line: Int
    package var text: String
    /// Nil if the instruction changes only the image's configuration.
    package var action: Action?
}
