import ClusterSecurity
import FoundationEssentials
import SwarmCore
import Testing

@testable import SwarmDaemon

private func machine(_ interfaces: KeyValuePairs<String, String>, preferred: String = "") -> MachineAddresses {
    MachineAddresses(
        interfaces.map { (name: $0.key, address: IPv4Address($0.value) ?? IPv4Address(0)) }, ownPrefix: "swm-",
        preferred: preferred)
}

/// What a node makes of the addresses that it was told to use when its machine has others.
@Suite struct NodeAddressesTests {
    private let office = machine(["eth0": "192.0.2.5", "eth1": "10.0.0.5"], preferred: "192.0.2.5")

    /// A node that has just been told its addresses.
    private func node(
        listen: String = "0.0.0.0:2377", advertise: String, dataPath: String = "", on machine: MachineAddresses
    ) throws -> NodeRecord {
        var record = NodeRecord(nodeID: "n1", dataPathPort: 4789, isFounder: true)
        try record.take(listen: listen, advertise: advertise, dataPath: dataPath, on: machine)
        let told = record
        record.follow(machine)
        #expect(record == told, "nothing is to be followed yet")
        return record
    }

    /// Listen, advertise and data-path address.
    private func inUse(_ record: NodeRecord) -> [String] {
        [record.listenAddress, record.advertiseAddress, record.dataPathAddress]
    }

    @Test func `an address that a router translates is kept, also as the end of tunnels`() throws {
        var record = try node(advertise: "203.0.113.7", on: office)
        #expect(inUse(record) == ["0.0.0.0:2377", "203.0.113.7:2377", "203.0.113.7"])
        record.follow(machine(["eth0": "192.0.2.6"]))
        #expect(inUse(record) == ["0.0.0.0:2377", "203.0.113.7:2377", "203.0.113.7"])
    }

    @Test func `a machine that comes back with another address uses that, with the same ports`() throws {
        var record = try node(listen: "10.0.0.5:4000", advertise: "eth1:4001", on: office)
        #expect(inUse(record) == ["10.0.0.5:4000", "10.0.0.5:4001", "10.0.0.5"])
        record.follow(machine(["eth0": "192.0.2.5", "eth1": "10.0.0.6"], preferred: "192.0.2.5"))
        #expect(inUse(record) == ["10.0.0.6:4000", "10.0.0.6:4001", "10.0.0.6"])
    }

    @Test func `an interface without an address is waited for, whatever others have`() throws {
        let told = try node(listen: "10.0.0.5:2377", advertise: "10.0.0.5", on: office)
        var record = told
        // A lease that ends for a moment; WireGuard that is restarted.
        for others in [machine([:]), machine(["eth0": "192.0.2.5", "docker0": "172.17.0.1", "eth1": "169.254.7.7"])] {
            #expect(record.follow(others) == nil)
            #expect(record == told)
        }
    }

    @Test func `another address of the interface must stay for a while, the one that was asked for need not`() throws {
        let told = try node(advertise: "10.0.0.5", on: office)
        var record = told
        let other = machine(["eth0": "192.0.2.5", "eth1": "10.0.0.6"], preferred: "192.0.2.5")
        #expect(record.follow(other) == AskedAddress.patience)
        #expect(inUse(record) == ["0.0.0.0:2377", "10.0.0.6:2377", "10.0.0.6"])
        #expect(record.follow(office) == Duration.zero)
        #expect(record == told)
    }

    @Test func `an address on the loopback link is one as others are, but for 127.0.0.0/8`() throws {
        // Hosts that speak BGP have the address that they are known by there.
        #expect(HostAndPort.interfaces().contains { $0.name == "lo" })
        let routed = machine(["lo": "127.0.0.1", "lo": "10.1.1.1", "eth0": "192.0.2.5"], preferred: "192.0.2.5")
        for advertised in ["10.1.1.1", "lo"] {
            let record = try node(advertise: advertised, on: routed)
            #expect(inUse(record) == ["0.0.0.0:2377", "10.1.1.1:2377", "10.1.1.1"])
        }
    }

    @Test func `a floating address never replaces a lost address, but another labelled one does`() throws {
        let told = try node(listen: "10.0.0.5:2377", advertise: "10.0.0.5", on: office)
        var record = told
        #expect(record.follow(machine(["eth1:float": "10.0.0.100"], preferred: "10.0.0.100")) == nil)
        #expect(record == told)
        record.follow(machine(["eth1:float": "10.0.0.100", "eth1:1": "10.0.0.6"], preferred: "10.0.0.100"))
        #expect(inUse(record) == ["10.0.0.6:2377", "10.0.0.6:2377", "10.0.0.6"])
    }

    @Test func `init and join skip a floating address, and refuse it if it is named`() throws {
        let holder = machine(["eth0": "192.0.2.5", "eth1:float": "10.0.0.100", "eth1": "10.0.0.5"])
        #expect(inUse(try node(advertise: "eth1", on: holder)) == ["0.0.0.0:2377", "10.0.0.5:2377", "10.0.0.5"])
        #expect(holder.avoidingFloating("10.0.0.100") == "10.0.0.5")
        #expect(holder.avoidingFloating("203.0.113.7") == "203.0.113.7")
        #expect(throws: SwarmError.self) { try node(advertise: "10.0.0.100", on: holder) }
        #expect(throws: SwarmError.self) { try node(advertise: "eth0", dataPath: "10.0.0.100", on: holder) }
    }

    @Test(arguments: [("10.0.0.100", "10.0.0.5"), ("0.0.0.0", "192.0.2.5"), ("10.0.0.5", "10.0.0.5")])
    func `the default address is never floating`(source: String, expected: String) throws {
        let all = try [("eth1:float", "10.0.0.100"), ("eth0", "192.0.2.5"), ("eth1", "10.0.0.5")].map { name, text in
            (name: name, address: try #require(IPv4Address(text)))
        }
        let address = try #require(IPv4Address(source))
        #expect(MachineFacts.defaultAddress(source: address, among: all) == expected)
    }

    @Test func `the data path's address is followed alone`() throws {
        var record = try node(advertise: "192.0.2.5", dataPath: "eth1", on: office)
        record.follow(machine(["eth0": "192.0.2.5", "eth1": "10.0.0.6"], preferred: "192.0.2.5"))
        #expect(inUse(record) == ["0.0.0.0:2377", "192.0.2.5:2377", "10.0.0.6"])
    }

    @Test func `an address that took another's place is not given up for a third`() throws {
        var record = try node(advertise: "10.0.0.5", on: office)
        record.follow(machine(["eth1": "10.0.0.6"]))
        #expect(record.follow(machine(["eth1": "10.0.0.7", "eth1": "10.0.0.6"], preferred: "10.0.0.7")) == nil)
        #expect(inUse(record) == ["0.0.0.0:2377", "10.0.0.6:2377", "10.0.0.6"])
    }

    @Test func `loopback is never followed`() throws {
        var record = try node(listen: "127.0.0.1:2377", advertise: "127.0.0.1", on: office)
        record.follow(machine(["eth0": "192.0.2.6"]))
        #expect(inUse(record) == ["127.0.0.1:2377", "127.0.0.1:2377", "127.0.0.1"])
    }

    @Test func `a cluster made anew takes the addresses it is given and keeps the others`() throws {
        var record = try node(advertise: "192.0.2.5", on: office)
        try record.take(listen: "0.0.0.0:2377", advertise: "", dataPath: "10.0.0.5", on: office)
        #expect(inUse(record) == ["0.0.0.0:2377", "192.0.2.5:2377", "10.0.0.5"])
        try record.take(listen: "0.0.0.0:2378", advertise: "eth1", dataPath: "", on: office)
        #expect(inUse(record) == ["0.0.0.0:2378", "10.0.0.5:2378", "10.0.0.5"])
        record.follow(office)
        #expect(inUse(record) == ["0.0.0.0:2378", "10.0.0.5:2378", "10.0.0.5"])
    }

    @Test(arguments: [("", ""), ("0.0.0.0", ""), ("eth7", ""), ("eth0", "eth7"), ("eth0:x", "")])
    func `what is no address is refused`(advertise: String, dataPath: String) {
        #expect(throws: SwarmError.self) { try node(advertise: advertise, dataPath: dataPath, on: office) }
    }

    @Test func `what gossip told of the peers lies on disk under this node's key alone`() throws {
        let path = FileManager.default.temporaryDirectory.path + "/record-\(UInt64.random(in: 0 ... .max)).json"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let ring = KeyRing(purpose: .secret, primary: .generate())
        var record = try node(advertise: "eth0", on: office)
        record.peers = [
            NodeRecord.Peer(
                nodeID: "another", addresses: ["10.0.0.7:2377"], gossipAddress: "10.0.0.7:7946", isManager: true)
        ]
        try record.save(to: path, with: ring)
        let text = try String(contentsOfFile: path, encoding: .utf8)
        #expect(text.contains("192.0.2.5") && !text.contains("another") && !text.contains("10.0.0.7"))
        var read = try #require(try NodeRecord.load(from: path))
        let foreign = KeyRing(purpose: .secret, primary: .generate())
        #expect(throws: SwarmError.self) { try read.openPeers(with: foreign, of: path) }
        try read.openPeers(with: ring, of: path)
        #expect(read == record)
    }

    @Test func `a record says where tunnels to the peers ended`() throws {
        var record = try node(advertise: "eth0", on: office)
        record.peers = ["10.0.0.7", "", nil].enumerated().map { index, address in
            NodeRecord.Peer(
                nodeID: "n\(index)", addresses: [], gossipAddress: "", isManager: false, dataPathAddress: address)
        }
        #expect(record.peerDataPaths == ["n0": IPv4Address(10 << 24 | 7)])
    }
}
