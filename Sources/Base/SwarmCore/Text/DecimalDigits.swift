/// Logs and lists of tasks hold so many numbers that their digits go straight into bytes.
extension [UInt8] {
    /// Appends a number that is not negative, padded with zeros to `width` digits.
    package mutating func appendDecimal(_ number: Int64, width: Int = 1) {
        var (rest, digits) = (number, 0)
        while rest > 0 { (rest, digits) = (rest / 10, digits + 1) }
        append(contentsOf: repeatElement(UInt8(ascii: "0"), count: Swift.max(digits, width)))
        rest = number
        for index in (count - digits..<count).reversed() {
            self[index] += UInt8(rest % 10)
            rest /= 10
        }
    }

    /// Appends a point and a fraction without its trailing zeros, or nothing if the fraction is zero.
    package mutating func appendFraction(_ fraction: Int64, digits: Int) {
        guard fraction > 0 else { return }
        var (rest, digits) = (fraction, digits)
        while rest % 10 == 0 { (rest, digits) = (rest / 10, digits - 1) }
        append(UInt8(ascii: "."))
        appendDecimal(rest, width: digits)
    }
}
