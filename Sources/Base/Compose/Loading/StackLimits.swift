// A stack file is a tree of `Value`s, so whoever uses this module needs that one too.
@_exported public import YAML

/// Bounds on what a stack file may ask of the loader; each refusal names the bound.
package enum StackLimits {
    /// Of one file.
    package static let fileBytesMax = YAMLLimits.fileBytesMax
    /// Of all files together. A YAML file counts each time that it is included, a file of variables once.
    package static let totalBytesMax = 16 << 20
    /// Of collections within collections.
    package static let depthMax = YAMLLimits.depthMax
    /// Of the values of all files, with each copy that an alias, `include` or `extends` makes.
    package static let valuesMax = 500_000
    /// Of the keys and texts of those values, and of what variables put in.
    package static let textBytesMax = 32 << 20
    /// Of the ports of all files: twice what a swarm publishes, for overrides and profiles.
    package static let totalPortsMax = 40_000
    /// Of the content of all secrets and configs.
    package static let contentBytesMax = 64 << 20
    /// Of different files that `-c`, `include`, `extends`, `env_file` and `label_file` name.
    package static let filesMax = 10_000
    /// Of the times that a file is included.
    package static let includesMax = 1000
    /// Of the variables and labels that all services together get from files.
    package static let fileVariablesMax = 1_000_000
    /// Of the size of those variables and labels.
    package static let fileVariableBytesMax = 64 << 20
    /// Of `include` and `extends` chains.
    package static let chainMax = 32
    /// Of `${A:-${B:-…}}`.
    package static let interpolationDepthMax = 20
    /// Of the text that one interpolation yields.
    package static let interpolatedBytesMax = 1 << 20
    /// Of the problems that are told at once; what is beyond is counted.
    package static let diagnosticsMax = 100
    /// Of the further places, variables or images that one warning lists; what is beyond is counted.
    package static let listedMax = 12
    /// Of ports that one service may publish: what is loaded, printed and planned within a second.
    package static let portsMax = 16_384
    /// Of the entries of one mounted folder that are looked at. An archive holds far fewer.
    package static let projectFilesMax: Int = 10_000
    /// Of one config's data, in bytes, as the engine has it.
    package static let configBytesMax = (1000 << 10) - 1
    /// Of one secret's data, in bytes, as the engine has it.
    package static let secretBytesMax = (500 << 10) - 1
}
