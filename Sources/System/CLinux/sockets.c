#define _GNU_SOURCE
#include "clinux_sockets.h"
#include <errno.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

int clinux_open_bound(int kind, uint32_t address) {
    int descriptor = socket(AF_INET, kind | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (descriptor < 0) return -1;
    struct sockaddr_in name = {.sin_family = AF_INET, .sin_addr = {address}};
    if (bind(descriptor, (struct sockaddr *)&name, sizeof name) == 0) return descriptor;
    int reason = errno;
    close(descriptor);
    errno = reason;
    return -1;
}

int clinux_bind_loopback(uint16_t port) {
    int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
    if (descriptor < 0) return -1;
    // A previous server's connections linger, and accepted ones inherit the second option.
    setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    struct sockaddr_in local = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    if (bind(descriptor, (struct sockaddr *)&local, sizeof local) == 0) return descriptor;
    int reason = errno;
    close(descriptor);
    errno = reason;
    return -1;
}

uint16_t clinux_bound_port(int descriptor) {
    struct sockaddr_in name = {0};
    socklen_t length = sizeof name;
    if (getsockname(descriptor, (struct sockaddr *)&name, &length) != 0) return 0;
    return ntohs(name.sin_port);
}

uint32_t clinux_source_towards(uint32_t destination) {
    int descriptor = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return 0;
    // Connecting a datagram socket looks up the route and sends nothing.
    struct sockaddr_in name = {.sin_family = AF_INET, .sin_port = htons(9), .sin_addr = {destination}};
    socklen_t length = sizeof name;
    int status = connect(descriptor, (struct sockaddr *)&name, length);
    if (status == 0) status = getsockname(descriptor, (struct sockaddr *)&name, &length);
    close(descriptor);
    return status == 0 ? name.sin_addr.s_addr : 0;
}

static uint32_t ipv4_of(const struct sockaddr *name) {
    return name != NULL && name->sa_family == AF_INET ? ((const struct sockaddr_in *)name)->sin_addr.s_addr : 0;
}

/// Whether the link with the address `source` also leads to `address` without a router.
static int is_on_link(const struct ifaddrs *entry, uint32_t source, uint32_t address) {
    uint32_t mask = ipv4_of(entry->ifa_netmask);
    return ipv4_of(entry->ifa_addr) == source && mask != 0 && ((source ^ address) & mask) == 0;
}

/// The Ethernet side of the link that `name` (`eth0`, or its alias `eth0:1`) stands for.
static const struct sockaddr_ll *ethernet_of(const struct ifaddrs *list, const char *name) {
    size_t length = strcspn(name, ":");
    for (const struct ifaddrs *entry = list; entry != NULL; entry = entry->ifa_next) {
        if (entry->ifa_addr == NULL || entry->ifa_addr->sa_family != AF_PACKET) continue;
        if (strncmp(entry->ifa_name, name, length) != 0 || entry->ifa_name[length] != 0) continue;
        const struct sockaddr_ll *link = (const struct sockaddr_ll *)entry->ifa_addr;
        int has_arp = (entry->ifa_flags & (IFF_LOOPBACK | IFF_NOARP)) == 0;
        return has_arp && link->sll_hatype == ARPHRD_ETHER && link->sll_halen == ETH_ALEN ? link : NULL;
    }
    return NULL;
}

void clinux_ask_neighbour(uint32_t address) {
    uint32_t source = clinux_source_towards(address);
    struct ifaddrs *list = NULL;
    if (source == 0 || source == address || getifaddrs(&list) != 0) return;
    const struct sockaddr_ll *link = NULL;
    for (const struct ifaddrs *entry = list; entry != NULL && link == NULL; entry = entry->ifa_next) {
        if (is_on_link(entry, source, address)) link = ethernet_of(list, entry->ifa_name);
    }
    int descriptor = link == NULL ? -1 : socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (descriptor >= 0) {
        struct ether_arp question = {.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER), .ar_pro = htons(ETHERTYPE_IP),
                                                .ar_hln = ETH_ALEN, .ar_pln = sizeof address,
                                                .ar_op = htons(ARPOP_REQUEST)}};
        memcpy(question.arp_sha, link->sll_addr, ETH_ALEN);
        memcpy(question.arp_spa, &source, sizeof source);
        memcpy(question.arp_tpa, &address, sizeof address);
        struct sockaddr_ll everybody = *link;
        everybody.sll_protocol = htons(ETHERTYPE_ARP);
        memset(everybody.sll_addr, 0xff, ETH_ALEN);
        sendto(descriptor, &question, sizeof question, MSG_NOSIGNAL, (struct sockaddr *)&everybody, sizeof everybody);
        close(descriptor);
    }
    freeifaddrs(list);
}

int clinux_open_raw(int is_ipv6) {
    return socket(is_ipv6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW);
}

int clinux_open_raw_udp(uint32_t magic) {
    // The first instruction reads the length of the IP header.
    struct sock_filter code[] = {BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0), BPF_STMT(BPF_LD | BPF_W | BPF_IND, 8),
                                 BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, magic, 0, 1), BPF_STMT(BPF_RET | BPF_K, 128),
                                 BPF_STMT(BPF_RET | BPF_K, 0)};
    struct sock_fprog program = {.len = sizeof code / sizeof *code, .filter = code};
    int descriptor = socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_UDP);
    if (descriptor < 0 || setsockopt(descriptor, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0) {
        return descriptor;
    }
    close(descriptor);
    return -1;
}

int clinux_send_ack(int descriptor, int length, const uint8_t *source, uint16_t source_port, const uint8_t *target,
                    uint16_t target_port) {
    struct tcphdr ack = {.source = htons(source_port), .dest = htons(target_port), .doff = 5, .ack = 1};
    // The kernel fills in the length and the checksum of an IPv4 header.
    uint8_t ipv4[40] = {0x45, [8] = 64, IPPROTO_TCP}, ipv6[60] = {0x60, [5] = sizeof ack, IPPROTO_TCP, 64};
    uint8_t *addresses = length == 4 ? ipv4 + 12 : ipv6 + 8, *segment = addresses + 2 * length;
    memcpy(addresses, source, length);
    memcpy(addresses + length, target, length);
    memcpy(segment, &ack, sizeof ack);
    uint32_t sum = IPPROTO_TCP + sizeof ack;
    for (uint8_t *word = addresses; word < segment + sizeof ack; word += 2) sum += word[0] << 8 | word[1];
    while (sum >> 16) sum = (sum & 0xffff) + (sum >> 16);
    ack.check = htons((uint16_t)~sum);
    memcpy(segment, &ack, sizeof ack);
    if (length == 4) {
        struct sockaddr_in peer = {.sin_family = AF_INET};
        memcpy(&peer.sin_addr, target, 4);
        return (int)sendto(descriptor, ipv4, sizeof ipv4, 0, (struct sockaddr *)&peer, sizeof peer);
    }
    struct sockaddr_in6 peer = {.sin6_family = AF_INET6};
    memcpy(&peer.sin6_addr, target, 16);
    return (int)sendto(descriptor, ipv6, sizeof ipv6, 0, (struct sockaddr *)&peer, sizeof peer);
}
