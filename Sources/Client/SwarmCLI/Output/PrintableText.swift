import SwarmClient
import SwarmCore

extension String {
    /// Spells out, as JSON does, the characters that would end a line, move the cursor or reverse the text.
    var printable: String {
        guard utf8.contains(where: { $0 < 0x20 || $0 >= 0x7F }) else { return self }
        var result = ""
        for scalar in unicodeScalars {
            switch scalar.value {
            case 0x0A: result += "\\n"
            case 0x09: result += "\\t"
            case ..<0x20, 0x7F...0x9F, 0x2028...0x202E, 0x2066...0x2069:
                result += "\\u" + ("000" + String(scalar.value, radix: 16)).suffix(4)
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }
}

extension JSONValue {
    /// The value with every string in it made printable.
    var printable: JSONValue {
        switch self {
        case .string(let text): .string(text.printable)
        case .array(let elements): .array(elements.map(\.printable))
        case .object(let members): .object(members.map { JSONMember($0.key, $0.value.printable) })
        default: self
        }
    }
}
