import SwarmCore
import Testing

@testable import SwarmModel

@Suite struct MountTextTests {
    @Test(arguments: ["/db", "/db/", "//db//", "/./db/.", "/x/../db", "/../db", "db"])
    func `spellings of one path normalize to the same string`(path: String) {
        #expect(ContainerPath.normalized(path) == "/db")
    }

    @Test func `a service cannot mount twice at one path, however the path is spelled`() {
        var spec = ContainerSpec(image: "busybox")
        spec.mounts = [Mount(type: "volume", source: "a", target: "/db"), Mount(type: "tmpfs", target: "/x/..//db/")]
        let error = #expect(throws: SwarmError.self) { try spec.validate(needsImage: true) }
        #expect(error?.message.contains("duplicate mount point: /x/..//db/") == true)
    }

    @Test(arguments: ["/", "//", "/db/.."])
    func `a mount cannot cover the root`(target: String) {
        let error = #expect(throws: SwarmError.self) { try Mount(type: "tmpfs", target: target).validate() }
        #expect(error?.message.contains("destination can't be '/'") == true)
    }

    @Test func `two commas in a password do not split the options`() {
        #expect(MountOptionList.split("user=a,password=x,,ro,,,vers=3") == ["user=a", "password=x,,ro,,", "vers=3"])
    }

    @Test(arguments: [
        ("username=anna,password=secret,vers=3.0", "username=anna,password=********,vers=3.0"),
        ("pass=se,,cret,PASSWORD2=other", "pass=********,PASSWORD2=********"),
        ("username=anna%secret,ro", "username=anna%********,ro"),
        ("dst=/d,volume-opt=o=password=secret", "dst=/d,volume-opt=o=password=********"),
        ("name=admin,secret=AQD+x==,secretfile=/k", "name=admin,secret=********,secretfile=/k"),
        ("addr=10.0.0.1,,bypass=1", "addr=10.0.0.1,,bypass=1"),
    ])
    func `passwords in options are redacted`(options: String, expected: String) {
        #expect(Redaction.mountOptions(options) == expected)
    }

    @Test func `a password in a device is redacted`() {
        #expect(Redaction.device("//anna:se@cret@nas/share") == "//anna:********@nas/share")
        #expect(Redaction.device("//nas/share") == "//nas/share")
    }
}
