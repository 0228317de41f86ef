/// Hides only the credentials among options whose other values the reader needs.
extension Redaction {
    /// As in Docker's errors about mounts.
    private static let mask = "********"

    package static func namesCredential(_ option: String) -> Bool {
        ["pass", "secret", "token", "key"].contains { option.lowercased().contains($0) }
    }

    package static func credentials(in options: [String: String]) -> [String: String] {
        options.reduce(into: [:]) { shown, option in
            shown[option.key] = namesCredential(option.key) ? mask : device(mountOptions(option.value))
        }
    }

    /// Replaces every password in a list of options, or in a message that quotes one, with asterisks.
    package static func mountOptions(_ text: String) -> String {
        MountOptionList.split(text).map { option in
            MountOptionList.passwordStart(in: option).map { option[..<$0] + mask } ?? option
        }.joined(separator: ",")
    }

    /// Replaces the password in a device of the form `//USER:PASSWORD@HOST/SHARE` with asterisks.
    package static func device(_ device: String) -> String {
        guard let start = device.firstRange(of: "//")?.upperBound, let end = device[start...].lastIndex(of: "@"),
            let colon = device[start..<end].firstIndex(of: ":")
        else { return device }
        return String(device[...colon]) + mask + device[end...]
    }
}
