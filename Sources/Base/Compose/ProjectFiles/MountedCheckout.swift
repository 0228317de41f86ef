/// The paths that a project mounts, and what git says of them. It needs nothing from the swarm.
package struct MountedCheckout {
    /// The project's directory, as its paths are written.
    let directory: String
    let sources: [ProjectSource]
    let checkout: Checkout

    /// Nil if the project has no relative mounts.
    package init?(of project: Project, _ specs: StackSpecs, in folder: any ProjectFolder) throws(StackFileErrors) {
        var errors: [Diagnostic] = []
        (directory, sources) = (project.directory, project.sources(of: specs, errors: &errors))
        guard errors.isEmpty else { throw StackFileErrors(errors) }
        guard !sources.isEmpty else { return nil }
        checkout = Checkout(of: project, sources: sources, in: folder)
    }
}
