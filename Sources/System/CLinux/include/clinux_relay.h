// Socket calls for relaying IPv6 clients. All sockets are non-blocking, and failures return -1 with errno.
#ifndef CLINUX_RELAY_H
#define CLINUX_RELAY_H
#include <stddef.h>
#include <stdint.h>

/// The two ends of a UDP flow, in network byte order.
struct clinux_relay_ends {
    uint64_t client_high, client_low, local_high, local_low;
    uint32_t scope;
    uint16_t client_port;
};

/// Accepts an IPv6 client. An IPv4 client of a dual-stack socket is closed, and errno is ECONNABORTED.
int clinux_relay_accept(int listener);
/// Starts to connect to an IPv4 address and port, both in host byte order.
int clinux_relay_connect(int is_stream, uint32_t address, uint16_t port);
/// Receives a datagram from an IPv6 client. The socket needs IPV6_RECVPKTINFO.
long clinux_relay_receive(int descriptor, void *buffer, size_t capacity, struct clinux_relay_ends *ends);
/// Sends a datagram to the client, from the address that it called.
long clinux_relay_send(int descriptor, const void *buffer, size_t count, const struct clinux_relay_ends *ends);
/// Sets the level-triggered events of a descriptor. With neither, it is not watched at all.
int clinux_relay_watch(int epoll, int descriptor, int readable, int writable);
/// Writes at most `capacity` ready descriptors and returns how many.
int clinux_relay_wait(int epoll, int *ready, int capacity, int milliseconds);
#endif
