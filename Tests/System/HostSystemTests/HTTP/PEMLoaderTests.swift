import FoundationEssentials
import HostSystem
import NIOSSL
import Testing

@Suite struct PEMLoaderTests {
    private static let certificate = """
        -----BEGIN CERTIFICATE-----
        MIIBbzCCARWgAwIBAgIUN7NQ78UGr23xVhhTuFhiCRKPFE0wCgYIKoZIzj0EAwIw
        DDEKMAgGA1UEAwwBYTAgFw0yNjEyMzEwMTU4MjBaGA8yMTI2MTIwNzAxNTgyMFow
        DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABKm8Y4ErCkty
        pHeEFyfKQR4sglWnqQzTsqLI0lO1rHWj6KTGO/U/zbOU2Fx0NfXr1Io/yTWEfUlU
        vWAUSdPlY/mjUzBRMB0GA1UdDgQWBBSs+pIr2mcDNEHfWHsnmJH7tVhyBjAfBgNV
        HSMEGDAWgBSs+pIr2mcDNEHfWHsnmJH7tVhyBjAPBgNVHRMBAf8EBTADAQH/MAoG
        CCqGSM49BAMCA0gAMEUCIA4XRtjlZ+6hmwuTH/1osqGG2AKxeKfc4ZIy0TjeYZkM
        AiEAt98E4vIA8//kU0HvhurUbs+IfH0rbWGUXkTq1EuWohc=
        -----END CERTIFICATE-----

        """

    private func count(_ bytes: [UInt8]) throws -> Int {
        let path: String = FileManager.default.temporaryDirectory.path + "/pem-\(UUID().uuidString)"
        try Data(bytes).write(to: URL(filePath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        return try TLSFileCache().read(path).certificates.count
    }

    @Test(arguments: ["\n", "\r\n", "\r"])
    func `no certificate of a bundle is lost`(end: String) throws {
        let trusted: String = Self.certificate.replacing("CERTIFICATE", with: "TRUSTED CERTIFICATE")
        let disabled: String = "# " + Self.certificate.replacing("\n", with: "\n# ") + "\n"
        let text: String = ["", Self.certificate, disabled, trusted].joined(separator: "\u{feff}")
            .replacing("\n", with: end)
        #expect(try count(Array(text.utf8) + [0xe9]) == 2)
        #expect(try count(text.utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }) == 2)
    }

    @Test func `a file without a certificate is refused`() {
        #expect(throws: TLSFileError.self) { try count([]) }
    }
}
