/// The rules of the option `persist.file`.
package enum PersistOption {
    /// The kind of resource that holds a saved file.
    package static let kind: String = "persisted-file"
    /// On a saved file, and on the secret that keeps it after the service's removal: the name of the service.
    package static let serviceLabel = "com.swarmd.persisted.service"

    static func problems(of spec: ServiceSpec) -> [String] {
        guard spec.options.persistFile != nil, let setting = spec.isJob ? "a job" : spec.settingForSeveralTasks else {
            return []
        }
        return [
            "\(ServiceOptionTable.prefix)persist.file cannot be used with \(setting): the file can have only one "
                + "writer. Make this a replicated service with one replica, or remove the label"
        ]
    }
}

extension OptionType where Value == String {
    static var filePath: Self {
        OptionType(
            syntax: OptionSyntax(name: "path", expectation: "the absolute path of a file, without . or .. parts"),
            format: { $0 },
            convert: { text in
                let parts: [Substring] = text.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
                let isPlain: Bool = parts.allSatisfy { !["", ".", ".."].contains($0) && $0.utf8.count <= 255 }
                return text.hasPrefix("/") && isPlain && text.utf8.count < 4096 && !text.utf8.contains(0) ? text : nil
            })
    }
}
