import SwarmCore

/// A value as JSON on one line, keys sorted, `<`, `>` and `&` as they are.
enum JSON {
    private static let style = JSONString.Style(lettered: "\n\r\t\u{8}\u{c}", escapesSeparators: true)

    static func encode(_ value: TemplateValue) throws(TemplateError) -> String {
        try convert(value, depth: 0).written(style: style)
    }

    private static func convert(_ value: TemplateValue, depth: Int) throws(TemplateError) -> JSONValue {
        guard depth < TemplateLimits.valueDepthMax else {
            throw TemplateError("json: nested deeper than \(TemplateLimits.valueDepthMax) levels")
        }
        switch value {
        case .string(let text): return .string(text)
        case .int(let number): return .integer(number)
        case .double(let number):
            guard number.isFinite else {
                throw TemplateError("json: unsupported value: \(value.nested(depth: 0))")
            }
            return .number(Self.number(number))
        case .bool(let flag): return .bool(flag)
        case .null: return .null
        case .list(let items):
            return .array(try items.map { item throws(TemplateError) in try convert(item, depth: depth + 1) })
        case .map(let entries):
            let sorted = entries.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
            return .object(
                try sorted.map { entry throws(TemplateError) in
                    JSONMember(entry.key, try convert(entry.value, depth: depth + 1))
                })
        }
    }

    private static func number(_ number: Double) -> String {
        let decimal = Decimal(shortest: number)
        let sign = number.sign == .minus ? "-" : ""
        let exponent = decimal.digits.isEmpty ? 0 : decimal.point - 1
        guard exponent >= -6, exponent < 21 else {
            // JSON's exponents have no leading zero.
            let text = decimal.scientific(precision: nil)
            return sign
                + (text.hasSuffix("e-0\(abs(exponent))") ? text.dropLast(2) + "\(abs(exponent))" : text)
        }
        return sign + decimal.fixed(precision: max(0, decimal.digits.count - decimal.point))
    }
}
