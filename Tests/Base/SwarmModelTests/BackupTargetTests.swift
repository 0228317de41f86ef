import SwarmCore
import SwarmModel
import Testing

@Suite struct BackupTargetTests {
    private func target(_ address: String) -> BackupTarget {
        var target = BackupTarget(address: address, password: "sesame")
        target.environment = ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "key"]
        if address.hasPrefix("sftp:") { (target.sshKey, target.knownHosts) = ("key", "hosts") }
        return target
    }

    @Test(arguments: [
        "/srv/b", "local:/srv/b", "s3:http://s3:9000/b", "sftp:u@h:/b", "sftp://u@[::1]:2222//b", "b2:b:p",
    ])
    func `restic's addresses are accepted`(address: String) throws { try target(address).validate() }

    @Test(arguments: [
        "", "/", "b", "local:b", "/a/../b", "rclone:r:b", "s3:", "/a\nb", "sftp:h", "sftp:-v:/b", "sftp:u@h h:/b",
        "sftp://u:password@h//b", "sftp://h:99999//b",
    ])
    func `other addresses are refused`(address: String) {
        #expect(throws: SwarmError.self) { try target(address).validate() }
    }

    @Test func `secrets must fit the address`() {
        let changes: [(String, (inout BackupTarget) -> Void)] = [
            ("/b", { $0.password = "" }), ("/b", { $0.environment["RESTIC_PASSWORD_COMMAND"] = "id" }),
            ("/b", { $0.environment["OS_A=B"] = "c" }), ("/b", { $0.sshKey = "key" }),
            ("sftp:h:/b", { $0.knownHosts = nil }), ("s3:h/b", { $0.environment = [:] }),
        ]
        for (address, change) in changes {
            var changed = target(address)
            change(&changed)
            #expect(throws: SwarmError.self) { try changed.validate() }
        }
    }

    @Test func `an address is shown without its password`() {
        #expect(target("rest:https://u:p/a@ss@host:8000/r").shownAddress == "rest:https://u:***@host:8000/r")
        for plain in ["s3:http://host:9000/b", "sftp://u@h:22//b", "/a:b@c"] {
            #expect(target(plain).shownAddress == plain)
        }
    }
}
