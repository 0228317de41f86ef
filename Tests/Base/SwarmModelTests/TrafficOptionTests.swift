import SwarmCore
import SwarmModel
import Testing

@Suite struct TrafficOptionTests {
    private func spec(_ options: [String: String]) -> ServiceSpec {
        ServiceSpec(labels: Dictionary(uniqueKeysWithValues: options.map { ("com.swarmd." + $0, $1) }))
    }

    private func rejection(_ spec: ServiceSpec, stored: [ServiceSpec] = []) -> String {
        do { try OptionValidation.check(spec, stored: stored) } catch { return error.message }
        return ""
    }

    @Test func `labels are parsed into typed values`() {
        let options = spec([
            "canary.steps": "0.5%:90s, 25%:manual", "lb.rate-limit": "10/min", "ready.http": "8080",
            "publish.from": "192.0.2.9/24, fd00::1", "drain.timeout": "0s", "fault.drop": "0.05%",
        ]).options
        #expect(options.canarySteps.map(\.description) == ["0.5%:1m30s", "25%:manual"])
        #expect(options.lbRateLimit?.description == "10/m" && options.readyHTTP?.path == "/")
        #expect(options.publishFrom.map(\.description) == ["192.0.2.0/24", "fd00::1/128"])
        #expect(options.drainTimeout == .zero && options.drainMin == nil)
        #expect(options.faultDrop.hundredths == 5 && options.faultDrop.description == "0.05%")
    }

    @Test(arguments: [
        ("canary.steps", "101%:1m", "between 0% and 100%"), ("canary.steps", "50%:1m,50%:1m", "out of order"),
        ("canary.steps", "5%", "SHARE:TIME"), ("canary.steps", "5%:soon", "neither manual nor a duration"),
        ("fault.reset", "10", "from 0% to 100%"), ("fault.reset", "-1%", "from 0% to 100%"),
        ("fault.reset", "%", "from 0% to 100%"), ("fault.reset", "0.001%", "from 0% to 100%"),
        ("lb.policy", "random", "one of round-robin"), ("lb.rate-limit", "0/s", "a rate such as"),
        ("lb.rate-limit", "5/", "a rate such as"), ("publish.from", "", "1 to 1024"),
        ("publish.from", "10.0.0.0/8 } accept", "subnets"), ("ready.http", "80/a b", "PORT/PATH"),
        ("ready.tcp", "0", "a port from 1"),
    ])
    func `an invalid value is rejected with the reason`(key: String, value: String, reason: String) {
        #expect(rejection(spec([key: value])).contains(reason))
    }

    @Test(arguments: ["canary.steps=5%:1m", "lb.policy=prefer-local", "publish.from=10.0.0.1", "fault.drop=1%"])
    func `a service that bypasses the balancer has no policy`(option: String) {
        let parts = option.split(separator: "=").map(String.init)
        let valid = spec([parts[0]: parts[1]])
        var (job, dnsrr, host) = (valid, valid, valid)
        job.mode = ServiceMode(replicatedJob: ReplicatedJobMode())
        dnsrr.endpointSpec = EndpointSpec(mode: "dnsrr")
        host.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishMode: "host")])
        #expect(rejection(valid) == "")
        for (spec, reason) in [(job, "a job's tasks"), (dnsrr, "dnsrr"), (host, "host mode")] {
            #expect(rejection(spec, stored: [valid]).contains(reason))
            // An earlier release may have stored it.
            #expect(rejection(spec, stored: [spec]) == "")
        }
    }
}
