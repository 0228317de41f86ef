import SwarmCore

/// The value of `autoscale.cpu` or `autoscale.memory`: what a task should use on average.
package enum ResourceTarget: Sendable, Equatable {
    /// Of the task's reservation.
    case percent(Int)
    /// CPUs or bytes.
    case amount(Double)

    fileprivate init?(percent text: String) {
        guard text.hasSuffix("%"), let number = Int(text.dropLast()), (1...1000).contains(number) else { return nil }
        self = .percent(number)
    }

    fileprivate var text: String {
        switch self {
        case .percent(let number): "\(number)%"
        case .amount(let amount): "\(amount)"
        }
    }
}

// A bare whole number is refused for both resources: `70` nearly always lacks its percent sign.
extension OptionType where Value == ResourceTarget {
    static var cpuTarget: Self {
        OptionType(
            syntax: OptionSyntax(
                name: "target",
                expectation: "1% to 1000% of the reservation, or CPUs with a decimal point, such as 70% or 0.5"),
            format: { $0.text },
            convert: { text in
                guard text.contains(".") else { return ResourceTarget(percent: text) }
                return positiveDecimal(text).flatMap { (0.001...4096).contains($0) ? .amount($0) : nil }
            })
    }

    static var memoryTarget: Self {
        OptionType(
            syntax: OptionSyntax(
                name: "target",
                expectation: "1% to 1000% of the reservation, or a size with a unit, such as 80% or 256m"),
            format: { $0.text },
            convert: { text in
                guard text.last?.isLetter == true else { return ResourceTarget(percent: text) }
                return (try? ByteCount.flag.parse(text)).flatMap { $0 > 0 ? .amount(Double($0)) : nil }
            })
    }
}

extension OptionType where Value == Double {
    static var positiveNumber: Self {
        OptionType(
            syntax: OptionSyntax(name: "number", expectation: "a number above zero, such as 100 or 0.5"),
            format: { "\($0)" }, convert: { positiveDecimal($0) })
    }
}

extension OptionType where Value == String {
    static var prometheusQuery: Self {
        OptionType(
            syntax: OptionSyntax(name: "query", expectation: "a PromQL expression of 1 to 4096 bytes"), format: { $0 },
            convert: { (1...4096).contains($0.utf8.count) && !$0.utf8.contains(0) ? $0 : nil })
    }
}

/// Only digits and a point: `Double` also reads `inf`, `nan` and hexadecimal numbers.
private func positiveDecimal(_ text: String) -> Double? {
    guard text.utf8.count <= 24, text.allSatisfy({ $0 == "." || $0.isASCII && $0.isNumber }) else { return nil }
    return Double(text).flatMap { $0 > 0 ? $0 : nil }
}
