#define _GNU_SOURCE
#include "clinux_connect.h"
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

int clinux_open_connected(const char *address, uint16_t port, bool is_stream) {
    return clinux_open_with_ttl(address, port, is_stream, 0);
}

int clinux_open_with_ttl(const char *address, uint16_t port, bool is_stream, int ttl) {
    char service[6];
    snprintf(service, sizeof service, "%u", port);
    struct addrinfo hints = {
        .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = is_stream ? SOCK_STREAM : SOCK_DGRAM};
    struct addrinfo *found;
    if (getaddrinfo(address, service, &hints, &found) != 0) {
        errno = EINVAL;
        return -1;
    }
    int descriptor = socket(found->ai_family, found->ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int reason = errno;
    if (descriptor >= 0
        && ((ttl > 0 && setsockopt(descriptor, IPPROTO_IP, IP_TTL, &ttl, sizeof ttl) != 0)
            || (connect(descriptor, found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS))) {
        reason = errno;
        close(descriptor);
        descriptor = -1;
    }
    freeaddrinfo(found);
    errno = reason;
    return descriptor;
}
