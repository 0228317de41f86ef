import Logging
import Monitoring
import SwarmCore
import Testing

@Suite struct TraceSettingsTests {
    private static let endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT"

    @Test func `tracing is off unless an endpoint is set and nothing disables it`() {
        #expect(TraceSettings(environment: [Self.endpoint: ""]) == TraceSettings())
        for (name, value) in ["OTEL_SDK_DISABLED": "TRUE", "OTEL_TRACES_EXPORTER": "none"] {
            #expect(TraceSettings(environment: [Self.endpoint: "http://a", name: value]) == TraceSettings())
        }
    }

    @Test func `the general endpoint gets the traces path and the one for traces does not`() {
        var environment = [Self.endpoint: "https://a:4318/otlp/"]
        #expect(TraceSettings(environment: environment).url?.text == "https://a:4318/otlp/v1/traces")
        environment["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"] = "http://[::1]/in?key=1"
        #expect(TraceSettings(environment: environment).url?.text == "http://[::1]/in?key=1")
        #expect(TraceSettings(environment: environment).url?.origin == "http://[::1]")
        #expect(CollectorURL("http://a/v1/traces", isBase: true)?.text == "http://a/v1/traces")
    }

    @Test func `the standard variables are read`() {
        let settings = TraceSettings(environment: [
            "OTEL_EXPORTER_OTLP_HEADERS": "Authorization=Basic%20YQ==, x-team = a%2Cb",
            "OTEL_RESOURCE_ATTRIBUTES": "service.name=ignored,zone=z%C3%BC", "OTEL_SERVICE_NAME": "swarm",
            "OTEL_TRACES_SAMPLER": "traceidratio", "OTEL_TRACES_SAMPLER_ARG": "0.5",
            "OTEL_EXPORTER_OTLP_TIMEOUT": "1500", "OTEL_EXPORTER_OTLP_CERTIFICATE": "/ca.pem",
        ])
        #expect(settings.headers == ["authorization": "Basic YQ==", "x-team": "a,b"])
        #expect(settings.resource == ["service.name": "swarm", "zone": "zü"])
        #expect(settings.sampler == TraceSampler(ratio: 0.5, followsParent: false))
        #expect(settings.timeout == .milliseconds(1500) && settings.caFile == "/ca.pem")
        #expect(settings.warnings == [])
    }

    @Test(arguments: [
        (endpoint, "collector:4317"), (endpoint, "http://user:secret@a"), (endpoint, "http://a:70000"),
        ("OTEL_EXPORTER_OTLP_HEADERS", "key=secret%0D%0Aother: 1"), ("OTEL_EXPORTER_OTLP_HEADERS", "secret"),
        ("OTEL_RESOURCE_ATTRIBUTES", "a=%zz"), ("OTEL_TRACES_SAMPLER", "xray"), ("OTEL_EXPORTER_OTLP_TIMEOUT", "5s"),
    ])
    func `an invalid variable is ignored with a warning that leaves out its value`(name: String, value: String) {
        let settings = TraceSettings(environment: [name: value])
        #expect(settings.warnings.count == 1)
        #expect(settings.warnings.allSatisfy { $0.hasPrefix(name) && !$0.contains(value) })
        #expect(settings.url == nil && settings.headers.isEmpty && settings.resource.isEmpty)
    }

    @Test func `an endpoint for gRPC is not used`() {
        let settings = TraceSettings(environment: [Self.endpoint: "http://a", "OTEL_EXPORTER_OTLP_PROTOCOL": "grpc"])
        #expect(settings.url == nil && settings.warnings.count == 1)
    }

    @Test func `a CA file that cannot be read is an error`() throws {
        var settings = TraceSettings()
        settings.caFile = "/missing/ca.pem"
        let url = try #require(CollectorURL("https://localhost", isBase: true))
        let error = #expect(throws: SwarmError.self) {
            try SpanExporter(settings, url: url, resource: [:], logger: Logger(label: "test"))
        }
        #expect(error?.message.contains("/missing/ca.pem") == true)
    }
}
