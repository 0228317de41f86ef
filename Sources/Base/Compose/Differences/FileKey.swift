import SwarmModel

/// The key of a stack file that sets a field of Docker's API.
enum FileKey {
    /// The members that a stack file does not call by their name in snake case. `Parent.Name` goes before `Name`.
    /// A word that begins with a slash is the whole key, and an empty one is left out.
    private static let words: [String: String] = [
        "TaskTemplate": "", "ContainerSpec": "", "EndpointSpec": "", "Privileges": "", "DNSConfig": "",
        "UpdateConfig": "deploy.update_config", "RollbackConfig": "deploy.rollback_config",
        "Resources": "deploy.resources", "RestartPolicy": "deploy.restart_policy", "Placement": "deploy.placement",
        "EndpointSpec.Mode": "deploy.endpoint_mode", ".Mode": "deploy.mode", "Replicas": "/deploy.replicas",
        "MaxConcurrent": "/deploy.replicas", "TotalCompletions": "/deploy.replicas",
        "NanoCPUs": "cpus", "MemoryBytes": "memory", "MaxReplicas": "max_replicas_per_node", "Platforms": "/platform",
        "LogDriver": "logging", "LogDriver.Name": "driver", "ForceUpdate": "depends_on.restart",
        "Command": "entrypoint", "Args": "command", "Env": "environment", "Dir": "working_dir", "Groups": "group_add",
        "OpenStdin": "stdin_open", "Hosts": "extra_hosts", "Nameservers": "dns", "Search": "dns_search",
        "DNSConfig.Options": "dns_opt", "CapabilityAdd": "cap_add", "CapabilityDrop": "cap_drop",
        "NoNewPrivileges": "security_opt", "Seccomp": "security_opt.seccomp", "AppArmor": "security_opt.apparmor",
        "SELinuxContext": "security_opt.label",
        "Secrets.File": "", "Configs.File": "", "File.Name": "target", "SecretName": "source", "ConfigName": "source",
        "Configs.Runtime": "/credential_spec.config",
        "Mounts": "volumes", "BindOptions": "bind", "CreateMountpoint": "create_host_path",
        "NonRecursive": "recursive", "ReadOnlyNonRecursive": "recursive", "ReadOnlyForceRecursive": "recursive",
        "VolumeOptions": "volume", "NoCopy": "nocopy", "DriverConfig": "", "DriverConfig.Name": "driver",
        "DriverConfig.Options": "driver_opts", "TmpfsOptions": "tmpfs", "SizeBytes": "size", "ImageOptions": "image",
        "TargetPort": "target", "PublishedPort": "published", "PublishMode": "mode",
        "DriverConfiguration": "", "DriverConfiguration.Name": "driver", "DriverConfiguration.Options": "driver_opts",
        "IPv6Enabled": "enable_ipv6", "IPAMOptions": "ipam", "IPAMOptions.Configs": "config", "Range": "ip_range",
        "AuxiliaryAddresses": "aux_addresses", "IPAMOptions.Driver": "", "Driver.Name": "driver",
        "Driver.Options": "options", ".Driver": "", ".Driver.Options": "driver_opts",
        "Templating": "template_driver", "Templating.Name": "", "Data": "content",
    ]

    /// The labels of a service that have a key of their own.
    private static let labels: [String: String] = [
        StackLabel.image: "image", ServiceOptionTable.prefix + "container.shm-size": "shm_size",
        ServiceOptionTable.prefix + "container.runtime": "runtime",
    ]

    static func key(_ steps: [FieldPlace.Step], isService: Bool) -> String {
        if isService, steps.count == 2, steps[0] == .member("Labels"), case .name(let label) = steps[1] {
            let option: String? =
                label.hasPrefix(ServiceOptionTable.prefix)
                ? "\(OptionExtension.key).\(label.dropFirst(ServiceOptionTable.prefix.count))" : nil
            return labels[label] ?? option ?? "deploy.labels.\(label)"
        }
        var (key, parent, full): (String, String, String) = ("", "", "")
        func append(_ word: String) { key += key.isEmpty || word.isEmpty ? word : ".\(word)" }
        for step in steps {
            switch step {
            case .member(let name):
                full += ".\(name)"
                let word: String = words[full] ?? words["\(parent).\(name)"] ?? words[name] ?? snakeCase(name)
                if word.hasPrefix("/") { key = String(word.dropFirst()) } else { append(word) }
                parent = name
            case .name(let name):
                if name.allSatisfy({ $0 == "+" }) {
                    // Items without an identity, such as a network's subnets, are counted.
                    append(String(name.count))
                } else if name.hasPrefix("/") {
                    key += "[\(name)]"
                } else {
                    append(name)
                }
            }
        }
        return key
    }

    private static func snakeCase(_ name: String) -> String {
        var (text, followsLowercase): (String, Bool) = ("", false)
        for letter in name {
            text += (letter.isUppercase && followsLowercase ? "_" : "") + letter.lowercased()
            followsLowercase = letter.isLowercase
        }
        return text
    }
}
