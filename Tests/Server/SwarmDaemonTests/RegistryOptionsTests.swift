import ContainerdRuntime
import HostSystem
import RegistryClient
import SwarmCore
import Testing

@testable import SwarmDaemon

@Suite struct RegistryOptionsTests {
    @Test func `settings override the variables that dockerd reads`() throws {
        let options = try DaemonConfiguration(
            arguments: ["--registry-mirror", "https://a", "--registry-mirror=ghcr.io=https://b,https://c"],
            environment: ["https_proxy": "env:1", "HTTP_PROXY": "env:2", "DOCKER_SERVICE_PREFER_OFFLINE_IMAGE": "1"],
            fileText: "SWARMD_HTTPS_PROXY=file:1\nSWARMD_REGISTRY_MIRROR=https://d\nSWARMD_IMAGE_GC_HIGH_THRESHOLD=70%"
        ).registries
        #expect(options.mirrors.map(\.url) == ["https://a/", "https://b/", "https://c/"])
        #expect(options.proxy.httpsProxy == "file:1" && options.proxy.httpProxy == "env:2")
        #expect(options.prefersOfflineImages)
        #expect(options.collection.highThreshold == 70 && options.collection.lowThreshold == 65)
    }

    @Test(arguments: [
        ("SWARMD_IMAGE_GC_HIGH_THRESHOLD=101", "from 0 to 100"), ("SWARMD_IMAGE_GC_MIN_AGE=5", "such as 5m"),
        ("SWARMD_IMAGE_GC_LOW_THRESHOLD=90", "must not be above"),
        ("SWARMD_REGISTRY_MIRROR=m", "invalid registry mirror"),
        ("HTTPS_PROXY=http://u:s3cret@p", "expected SWARMD_KEY=value"),
    ])
    func `an invalid setting is rejected without its password`(line: String, text: String) {
        let error = #expect(throws: SwarmError.self) {
            try DaemonConfiguration(arguments: [], environment: [:], fileText: line)
        }
        #expect(error?.message.contains(text) == true)
        #expect(error?.message.contains("s3cret") == false)
    }
}
