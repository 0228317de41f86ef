/// The values of one feature's settings. `init()` gives the defaults.
protocol FeatureSettings: Sendable, Equatable {
    init()
}

/// Holds one value of each type of ``FeatureSettings``, so that the configuration need not name them.
struct FeatureSettingsTable: Sendable, Equatable {
    /// Without those that equal their defaults.
    private var values: [ObjectIdentifier: any FeatureSettings] = [:]

    subscript<Settings: FeatureSettings>() -> Settings {
        get { values[ObjectIdentifier(Settings.self)] as? Settings ?? Settings() }
        set { values[ObjectIdentifier(Settings.self)] = newValue == Settings() ? nil : newValue }
    }

    static func == (left: Self, right: Self) -> Bool {
        func isInRight(_ value: some FeatureSettings) -> Bool { value == right[] }
        return left.values.count == right.values.count && left.values.values.allSatisfy { isInRight($0) }
    }
}
