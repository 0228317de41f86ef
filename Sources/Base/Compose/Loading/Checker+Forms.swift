/// What has a short and a long form.
extension Checker {
    private func make(_ text: String, _ value: Value) -> Value { Value(.string(text), at: value.position) }

    private func entry(_ key: String, _ content: Value.Content, _ value: Value) -> Value.Entry {
        Value.Entry(key: key, keyPosition: value.position, value: Value(content, at: value.position))
    }

    mutating func words(_ value: Value, _ path: Path) -> Value? {
        if let text = value.string {
            do throws(ShellWords.Problem) {
                let (words, hasComment) = try ShellWords.scan(text)
                guard budget.spend(words.count, on: .values, at: value.position) else { return nil }
                if hasComment {
                    warn(
                        .droppedComment, value, path,
                        "the text from # to the end of its line is dropped; quote the # to keep it")
                }
                return Value(.list(words.map { make($0, value) }), at: value.position)
            } catch {
                refuse(value, path, error.message)
                return nil
            }
        }
        guard value.list != nil else {
            mustBe([.string], value, path)
            return nil
        }
        return list(value, .string, isUnique: false, path)
    }

    mutating func test(_ value: Value, _ path: Path) -> Value? {
        if value.string != nil { return Value(.list([make("CMD-SHELL", value), value]), at: value.position) }
        return words(value, path)
    }

    mutating func keyValues(_ value: Value, nullIsKept: Bool, _ path: Path) -> Value? {
        var result: [Value.Entry] = []
        var places: [String: Int] = [:]
        func set(_ entry: Value.Entry) {
            if let place = places[entry.key] {
                let kind: WarningKind = entry.value.hasSameContent(as: result[place].value) ? .redundant : .repeatedKey
                warn(
                    kind, entry.value, path, subject: "\(path.key(entry.key))",
                    "\(entry.key) is given more than once; the last one counts")
                result[place] = entry
            } else {
                places[entry.key] = result.count
                result.append(entry)
            }
        }
        if value.list != nil {
            for item in list(value, .string, isUnique: isDocker, path)?.list ?? [] where item.directive != .reset {
                let parts = (item.string ?? "").split(
                    separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                let text = parts.count == 2 ? String(parts[1]) : nil
                set(entry(String(parts[0]), text.map { .string($0) } ?? (nullIsKept ? .null : .string("")), item))
            }
        } else if let entries = value.entries {
            for var entry in entries {
                guard !(isDocker && entry.key.isEmpty) else {
                    notAllowed(entry, path)
                    continue
                }
                let place = path.key(entry.key)
                guard let item = keyValue(entry.value, place) else { continue }
                let isEmptied = item.isNull && !nullIsKept && item.directive == nil
                entry.value = isEmptied ? make("", item) : item
                set(entry)
            }
        } else {
            mustBe(isDocker ? [.mapping] : [.mapping, .list], value, path)
            return nil
        }
        return Value(.map(result), at: value.position)
    }

    private mutating func keyValue(_ value: Value, _ path: Path) -> Value? {
        guard let item = value.isNull ? value : check(value, .anything, path) else { return nil }
        if item.isNull { return item }
        guard let text = item.text, !(isDocker && item.bool != nil) else {
            mustBe([.string, .number, .null], value, path)
            return nil
        }
        warnOfSpelling(item, path)
        return Value(.string(text), at: item.position, directive: item.directive)
    }

    mutating func options(_ value: Value, allowsNull: Bool, _ path: Path) -> Value? {
        guard let entries = asMapping(value, path) else { return nil }
        var result: [Value.Entry] = []
        for var entry in entries {
            let place = path.key(entry.key)
            guard let item = entry.value.isNull ? entry.value : check(entry.value, .anything, place) else {
                continue
            }
            if item.directive == .reset && !isDocker {
                entry.value = item
            } else if item.isNull && (allowsNull || !isDocker) {
                entry.value = make("", item)
            } else if let text = item.text, !(isDocker && item.bool != nil) {
                warnOfSpelling(item, place)
                entry.value = Value(.string(text), at: item.position, directive: item.directive)
            } else {
                mustBe(allowsNull ? [.string, .number, .null] : [.string, .number], item, place)
                continue
            }
            result.append(entry)
        }
        return Value(.map(result), at: value.position)
    }

    mutating func hosts(_ value: Value, _ path: Path) -> Value? {
        var result: [Value] = []
        func add(_ host: String, _ address: String, _ item: Value) {
            var address = address
            if address.hasPrefix("[") && address.hasSuffix("]") { address = String(address.dropFirst().dropLast()) }
            result.append(make("\(host):\(address)", item))
        }
        if value.list != nil {
            guard let items = list(value, .string, isUnique: true, path)?.list else { return nil }
            for (index, item) in items.enumerated() {
                let text = item.string ?? ""
                let mark = text.firstIndex(of: "=") ?? text.firstIndex(of: ":")
                guard let mark else {
                    warn(
                        .hostWithoutAddress, item, path.item(index), "has no address and is ignored: write HOST=ADDRESS"
                    )
                    continue
                }
                add(String(text[..<mark]), String(text[text.index(after: mark)...]), item)
            }
        } else if let entries = value.entries {
            for entry in entries.sorted(by: { $0.key < $1.key }) {
                let place = path.key(entry.key)
                if !isDocker, let directive = entry.value.directive {
                    result.append(Value(.string(entry.key + ":"), at: entry.keyPosition, directive: .reset))
                    if directive == .reset { continue }
                }
                let items = isDocker ? [entry.value] : entry.value.list ?? [entry.value]
                for item in items {
                    if item.isNull { warn(.hostWithoutAddress, item, place, "has no address and is ignored") }
                    guard let item = keyValue(item, place), !item.isNull else { continue }
                    add(entry.key, item.text ?? "", item)
                }
            }
        } else {
            mustBe([.mapping], value, path)
            return nil
        }
        return Value(.list(result), at: value.position)
    }

    mutating func expose(_ value: Value, _ path: Path) -> Value? {
        guard let items = asList(value, path) else { return nil }
        var result: [Value] = []
        for (index, item) in distinct(items, path) {
            guard let item = check(item, .anything, path.item(index)) else { continue }
            guard let text = item.text, item.bool == nil else {
                mustBe([.string, .number], item, path.item(index))
                continue
            }
            result.append(make(text, item))
        }
        return Value(.list(result), at: value.position)
    }

    mutating func ports(_ value: Value, _ path: Path) -> Value? {
        guard let items = asList(value, path) else { return nil }
        var result: [Value] = []
        for (index, item) in distinct(items, path) {
            let place = path.item(index)
            if item.entries != nil {
                guard let port = check(item, .object(FormShapes.port), place) else { continue }
                result.append(port)
            } else if let item = check(item, .anything, place) {
                if let text = item.text, item.bool == nil {
                    guard let notation = notation(text, item, place) else { continue }
                    guard result.count + notation.count <= StackLimits.portsMax else { return refusePorts(item, path) }
                    guard budget.spend(notation.count, on: .ports, at: item.position) else { return nil }
                    result += shortPorts(notation, item)
                } else {
                    mustBe(isDocker ? [.number] : [.number, .string, .mapping], item, place)
                }
            }
            guard result.count <= StackLimits.portsMax else { return refusePorts(item, path) }
        }
        return Value(.list(result), at: value.position)
    }

    private mutating func refusePorts(_ item: Value, _ path: Path) -> Value? {
        refuse(item, path, "more than \(StackLimits.portsMax) ports; use smaller ranges, or the host network")
        return nil
    }

    /// The `published` of a long port, after interpolation.
    mutating func publishedPort(_ value: Value, _ path: Path) -> Value? {
        guard !isDocker, let text = value.string else { return integer(value, path) }
        // The swarm then chooses a port.
        if text.isEmpty { return nil }
        guard let range = PortNotation.range(text[...]), text.contains("-") else { return integer(value, path) }
        if range.count == 1 { return Value(.integer(Int128(range.lowerBound)), at: value.position) }
        // A later file may replace the range, so it is refused only after the merge.
        return value
    }

    private mutating func notation(_ text: String, _ item: Value, _ path: Path) -> PortNotation? {
        guard let notation = PortNotation(text) else {
            refuse(
                item, path,
                isDocker
                    ? "Does not match format 'ports'" : "is not a port such as 8080:80, 8000-8002:80-82/udp: \(text)")
            return nil
        }
        if isDocker, !notation.address.isEmpty {
            findings.warn(
                .docker, at: item.position, path: "", "ignoring IP-address (\(text)) service will listen on '0.0.0.0'")
        }
        return notation
    }

    private func shortPorts(_ notation: PortNotation, _ item: Value) -> [Value] {
        notation.ports.map { port in
            var entries = [
                entry("mode", .string("ingress"), item), entry("target", .integer(Int128(port.target)), item),
            ]
            if port.published != 0 { entries.append(entry("published", .integer(Int128(port.published)), item)) }
            entries.append(entry("protocol", .string(notation.proto), item))
            if !isDocker, !notation.address.isEmpty {
                entries.append(entry("host_ip", .string(notation.address), item))
            }
            return Value(.map(entries), at: item.position)
        }
    }

    mutating func mounts(_ value: Value, _ path: Path) -> Value? {
        guard let items = asList(value, path) else { return nil }
        var result: [Value] = []
        for (index, item) in isDocker ? Array(items.enumerated()) : distinct(items, path) {
            let place = path.item(index)
            let written: String = (item["source"] ?? item).string ?? ""
            if item.entries != nil {
                if let mount = check(item, .object(FormShapes.mount), place) {
                    result.append(resolvingSource(of: mount, written: written, place))
                }
            } else if item.string != nil {
                guard let item = check(item, .string, place) else { continue }
                guard let mount = shortMount(item, place) else { continue }
                result.append(resolvingSource(of: mount, written: written, place))
            } else {
                mustBe(isDocker ? [.string] : [.string, .mapping], item, place)
            }
        }
        return Value(.list(result), at: value.position)
    }

    private mutating func shortMount(_ item: Value, _ path: Path) -> Value? {
        let notation: MountNotation
        do throws(MountNotation.Problem) {
            notation = try MountNotation(item.string ?? "")
        } catch {
            refuse(item, path, error.message)
            return nil
        }
        for option in notation.ignoredOptions {
            // These only tune the file sharing of Docker Desktop.
            let kind: WarningKind = ["cached", "delegated", "consistent"].contains(option) ? .redundant : .mountOption
            warn(kind, item, path, "the option \(option) has no effect")
        }
        var entries = [entry("type", .string(notation.type), item)]
        if !notation.source.isEmpty { entries.append(entry("source", .string(notation.source), item)) }
        entries.append(entry("target", .string(notation.target), item))
        if notation.isReadOnly { entries.append(entry("read_only", .bool(true), item)) }
        if let propagation = notation.propagation {
            entries.append(entry("bind", .map([entry("propagation", .string(propagation), item)]), item))
        }
        if notation.isNoCopy {
            entries.append(entry("volume", .map([entry("nocopy", .bool(true), item)]), item))
        }
        return Value(.map(entries), at: item.position)
    }

    /// Makes a bind mount's source absolute. A relative one keeps its spelling, by which it follows the stack.
    ///
    /// `written` begins with the source before interpolation, where `$PWD` is another way to write a relative path.
    private mutating func resolvingSource(of mount: Value, written: String, _ path: Path) -> Value {
        let isBind: Bool = mount["type"]?.string == "bind"
        if let value = mount[OptionExtension.key]?["as"], interpolates {
            let place: Path = path.key(OptionExtension.key).key("as")
            if choice(value, MountChoice.words, place) != nil, !isBind {
                refuse(value, place, "only a mount of type bind has this choice: remove it")
            }
        }
        guard isBind else { return mount }
        guard let source = mount["source"], let text = source.string, !text.isEmpty else {
            refuse(mount, path, "invalid mount config for type \"bind\": field Source must not be empty")
            return mount
        }
        var mount = mount
        if !MountNotation.isAbsoluteOnWindows(text) {
            if isUploaded, text.hasPrefix("~") {
                refuse(
                    source, path,
                    "\(text) needs a local folder, which an uploaded stack lacks: upload it under a relative path, or "
                        + "write its absolute path on the nodes")
            }
            mount["source"] = make(FilePath.resolve(text, from: directory, home: home), source)
            let isInCheckout: Bool =
                ["$PWD/", "$PWD:", "${PWD}", "${PWD:"].contains(where: (written + ":").hasPrefix)
                && usedVariables.contains("PWD") && !isUploaded
            if isInCheckout || !text.hasPrefix("/") && !text.hasPrefix("~") { mount["source"]?.spelling = text }
        }
        return mount
    }
}
