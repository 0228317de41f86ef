import NameService
import Ports
import SwarmModel
import SwarmNode

extension ContainerRequest {
    /// The request with the host's search domains and options in its resolv.conf, unless it has its own.
    func inheriting(_ host: ResolverConfiguration) -> ContainerRequest {
        guard let resolvConf else { return self }
        var own = spec.dnsConfig ?? DNSConfig()
        if (own.options ?? []).allSatisfy(\.isEmpty) { own.options = host.options }
        let usesEmbeddedServer = ResolverConfiguration(parsing: resolvConf).nameservers == ["127.0.0.11"]
        var request = self
        request.resolvConf = own.resolverFile(isOnOverlay: usesEmbeddedServer, searchDomains: host.search)
        return request
    }
}
