import Glibc
import SwarmCore
import SwarmModel

/// Replaces the server name of an NFS or CIFS volume with its address, because the kernel accepts only addresses.
enum NetworkShare {
    typealias Resolver = (String) throws(SwarmError) -> String

    private static let addressKeys = ["addr=", "ip=", "mountaddr="]

    /// Returns the options for one mount(2) call. The stored options keep the name, so each mount resolves it again.
    static func resolved(_ volume: LocalVolumeOptions, by resolve: Resolver) throws(SwarmError) -> LocalVolumeOptions {
        let isCIFS = ["cifs", "smb3"].contains(volume.type)
        guard isCIFS || ["nfs", "nfs4"].contains(volume.type) else { return volume }
        var result = volume
        var options = MountOptionList.split(volume.options)
        var hasAddress = false
        for (index, option) in options.enumerated() {
            guard let key = addressKeys.first(where: { option.hasPrefix($0) }), option != key else { continue }
            options[index] = try key + resolve(withoutBrackets(option.dropFirst(key.count)))
            hasAddress = hasAddress || key != "mountaddr="
        }
        if !hasAddress, isCIFS, volume.device.hasPrefix("//") {
            let authority = volume.device.dropFirst(2).prefix { $0 != "/" }
            // The kernel takes no credentials here, and a resolver error would show them.
            guard !volume.device.contains("@") || !authority.contains(":") else {
                throw SwarmError(.invalidArgument, "the device contains credentials: put them in the \"o\" option")
            }
            result.device = try "//" + resolve(withoutBrackets(authority)) + volume.device[authority.endIndex...]
        } else if !hasAddress, !isCIFS, let end = volume.device.firstRange(of: ":/")?.lowerBound {
            // As mount.nfs does for `SERVER:/EXPORT`.
            let server = withoutBrackets(volume.device[..<end])
            if !server.isEmpty { options = try options.filter { !$0.isEmpty } + ["addr=" + resolve(server)] }
        }
        result.options = options.joined(separator: ",")
        return result
    }

    private static func withoutBrackets(_ host: Substring) -> String {
        String(host.hasPrefix("[") && host.hasSuffix("]") ? host.dropFirst().dropLast() : host)
    }

    /// Looks a name up as the host does, and prefers IPv4 as Docker does. An address is returned unchanged.
    static func address(of host: String) throws(SwarmError) -> String {
        func failure(_ code: Int32) -> SwarmError {
            let reason = unsafe gai_strerror(code).map { unsafe String(cString: $0) } ?? "error \(code)"
            return SwarmError(
                .unavailable, "error resolving passed in network volume address: lookup \(host): \(reason)")
        }
        var list: UnsafeMutablePointer<addrinfo>?
        let status = unsafe getaddrinfo(host, nil, nil, &list)
        guard status == 0, let first = unsafe list else { throw failure(status) }
        defer { unsafe freeaddrinfo(first) }
        var chosen = unsafe first.pointee
        while unsafe chosen.ai_family != AF_INET, let next = unsafe chosen.ai_next { unsafe chosen = next.pointee }
        if unsafe chosen.ai_family != AF_INET { unsafe chosen = first.pointee }
        var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        let result = unsafe getnameinfo(
            chosen.ai_addr, chosen.ai_addrlen, &text, socklen_t(NI_MAXHOST), nil, 0, NI_NUMERICHOST)
        guard result == 0 else { throw failure(result) }
        return String(decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
