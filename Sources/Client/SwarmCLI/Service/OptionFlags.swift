import SwarmCore
import SwarmModel

/// The flags of `service create` and `service update` that are other spellings of `com.swarmd.*` labels.
enum OptionFlags {
    static func flags(showsDefaults: Bool) -> [Flag] {
        ServiceOptionTable.rows.map { row in
            let kind = FlagKind(
                row.syntax.name, isSwitch: row.syntax.form == .toggle, isRepeatable: row.syntax.form == .list
            ) { text throws(SwarmError) in
                if !text.isEmpty, !row.isSwitchedOff(by: text) { try row.check(text) }
            }
            let showsDefault = showsDefaults && !kind.isSwitch && !row.defaultText.isEmpty
            return Flag(row.flag, kind, row.help, default: showsDefault ? row.defaultText : nil)
                .offering(.words(row.syntax.suggestions))
        }
    }

    /// What completion offers for a label: each option's key, followed by `suffix`.
    static func labelKeys(suffix: String) -> FlagValues { .words(ServiceOptionTable.rows.map { $0.label + suffix }) }

    /// The labels with the flags applied. An empty value removes its label, as `off` does for a protection.
    ///
    /// `labelFlag` names the flag that sets labels directly, which must not contradict an option's flag.
    static func apply(
        _ flags: ParsedFlags, to labels: [String: String]?, labelFlag: String
    ) throws(SwarmError) -> [String: String]? {
        let given = ServiceOptionTable.rows.filter { flags.isSet($0.flag) }
        guard !given.isEmpty else { return try GPUOption.apply(flags, to: labels) }
        let direct = ServiceCreation.pairs(flags.list(labelFlag))
        var labels = labels ?? [:]
        for row in given {
            let items = row.syntax.form == .list ? flags.list(row.flag) : [flags.text(row.flag) ?? ""]
            let value = items.filter { !$0.isEmpty }.joined(separator: ",")
            if let other = direct[row.label], !row.agree(value, other) {
                throw conflict(row, value, "--\(labelFlag) \(row.label)=\(other)")
            }
            if !value.isEmpty, flags.list("label-rm").contains(row.label) {
                throw conflict(row, value, "--label-rm \(row.label)")
            }
            labels[row.label] = value.isEmpty || row.isSwitchedOff(by: value) ? nil : value
        }
        for row in given { try ServiceOptions(labels: labels).requirePartner(of: row) }
        return try GPUOption.apply(flags, to: labels)
    }

    private static func conflict(_ row: OptionRow, _ value: String, _ other: String) -> SwarmError {
        SwarmError(.invalidArgument, "--\(row.flag)=\(value) conflicts with \(other): give only one of them")
    }
}
