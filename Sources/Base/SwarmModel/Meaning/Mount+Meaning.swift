/// `Consistency` is left out, because it has no effect on Linux.
extension Mount: Respellable {
    package var canonical: Mount {
        Mount(
            type: type.unlessEmpty?.unless("volume"), source: type == "tmpfs" ? nil : source.unlessEmpty,
            target: target?.contains("{{") == true ? target : mountPoint, readOnly: readOnly?.unless(false),
            bindOptions: bindOptions.canonical, volumeOptions: volumeOptions.canonical,
            tmpfsOptions: tmpfsOptions.canonical, imageOptions: imageOptions.canonical)
    }
}

extension BindOptions: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            propagation: propagation.unlessEmpty?.unless("rprivate"), nonRecursive: nonRecursive?.unless(false),
            createMountpoint: createMountpoint?.unless(false),
            readOnlyNonRecursive: readOnlyNonRecursive?.unless(false),
            readOnlyForceRecursive: readOnlyForceRecursive?.unless(false))
    }
}

/// The driver `local` is not implied, because a mount without a driver also finds a plugin's volume.
extension VolumeOptions: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            noCopy: noCopy?.unless(false), labels: labels.unlessEmpty, driverConfig: driverConfig.canonical,
            subpath: subpath.unlessEmpty)
    }
}

extension TmpfsOptions: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(sizeBytes: sizeBytes?.unless(0), mode: mode?.unless(0), options: options.unlessEmpty)
    }
}

extension ImageOptions: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self { Self(subpath: subpath.unlessEmpty) }
}
