import SwarmCore
import Testing

struct Base64Tests {
    private func text(_ encoded: String) -> String? {
        Base64.decode(lenient: encoded).map { String(decoding: $0, as: UTF8.self) }
    }

    @Test(arguments: [
        ("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foob", "Zm9vYg=="), ("foobar", "Zm9vYmFy"),
    ])
    func `every decoder reads the vectors of RFC 4648`(plain: String, encoded: String) {
        #expect(Base64.string(Array(plain.utf8)) == encoded)
        #expect(Base64.decode(Array(encoded.utf8)) == Array(plain.utf8))
        #expect(text(encoded) == plain)
    }

    @Test func `every byte value survives a round trip at each alignment`() {
        for skipped in 0..<3 {
            let bytes = Array((0...UInt8.max).dropFirst(skipped))
            #expect(Base64.decode(Base64.encode(bytes)) == bytes)
            #expect(Base64.decode(Base64.encode(bytes, padded: false), padded: false) == bytes)
        }
    }

    @Test func `the canonical decoder accepts one text for each value`() {
        for wrong in ["Zg", "Zg=", "Zh==", "Zm9=", "Zm8=Zg==", "=", "====", "Zm 8", "Zm8-", "Z", "Zg==="] {
            #expect(Base64.decode(Array(wrong.utf8)) == nil, "\(wrong)")
        }
        #expect(Base64.string(Array("f".utf8), padded: false) == "Zg")
        for wrong in ["Zh", "Zg==", "Zm9vA"] {
            #expect(Base64.decode(Array(wrong.utf8), padded: false) == nil, "\(wrong)")
        }
    }

    @Test func `secret data allows both alphabets, line breaks and missing padding`() {
        for encoded in ["+/8=", "-_8", "-_\r\n8=\n"] { #expect(Base64.decode(lenient: encoded) == [0xFB, 0xFF]) }
        #expect(text("Zm9vYh") == "foob")
        for wrong in ["Zm 9v", "Zg==Zg", "Zg==Zg==", "Zg=g", "Zg===", "Zm9vY", "===="] {
            #expect(text(wrong) == nil, "\(wrong)")
        }
    }

    @Test func `the alphabet for URLs has padding only on request`() {
        #expect(Base64.urlString([0xFB, 0xFF]) == "-_8")
        #expect(Base64.urlString([0xFB, 0xFF], padded: true) == "-_8=")
    }
}
