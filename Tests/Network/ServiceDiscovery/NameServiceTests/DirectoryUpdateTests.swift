import NameService
import SwarmCore
import Testing

@Suite struct DirectoryUpdateTests {
    @Test func `changes at both ends of a long list leave out the records between them`() throws {
        func directory(_ numbers: Range<UInt32>) -> ServiceDirectory {
            let endpoints = numbers.map {
                EndpointRecord(address: IPv4Address($0), taskName: "t", containerName: "c\($0)", containerID: "i")
            }
            let service = ServiceRecord(name: "s", aliases: [], endpoints: endpoints)
            return ServiceDirectory(networks: ["n": NetworkZone(id: "n", name: "n", services: [service])])
        }
        var copy = directory(100..<600)
        let update = DirectoryUpdate(from: copy, to: directory(102..<601))
        update.apply(to: &copy)
        #expect(copy == directory(102..<601))
        #expect(try Packed.encode(update).count < 2000)
    }

    @Test func `updates reproduce any series of directories`() {
        var generator = SeededGenerator(seed: 1)
        func numbers() -> [UInt32] { (0..<4).filter { _ in Int.random(in: 0..<4, using: &generator) > 0 } }
        func service(_ number: UInt32) -> ServiceRecord {
            let endpoints: [EndpointRecord] = numbers().map {
                EndpointRecord(address: IPv4Address($0 / 2), taskName: "t", containerName: "c\($0)", containerID: "i")
            }
            var record = ServiceRecord(name: "s\(number)", aliases: numbers().map { "a\($0)" }, endpoints: endpoints)
            let fallbacks = numbers().dropFirst(2).map {
                EndpointRecord(
                    address: IPv4Address($0), taskName: "t", containerName: "c", containerID: "i", fallbackRank: 1)
            }
            record.fallbacks = KeyedList(fallbacks)
            return record
        }
        var copy = ServiceDirectory()
        for _ in 0..<200 {
            var next = ServiceDirectory()
            for number in numbers() {
                next.networks["\(number)"] = NetworkZone(
                    id: "\(number)", name: "n\(numbers().count)", services: numbers().map(service),
                    containers: numbers().map { ContainerRecord(address: IPv4Address($0), names: ["c"]) })
            }
            DirectoryUpdate(from: copy, to: next).apply(to: &copy)
            #expect(copy == next)
            #expect(DirectoryUpdate(from: copy, to: next).isEmpty)
        }
    }
}
