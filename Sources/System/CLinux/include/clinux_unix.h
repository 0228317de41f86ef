// Blocking Unix stream sockets that carry descriptors (unix(7)). Every call returns -1 with errno when it fails, and
// every new descriptor is closed on exec.
#ifndef CLINUX_UNIX_H
#define CLINUX_UNIX_H
#include <stddef.h>
/// The most descriptors of one call.
#define CLINUX_UNIX_DESCRIPTORS_MAX 2
int clinux_unix_listen(const char *path);
int clinux_unix_accept(int listener);
/// Connecting, and each later send or receive, fails with EAGAIN after `timeout_seconds`.
int clinux_unix_connect(const char *path, int timeout_seconds);
/// The ID of the process at the other end; 0 if it is in a PID namespace that the caller cannot see.
int clinux_unix_peer(int socket);
/// Sends all bytes, and the descriptors with the first of them.
int clinux_unix_send(int socket, const void *bytes, size_t length, const int *descriptors, int count);
/// Receives exactly `length` bytes; the end of the stream is ECONNRESET. `descriptors` has room for
/// CLINUX_UNIX_DESCRIPTORS_MAX. Those that arrive are stored there, also if the call then fails.
int clinux_unix_receive(int socket, void *bytes, size_t length, int *descriptors);
#endif
