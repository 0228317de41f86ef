extension ContainerSpec: Respellable {
    package var canonical: ContainerSpec {
        let given = withoutEmptyOverrides
        return ContainerSpec(
            image: canonicalImage, labels: labels.unlessEmpty, command: command.unlessEmpty, args: given.args,
            hostname: given.hostname, env: canonicalEnvironment, dir: given.dir, user: given.user,
            groups: groups?.asSet, privileges: privileges.canonical, initProcess: initProcess?.unless(false),
            tty: tty?.unless(false), openStdin: openStdin?.unless(false), readOnly: readOnly?.unless(false),
            stopSignal: given.stopSignal.map { (try? SignalName.number($0))?.description ?? $0 },
            stopGracePeriod: stopGracePeriod?.unless(Self.defaultStopGracePeriod), healthcheck: healthcheck.canonical,
            mounts: canonicalMounts, hosts: canonicalHosts, dnsConfig: dnsConfig.canonical,
            secrets: secrets?.map(\.canonical).ordered { $0.file?.path(in: "/run/secrets/") ?? "" },
            configs: configs?.map(\.canonical).ordered { $0.file?.path(in: "/") ?? $0.configID },
            isolation: isolation.unlessEmpty?.unless("default"), sysctls: sysctls.unlessEmpty,
            capabilityAdd: capabilityAdd?.map(CapabilityName.normalized).asSet,
            capabilityDrop: capabilityDrop?.map(CapabilityName.normalized).asSet,
            ulimits: ulimits?.ordered(by: \.name), oomScoreAdj: oomScoreAdj?.unless(0))
    }

    /// As in Docker, an empty value leaves the choice to the image. Only the entry point `[""]` removes the image's.
    package var withoutEmptyOverrides: ContainerSpec {
        var spec = self
        (spec.command, spec.args) = (command == [""] ? [] : command.unlessEmpty, args.unlessEmpty)
        (spec.hostname, spec.dir, spec.user) = (hostname.unlessEmpty, dir.unlessEmpty, user.unlessEmpty)
        spec.stopSignal = stopSignal.unlessEmpty
        return spec
    }

    /// Docker's client writes `nginx:latest` for `nginx` in every update.
    var canonicalImage: String? { image.unlessEmpty.map { ImageReference($0)?.canonical ?? $0 } }

    var canonicalMounts: [Mount]? { mounts?.map(\.canonical).ordered { $0.target ?? "" } }

    private var canonicalEnvironment: [String]? {
        let named = (env ?? []).map { entry in
            (entry.utf8.firstIndex(of: UInt8(ascii: "=")).map { Substring(entry.utf8[...$0]) } ?? entry[...], entry)
        }
        return Array(Dictionary(named) { _, later in later }.values).asSet
    }

    /// A resolver takes the first line that has a name or an address, so the order counts once a word is repeated.
    private var canonicalHosts: [String]? {
        let words = (hosts ?? []).flatMap { $0.lowercased().split(whereSeparator: \.isWhitespace) }
        return Set(words).count == words.count ? hosts?.asSet : hosts
    }
}

extension Privileges: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            credentialSpec: credentialSpec.canonical, seLinuxContext: seLinuxContext.canonical,
            seccomp: seccomp.canonical, appArmor: appArmor.canonical, noNewPrivileges: noNewPrivileges?.unless(false))
    }
}

extension CredentialSpec: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(config: config.unlessEmpty, file: file.unlessEmpty, registry: registry.unlessEmpty)
    }
}

extension SELinuxContext: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            disable: disable?.unless(false), user: user.unlessEmpty, role: role.unlessEmpty, type: type.unlessEmpty,
            level: level.unlessEmpty)
    }
}

extension SecurityProfile: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self { Self(mode: mode.unlessEmpty?.unless("default"), profile: profile.unlessEmpty) }
}

/// Docker's defaults, such as 30 s, are not implied here, because they override the image's values.
extension HealthConfig: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            test: test.unlessEmpty, interval: interval?.unless(0), timeout: timeout?.unless(0),
            startPeriod: startPeriod?.unless(0), startInterval: startInterval?.unless(0), retries: retries?.unless(0))
    }
}

/// Servers and domains are tried in their order.
extension DNSConfig: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            nameservers: nameservers.unlessEmpty, search: search.unlessEmpty,
            options: options?.filter { !$0.isEmpty }.ordered { $0.prefix { $0 != ":" } })
    }
}

extension ReferencedFile: Respellable {
    package var canonical: Self {
        Self(name: name, uid: uid.isEmpty ? "0" : uid, gid: gid.isEmpty ? "0" : gid, mode: mode)
    }

    /// A relative and an absolute name can stand for one file, and then their order counts.
    fileprivate func path(in directory: String) -> String {
        ContainerPath.normalized(name.hasPrefix("/") ? name : directory + name)
    }
}

extension SecretReference: Respellable {
    package var canonical: Self {
        Self(secretID: secretID, secretName: secretName, file: file?.canonical ?? ReferencedFile(name: secretName))
    }
}

extension ConfigReference: Respellable {
    package var canonical: Self {
        Self(configID: configID, configName: configName, file: file?.canonical, runtime: runtime)
    }
}
