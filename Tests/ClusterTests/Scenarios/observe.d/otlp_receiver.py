"""An OTLP/HTTP receiver that decodes with OpenTelemetry's own messages.

otlp_receiver.py DIR appends each span to DIR/spans.json. It serves HTTP on port 4318, and HTTPS with DIR/cert.pem and
DIR/key.pem on port 4319. It refuses requests without the key, and all requests while DIR/refuse exists.
"""

import json
import ssl
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.trace.v1.trace_pb2 import Span, Status

directory = Path(sys.argv[1])
lock = threading.Lock()


def values(pairs):
    return {pair.key: getattr(pair.value, pair.value.WhichOneof("value")) for pair in pairs}


def spans(request):
    for group in request.resource_spans:
        for scope in group.scope_spans:
            for span in scope.spans:
                yield {
                    "trace": span.trace_id.hex(),
                    "id": span.span_id.hex(),
                    "parent": span.parent_span_id.hex(),
                    "name": span.name,
                    "kind": Span.SpanKind.Name(span.kind),
                    "start": span.start_time_unix_nano / 1e9,
                    "end": span.end_time_unix_nano / 1e9,
                    "error": span.status.message if span.status.code == Status.STATUS_CODE_ERROR else None,
                    "attributes": values(span.attributes),
                    "resource": values(group.resource.attributes),
                }


class Receiver(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        sent = (self.path, self.headers["Content-Type"], self.headers["X-Key"], self.headers["traceparent"])
        accepts = sent == ("/v1/traces", "application/x-protobuf", "a b", None) and not (directory / "refuse").exists()
        if accepts:
            lines = "".join(json.dumps(span) + "\n" for span in spans(ExportTraceServiceRequest.FromString(body)))
            with lock, open(directory / "spans.json", "a") as file:
                file.write(lines)
        self.send_response(200 if accepts else 400)
        self.send_header("Content-Length", "0")
        self.end_headers()


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(directory / "cert.pem", directory / "key.pem")
plain, secure = (ThreadingHTTPServer(("198.18.0.200", port), Receiver) for port in (4318, 4319))
secure.socket = context.wrap_socket(secure.socket, server_side=True)
threading.Thread(target=secure.serve_forever, daemon=True).start()
(directory / "spans.json").touch()
plain.serve_forever()
