"""Protobuf without a schema, and either end of a gRPC connection that may break the rules."""

import collections
import contextlib
import socket
from collections.abc import Callable, Iterator
from typing import Any

from h2 import config, connection, events, exceptions  # type: ignore

# By field number. A list is a repeated field.
Message = dict[int, Any]


def varint(number: int) -> bytes:
    number %= 1 << 64
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def encode(message: Message) -> bytes:
    def field(number: int, value: Any) -> bytes:
        if isinstance(value, list):
            return b"".join(field(number, each) for each in value)
        if isinstance(value, int):
            return varint(number << 3) + varint(value)
        if isinstance(value, str):
            value = value.encode(errors="replace")
        data = encode(value) if isinstance(value, dict) else value
        return varint(number << 3 | 2) + varint(len(data)) + data

    return b"".join(field(number, value) for number, value in message.items())


def decode(data: bytes) -> Message:
    rest = iter(data)

    def number(byte: int) -> int:
        return byte if byte < 128 else byte & 127 | number(next(rest)) << 7

    fields = ((number(first), number(next(rest))) for first in rest)
    return {key >> 3: bytes(next(rest) for _ in range(value)) if key & 7 == 2 else value for key, value in fields}


def framed(data: bytes) -> bytes:
    return b"\0" + len(data).to_bytes(4) + data


def upgrade(path: str, route: str, headers: dict[str, str]) -> socket.socket:
    link = socket.socket(socket.AF_UNIX)
    link.settimeout(60)
    link.connect(path)
    fields = {"Host": "d", "Connection": "Upgrade", "Upgrade": "h2c", "Content-Length": "0", **headers}
    link.sendall("\r\n".join([f"POST {route} HTTP/1.1", *(f"{k}: {v}" for k, v in fields.items()), "", ""]).encode())
    head = b""
    while not head.endswith(b"\r\n\r\n") and (byte := link.recv(1)):
        head += byte
    if not head.startswith(b"HTTP/1.1 101"):
        raise ConnectionError(f"{route} was not upgraded: {head!r}")
    return link


class Peer:
    def __init__(self, is_client: bool, write: Callable[[bytes], None]) -> None:
        self.h2 = connection.H2Connection(config.H2Configuration(is_client, header_encoding="latin-1"))
        self.h2.initiate_connection()
        self.write = write
        self.headers: dict[int, dict[str, str]] = collections.defaultdict(dict)
        self.unread: dict[int, bytes] = collections.defaultdict(bytes)
        self.unsent: dict[int, bytes] = collections.defaultdict(bytes)
        self.ending: set[int] = set()

    def call(self, path: str, metadata: dict[str, str]) -> int:
        stream = self.h2.get_next_available_stream_id()
        head = {":method": "POST", ":scheme": "http", ":authority": "d", ":path": path, "te": "trailers"}
        self.h2.send_headers(stream, [*head.items(), ("content-type", "application/grpc"), *metadata.items()])
        return stream

    def send(self, stream: int, data: bytes, is_last: bool = False) -> None:
        self.unsent[stream] += data
        if is_last:
            self.ending.add(stream)

    def flush(self) -> None:
        for stream in list(self.unsent):
            with contextlib.suppress(exceptions.ProtocolError, KeyError):  # One side has reset the stream.
                while (data := self.unsent[stream]) and (room := min(self.h2.local_flow_control_window(stream), 16384)):
                    self.unsent[stream] = data[room:]
                    self.h2.send_data(stream, data[:room])
                if not data and stream in self.ending:
                    self.ending.remove(stream)
                    if self.h2.config.client_side:
                        self.h2.end_stream(stream)
                    else:
                        self.h2.send_headers(stream, [("grpc-status", "0")], end_stream=True)
        if data := self.h2.data_to_send():
            self.write(data)

    def receive(self, data: bytes) -> Iterator[tuple[int, Message | None]]:
        """Yields each message with its stream, and None for the start of a call."""
        for event in self.h2.receive_data(data):
            if isinstance(event, events.RequestReceived | events.ResponseReceived | events.TrailersReceived):
                self.headers[event.stream_id].update(event.headers)
                if isinstance(event, events.RequestReceived):
                    yield event.stream_id, None
            elif isinstance(event, events.StreamReset):
                self.headers[event.stream_id].setdefault("grpc-status", "reset")
            elif isinstance(event, events.DataReceived):
                self.h2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
                rest = self.unread[event.stream_id] + event.data
                while len(rest) >= (end := 5 + int.from_bytes(rest[1:5])):
                    yield event.stream_id, decode(rest[5:end])
                    rest = rest[end:]
                self.unread[event.stream_id] = rest
