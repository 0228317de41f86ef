package import SwarmCore

/// The runtimes that a node's settings name. Every node also has runc.
package struct NodeRuntimes: Sendable, Equatable {
    package static let runc: String = "runc"
    package static let crun: String = "crun"
    package static let maximumCount: Int = 32

    package struct Runtime: Sendable, Equatable {
        package let name: String
        /// A program with runc's command line, or the name of a containerd shim.
        package let target: String

        /// Whether the target has the form `io.containerd.runsc.v1`.
        package var isShim: Bool {
            let parts: [Substring] = target.split(separator: ".")
            guard parts.count >= 3, !target.contains("/"), let version = parts.last else { return false }
            return version.hasPrefix("v") && UInt(version.dropFirst()) != nil
        }

        /// Reads `NAME=PATH`, `NAME=SHIM`, or `SHIM`, which is its own name.
        package init?(_ text: String) {
            let parts: [Substring] = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            self.init(name: String(parts.first ?? ""), target: String(parts.last ?? ""))
            guard NodeRuntimes.isValid(name: name), parts.count == 2 || isShim, !text.utf8.contains(0),
                target.hasPrefix("/") || NodeRuntimes.isValid(name: target)
            else { return nil }
        }

        fileprivate init(name: String, target: String) { (self.name, self.target) = (name, target) }
    }

    package var added: [Runtime] = []
    /// The default that the settings name; nil leaves it to the node.
    package var chosenName: String?
    /// Whether the node has a crun that can do all that runc does.
    private var hasUsableCrun: Bool = false
    /// Those that need no more rights than the default.
    package var allowed: [String] = []

    package init() {}

    package var defaultName: String { chosenName ?? (hasUsableCrun ? Self.crun : Self.runc) }
    package var all: [Runtime] { [Runtime(name: Self.runc, target: Self.runc)] + added }

    package static func isValid(name: String) -> Bool {
        (1...64).contains(name.utf8.count) && !name.hasPrefix("-") && !name.hasPrefix(".")
            && name.isAlphanumeric(or: "-_.")
    }

    /// Docker also knows runc by the name of its shim.
    package static func canonical(_ name: String) -> String { name == "io.containerd.runc.v2" ? runc : name }

    /// The runtime with this name, or the default for nil. An unknown name never gives another runtime.
    package func runtime(named name: String?) throws(SwarmError) -> Runtime {
        let name: String = Self.canonical(name ?? defaultName)
        if let runtime = all.first(where: { $0.name == name }) { return runtime }
        let shown: String = Self.isValid(name: name) ? name : name.prefix(64).debugDescription
        throw SwarmError(
            .invalidArgument,
            "unknown or invalid runtime name: \(shown): this node has \(all.map(\.name).joined(separator: ", ")). "
                + "Add others with `swarmd --add-runtime NAME=PATH`")
    }

    package func isAllowed(_ name: String) -> Bool { name == defaultName || allowed.contains(name) }

    /// Offers a crun that works on this node. If it or runc is the default, the other one needs no more rights.
    package mutating func useCrun(at path: String) {
        hasUsableCrun = true
        if !added.contains(where: { $0.name == Self.crun }) { added.append(Runtime(name: Self.crun, target: path)) }
        if [Self.runc, Self.crun].contains(defaultName) { allowed += [Self.runc, Self.crun] }
    }

    package func validate() throws(SwarmError) {
        guard added.count <= Self.maximumCount else {
            throw SwarmError(.invalidArgument, "--add-runtime: a node can add at most \(Self.maximumCount) runtimes")
        }
        var seen: Set<String> = [Self.runc]
        for name in added.map({ Self.canonical($0.name) }) where !seen.insert(name).inserted {
            let problem: String = name == Self.runc ? "is reserved" : "is given twice"
            throw SwarmError(.invalidArgument, "--add-runtime: the name \(name) \(problem): choose another")
        }
        // The node looks for it when it starts.
        seen.insert(Self.crun)
        for (flag, name) in [("default", defaultName)] + allowed.map({ ("allow", $0) }) where !seen.contains(name) {
            throw SwarmError(
                .invalidArgument, "--\(flag)-runtime \(name): no such runtime: add it with --add-runtime \(name)=PATH")
        }
    }

    /// How the node advertises them. Managers of every release store plugins, and every client shows them.
    package var plugins: [EnginePlugin] {
        added.map { EnginePlugin(type: PluginType.added, name: $0.name) }
            + Set(allowed).sorted().map { EnginePlugin(type: PluginType.allowed, name: $0) }
            + (defaultName == Self.runc ? [] : [EnginePlugin(type: PluginType.standard, name: defaultName)])
    }
}

private enum PluginType {
    static let added: String = "Runtime"
    static let allowed: String = "AllowedRuntime"
    static let standard: String = "DefaultRuntime"
}

extension NodeDescription {
    package func hasRuntime(_ name: String) -> Bool {
        name == NodeRuntimes.runc || engine.plugins?.contains(EnginePlugin(type: PluginType.added, name: name)) == true
    }

    /// As ``NodeRuntimes/isAllowed(_:)``.
    package func allowsRuntime(_ name: String) -> Bool {
        let plugins: [EnginePlugin] = engine.plugins ?? []
        return name == plugins.first { $0.type == PluginType.standard }?.name ?? NodeRuntimes.runc
            || plugins.contains(EnginePlugin(type: PluginType.allowed, name: name))
    }
}

extension OptionType where Value == String {
    static var runtimeName: Self {
        OptionType(
            syntax: OptionSyntax(name: "name", expectation: "the name of a runtime, such as runsc"), format: { $0 },
            convert: { NodeRuntimes.isValid(name: $0) ? NodeRuntimes.canonical($0) : nil })
    }
}
