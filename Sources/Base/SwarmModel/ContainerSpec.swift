import SwarmCore

/// What to run in each task's container; the container half of a task's template.
package struct ContainerSpec: Sendable, Hashable, Codable, CustomReflectable {
    package var image: String? { get { fields.image } _modify { yield &fields.image } }
    package var labels: [String: String]? { get { fields.labels } _modify { yield &fields.labels } }
    /// Docker's entrypoint.
    package var command: [String]? { get { fields.command } _modify { yield &fields.command } }
    /// Docker's command.
    package var args: [String]? { get { fields.args } _modify { yield &fields.args } }
    package var hostname: String? { get { fields.hostname } _modify { yield &fields.hostname } }
    /// `NAME=value` each; the later of two equal names wins.
    package var env: [String]? { get { fields.env } _modify { yield &fields.env } }
    package var dir: String? { get { fields.dir } _modify { yield &fields.dir } }
    /// `user[:group]`, by name or number.
    package var user: String? { get { fields.user } _modify { yield &fields.user } }
    package var groups: [String]? { get { fields.groups } _modify { yield &fields.groups } }
    package var privileges: Privileges? { get { fields.privileges } _modify { yield &fields.privileges } }
    package var initProcess: Bool? { get { fields.initProcess } _modify { yield &fields.initProcess } }
    package var tty: Bool? { get { fields.tty } _modify { yield &fields.tty } }
    package var openStdin: Bool? { get { fields.openStdin } _modify { yield &fields.openStdin } }
    package var readOnly: Bool? { get { fields.readOnly } _modify { yield &fields.readOnly } }
    package var stopSignal: String? { get { fields.stopSignal } _modify { yield &fields.stopSignal } }
    /// Nanoseconds; 10 s when absent.
    package var stopGracePeriod: Int64? { get { fields.stopGracePeriod } _modify { yield &fields.stopGracePeriod } }
    package var healthcheck: HealthConfig? { get { fields.healthcheck } _modify { yield &fields.healthcheck } }
    package var mounts: [Mount]? { get { fields.mounts } _modify { yield &fields.mounts } }
    /// `address name` each, for /etc/hosts.
    package var hosts: [String]? { get { fields.hosts } _modify { yield &fields.hosts } }
    package var dnsConfig: DNSConfig? { get { fields.dnsConfig } _modify { yield &fields.dnsConfig } }
    package var secrets: [SecretReference]? { get { fields.secrets } _modify { yield &fields.secrets } }
    package var configs: [ConfigReference]? { get { fields.configs } _modify { yield &fields.configs } }
    package var isolation: String? { get { fields.isolation } _modify { yield &fields.isolation } }
    package var sysctls: [String: String]? { get { fields.sysctls } _modify { yield &fields.sysctls } }
    package var capabilityAdd: [String]? { get { fields.capabilityAdd } _modify { yield &fields.capabilityAdd } }
    package var capabilityDrop: [String]? { get { fields.capabilityDrop } _modify { yield &fields.capabilityDrop } }
    package var ulimits: [Ulimit]? { get { fields.ulimits } _modify { yield &fields.ulimits } }
    package var oomScoreAdj: Int64? { get { fields.oomScoreAdj } _modify { yield &fields.oomScoreAdj } }

    package init(
        image: String? = nil, labels: [String: String]? = nil, command: [String]? = nil,
        args: [String]? = nil, hostname: String? = nil, env: [String]? = nil, dir: String? = nil,
        user: String? = nil, groups: [String]? = nil, privileges: Privileges? = nil,
        initProcess: Bool? = nil, tty: Bool? = nil, openStdin: Bool? = nil, readOnly: Bool? = nil,
        stopSignal: String? = nil, stopGracePeriod: Int64? = nil, healthcheck: HealthConfig? = nil,
        mounts: [Mount]? = nil, hosts: [String]? = nil, dnsConfig: DNSConfig? = nil,
        secrets: [SecretReference]? = nil, configs: [ConfigReference]? = nil, isolation: String? = nil,
        sysctls: [String: String]? = nil, capabilityAdd: [String]? = nil,
        capabilityDrop: [String]? = nil, ulimits: [Ulimit]? = nil, oomScoreAdj: Int64? = nil
    ) {
        fields = Fields(
            image: image, labels: labels, command: command, args: args, hostname: hostname, env: env, dir: dir,
            user: user, groups: groups, privileges: privileges, initProcess: initProcess, tty: tty,
            openStdin: openStdin, readOnly: readOnly, stopSignal: stopSignal, stopGracePeriod: stopGracePeriod,
            healthcheck: healthcheck, mounts: mounts, hosts: hosts, dnsConfig: dnsConfig, secrets: secrets,
            configs: configs, isolation: isolation, sysctls: sysctls, capabilityAdd: capabilityAdd,
            capabilityDrop: capabilityDrop, ulimits: ulimits, oomScoreAdj: oomScoreAdj)
    }

    @CopyOnWrite private var fields: Fields

    private struct Fields: Sendable, Hashable, Codable {
        var image: String?
        var labels: [String: String]?
        var command: [String]?
        var args: [String]?
        var hostname: String?
        var env: [String]?
        var dir: String?
        var user: String?
        var groups: [String]?
        var privileges: Privileges?
        var initProcess: Bool?
        var tty: Bool?
        var openStdin: Bool?
        var readOnly: Bool?
        var stopSignal: String?
        var stopGracePeriod: Int64?
        var healthcheck: HealthConfig?
        var mounts: [Mount]?
        var hosts: [String]?
        var dnsConfig: DNSConfig?
        var secrets: [SecretReference]?
        var configs: [ConfigReference]?
        var isolation: String?
        var sysctls: [String: String]?
        var capabilityAdd: [String]?
        var capabilityDrop: [String]?
        var ulimits: [Ulimit]?
        var oomScoreAdj: Int64?

        enum CodingKeys: String, CodingKey {
            case image = "Image", labels = "Labels", command = "Command", args = "Args", hostname = "Hostname",
                env = "Env", dir = "Dir", user = "User", groups = "Groups", privileges = "Privileges",
                initProcess = "Init", stopSignal = "StopSignal", tty = "TTY", openStdin = "OpenStdin",
                readOnly = "ReadOnly", mounts = "Mounts", stopGracePeriod = "StopGracePeriod",
                healthcheck = "Healthcheck", hosts = "Hosts", dnsConfig = "DNSConfig", secrets = "Secrets",
                configs = "Configs", isolation = "Isolation", sysctls = "Sysctls", capabilityAdd = "CapabilityAdd",
                capabilityDrop = "CapabilityDrop", ulimits = "Ulimits", oomScoreAdj = "OomScoreAdj"
        }
    }

    package init(from decoder: any Decoder) throws { fields = try Fields(from: decoder) }
    package func encode(to encoder: any Encoder) throws { try fields.encode(to: encoder) }
    package var customMirror: Mirror { Mirror(reflecting: fields) }
}

/// Security options beyond capabilities; settable by the API only, as in Docker.
package struct Privileges: Sendable, Hashable, Codable {
    package var credentialSpec: CredentialSpec?
    package var seLinuxContext: SELinuxContext?
    package var seccomp: SecurityProfile?
    package var appArmor: SecurityProfile?
    package var noNewPrivileges: Bool?

    package init(
        credentialSpec: CredentialSpec? = nil, seLinuxContext: SELinuxContext? = nil,
        seccomp: SecurityProfile? = nil, appArmor: SecurityProfile? = nil, noNewPrivileges: Bool? = nil
    ) {
        self.credentialSpec = credentialSpec
        self.seLinuxContext = seLinuxContext
        self.seccomp = seccomp
        self.appArmor = appArmor
        self.noNewPrivileges = noNewPrivileges
    }

    enum CodingKeys: String, CodingKey {
        case credentialSpec = "CredentialSpec", seLinuxContext = "SELinuxContext", seccomp = "Seccomp",
            appArmor = "AppArmor", noNewPrivileges = "NoNewPrivileges"
    }
}

/// A Windows credential specification; kept so that it is read back as it was sent.
package struct CredentialSpec: Sendable, Hashable, Codable {
    package var config: String?
    package var file: String?
    package var registry: String?

    package init(config: String? = nil, file: String? = nil, registry: String? = nil) {
        self.config = config
        self.file = file
        self.registry = registry
    }

    enum CodingKeys: String, CodingKey {
        case config = "Config", file = "File", registry = "Registry"
    }
}

/// An SELinux label.
package struct SELinuxContext: Sendable, Hashable, Codable {
    package var disable: Bool?
    package var user: String?
    package var role: String?
    package var type: String?
    package var level: String?

    package init(
        disable: Bool? = nil, user: String? = nil, role: String? = nil, type: String? = nil,
        level: String? = nil
    ) {
        self.disable = disable
        self.user = user
        self.role = role
        self.type = type
        self.level = level
    }

    enum CodingKeys: String, CodingKey {
        case disable = "Disable", user = "User", role = "Role", type = "Type", level = "Level"
    }
}

/// A seccomp or AppArmor choice: `default`, `unconfined`, `disabled` or `custom` with a profile.
package struct SecurityProfile: Sendable, Hashable, Codable {
    package var mode: String?
    /// For seccomp, the profile in base 64. For AppArmor, the name of a loaded profile.
    package var profile: String?

    package init(mode: String? = nil, profile: String? = nil) {
        self.mode = mode
        self.profile = profile
    }

    enum CodingKeys: String, CodingKey {
        case mode = "Mode", profile = "Profile"
    }
}

/// How a container's health is found out; zero or absent values inherit the image's, then Docker's defaults.
package struct HealthConfig: Sendable, Hashable, Codable {
    /// `[]` inherits, `["NONE"]` disables, `["CMD", …]`, `["CMD-SHELL", script]`.
    package var test: [String]?
    /// Nanoseconds; 30 s by default.
    package var interval: Int64?
    /// Nanoseconds; 30 s by default.
    package var timeout: Int64?
    /// Nanoseconds; 0 by default.
    package var startPeriod: Int64?
    /// Nanoseconds; 5 s by default.
    package var startInterval: Int64?
    /// 3 by default.
    package var retries: Int?

    package init(
        test: [String]? = nil, interval: Int64? = nil, timeout: Int64? = nil, startPeriod: Int64? = nil,
        startInterval: Int64? = nil, retries: Int? = nil
    ) {
        self.test = test
        self.interval = interval
        self.timeout = timeout
        self.startPeriod = startPeriod
        self.startInterval = startInterval
        self.retries = retries
    }

    enum CodingKeys: String, CodingKey {
        case test = "Test", interval = "Interval", timeout = "Timeout", startPeriod = "StartPeriod",
            startInterval = "StartInterval", retries = "Retries"
    }
}

/// A container's own resolver settings.
package struct DNSConfig: Sendable, Hashable, Codable {
    package var nameservers: [String]?
    package var search: [String]?
    package var options: [String]?

    package init(nameservers: [String]? = nil, search: [String]? = nil, options: [String]? = nil) {
        self.nameservers = nameservers
        self.search = search
        self.options = options
    }

    enum CodingKeys: String, CodingKey {
        case nameservers = "Nameservers", search = "Search", options = "Options"
    }
}

/// A POSIX resource limit.
package struct Ulimit: Sendable, Hashable, Codable {
    package var name: String
    package var hard: Int64
    package var soft: Int64

    package init(name: String, hard: Int64, soft: Int64) {
        self.name = name
        self.hard = hard
        self.soft = soft
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name", hard = "Hard", soft = "Soft"
    }
}

/// Where a secret or config appears in the container.
package struct ReferencedFile: Sendable, Hashable, Codable {
    package var name: String
    package var uid: String
    package var gid: String
    package var mode: UInt32

    package init(name: String, uid: String = "0", gid: String = "0", mode: UInt32 = 0o444) {
        self.name = name
        self.uid = uid
        self.gid = gid
        self.mode = mode
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name", uid = "UID", gid = "GID", mode = "Mode"
    }
}

/// A secret that a container needs.
package struct SecretReference: Sendable, Hashable, Codable {
    package var secretID: ObjectID
    package var secretName: String
    package var file: ReferencedFile?

    package init(secretID: ObjectID, secretName: String, file: ReferencedFile? = nil) {
        self.secretID = secretID
        self.secretName = secretName
        self.file = file
    }

    enum CodingKeys: String, CodingKey {
        case file = "File", secretID = "SecretID", secretName = "SecretName"
    }
}

/// Marks a config that the runtime itself consumes.
package struct ConfigRuntimeTarget: Sendable, Hashable, Codable {
    package init() {}
}

/// A config that a container needs.
package struct ConfigReference: Sendable, Hashable, Codable {
    package var configID: ObjectID
    package var configName: String
    package var file: ReferencedFile?
    package var runtime: ConfigRuntimeTarget?

    package init(
        configID: ObjectID, configName: String, file: ReferencedFile? = nil,
        runtime: ConfigRuntimeTarget? = nil
    ) {
        self.configID = configID
        self.configName = configName
        self.file = file
        self.runtime = runtime
    }

    enum CodingKeys: String, CodingKey {
        case file = "File", runtime = "Runtime", configID = "ConfigID", configName = "ConfigName"
    }
}
