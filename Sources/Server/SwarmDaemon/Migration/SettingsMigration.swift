import SwarmCore

/// Keeps a node with the data at a path that an earlier release read from the settings file.
///
/// Those releases took quotes, spaces and comments as part of a value, and ignored a file that is not UTF-8. Nothing is
/// rewritten: the file is the administrator's, and running containers have mounts in the directories.
enum SettingsMigration {
    /// Returns the paths that stay in use, by their lines.
    ///
    /// `isInUse` tells whether a path is a file, or a directory with content.
    static func keptPaths(in file: SettingsFile, isInUse: (String) -> Bool) -> [Int: SettingsParser.Override] {
        var kept: [Int: SettingsParser.Override] = [:]
        for entry in file.entries {
            guard let setting = DaemonSettings.all.first(where: { $0.variable == entry.name }),
                [.value("DIR"), .value("FILE")].contains(setting.form)
            else { continue }
            let standard = setting.form == .value("DIR") && !isInUse(entry.value) ? setting.defaultText : nil
            guard let earlier = file.wasIgnored ? standard : entry.written, earlier != entry.value, isInUse(earlier)
            else { continue }
            let remedy = file.wasIgnored ? "save the file as UTF-8" : "move it there"
            kept[entry.line] = SettingsParser.Override(
                value: earlier,
                warning: "\(earlier.debugDescription) stays in use, because older releases read the line so and it has "
                    + "content; to use \(entry.value.debugDescription), \(remedy)")
        }
        return kept
    }
}
