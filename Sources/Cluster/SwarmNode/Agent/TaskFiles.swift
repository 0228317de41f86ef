import Dispatching
import Ports
import SwarmCore
import SwarmModel

/// Turns the secrets and configs that a container names into its files.
struct TaskFiles {
    let secrets: [Secret]
    let configs: [Config]

    func files(of spec: ContainerSpec, _ template: TaskTemplate) throws(SwarmError) -> [ContainerFile] {
        try secretFiles(spec, template) + configFiles(spec, template)
    }

    private func secretFiles(_ spec: ContainerSpec, _ template: TaskTemplate) throws(SwarmError) -> [ContainerFile] {
        var files: [ContainerFile] = []
        for reference in spec.secrets ?? [] {
            guard let secret = secrets.first(where: { $0.id == reference.secretID }) else { continue }
            let file = reference.file ?? ReferencedFile(name: reference.secretName)
            let path = file.name.hasPrefix("/") ? file.name : "/run/secrets/" + file.name
            let data = try expanded(
                secret.spec.data, secret.spec.templating, "secret \(secret.spec.name)", spec, template)
            files.append(
                ContainerFile(
                    path: path, data: data, uid: UInt32(file.uid) ?? 0, gid: UInt32(file.gid) ?? 0, mode: file.mode,
                    isSecret: true))
            files[files.count - 1].isArchive = secret.spec.templating == .archive
        }
        return files
    }

    private func configFiles(_ spec: ContainerSpec, _ template: TaskTemplate) throws(SwarmError) -> [ContainerFile] {
        var files: [ContainerFile] = []
        for reference in spec.configs ?? [] {
            guard let file = reference.file,
                let config = configs.first(where: { $0.id == reference.configID })
            else { continue }
            let path = file.name.hasPrefix("/") ? file.name : "/" + file.name
            let data = try expanded(
                config.spec.data, config.spec.templating, "config \(config.spec.name)", spec, template)
            files.append(
                ContainerFile(
                    path: path, data: data, uid: UInt32(file.uid) ?? 0, gid: UInt32(file.gid) ?? 0, mode: file.mode,
                    isSecret: false))
            files[files.count - 1].isArchive = config.spec.templating == .archive
        }
        return files
    }

    /// The content as the container sees it: what was made with a template driver is expanded for each task.
    private func expanded(
        _ data: String?, _ driver: Driver?, _ what: String, _ spec: ContainerSpec, _ template: TaskTemplate
    ) throws(SwarmError) -> [UInt8] {
        let bytes = Base64.decode(lenient: data ?? "") ?? []
        guard let name = driver?.name, !name.isEmpty, driver != .archive else { return bytes }
        guard name == "golang" else {
            throw SwarmError(.invalidArgument, "failed to expand \(what): unrecognized template type: \(name)")
        }
        var attachments = TemplateAttachments()
        for entry in spec.env ?? [] {
            guard let sign = entry.firstIndex(of: "=") else { continue }
            attachments.environment[String(entry[..<sign])] = String(entry[entry.index(after: sign)...])
        }
        for reference in spec.secrets ?? [] {
            guard let secret = secrets.first(where: { $0.id == reference.secretID }) else { continue }
            attachments.secrets[reference.file?.name ?? reference.secretName] = Self.text(secret.spec.data)
        }
        for reference in spec.configs ?? [] {
            guard let config = configs.first(where: { $0.id == reference.configID }) else { continue }
            attachments.configs[reference.file?.name ?? reference.configName] = Self.text(config.spec.data)
        }
        return Array(try template.expand(file: String(decoding: bytes, as: UTF8.self), what, attachments).utf8)
    }

    private static func text(_ data: String?) -> String {
        String(decoding: Base64.decode(lenient: data ?? "") ?? [], as: UTF8.self)
    }
}

extension ContainerRequest {
    /// Call it once the request has its files.
    mutating func setSecretVariables(of task: SwarmTask) throws(SwarmError) {
        for variable in task.options.containerSecretEnv {
            guard let file = files.first(where: { $0.isSecret && $0.path == variable.path }) else {
                throw SwarmError(.notFound, "cannot set \(variable.name): the task has no secret at \(variable.path)")
            }
            secretVariables.append(try variable.entry(for: file.data))
        }
    }
}
