/// What templates may still cost. Several templates can share one budget.
package struct TemplateBudget: Sendable {
    /// For the fields of one specification, which the leader expands for any caller.
    package static let fields = TemplateBudget(bytes: 2 << 20, steps: 100_000, tokens: 50_000)
    /// For a templated file, and for the command line.
    package static let document = TemplateBudget(
        bytes: TemplateLimits.outputBytesMax, steps: TemplateLimits.stepsMax, tokens: 400_000)

    /// Of one element of a list or a map.
    private static let elementBytes: Int = 32

    let maximumBytes: Int
    let maximumSteps: Int
    /// Of each template.
    let maximumTokens: Int
    var outputBytes: Int
    /// For the results of functions, which variables can keep alive.
    var resultBytes: Int
    var steps: Int

    private init(bytes: Int, steps: Int, tokens: Int) {
        (maximumBytes, maximumSteps, maximumTokens) = (bytes, steps, tokens)
        (outputBytes, resultBytes, self.steps) = (bytes, bytes, steps)
    }

    /// Keeps any number of ordinary templates within the budget.
    mutating func allow(sourceBytes: Int) {
        outputBytes += 2 * sourceBytes
        steps += sourceBytes
    }

    /// Whether a built-in function makes a new value, instead of choosing or comparing its arguments.
    static func allocates(_ function: String) -> Bool {
        !["not", "eq", "ne", "lt", "le", "gt", "ge", "len", "index"].contains(function)
    }

    /// Whether there is room for the result, judged before it is made.
    func hasRoom(for function: String, _ arguments: [TemplateValue]) -> Bool {
        var room: Int = resultBytes
        for argument in arguments where room >= 0 { room -= Self.size(of: argument) }
        switch (function, arguments.first, arguments.last) {
        case ("printf", _, _): room -= arguments.count * TemplateLimits.columnsMax
        case ("join", .list(let items)?, .string(let separator)?): room -= items.count * separator.utf8.count
        case ("split", .string(let text)?, .string(let separator)?):
            let first: UInt8? = separator.utf8.first
            room -= Self.elementBytes * text.utf8.count { first == nil || $0 == first }
        default: break
        }
        return room >= 0
    }

    static func size(of value: TemplateValue, depth: Int = 0) -> Int {
        guard depth < TemplateLimits.valueDepthMax else { return 0 }
        switch value {
        case .string(let text): return text.utf8.count
        case .list(let items): return items.reduce(0) { $0 + elementBytes + size(of: $1, depth: depth + 1) }
        case .map(let entries):
            return entries.reduce(0) { $0 + elementBytes + $1.key.utf8.count + size(of: $1.value, depth: depth + 1) }
        case .int, .double, .bool, .null: return 0
        }
    }
}
