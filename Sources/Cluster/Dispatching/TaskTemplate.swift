import GoTemplate
package import SwarmCore
package import SwarmModel

/// Docker's `{{.Node.Hostname}}` placeholders in host names, environment, mounts and volume options of one task.
package struct TaskTemplate: Sendable {
    private let values: TemplateValue

    package init(_ task: SwarmTask, hostname: String, architecture: String = MachineArchitecture.kernelName) {
        let labels = (task.serviceLabels ?? [:]).mapValues { TemplateValue.string($0) }
        values = .map([
            "Service": .map([
                "ID": .string(task.serviceID ?? ""), "Name": .string(task.serviceName ?? ""),
                "Labels": .map(labels),
            ]),
            "Node": .map([
                "ID": .string(task.nodeID ?? ""), "Hostname": .string(hostname),
                "Platform": .map(["Architecture": .string(architecture), "OS": .string("linux")]),
            ]),
            "Task": .map([
                "ID": .string(task.id), "Name": .string(task.containerName),
                "Slot": .string(task.slot.map(String.init) ?? task.nodeID ?? ""),
            ]),
        ])
    }

    /// The container spec with every placeholder replaced, and without the empty values that stand for the image's.
    /// - Throws: `.invalidArgument`, saying which field could not be expanded and why.
    package func expand(_ spec: ContainerSpec) throws(SwarmError) -> ContainerSpec {
        var (spec, budget) = (spec.withoutEmptyOverrides, TemplateBudget.fields)
        if let hostname = spec.hostname { spec.hostname = try expand(hostname, "hostname", &budget) }
        if let env = spec.env {
            var expanded: [String] = []
            for entry in env { expanded.append(try expandValue(of: entry, &budget)) }
            spec.env = expanded
        }
        if let mounts = spec.mounts {
            var expanded: [Mount] = []
            for mount in mounts { expanded.append(try expand(mount, &budget)) }
            spec.mounts = expanded
        }
        return spec
    }

    /// The host name that the task's container has; empty when it was given none, or one that no container starts with.
    static func hostname(of task: SwarmTask, on node: String) -> String {
        let asked = task.spec.containerSpec?.hostname ?? ""
        guard asked.contains("{{") else { return asked }
        var budget = TemplateBudget.fields
        return (try? TaskTemplate(task, hostname: node).expand(asked, "hostname", &budget)) ?? ""
    }

    /// The host names without a dot of the first 64 slots, if they follow from the slot alone.
    static func slotHostnames(of service: Service) -> [String]? {
        guard let asked = service.spec.taskTemplate.containerSpec?.hostname, service.spec.mode.replicated != nil,
            asked.contains(".Task.Slot"), ![".Node", ".Task.ID", ".Task.Name"].contains(where: { asked.contains($0) })
        else { return nil }
        var task = SwarmTask(id: "", spec: service.spec.taskTemplate, serviceID: service.id)
        (task.serviceName, task.serviceLabels) = (service.spec.name, service.spec.labels)
        return (0..<Int(min(service.spec.replicas, 64))).map { index in
            task.slot = index + 1
            return hostname(of: task, on: "")
        }.filter { !$0.contains(".") }
    }

    private func expand(_ mount: Mount, _ budget: inout TemplateBudget) throws(SwarmError) -> Mount {
        var mount = mount
        if let source = mount.source {
            mount.source = try expand(
                source, "mounts", &budget, context: "expanding mount source \(Self.quoted(source)): ")
        }
        if let target = mount.target {
            mount.target = try expand(
                target, "mounts", &budget, context: "expanding mount target \(Self.quoted(target)): ")
        }
        for (key, value) in mount.volumeOptions?.labels ?? [:] {
            mount.volumeOptions?.labels?[key] = try expand(value, "mounts", &budget)
        }
        for (key, value) in mount.volumeOptions?.driverConfig?.options ?? [:] {
            do throws(SwarmError) {
                mount.volumeOptions?.driverConfig?.options?[key] = try expand(value, "mounts", &budget)
            } catch {
                guard Redaction.mountOptions(value) != value else { throw error }
                // The template parser's error may quote part of the password.
                throw SwarmError(
                    .invalidArgument,
                    "expanding mounts failed: volume option \(Self.quoted(key)) is not a valid template; "
                        + "write a literal {{ as {{\"{{\"}}")
            }
        }
        return mount
    }

    /// Only what stands behind the first `=` of a variable is a template.
    private func expandValue(of entry: String, _ budget: inout TemplateBudget) throws(SwarmError) -> String {
        guard let sign = entry.firstIndex(of: "=") else { return entry }
        let value = String(entry[entry.index(after: sign)...])
        // The value may be a password, so the error quotes none of it unless it looks like a template.
        let name = Self.quoted(String(entry[..<sign]))
        do throws(SwarmError) {
            return try String(entry[...sign]) + expand(value, "env", &budget, context: "expanding env \(name): ")
        } catch {
            guard !value.contains("}}") else { throw error }
            throw SwarmError(
                .invalidArgument,
                "expanding env failed: variable \(name) is not a valid template; write a literal {{ as {{\"{{\"}}")
        }
    }

    private static func quoted(_ text: String) -> String {
        "\"" + text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") + "\""
    }

    private func expand(
        _ text: String, _ field: String, _ budget: inout TemplateBudget, context: @autoclosure () -> String = ""
    ) throws(SwarmError) -> String {
        guard text.contains("{{") else { return text }
        do throws(TemplateError) {
            return try Template(parsing: text, missingKey: .error).render(values, within: &budget)
        } catch {
            throw SwarmError(.invalidArgument, "expanding \(field) failed: \(context())\(Self.words(error))")
        }
    }

    /// A templated secret or config, which may also name what else its task has.
    package func expand(
        file text: String, _ what: String, _ attachments: TemplateAttachments
    ) throws(SwarmError) -> String {
        do throws(TemplateError) {
            return try Template(parsing: text, functions: attachments.functions, missingKey: .error, budget: .document)
                .render(values)
        } catch {
            throw SwarmError(.invalidArgument, "failed to expand \(what): \(Self.words(error))")
        }
    }

    /// In Docker's words, which call the template `expansion` and what it is expanded with `Context`.
    private static func words(_ error: TemplateError) -> String {
        // The command line's word for errors of `--format` has no place here.
        String("\(error)".trimmingPrefix("template parsing error: "))
            .replacing("template: :", with: "template: expansion:")
            .replacing("executing \"\" at", with: "executing \"expansion\" at")
            .replacing("in type map[string]interface {}", with: "in type *template.Context")
    }

    /// Refuses at creation what no task could expand, by trying it on an imaginary task.
    package static func check(_ spec: ServiceSpec) throws(SwarmError) {
        guard let container = spec.taskTemplate.containerSpec else { return }
        var task = SwarmTask(id: "taskid")
        (task.serviceID, task.serviceName, task.nodeID, task.slot) = ("serviceid", spec.name, "nodeid", 1)
        task.serviceLabels = spec.labels
        do throws(SwarmError) {
            _ = try TaskTemplate(task, hostname: "hostname").expand(container)
        } catch { throw Rejection.invalid(error.message) }
    }
}

/// What templated secrets and configs may ask for by name: the task's variables, and its files by their targets.
package struct TemplateAttachments: Sendable {
    package var environment: [String: String] = [:]
    package var secrets: [String: String] = [:]
    package var configs: [String: String] = [:]

    package init() {}

    var functions: [String: Template.Function] {
        [
            // Go's map gives nothing for a variable that is not set.
            "env": lookup("env", environment) { _ in "" },
            "secret": lookup("secret", secrets) { _ in nil },
            "config": lookup("config", configs) { _ in nil },
        ]
    }

    private func lookup(
        _ kind: String, _ values: [String: String], otherwise: @escaping @Sendable (String) -> String?
    ) -> Template.Function {
        Template.Function { arguments throws(TemplateError) in
            guard arguments.count == 1, case .string(let name) = arguments[0] else {
                throw TemplateError.argumentCount(of: "\(kind)", want: "1", got: arguments.count)
            }
            guard let value = values[name] ?? otherwise(name) else {
                throw TemplateError("\(kind) target \(name) not found")
            }
            return .string(value)
        }
    }
}
