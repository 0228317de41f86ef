import Execution
import SwarmModel
import Testing

struct StartGateTests {
    private let resolver = BoundSocket("127.0.0.11", TaskPort(40_000))

    private func signs(_ address: String? = nil, _ port: UInt16 = 0, unix: Bool = false, _ programs: [String] = ["app"])
        -> StartGate.Signs
    {
        let own: [BoundSocket] = address.map { [BoundSocket($0, TaskPort(port))] } ?? []
        return StartGate.Signs(sockets: [resolver] + own, hasUnixListener: unix, programs: programs)
    }

    @Test func `early checks wait for a port that the swarm or the image names`() {
        let published = StartGate(expected: [TaskPort(80)], exposed: [TaskPort(9000)])
        for gate in [published, StartGate(expected: nil, exposed: [TaskPort(80)])] {
            #expect(gate.allowsCheck(isEarly: true, signs("0.0.0.0", 80), age: .zero))
            for other in [signs(), signs("127.0.0.1", 80), signs("0.0.0.0", 9000), nil] {
                #expect(!gate.allowsCheck(isEarly: true, other, age: .zero))
                #expect(gate.allowsCheck(isEarly: false, other, age: .zero))
            }
        }
    }

    @Test func `without known ports, only a private server keeps early checks back`() {
        for gate in [StartGate(expected: nil, exposed: []), StartGate(expected: [], exposed: [TaskPort(80)])] {
            #expect(gate.allowsCheck(isEarly: true, signs(), age: .zero))
            #expect(gate.allowsCheck(isEarly: true, signs("0.0.0.0", 8000, unix: true), age: .zero))
            #expect(!gate.allowsCheck(isEarly: true, signs(unix: true), age: .zero))
            #expect(!gate.allowsCheck(isEarly: true, signs("127.0.0.1", 8000), age: .zero))
        }
    }

    @Test(arguments: [("/usr/lib/postgresql/17/bin/postgres", 5432), ("mysqld", 3306), ("mongod", 27017)])
    func `no check passes on a database's temporary server`(server: String, number: Int) {
        let port = UInt16(number)
        for gate in [StartGate(expected: nil, exposed: [TaskPort(port)]), StartGate(expected: nil, exposed: [])] {
            for temporary in [signs(unix: true, ["bash", server]), signs("127.0.0.1", port, ["bash", server])] {
                #expect(!gate.allowsCheck(isEarly: true, temporary, age: .seconds(60)))
                #expect(!gate.allowsCheck(isEarly: false, temporary, age: .seconds(60)))
                #expect(gate.allowsCheck(isEarly: false, temporary, age: StartGate.longestSetUp))
            }
            #expect(gate.allowsCheck(isEarly: true, signs("0.0.0.0", port, unix: true, [server]), age: .zero))
            // The lasting server may have only a Unix socket, or run under a supervisor.
            #expect(gate.allowsCheck(isEarly: false, signs(unix: true, [server]), age: .zero))
            #expect(gate.allowsCheck(isEarly: false, signs("0.0.0.0", port, unix: true, ["tini", server]), age: .zero))
        }
    }
}
