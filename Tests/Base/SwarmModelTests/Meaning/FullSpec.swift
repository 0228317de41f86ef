import Foundation
import SwarmCore
import SwarmModel

/// A specification in which every field of the template and the endpoint has a value that is not its default.
enum FullSpec {
    static let text = """
        {"TaskTemplate": {
          "ContainerSpec": {
            "Image": "app:1", "Labels": {"a": "b"}, "Command": ["sh", "-c"], "Args": ["x", "y"], "Hostname": "h",
            "Env": ["A=1", "B=", "C"], "Dir": "/d", "User": "u", "Groups": ["g", "h"],
            "Privileges": {
              "CredentialSpec": {"Config": "c", "File": "f", "Registry": "r"},
              "SELinuxContext": {"Disable": true, "User": "u", "Role": "r", "Type": "t", "Level": "l"},
              "Seccomp": {"Mode": "custom", "Profile": "p"}, "AppArmor": {"Mode": "custom", "Profile": "p"},
              "NoNewPrivileges": true},
            "Init": true, "TTY": true, "OpenStdin": true, "ReadOnly": true, "StopSignal": "SIGINT",
            "StopGracePeriod": 7,
            "Healthcheck": {
              "Test": ["CMD", "x"], "Interval": 1, "Timeout": 2, "StartPeriod": 3, "StartInterval": 4, "Retries": 5},
            "Mounts": [\(mount("/a")), \(mount("/a/b"))], "Hosts": ["192.0.2.1 a", "192.0.2.2 b"],
            "DNSConfig": {"Nameservers": ["192.0.2.1", "192.0.2.2"], "Search": ["a", "b"], "Options": ["a:1", "b"]},
            "Secrets": [
              {"SecretID": "s", "SecretName": "s", "File": \(file("a"))},
              {"SecretID": "t", "SecretName": "t", "File": \(file("b"))}],
            "Configs": [
              {"ConfigID": "c", "ConfigName": "c", "File": \(file("a")), "Runtime": {}},
              {"ConfigID": "d", "ConfigName": "d", "File": \(file("b")), "Runtime": {}}],
            "Isolation": "process", "Sysctls": {"a": "1"}, "CapabilityAdd": ["CAP_KILL", "CAP_CHOWN"],
            "CapabilityDrop": ["CAP_MKNOD", "CAP_SETUID"], "OomScoreAdj": 5,
            "Ulimits": [{"Name": "core", "Soft": 1, "Hard": 2}, {"Name": "nofile", "Soft": 1, "Hard": 2}]},
          "NetworkAttachmentSpec": {"ContainerID": "c"},
          "Resources": {
            "Limits": {"NanoCPUs": 1, "MemoryBytes": 2, "Pids": 3},
            "Reservations": {"NanoCPUs": 1, "MemoryBytes": 2, "GenericResources": [\(generic("a")), \(generic("b"))]}},
          "RestartPolicy": {"Condition": "none", "Delay": 1, "MaxAttempts": 2, "Window": 3},
          "Placement": {
            "Constraints": ["node.id==a", "node.role!=b"], "MaxReplicas": 1,
            "Preferences": [{"Spread": {"SpreadDescriptor": "a"}}, {"Spread": {"SpreadDescriptor": "b"}}],
            "Platforms": [{"Architecture": "amd64", "OS": "linux"}, {"Architecture": "arm64", "OS": "windows"}]},
          "Networks": [
            {"Target": "a", "Aliases": ["x", "y"], "DriverOpts": {"a": "b"}},
            {"Target": "b", "Aliases": ["x", "y"], "DriverOpts": {"a": "b"}}],
          "LogDriver": {"Name": "local", "Options": {"a": "b"}}, "ForceUpdate": 1, "Runtime": "attachment"},
         "EndpointSpec": {"Mode": "dnsrr", "Ports": [
           {"Name": "a", "Protocol": "udp", "TargetPort": 1, "PublishedPort": 2, "PublishMode": "host"},
           {"Name": "b", "Protocol": "udp", "TargetPort": 3, "PublishedPort": 4, "PublishMode": "host"}]}}
        """

    private static func mount(_ target: String) -> String {
        """
        {"Type": "bind", "Source": "/s", "Target": "\(target)", "ReadOnly": true, "Consistency": "cached",
         "BindOptions": {"Propagation": "shared", "NonRecursive": true, "CreateMountpoint": true,
           "ReadOnlyNonRecursive": true, "ReadOnlyForceRecursive": true},
         "VolumeOptions": {"NoCopy": true, "Labels": {"a": "b"}, "Subpath": "p",
           "DriverConfig": {"Name": "local", "Options": {"a": "b"}}},
         "TmpfsOptions": {"SizeBytes": 1, "Mode": 2, "Options": [["exec"], ["noexec"]]},
         "ImageOptions": {"Subpath": "p"}}
        """
    }

    private static func file(_ name: String) -> String { #"{"Name": "\#(name)", "UID": "1", "GID": "2", "Mode": 3}"# }

    private static func generic(_ kind: String) -> String {
        """
        {"NamedResourceSpec": {"Kind": "\(kind)", "Value": "v"},
         "DiscreteResourceSpec": {"Kind": "\(kind)", "Value": 1}}
        """
    }

    static func tree() throws -> JSONValue { try JSONValue(parsing: Array(text.utf8)) }

    static func spec(_ tree: JSONValue) throws -> ServiceSpec {
        try JSONDecoder().decode(ServiceSpec.self, from: JSONEncoder().encode(tree))
    }
}
