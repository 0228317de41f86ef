/// Counts all that a stack's files expand to. Each step pays before it copies, and all work ends at the first limit.
final class StackBudget {
    enum Account {
        case files, includes, fileBytes, values, text, ports, fileVariables, fileVariableBytes, content

        var maximum: Int {
            switch self {
            case .files: StackLimits.filesMax
            case .includes: StackLimits.includesMax
            case .fileBytes: StackLimits.totalBytesMax
            case .values: StackLimits.valuesMax
            case .text: StackLimits.textBytesMax
            case .ports: StackLimits.totalPortsMax
            case .fileVariables: StackLimits.fileVariablesMax
            case .fileVariableBytes: StackLimits.fileVariableBytesMax
            case .content: StackLimits.contentBytesMax
            }
        }

        fileprivate var message: String {
            let size = "\(maximum >> 20) MiB"
            return switch self {
            case .files: "more than \(maximum) files are named; combine some, or split the stack"
            case .includes: "files are included more than \(maximum) times; include each once, or split the stack"
            case .fileBytes: "the files have more than \(size) together; include each once, or split the stack"
            case .values:
                "the stack has more than \(maximum) values, counting each copy that aliases, include, extends and "
                    + "mounts make; share less between services, or split the stack"
            case .text:
                "the stack has more than \(size) of text, counting each copy that variables, aliases, include, "
                    + "extends and mounts make; move long texts to a config, or split the stack"
            case .ports: "the stack has more than \(maximum) ports; use smaller ranges, or the host network"
            case .fileVariables, .fileVariableBytes:
                "the services together get more than \(maximum) \(self == .fileVariables ? "variables" : "bytes") from "
                    + "files; give each service only the files that it needs"
            case .content: "the secrets and configs have more than \(size) together; move large files to a volume"
            }
        }
    }

    private var spent: [Account: Int] = [:]
    /// The error for the first limit that was passed.
    private(set) var refusal: Diagnostic?
    /// For interpolating a second time by Docker's rules, whose result is only compared.
    private(set) lazy var comparison = StackBudget()

    init() {}

    var isExhausted: Bool { refusal != nil }

    /// - Returns: whether the work may go on.
    @discardableResult
    func spend(_ amount: Int, on account: Account, at position: Position?) -> Bool {
        guard !isExhausted else { return false }
        let total = spent[account, default: 0] + amount
        spent[account] = total
        if total > account.maximum { refusal = Diagnostic(.error, at: position, account.message) }
        return !isExhausted
    }

    @discardableResult
    func spend(_ extent: Extent, at position: Position?) -> Bool {
        spend(extent.values, on: .values, at: position) && spend(extent.bytes, on: .text, at: position)
    }

    /// Gives the refusal a place, if its source knew none.
    func locate(at position: Position) {
        if refusal?.position == nil { refusal?.position = position }
    }

    /// Throws the refusal alone, because other errors may only follow from the work that was left out.
    func check() throws(StackFileErrors) {
        if let refusal { throw StackFileErrors([refusal]) }
    }
}
