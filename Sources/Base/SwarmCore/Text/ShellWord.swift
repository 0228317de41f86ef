extension String {
    /// One shell word, so that a command can be pasted whatever a name holds.
    package var shellWord: String {
        let isPlain = unicodeScalars.allSatisfy { scalar in
            scalar.isASCII && (scalar.properties.isAlphabetic || "0123456789-_.=:/,@+".unicodeScalars.contains(scalar))
        }
        guard !isPlain || isEmpty else { return self }
        return "'" + unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
    }
}
