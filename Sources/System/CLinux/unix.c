#define _GNU_SOURCE
#include "clinux_unix.h"
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

union control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(CLINUX_UNIX_DESCRIPTORS_MAX * sizeof(int))];
};

static int fail(int reason) {
    errno = reason;
    return -1;
}

static int close_and_fail(int descriptor) {
    int reason = errno;
    close(descriptor);
    return fail(reason);
}

static int open_socket(const char *path, struct sockaddr_un *address) {
    if (strlen(path) >= sizeof address->sun_path) return fail(ENAMETOOLONG);
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    strcpy(address->sun_path, path);
    return socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
}

int clinux_unix_listen(const char *path) {
    struct sockaddr_un address;
    int descriptor = open_socket(path, &address);
    if (descriptor < 0) return -1;
    if (bind(descriptor, (struct sockaddr *)&address, sizeof address) != 0 || listen(descriptor, 64) != 0)
        return close_and_fail(descriptor);
    return descriptor;
}

int clinux_unix_accept(int listener) { return accept4(listener, NULL, NULL, SOCK_CLOEXEC); }

int clinux_unix_connect(const char *path, int timeout_seconds) {
    struct sockaddr_un address;
    int descriptor = open_socket(path, &address);
    if (descriptor < 0) return -1;
    struct timeval timeout = {.tv_sec = timeout_seconds};
    if (setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0 ||
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0 ||
        TEMP_FAILURE_RETRY(connect(descriptor, (struct sockaddr *)&address, sizeof address)) != 0)
        return close_and_fail(descriptor);
    return descriptor;
}

int clinux_unix_peer(int socket) {
    struct ucred peer;
    socklen_t length = sizeof peer;
    return getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &length) == 0 ? peer.pid : -1;
}

int clinux_unix_send(int socket, const void *bytes, size_t length, const int *descriptors, int count) {
    if (count > CLINUX_UNIX_DESCRIPTORS_MAX) return fail(EINVAL);
    for (size_t done = 0; done < length;) {
        union control control = {.bytes = {0}};
        struct iovec vector = {(char *)bytes + done, length - done};
        struct msghdr message = {.msg_iov = &vector, .msg_iovlen = 1};
        if (done == 0 && count > 0) {
            message.msg_control = &control;
            message.msg_controllen = CMSG_SPACE(count * sizeof(int));
            control.header.cmsg_level = SOL_SOCKET;
            control.header.cmsg_type = SCM_RIGHTS;
            control.header.cmsg_len = CMSG_LEN(count * sizeof(int));
            memcpy(CMSG_DATA(&control.header), descriptors, count * sizeof(int));
        }
        ssize_t sent = TEMP_FAILURE_RETRY(sendmsg(socket, &message, MSG_NOSIGNAL));
        if (sent < 0) return -1;
        done += sent;
    }
    return 0;
}

int clinux_unix_receive(int socket, void *bytes, size_t length, int *descriptors) {
    for (size_t done = 0; done < length;) {
        union control control;
        struct iovec vector = {(char *)bytes + done, length - done};
        struct msghdr message = {
            .msg_iov = &vector, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = done ? 0 : sizeof control};
        ssize_t received = TEMP_FAILURE_RETRY(recvmsg(socket, &message, MSG_CMSG_CLOEXEC));
        if (received <= 0) return received < 0 ? -1 : fail(ECONNRESET);
        struct cmsghdr *header = CMSG_FIRSTHDR(&message);
        if (header && header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_RIGHTS)
            memcpy(descriptors, CMSG_DATA(header), header->cmsg_len - CMSG_LEN(0));
        if (message.msg_flags & MSG_CTRUNC) return fail(EMFILE);
        done += received;
    }
    return 0;
}
