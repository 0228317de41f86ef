// Replacing a socket that is bind-mounted in a running container.
#ifndef CLINUX_SOCKET_MOUNT_H
#define CLINUX_SOCKET_MOUNT_H
#include <stdbool.h>
/// Mounts the caller's socket `source` over the socket at `target` in a mount namespace, and unmounts a deleted socket
/// that was there. Returns 1 if it did, 0 if `target` is that socket already or is no socket, or -1 with errno.
/// It enters the namespace on a thread of its own, and blocks until that has finished. It needs Linux 5.2.
int clinux_replace_socket_mount(int mount_namespace, const char *source, const char *target, bool is_read_only);
#endif
