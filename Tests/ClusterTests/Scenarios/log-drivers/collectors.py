"""Log collectors that record each message's bytes, with IDs and times masked, as one line of a file.

usage: collectors.py DIRECTORY PROTOCOL-TRANSPORT-PORT...
Run it in a node's namespaces: `journald-unix-0` creates the journal's socket under /run.
"""

import gzip
import os
import re
import socket
import sys
import threading
import zlib

import msgpack

MASKS = [
    (rb"[0-9a-f]{64}", b"ID"),
    (rb"CONTAINER_ID=[0-9a-f]{12}", b"CONTAINER_ID=ID"),
    (rb'"timestamp":\d{10}(\.\d{0,2}[1-9])?,', b'"timestamp":TIME,'),
    (rb'"_created":"[-\dT:.]+Z"', b'"_created":TIME'),
    (rb"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", b"TIME"),
    (rb"TIME\.\d{6}", b"TIME.MICROSECONDS"),
    (rb"[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d", b"TIME"),
    (rb"\[\d+\]: ", b"[PID]: "),
    (rb" \d+ shop - ", b" PID shop - "),
    (rb"x{100,}", lambda run: b"x*%d" % len(run[0])),
]


def record(name, message):
    for pattern, replacement in MASKS:
        message = re.sub(pattern, replacement, message)
    with open(f"{sys.argv[1]}/{name}", "a") as file:
        print(repr(message), file=file)


def fluentd_event(data):
    """Returns the first event's length, its bytes with the record's members sorted, and its chunk ID."""
    reader = msgpack.Unpacker(raw=True)
    reader.feed(data)

    def take(step):
        start = reader.tell()
        step()
        return data[start : reader.tell()]

    head = take(reader.read_array_header) + take(reader.skip)
    time = take(reader.skip)
    start = reader.tell()
    count = reader.read_map_header()
    head += b"TIME-%x-%d" % (time[0], len(time)) + data[start : reader.tell()]
    members = sorted(take(reader.skip) + take(reader.skip) for _ in range(count))
    options = take(reader.skip)
    chunk = msgpack.unpackb(options).get("chunk")
    return reader.tell(), head + b"".join(members) + options[:7], chunk


def serve_connection(name, connection):
    data = b""
    while received := connection.recv(1 << 16):
        data += received
        if not name.startswith("fluentd"):
            end = b"\0" if name.startswith("gelf") else b"\n"
            *messages, data = data.split(end)
            for message in messages:
                record(name, message + end)
            continue
        while True:
            try:
                length, event, chunk = fluentd_event(data)
            except msgpack.OutOfData:
                break
            data = data[length:]
            record(name, event)
            if chunk:
                connection.sendall(msgpack.packb({"ack": chunk}))


def serve_stream(name, listener):
    while True:
        threading.Thread(target=serve_connection, args=(name, listener.accept()[0])).start()


def serve_datagrams(name, listener):
    chunks = {}
    while True:
        data = listener.recv(1 << 18)
        if name.startswith("journald"):
            # Docker's order is random, and 20.10 does not send the timestamp yet.
            data = b"\n".join(sorted(re.sub(rb"SYSLOG_TIMESTAMP=.*\n", b"", data).split(b"\n")))
        framing = b""
        if data[:2] == b"\x1e\x0f":
            parts = chunks.setdefault(data[2:10], {})
            parts[data[10]] = data[12:]
            if len(parts) < data[11]:
                continue
            framing = b"%d chunks of %d " % (len(parts), len(parts[0]))
            data = b"".join(parts[index] for index in sorted(parts))
        if data[:2] == b"\x1f\x8b":
            data = b"gzip " + gzip.decompress(data)
        elif data[:1] == b"\x78":
            data = b"zlib " + zlib.decompress(data)
        record(name, framing + data)


for name in sys.argv[2:]:
    _, transport, port = name.split("-")
    if transport == "tcp":
        serve, listener = serve_stream, socket.create_server(("127.0.0.1", int(port)))
    elif transport == "udp":
        serve, listener = serve_datagrams, socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        listener.bind(("127.0.0.1", int(port)))
    else:
        os.makedirs("/run/systemd/journal")
        serve, listener = serve_datagrams, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        listener.bind("/run/systemd/journal/socket")
    threading.Thread(target=serve, args=(name, listener)).start()
open(f"{sys.argv[1]}/ready", "w").close()
