import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Makes a project's relative mounts follow its stack.
enum StackProjectFiles {
    /// Nil if there is nothing to send, or the swarm cannot take it.
    static func checkout(
        of source: StackSource.Translated, _ specs: StackSpecs, _ invocation: Invocation
    ) throws -> MountedCheckout? {
        guard source.level == .newest else {
            let reason: String =
                source.level == nil
                ? "this daemon takes no files" : "the swarm is below feature level \(FeatureLevel.newest)"
            let isUploaded: Bool = invocation.hosted != nil
            try report(source.project.problems(ofBinding: specs, because: reason, isUploaded: isUploaded), invocation)
            return nil
        }
        do { return try MountedCheckout(of: source.project, specs, in: invocation.hosted?.files ?? StackDisk()) } catch
        {
            throw failure(error)
        }
    }

    private static func failure(_ errors: StackFileErrors) -> CommandFailure {
        CommandFailure(errors.description + "\nNothing was changed.")
    }

    /// Changes the specs, and returns the choice for each mount.
    static func follow(
        _ checkout: MountedCheckout?, _ specs: inout StackSpecs, _ state: StackState, _ invocation: Invocation
    ) async throws -> [MountPlacement.Choice] {
        guard let checkout else { return [] }
        let (client, mounts): (EngineClient, ProjectMounts) = (
            invocation.client, ProjectMounts(checkout, specs, over: state)
        )
        let placement: MountPlacement
        do {
            let query: SourceQuery? = mounts.query(for: specs)
            let nodes: [Node] = query != nil || mounts.hasBinds ? try await client.nodes() : []
            placement = try MountPlacement(
                mounts, in: specs, over: state, report: try await ask(query, invocation), nodes: nodes,
                digest: Digest.sha256)
        } catch let errors as StackFileErrors {
            throw failure(errors)
        }
        try report(await edits(among: placement.seedChecks, client), invocation)
        for warning in placement.warnings { invocation.console.complain("Warning: " + warning.printable) }
        specs = placement.specs
        for choice in placement.choices where isShown(choice, invocation) {
            invocation.console.complain(choice.line.printable)
        }
        return placement.choices
    }

    /// A plan names every choice, and a deployment the new ones. A quiet one names only those about data.
    private static func isShown(_ choice: MountPlacement.Choice, _ invocation: Invocation) -> Bool {
        StackPreflight.isPlan(invocation) || choice.isNew && (choice.choice != .files || !invocation.isOn("quiet"))
    }

    private static func ask(_ query: SourceQuery?, _ invocation: Invocation) async throws -> SourceReport {
        guard let query else { return SourceReport() }
        do throws(SwarmError) {
            return try EngineClient.decode(await invocation.client.post("/swarmd/mounts/sources", body: query))
        } catch {
            // A viewer may plan, but cannot deploy.
            guard error.code == .permissionDenied else { throw error }
            return SourceReport()
        }
    }

    private static func edits(among checks: [MountPlacement.SeedCheck], _ client: EngineClient) async throws
        -> [Diagnostic]
    {
        var found: [Diagnostic] = []
        for check in checks {
            var isSame: Bool = false
            for data in check.forms where !isSame {
                if let id = check.secret { isSame = try await client.secret(id, holds: data).now }
            }
            if !isSame { found.append(check.complaint) }
        }
        return found
    }

    private static func report(_ problems: [Diagnostic], _ invocation: Invocation) throws(CommandFailure) {
        for warning in problems where warning.severity == .warning {
            invocation.console.complain("Warning: " + warning.description.printable)
        }
        let errors = StackFileErrors(problems)
        guard errors.diagnostics.isEmpty else { throw failure(errors) }
    }
}
