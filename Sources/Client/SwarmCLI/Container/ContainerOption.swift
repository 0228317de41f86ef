import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// What single flags of `run` and `create` say.
enum ContainerOption {
    private static func refusal(_ words: String) -> SwarmError { SwarmError(.invalidArgument, words) }

    static func stream(_ text: String) throws(SwarmError) {
        guard ["stdin", "stdout", "stderr"].contains(text.lowercased()) else {
            throw refusal("valid streams are STDIN, STDOUT and STDERR")
        }
    }

    /// `NAME[:ALIAS]`.
    static func link(_ text: String) throws(SwarmError) {
        guard !text.isEmpty else { throw refusal("empty string specified for links") }
        guard text.filter({ $0 == ":" }).count < 2 else { throw refusal("bad format for links: \(text)") }
    }

    /// `TYPE MAJOR:MINOR ACCESS`, where a star is any number: `c 1:* rmw`.
    static func deviceRule(_ text: String) throws(SwarmError) {
        let words = text.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        let numbers = words.count == 3 ? words[1].split(separator: ":", omittingEmptySubsequences: false) : []
        let areNumbers = numbers.allSatisfy { number in
            number == "*" || (!number.isEmpty && number.utf8.allSatisfy { (0x30...0x39).contains($0) })
        }
        guard numbers.count == 2, areNumbers, ["a", "b", "c"].contains(words[0]), (1...3).contains(words[2].count),
            words[2].allSatisfy({ "rwm".contains($0) })
        else { throw refusal("invalid device cgroup format '\(text)'") }
    }

    /// `HOST-PATH[:CONTAINER-PATH][:ACCESS]`.
    static func device(_ text: String) throws(SwarmError) -> ContainerBody.Device {
        let device = try DeviceOption(text)
        return .init(hostPath: device.hostPath, containerPath: device.containerPath, access: device.access)
    }

    /// A system-call filter is a file here, which the engine may not have.
    static func security(_ text: String) throws(SwarmError) -> String {
        guard text != "no-new-privileges" else { return text }
        guard let sign = text.firstIndex(of: "=") ?? text.firstIndex(of: ":"), text.index(after: sign) != text.endIndex
        else { throw refusal("invalid --security-opt: \"\(text)\"") }
        let value = String(text[text.index(after: sign)...])
        guard text[..<sign] == "seccomp", !["unconfined", "builtin"].contains(value) else { return text }
        let file: UserText
        do throws(SwarmError) { file = try TextFile.text(value) } catch {
            throw refusal("opening seccomp profile (\(value)) failed: \(error.message)")
        }
        do throws(SwarmError) { return "seccomp=" + (try JSONValue(parsing: file).compact) } catch {
            throw refusal("compacting json for seccomp profile (\(value)) failed: \(error.message)")
        }
    }

    // MARK: Ports

    /// `[ADDRESS:][PORT:]PORT[/PROTOCOL]`, by the port's name: `80/tcp`.
    static func published(_ text: String) throws(SwarmError) -> [(port: String, binding: ContainerBody.Binding)] {
        var fields = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        var address = ""
        if fields.count == 3 { address = fields.removeFirst() }
        // An IPv6 address has colons of its own, and usually brackets.
        if fields.count > 3 {
            address = fields.dropLast(2).joined(separator: ":")
            if address.hasPrefix("["), address.hasSuffix("]") { address = String(address.dropFirst().dropLast()) }
            if IPv6Address(address) != nil { fields.removeFirst(fields.count - 2) }
        }
        guard fields.count <= 2 else { throw refusal("invalid port specification: \"\(text)\"") }
        let plain = fields.count == 2 && fields[0].isEmpty ? fields[1] : fields.joined(separator: ":")
        return try PublishOption.parse(plain).map { port in
            let chosen = port.publishedPort.map { $0 == 0 ? "" : String($0) } ?? ""
            return (
                port: "\(port.targetPort ?? 0)/\(port.proto ?? "tcp")",
                binding: ContainerBody.Binding(address: address, port: chosen)
            )
        }
    }

    /// `PORT[-PORT][/PROTOCOL]`, by their names: `80/tcp`.
    static func exposed(_ text: String) throws(SwarmError) -> [String] {
        guard !text.contains(":") else { throw refusal("invalid port format for --expose: \(text)") }
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let transport = parts.count == 2 && !parts[1].isEmpty ? parts[1].lowercased() : "tcp"
        let ends = parts[0].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        do throws(SwarmError) {
            let (first, last) = (try number(ends[0]), try number(ends[ends.count - 1]))
            guard first <= last else { throw refusal("invalid range specified for port: \(parts[0])") }
            return (first...last).map { "\($0)/\(transport)" }
        } catch {
            throw refusal("invalid range format for --expose: \(text), error: \(error.message)")
        }
    }

    private static func number(_ text: String) throws(SwarmError) -> UInt16 {
        guard let port = UInt16(exactly: try GoNumber.uint(text)) else {
            throw GoNumber.outOfRange("ParseUint", text)
        }
        return port
    }
}
