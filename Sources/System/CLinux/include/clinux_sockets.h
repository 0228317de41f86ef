// Sockets by IPv4 address. Not in Swift: an optimised build takes `sockaddr_in` for the one of whichever other C module
// of the package includes the same header, and then wants that one imported.
#ifndef CLINUX_SOCKETS_H
#define CLINUX_SOCKETS_H
#include <stdint.h>
/// A non-blocking socket of `kind` (SOCK_DGRAM, SOCK_STREAM) bound to a free port of `address` (network byte order),
/// closed on exec; -1 with errno.
int clinux_open_bound(int kind, uint32_t address);
/// A TCP socket for a server, bound to this port of 127.0.0.1 and closed on exec; -1 with errno.
int clinux_bind_loopback(uint16_t port);
/// The port that a socket is bound to, or 0.
uint16_t clinux_bound_port(int descriptor);
/// The address (network byte order) that the kernel would send from towards `destination`; 0 when there is no route.
uint32_t clinux_source_towards(uint32_t destination);
/// Asks the LAN who has `address` (network byte order; ARP, RFC 826). Nothing happens where it lies behind a router.
///
/// While a neighbour is silent the kernel asks once a second and holds back what is to be sent there. It takes the
/// answer to this question too, and sends all of it at once.
void clinux_ask_neighbour(uint32_t address);
/// A non-blocking socket for whole IPv4 or IPv6 packets, closed on exec; -1 with errno.
int clinux_open_raw(int is_ipv6);
/// A non-blocking raw UDP socket, closed on exec, that gets the IPv4 packets whose data begins with `magic`; -1 with errno.
int clinux_open_raw_udp(uint32_t magic);
/// Sends an empty TCP segment through such a socket. Addresses have `length` bytes, 4 or 16. Returns -1 with errno.
int clinux_send_ack(int descriptor, int length, const uint8_t *source, uint16_t source_port, const uint8_t *target,
                    uint16_t target_port);
#endif
