// Outgoing sockets for IPv4 and IPv6 addresses given as text.
#ifndef CLINUX_CONNECT_H
#define CLINUX_CONNECT_H
#include <stdbool.h>
#include <stdint.h>
/// Opens a non-blocking UDP or TCP socket in the calling thread's network namespace and starts to connect it.
/// `address` is numeric. An IPv6 address may have a zone, as in fe80::1%eth0. Returns the descriptor, or -1 with errno.
int clinux_open_connected(const char *address, uint16_t port, bool is_stream);

/// The same, with the TTL of its IPv4 packets. 0 keeps the default.
int clinux_open_with_ttl(const char *address, uint16_t port, bool is_stream, int ttl);
#endif
