package import AsyncHTTPClient
package import NIOCore
package import NIOHTTP1
package import NIOPosix
import SwarmCore

extension IOError: PlainError {
    package var plainText: String { SystemError(errnoCode).description }
}

extension NIOConnectionError: PlainError {
    package var plainText: String { connectionErrors.first.map { "\($0.error)" } ?? "the name \(host) has no address" }
}

extension ChannelError: PlainError {
    package var plainText: String {
        switch self {
        case .connectTimeout: "no answer in time"
        case .writeMessageTooLarge: "the message is too large"
        case .writeHostUnreachable: "no route to host"
        default: "the connection was closed"
        }
    }
}

extension SocketAddressError: PlainError {
    package var plainText: String {
        switch self {
        case .unixDomainSocketPathTooLong: "the socket's path is longer than 103 bytes"
        case .failedToParseIPString(let text): "\(text) is not an IP address"
        default: "the name has no address"
        }
    }
}

extension SocketAddressError.UnknownHost: PlainError {
    package var plainText: String { "the name \(host) has no address" }
}

extension NIOAsyncWriterError: PlainError {
    package var plainText: String { "the connection was closed" }
}

extension NIOTooManyBytesError: PlainError {
    package var plainText: String { "the message is too large" }
}

extension HTTPParserError: PlainError {
    package var plainText: String {
        self == .invalidEOFState ? "the connection ended inside a message" : "the other side does not speak valid HTTP"
    }
}

extension HTTPClientError: PlainError {
    package var plainText: String {
        let text: String = shortDescription
        return text.dropFirst().first?.isLowercase == true ? text.prefix(1).lowercased() + text.dropFirst() : text
    }
}
