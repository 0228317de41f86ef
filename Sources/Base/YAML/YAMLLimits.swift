/// Bounds on one YAML file; each refusal names the bound.
package enum YAMLLimits {
    package static let fileBytesMax = 4 << 20
    /// Not counting keys, after its aliases are put in; a "billion laughs" file ends here.
    package static let valuesMax = 200_000
    /// Of the keys and texts that aliases repeat.
    package static let aliasedBytesMax = 16 << 20
    /// Of the keys that lead to one value.
    package static let pathBytesMax = 2048
    /// Of collections within collections.
    package static let depthMax = 100
}
