/// The processor architecture that this program runs on.
package enum MachineArchitecture {
    #if arch(x86_64)
        /// As `uname -m` prints it. Node descriptions use this name.
        package static let kernelName = "x86_64"
    #elseif arch(arm64)
        /// As `uname -m` prints it. Node descriptions use this name.
        package static let kernelName = "aarch64"
    #else
        #error("Only x86-64 and arm64 are supported: the seccomp profile has no rules for other architectures.")
    #endif

    /// As images and `docker version` spell it: `amd64` or `arm64`.
    package static let imageName = Platform.normalized(architecture: kernelName)
}
