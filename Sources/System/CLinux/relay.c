#define _GNU_SOURCE
#include "clinux_relay.h"
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { EVENTS_MAX = 64 };

union packet_information {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(struct in6_pktinfo))];
};

static int close_with_error(int descriptor, int error) {
    close(descriptor);
    errno = error;
    return -1;
}

int clinux_relay_accept(int listener) {
    struct sockaddr_in6 client;
    socklen_t length = sizeof client;
    int descriptor = accept4(listener, (struct sockaddr *)&client, &length, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (descriptor < 0 || !IN6_IS_ADDR_V4MAPPED(&client.sin6_addr)) return descriptor;
    return close_with_error(descriptor, ECONNABORTED);
}

int clinux_relay_connect(int is_stream, uint32_t address, uint16_t port) {
    int descriptor = socket(AF_INET, (is_stream ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return -1;
    struct sockaddr_in target = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(address)}};
    if (connect(descriptor, (struct sockaddr *)&target, sizeof target) == 0 || errno == EINPROGRESS) return descriptor;
    return close_with_error(descriptor, errno);
}

long clinux_relay_receive(int descriptor, void *buffer, size_t capacity, struct clinux_relay_ends *ends) {
    struct sockaddr_in6 client;
    union packet_information control;
    struct iovec data = {buffer, capacity};
    struct msghdr message = {
        .msg_name = &client, .msg_namelen = sizeof client, .msg_iov = &data, .msg_iovlen = 1,
        .msg_control = &control, .msg_controllen = sizeof control};
    long count = recvmsg(descriptor, &message, MSG_DONTWAIT);
    if (count < 0) return -1;
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    if (header == NULL || header->cmsg_type != IPV6_PKTINFO || IN6_IS_ADDR_V4MAPPED(&client.sin6_addr)) {
        errno = ECONNABORTED;
        return -1;
    }
    memcpy(&ends->client_high, client.sin6_addr.s6_addr, 8);
    memcpy(&ends->client_low, client.sin6_addr.s6_addr + 8, 8);
    memcpy(&ends->local_high, CMSG_DATA(header), 8);
    memcpy(&ends->local_low, CMSG_DATA(header) + 8, 8);
    ends->scope = client.sin6_scope_id;
    ends->client_port = client.sin6_port;
    return count;
}

long clinux_relay_send(int descriptor, const void *buffer, size_t count, const struct clinux_relay_ends *ends) {
    struct sockaddr_in6 client = {
        .sin6_family = AF_INET6, .sin6_port = ends->client_port, .sin6_scope_id = ends->scope};
    memcpy(client.sin6_addr.s6_addr, &ends->client_high, 8);
    memcpy(client.sin6_addr.s6_addr + 8, &ends->client_low, 8);
    union packet_information control;
    memset(&control, 0, sizeof control);
    control.header.cmsg_level = IPPROTO_IPV6;
    control.header.cmsg_type = IPV6_PKTINFO;
    control.header.cmsg_len = CMSG_LEN(sizeof(struct in6_pktinfo));
    memcpy(CMSG_DATA(&control.header), &ends->local_high, 8);
    memcpy(CMSG_DATA(&control.header) + 8, &ends->local_low, 8);
    struct iovec data = {(void *)buffer, count};
    struct msghdr message = {
        .msg_name = &client, .msg_namelen = sizeof client, .msg_iov = &data, .msg_iovlen = 1,
        .msg_control = &control, .msg_controllen = sizeof control};
    return sendmsg(descriptor, &message, MSG_DONTWAIT);
}

int clinux_relay_watch(int epoll, int descriptor, int readable, int writable) {
    struct epoll_event event = {
        .events = (readable ? EPOLLIN : 0) | (writable ? EPOLLOUT : 0), .data = {.fd = descriptor}};
    if (epoll_ctl(epoll, event.events == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD, descriptor, &event) == 0) return 0;
    if (errno != ENOENT) return -1;
    return event.events == 0 ? 0 : epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &event);
}

int clinux_relay_wait(int epoll, int *ready, int capacity, int milliseconds) {
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(epoll, events, capacity < EVENTS_MAX ? capacity : EVENTS_MAX, milliseconds);
    for (int i = 0; i < count; i++) ready[i] = events[i].data.fd;
    return count;
}
