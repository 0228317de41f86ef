import SwarmCore

/// A port inside a task: `80` or `53/udp`.
package struct TaskPort: Sendable, Hashable, Comparable, CodableAsText {
    /// The most ports of one task that are checked.
    package static let maximumChecked: Int = 32
    /// A longer run of ports is a range from which a server opens some on demand, as for FTP or RTP.
    package static let maximumRun: Int = 8

    package let number: UInt16
    package let isUDP: Bool

    package init(_ number: UInt16, isUDP: Bool = false) { (self.number, self.isUDP) = (number, isUDP) }

    package init?(_ text: String) {
        let digits: Substring = text.prefix { $0 != "/" }
        let rest: Substring = text[digits.endIndex...]
        guard let number = UInt16(digits), number > 0, ["", "/tcp", "/udp"].contains(rest) else { return nil }
        self.init(number, isUDP: rest == "/udp")
    }

    /// Nil for SCTP, whose sockets are not read.
    package init?(targetOf port: PortConfig) {
        guard let number = port.targetPort.flatMap(UInt16.init(exactly:)), number > 0, port.effectiveProtocol != "sctp"
        else { return nil }
        self.init(number, isUDP: port.effectiveProtocol == "udp")
    }

    /// Whether it is that of JMX, Delve, JDWP, pprof or Node.js. They come and go with a flag, and serve no clients.
    package var isDebuggers: Bool { [1099, 2345, 5005, 6060, 9229].contains(number) }
    /// The kernel chooses such ports, also for clients, whose UDP sockets look like those of servers.
    package var isEphemeral: Bool { number >= 32_768 }

    package var description: String { "\(number)" + (isUDP ? "/udp" : "") }

    package static func < (left: TaskPort, right: TaskPort) -> Bool {
        left.isUDP == right.isUDP ? left.number < right.number : right.isUDP
    }

    /// The result is sorted.
    package static func withoutRanges(_ ports: Set<TaskPort>) -> [TaskPort] {
        var runs: [[TaskPort]] = []
        for port in ports.sorted() {
            if let last = runs.last?.last, last.isUDP == port.isUDP, last.number == port.number - 1 {
                runs[runs.count - 1].append(port)
            } else {
                runs.append([port])
            }
        }
        return runs.filter { $0.count <= maximumRun }.flatMap(\.self)
    }
}

extension SwarmTask {
    /// The ports that clients are sent to, on which the task's node looks for a listener.
    package var checkedPorts: [TaskPort] {
        guard endpoint?.spec.ports != nil || edgePorts != nil, jobIteration == nil else { return [] }
        let published: Set<TaskPort> = Set((endpoint?.spec.ports ?? []).compactMap(TaskPort.init(targetOf:)))
        let all: Set<TaskPort> = Set(TaskPort.withoutRanges(published) + (edgePorts ?? []))
        return Array(all.subtracting(options.readyIgnorePorts).sorted().prefix(TaskPort.maximumChecked))
    }

    /// Those of ``requiredPorts`` that the service's options leave in force.
    private var enforcedPorts: [TaskPort] {
        guard let requiredPorts, options.updateRequireListening else { return [] }
        return checkedPorts.filter(requiredPorts.contains)
    }

    /// The ports on which the task must listen before it gets traffic. Empty once no older task serves in its place.
    package var awaitedPorts: [TaskPort] {
        isCanary == true || isReplacing && replacement?.order == .startFirst ? enforcedPorts : []
    }

    /// Whether the task does not listen on one of the ports that its update requires.
    package var lacksRequiredPorts: Bool {
        guard requiredPorts != nil, let listeners = status.listeners else { return lackedListener != nil }
        return !enforcedPorts.allSatisfy(listeners.isOpen)
    }

    /// A port of its predecessor, if the task has ``OwnPorts`` and listens nowhere although its update requires that.
    package var lackedListener: TaskPort? {
        guard let requiredPorts, status.ownPorts?.open.isEmpty == true, options.updateRequireListening else {
            return nil
        }
        return requiredPorts.first { !options.readyIgnorePorts.contains($0) }
    }

    /// Whether its image declares the port, and the task runs the image's own command or one that names the port.
    /// A worker that shares a server's image has another command.
    package func isMeantToListen(on port: TaskPort) -> Bool {
        guard status.imagePorts?.contains(port) == true, !port.isDebuggers else { return false }
        let words: [String] = spec.containerSpec?.commandLine ?? []
        return words.isEmpty || words.contains { $0.split { !$0.isNumber }.contains { UInt16($0) == port.number } }
    }
}
