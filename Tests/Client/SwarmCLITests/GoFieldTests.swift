import SwarmCLI
import SwarmClient
import SwarmCore
import Testing

@Suite struct GoFieldTests {
    private static let network = #"{"Id":"n1","IPAM":{"Config":[{"AuxiliaryAddresses":{"a":"10.0.0.9"}}]}}"#
    private static let container =
        #"{"Id":"c1","HostConfig":{"CpuShares":2,"NanoCpus":5,"Dns":["192.0.2.1"],"#
        + #""PortBindings":{"80/tcp":[{"HostIp":"127.0.0.1"}]}}}"#
    private static let node =
        #"{"ID":"n","Version":{"Index":7},"Spec":{"Labels":{"a":"b"}},"ManagerStatus":{"Addr":"x"},"Status":{}}"#

    @Test(arguments: [
        (network, "{{.ID}} {{.Id}} {{json .ID}} {{printf \"%.1s\" .ID}}", "n1 n1 \"n1\" n"),
        (network, "{{range .IPAM.Config}}{{.AuxAddress.a}} {{$.ID}}{{end}}", "10.0.0.9 n1"),
        (network, "{{json .}}", network),
        (
            container, "{{.HostConfig.NanoCPUs}} {{.HostConfig.Resources.CPUShares}} {{.HostConfig.DNS}}",
            "5 2 [192.0.2.1]"
        ),
        (
            container, "{{(index .HostConfig.PortBindings \"80/tcp\" 0).HostIP}} {{.ContainerJSONBase.ID}}",
            "127.0.0.1 c1"
        ),
        (node, "{{.Meta.Version.Index}} {{.Spec.Annotations.Labels.a}}", "7 b"),
        (node, "{{.ManagerStatus.Leader}} [{{.Status.Message}}] {{.Nope}}", "false [] <no value>"),
        (#"{"HttpProxy":"p","CpuCfsQuota":true}"#, "{{.HTTPProxy}} {{.CPUCfsQuota}} [{{.HTTPSProxy}}]", "p true []"),
    ])
    func `templates accept Go's field names`(document: String, format: String, expected: String) throws {
        #expect(try Inspection.render([JSONValue(parsing: Array(document.utf8))], format: format) == expected + "\n")
    }
}
