/// What can be judged only after all files are merged, because one file may complete or replace another's part.
extension StackLoader {
    /// Takes out the names without a definition, as in an override file whose settings are commented out.
    mutating func withoutBareNames(_ raw: Value) -> Value {
        func isBare(_ entry: Value.Entry) -> Bool { entry.value.isNull && entry.value.directive != .reset }
        var raw = raw
        for section in ["services", "secrets", "configs"] {
            guard let entries = raw[section]?.entries, entries.contains(where: isBare) else { continue }
            bareNames += entries.filter(isBare).map { (section, $0) }
            raw[section]?.content = .map(entries.filter { !isBare($0) })
        }
        return raw
    }

    /// Notes what is still incomplete or impossible, and drops the nulls that have taken a command back.
    mutating func checkMerged(_ document: inout Value) {
        let definitions = Definitions(document)
        for (section, entry) in bareNames where definitions[section, entry.key] == nil {
            findings.error(at: entry.keyPosition, path: "\(section).\(entry.key)", "must be a mapping, not null")
        }
        guard var services = document["services"]?.entries else { return }
        for (index, service) in services.enumerated() {
            check(service.value, "services.\(service.key)")
            for key in ["command", "entrypoint"] where service.value[key]?.isNull == true {
                services[index].value[key] = nil
            }
        }
        document["services"]?.content = .map(services)
    }

    private mutating func check(_ service: Value, _ path: String) {
        for limit in service["ulimits"]?.entries ?? [] where limit.value.entries != nil {
            for key in FormShapes.ulimit.required where limit.value[key] == nil {
                findings.error(at: limit.value.position, path: "\(path).ulimits.\(limit.key)", "\(key) is required")
            }
        }
        for (index, port) in (service["ports"]?.list ?? []).enumerated() {
            guard let published = port["published"], published.string != nil else { continue }
            findings.error(
                at: published.position, path: "\(path).ports.\(index).published",
                "a port of a service is published as one port, not as any of a range; 8000-8002:80-82 publishes "
                    + "several")
        }
    }

    /// The warnings of keys without effect that a later file has removed or set again.
    func warningsOfRemovedKeys(in document: Value) -> Set<Diagnostic> {
        var doubtful: [Position: [Diagnostic]] = [:]
        for warning in findings.warnings {
            switch (warning.kind, warning.position) {
            case (.ignoredKey?, let position?), (.unusedBuild?, let position?):
                doubtful[position, default: []].append(warning)
            default: continue
            }
        }
        var open: [Value] = [document]
        while !doubtful.isEmpty, let value = open.popLast() {
            open += value.list ?? []
            for entry in value.entries ?? [] {
                doubtful[entry.keyPosition] = nil
                // An extension at the top holds the anchors that services use.
                if !entry.key.hasPrefix("x-") || value.position != document.position { open.append(entry.value) }
            }
        }
        return Set(doubtful.values.joined())
    }
}
