package import SwarmCore

/// A Dockerfile or an ignore file. A build reads these whole, so their size is checked before their content.
package enum ControlFile {
    /// The names in a context that may be one.
    package static func names(for options: BuildOptions) -> Set<String> {
        let usesBuilderImage = options.builderImage != nil
        let names =
            IgnoreRules.fileNames(dockerfile: options.dockerfile, usesBuilderImage: usesBuilderImage)
            + (usesBuilderImage ? [] : BuildOptions.dockerfileNames(options.dockerfile))
        return Set(names.compactMap { try? TarEntry.confined($0) })
    }

    package static func checkSize(_ bytes: some BinaryInteger, of name: String, maximum: Int = Dockerfile.maximumBytes)
        throws(SwarmError)
    {
        guard bytes > maximum else { return }
        let remedy =
            name.hasSuffix("ignore") ? "use fewer and wider patterns" : "move long texts into files that it copies"
        throw .invalid("\(name) is larger than \(maximum >> 10) KiB, which is the most that a build reads: \(remedy)")
    }
}
