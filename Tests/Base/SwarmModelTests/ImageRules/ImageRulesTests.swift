import SwarmCore
import SwarmModel
import Testing

private let digest = "sha256:" + String(repeating: "a", count: 64)

private func requirements(
    swarm: ImagePolicy? = nil, shop: ImagePolicy? = nil, for stack: String? = nil, version: UInt64 = 1
) throws -> ImageRequirements {
    var resources: [String: CustomResource] = [:]
    for (scope, policy) in [(nil, swarm), ("shop", shop)] as [(String?, ImagePolicy?)] {
        guard let policy else { continue }
        let name = StoredImagePolicy.resourceName(stack: scope)
        resources[name] = CustomResource(id: name, spec: try CustomResourceSpec(name: name, policy))
        resources[name]?.version = ObjectVersion(index: version)
    }
    return try ImageRequirements(stack: stack) { resources[$0] }
}

private func refusal(_ requirements: ImageRequirements, _ image: String) -> String? {
    do { try requirements.checkReference(image) } catch { return error.code == .permissionDenied ? error.message : "" }
    return nil
}

@Suite struct ImageRulesTests {
    @Test(arguments: [
        ("registry.example.com", "registry.example.com/a/b:1", true),
        ("registry.example.com/", "Registry.Example.com/a", true),
        ("registry.example.com", "registry.example.com.evil.test/a", false),
        ("registry.example.com", "registry.example.com:5000/a", false),
        ("registry.example.com", "evil.test/registry.example.com/a", false),
        ("registry.example.com", "registry.example.com", false),
        ("registry.example.com/team/*", "registry.example.com/team/app", true),
        ("registry.example.com/team", "registry.example.com/team:1", true),
        ("registry.example.com/team", "registry.example.com/team-b/app", false),
        ("registry.example.com/team", "registry.example.com/team/../other/app", false),
        ("localhost:5000", "localhost:5000/app", true),
        ("localhost:5000", "localhost:50001/app", false),
        ("docker.io/library", "nginx", true),
        ("index.docker.io/library/nginx", "docker.io/nginx:1", true),
        ("docker.io/library", "someone/nginx", false),
        ("docker.io/someone", "someone", false),
        ("docker.io", "Someone/nginx", false),
        ("docker.io", "0123abc", false),
        ("docker.io", "sha256:0123abc", false),
        ("docker.io", "cafe:latest", true),
    ])
    func `a prefix matches whole components of the normalized name`(entry: String, image: String, isAllowed: Bool)
        throws
    {
        #expect((refusal(try requirements(swarm: ImagePolicy(allow: [entry])), image) == nil) == isAllowed)
    }

    @Test(arguments: [
        ImagePolicy(), ImagePolicy(requireDigest: false), ImagePolicy(allow: []), ImagePolicy(keys: []),
        ImagePolicy(allow: ["nginx"]), ImagePolicy(allow: [""]), ImagePolicy(allow: ["https://example.com"]),
        ImagePolicy(allow: ["example.com/app:1"]), ImagePolicy(allow: ["*.example.com"]),
        ImagePolicy(allow: ["example.com/team*"]), ImagePolicy(scanner: ImageScanner(url: "ftp://example.com")),
        ImagePolicy(scanner: ImageScanner(url: "https://")), ImagePolicy(scanner: ImageScanner(url: "http://a:b/")),
        ImagePolicy(scanner: ImageScanner(url: "https://ann:s3cret@example.com")),
        ImagePolicy(scanner: ImageScanner(url: "https://example.com", token: "s3cret\r\nX: y")),
        ImagePolicy(scanner: ImageScanner(url: "https://example.com", timeout: 0)),
        ImagePolicy(scanner: ImageScanner(url: "https://example.com", token: "s3cret").redacted),
        ImagePolicy(scanner: ImageScanner(url: "https://example.com?key=s3cret").redacted),
    ])
    func `a malformed policy is refused without repeating a credential`(policy: ImagePolicy) {
        let error = #expect(throws: SwarmError.self) { try policy.validate() }
        #expect(error?.code == .invalidArgument)
        #expect(error?.message.contains("s3cret") == false)
    }

    @Test func `a stack's policy adds to the swarm's, and every violation is listed`() throws {
        let (swarm, shop) = (ImagePolicy(allow: ["example.com"]), ImagePolicy(requireDigest: true))
        let both = try requirements(swarm: swarm, shop: shop, for: "shop")
        let message = try #require(refusal(both, "nginx"))
        #expect(message.contains("the swarm's image policy allows only images from example.com"))
        #expect(message.contains("the image policy of stack shop requires a digest"))
        #expect(refusal(both, "example.com/app@\(digest)") == nil)
        #expect(refusal(try requirements(swarm: swarm, shop: shop, for: "blog"), "example.com/app") == nil)
        #expect(try requirements(shop: shop, for: "swarm").isEmpty)
    }

    @Test func `an approval counts for one pinned image and one version of the policies`() throws {
        let policy = ImagePolicy(scanner: ImageScanner(url: "http://scanner:8080/check"))
        let (current, image) = (try requirements(swarm: policy), "app:1@\(digest)")
        let approval = current.approval(of: image)
        #expect(current.isApproved(image, by: approval))
        #expect(!current.isApproved(image, by: nil))
        #expect(!current.isApproved("other@\(digest)", by: approval))
        #expect(!current.isApproved("app:1", by: current.approval(of: "app:1")))
        #expect(try !requirements(swarm: policy, version: 2).isApproved(image, by: approval))
        #expect(try !requirements(swarm: policy, shop: policy, for: "shop").isApproved(image, by: approval))
    }

    @Test func `an update is checked as far as it changes what runs`() {
        func extent(_ image: String, _ change: (inout ServiceSpec) -> Void) -> ImageRequirements.Extent {
            let old = ServiceSpec(name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: image)))
            var new = old
            change(&new)
            return ImageRequirements.Extent(from: old, to: new)
        }
        let pinned = "app@\(digest)"
        #expect(extent("app") { $0.mode.replicated = ReplicatedMode(replicas: 5) } == .nothing)
        #expect(extent(pinned) { $0.taskTemplate.forceUpdate = 1 } == .reference)
        #expect(extent("app") { $0.taskTemplate.forceUpdate = 1 } == .everything)
        #expect(extent(pinned) { $0.taskTemplate.containerSpec?.image = "other@\(digest)" } == .everything)
        #expect(extent(pinned) { $0.labels = [StackLabel.namespace: "shop"] } == .everything)
    }

    @Test func `a listing hides the scanner's token and query`() {
        let policy = ImagePolicy(scanner: ImageScanner(url: "https://example.com/check?key=s3cret", token: "s3cret"))
        let shown = ImagePolicyListing(stack: nil, updatedAt: .zero, policy: policy).policy.scanner
        #expect(shown == ImageScanner(url: "https://example.com/check?<hidden>", token: "<hidden>"))
    }
}
