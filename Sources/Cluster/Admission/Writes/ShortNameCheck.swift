package import Store
import SwarmCore
package import SwarmModel

/// Keeps a service's short name out of its certificates if that could be another service's full name.
///
/// `shop_blog_web` loses `blog_web` also while no stack `blog` exists, because a certificate cannot be taken back.
/// The decision is stored when a service gets its identity, so that no later change takes a name from it.
package struct ShortNameCheck {
    private let store: ObjectStore

    package init(_ store: ObjectStore) { self.store = store }

    /// Returns warnings.
    package func apply(to service: inout Service) -> [String] {
        let (spec, old): (ServiceSpec, Service?) = (service.spec, store.services[service.id])
        var warnings: [String] = old == nil ? namesakeWarning(for: spec).map { [$0] } ?? [] : []
        guard spec.options.containerIdentity, !spec.isOneOff, let names = contestedNames(of: spec) else {
            return warnings
        }
        let hadName: Bool = [old?.spec, old?.previousSpec].contains {
            $0?.options.containerIdentity == true && $0.map(ServiceIdentity.init) == ServiceIdentity(spec)
        }
        if !hadName {
            service.editImposedRules { $0.omitsShortName = true }
            // The mesh's proxies verify only the URI.
            guard spec.options.identityShortName, spec.labels?[ServiceSpec.meshProxyLabel] == nil else {
                return warnings
            }
            warnings.append(
                "the certificates of service \(spec.name) lack the name \(names.short), which could be another "
                    + "service's: have its clients verify \(names.full), or the URI")
        } else if let notice = notice(about: service) {
            warnings.append("\(notice.problem): \(notice.remedy)")
        } else if spec.options.identityShortName, service.imposedRules?.omitsShortName == true,
            spec.labels?[ServiceOptionTable.prefix + "identity.short-name"] != nil
        {
            warnings.append(
                "identity.short-name=true has no effect on service \(spec.name), because \(names.short) could be "
                    + "another service's name: have its clients verify \(names.full), or the URI")
        }
        return warnings
    }

    /// Nil unless the service's certificates have a name that could be another's.
    package func contestedNames(inCertificatesOf service: Service) -> (short: String, full: String)? {
        guard service.spec.options.containerIdentity, !service.spec.isOneOff, hasShortName(service) else { return nil }
        return contestedNames(of: service.spec)
    }

    /// Nil unless a later service is called by the short name that this one has in its certificates.
    package func notice(about service: Service) -> (problem: String, remedy: String)? {
        guard store.featureUse?.reached != nil, let names = contestedNames(inCertificatesOf: service) else {
            return nil
        }
        return (
            "the certificates of service \(service.spec.name) still have the name \(names.short), which could be "
                + "another service's, and which it loses if it is removed and created again",
            "have its clients verify \(names.full) or the URI, and then give \(names.full) the label "
                + "\(ServiceOptionTable.prefix)identity.short-name=false"
        )
    }

    /// `bearer` is the service that has `container.identity`. A sidecar follows its partner's option too.
    package func hasShortName(_ bearer: Service) -> Bool {
        bearer.imposedRules?.omitsShortName != true && bearer.spec.options.identityShortName
            && store.partner(of: bearer.spec)?.spec.options.identityShortName != false
    }

    private func names(of spec: ServiceSpec) -> (short: String, full: String) {
        let stack: String? = ServiceIdentity(spec).stack
        var full: String = spec.name
        if spec.isSidecar, let written = spec.options.sidecarOf {
            // A stack file creates a sidecar before its partner.
            let prefix: String = stack.map { $0 + "_" } ?? ""
            full = store.partner(of: spec)?.spec.name ?? (written.hasPrefix(prefix) ? written : prefix + written)
        }
        return (ServiceIdentity(service: full, stack: stack).service, full)
    }

    private func contestedNames(of spec: ServiceSpec) -> (short: String, full: String)? {
        let names: (short: String, full: String) = names(of: spec)
        guard names.short != names.full else { return nil }
        if names.short.contains("_") { return names }
        guard let namesake = store.services.named(names.short) else { return nil }
        return ServiceIdentity(namesake.spec).stack == ServiceIdentity(spec).stack ? nil : names
    }

    /// For a new service whose name is in the certificates of another. Its creator may be unable to see that one.
    private func namesakeWarning(for spec: ServiceSpec) -> String? {
        guard !spec.isOneOff else { return nil }
        let (name, stack): (String, String?) = (spec.name.lowercased(), ServiceIdentity(spec).stack)
        let holders: Int = store.services.count { other in
            other.spec.options.containerIdentity && !other.spec.isOneOff && ServiceIdentity(other.spec).stack != stack
                && names(of: other.spec).short.lowercased() == name && hasShortName(other)
        }
        guard holders > 0 else { return nil }
        return "a service of another stack has certificates for the name \(spec.name): have clients verify the URI, "
            + "or ask an admin to switch that service, as `swarmctl doctor` describes"
    }
}
