import SwarmCore

/// Finds options that are valid by themselves but that a service cannot have.
enum OptionApplicability {
    /// One reason for each problem, with its remedy.
    static func problems(of spec: ServiceSpec) -> [String] {
        let options: ServiceOptions = spec.options
        var problems: [String] = ExternalService.problems(of: spec)
        if spec.isJob, options.hasReadinessProbe {
            problems.append(
                "\(ServiceOptionTable.prefix)ready.* cannot be used: a job's tasks run to completion and get no "
                    + "traffic. Remove the labels")
        }
        if options.disruptionMax != nil, spec.isJob || spec.isExternal {
            problems.append(
                "\(ServiceOptionTable.prefix)disruption.max cannot be used: only the tasks of a replicated or a global "
                    + "service have planned stops. Remove the label")
        }
        if spec.hasReleaseCommand, spec.isJob || spec.isExternal || spec.isSidecar {
            problems.append(
                "\(ServiceSpec.releaseCommandLabel) cannot be used: jobs, sidecars and external services have no "
                    + "release step. Move the label to a replicated or a global service")
        }
        problems += AutoscaleRules.problems(of: spec)
        problems += PortAddress.problems(of: spec)
        problems += PersistOption.problems(of: spec)
        problems += VolumeBackupSettings.problems(of: spec)
        problems += FailoverOptions(spec).problems
        problems += SingleWriterOption(spec)?.problems ?? []
        problems += SecretVariable.problems(of: spec)
        problems += PeerShare.problems(of: spec.options) + ScrapeLabels.problems(ofScraper: spec)
        problems = SidecarRules.problems(of: spec) + problems
        problems += ServiceIdentity.problems(of: spec)
        if options.apiRole == nil, !options.apiStacks.isEmpty {
            problems.append("\(ServiceOptionTable.prefix)api.stacks limits a role: set api.role too")
        }
        if let obstacle = obstacleToBalancing(spec) {
            for row in options.differingRows(from: ServiceOptions(labels: nil)) where needsBalancer(row) {
                problems.append("\(row.label) cannot be used: \(obstacle.reason). Remove the label\(obstacle.remedy)")
            }
        }
        if options.faultReset.hundredths + options.faultDrop.hundredths > Share.all.hundredths {
            problems.append(
                "\(ServiceOptionTable.prefix)fault.reset (\(options.faultReset)) and fault.drop (\(options.faultDrop)) "
                    + "add up to more than 100%. Lower one of them")
        }
        return problems
    }

    private static func needsBalancer(_ row: OptionRow) -> Bool {
        row.label != PortAddress.label
            && ["canary.", "lb.", "primary.", "publish.", "fault.reset", "fault.drop"].contains {
                row.key.hasPrefix($0)
            }
    }

    private static func obstacleToBalancing(_ spec: ServiceSpec) -> (reason: String, remedy: String)? {
        if spec.isJob { return ("a job's tasks run to completion and are not balanced", "") }
        if spec.endpointSpec?.mode == "dnsrr" {
            return ("with endpoint mode dnsrr, clients bypass the load balancer", ", or use endpoint mode vip")
        }
        if spec.endpointSpec?.ports?.contains(where: \.isHostMode) == true {
            return ("a port in host mode bypasses the load balancer", ", or publish the port in ingress mode")
        }
        return nil
    }
}
