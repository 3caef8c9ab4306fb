#define _GNU_SOURCE
#include "CLinuxNetwork.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/tcp.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

static int set_number(int socket, int level, int option, int value) {
  return setsockopt(socket, level, option, &value, sizeof value);
}

static int is_ipv6(int socket) {
  int domain = 0;
  socklen_t size = sizeof domain;
  getsockopt(socket, SOL_SOCKET, SO_DOMAIN, &domain, &size);
  return domain == AF_INET6;
}

// Addresses

/// Fills in a socket address for the socket's family, and returns its size.
static socklen_t encode(const struct cln_address *address, int for_ipv6, struct sockaddr_storage *storage) {
  memset(storage, 0, sizeof *storage);
  if (!for_ipv6 && address->length == 4) {
    struct sockaddr_in *ipv4 = (struct sockaddr_in *)storage;
    ipv4->sin_family = AF_INET;
    ipv4->sin_port = htons(address->port);
    memcpy(&ipv4->sin_addr, address->bytes, 4);
    return sizeof *ipv4;
  }
  struct sockaddr_in6 *ipv6 = (struct sockaddr_in6 *)storage;
  ipv6->sin6_family = AF_INET6;
  ipv6->sin6_port = htons(address->port);
  ipv6->sin6_scope_id = address->scope;
  if (address->length == 4) {
    ipv6->sin6_addr.s6_addr[10] = ipv6->sin6_addr.s6_addr[11] = 0xff;
    memcpy(ipv6->sin6_addr.s6_addr + 12, address->bytes, 4);
  } else {
    memcpy(&ipv6->sin6_addr, address->bytes, 16);
  }
  return sizeof *ipv6;
}

static void decode(const struct sockaddr_storage *storage, struct cln_address *address) {
  memset(address, 0, sizeof *address);
  if (storage->ss_family == AF_INET) {
    const struct sockaddr_in *ipv4 = (const struct sockaddr_in *)storage;
    address->length = 4;
    address->port = ntohs(ipv4->sin_port);
    memcpy(address->bytes, &ipv4->sin_addr, 4);
  } else if (storage->ss_family == AF_INET6) {
    const struct sockaddr_in6 *ipv6 = (const struct sockaddr_in6 *)storage;
    address->length = 16;
    address->port = ntohs(ipv6->sin6_port);
    address->scope = ipv6->sin6_scope_id;
    memcpy(address->bytes, &ipv6->sin6_addr, 16);
  }
}

int32_t cln_bind(int32_t socket, const struct cln_address *address) {
  struct sockaddr_storage storage;
  socklen_t size = encode(address, is_ipv6(socket), &storage);
  return bind(socket, (struct sockaddr *)&storage, size) < 0 ? -errno : 0;
}

int32_t cln_set_reuse_address(int32_t socket, int32_t value) {
  return set_number(socket, SOL_SOCKET, SO_REUSEADDR, value) < 0 ? -errno : 0;
}

// Options of any internet socket

int32_t cln_bind_to_device(int32_t socket, const char *name) {
  return setsockopt(socket, SOL_SOCKET, SO_BINDTODEVICE, name, (socklen_t)strlen(name) + 1) < 0 ? -errno : 0;
}

int32_t cln_get_bound_device(int32_t socket, void *name) {
  socklen_t size = CLN_INTERFACE_NAME_SIZE;
  return getsockopt(socket, SOL_SOCKET, SO_BINDTODEVICE, name, &size) < 0 ? -errno : 0;
}

int32_t cln_set_time_to_live(int32_t socket, uint8_t value) {
  if (is_ipv6(socket) && set_number(socket, IPPROTO_IPV6, IPV6_UNICAST_HOPS, value) < 0) return -errno;
  // IPv4-mapped addresses use the IPv4 options, even on an IPv6 socket.
  return set_number(socket, IPPROTO_IP, IP_TTL, value) < 0 ? -errno : 0;
}

int32_t cln_set_network_control(int32_t socket) {
  // The class selector is in the upper bits of the byte. 6 is also the highest SO_PRIORITY that needs no privileges.
  int result = is_ipv6(socket) ? set_number(socket, IPPROTO_IPV6, IPV6_TCLASS, 6 << 5)
                               : set_number(socket, IPPROTO_IP, IP_TOS, 6 << 5);
  return result < 0 || set_number(socket, SOL_SOCKET, SO_PRIORITY, 6) < 0 ? -errno : 0;
}

// TCP

int32_t cln_set_minimum_time_to_live(int32_t socket, uint8_t value) {
  if (is_ipv6(socket) && set_number(socket, IPPROTO_IPV6, IPV6_MINHOPCOUNT, value) < 0) return -errno;
  return set_number(socket, IPPROTO_IP, IP_MINTTL, value) < 0 ? -errno : 0;
}

int32_t cln_set_tcp_key(
    int32_t socket, const struct cln_address *peers, uint8_t prefix_length, uint32_t vrf, const uint8_t *key,
    uint32_t key_length) {
  if (key_length > TCP_MD5SIG_MAXKEYLEN) return -EINVAL;
  struct tcp_md5sig request = {0};
  encode(peers, is_ipv6(socket), (struct sockaddr_storage *)&request.tcpm_addr);
  // Kernels before 4.13 support only single addresses, through the older TCP_MD5SIG option.
  int is_block = prefix_length != peers->length * 8;
  if (is_block) request.tcpm_flags |= TCP_MD5SIG_FLAG_PREFIX;
  if (vrf) request.tcpm_flags |= TCP_MD5SIG_FLAG_IFINDEX;
  request.tcpm_prefixlen = prefix_length;
  request.tcpm_ifindex = (int)vrf;
  request.tcpm_keylen = (uint16_t)key_length;
  if (key_length) memcpy(request.tcpm_key, key, key_length);
  int option = request.tcpm_flags ? TCP_MD5SIG_EXT : TCP_MD5SIG;
  int result = setsockopt(socket, IPPROTO_TCP, option, &request, sizeof request) < 0 ? -errno : 0;
  explicit_bzero(&request, sizeof request);
  return result;
}

// Datagrams

int32_t cln_udp_socket(int32_t is_ipv6) {
  int fd = socket(is_ipv6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  // Like SwiftNIO's TCP sockets, do not depend on net.ipv6.bindv6only.
  if (fd >= 0 && is_ipv6) set_number(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  return fd < 0 ? -errno : fd;
}

int32_t cln_icmpv6_socket(void) {
  int fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
  return fd < 0 ? -errno : fd;
}

int32_t cln_set_ipv6_only(int32_t socket) {
  return is_ipv6(socket) && set_number(socket, IPPROTO_IPV6, IPV6_V6ONLY, 1) < 0 ? -errno : 0;
}

int32_t cln_receive_details(int32_t socket) {
  int failed = is_ipv6(socket)
                   ? set_number(socket, IPPROTO_IPV6, IPV6_RECVHOPLIMIT, 1) < 0 ||
                         set_number(socket, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1) < 0
                   : set_number(socket, IPPROTO_IP, IP_RECVTTL, 1) < 0 ||
                         set_number(socket, IPPROTO_IP, IP_PKTINFO, 1) < 0;
  return failed ? -errno : 0;
}

int32_t cln_use_router_discovery(int32_t socket, int32_t interface_index) {
  struct icmp6_filter filter;
  ICMP6_FILTER_SETBLOCKALL(&filter);
  ICMP6_FILTER_SETPASS(ND_ROUTER_SOLICIT, &filter);
  ICMP6_FILTER_SETPASS(ND_ROUTER_ADVERT, &filter);
  // ff02::2, the destination of router solicitations.
  struct ipv6_mreq all_routers = {.ipv6mr_interface = (unsigned)interface_index};
  all_routers.ipv6mr_multiaddr.s6_addr[0] = 0xff;
  all_routers.ipv6mr_multiaddr.s6_addr[1] = all_routers.ipv6mr_multiaddr.s6_addr[15] = 2;
  int failed = setsockopt(socket, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter) < 0 ||
               setsockopt(socket, IPPROTO_IPV6, IPV6_ADD_MEMBERSHIP, &all_routers, sizeof all_routers) < 0 ||
               set_number(socket, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255) < 0 ||
               set_number(socket, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 0) < 0;
  return failed ? -errno : 0;
}

/// Reads the interface, destination and TTL from a datagram's ancillary data.
static void read_details(struct msghdr *message, struct cln_datagram *datagram) {
  for (struct cmsghdr *item = CMSG_FIRSTHDR(message); item; item = CMSG_NXTHDR(message, item)) {
    if (item->cmsg_level == IPPROTO_IP && item->cmsg_type == IP_PKTINFO) {
      struct in_pktinfo info;
      memcpy(&info, CMSG_DATA(item), sizeof info);
      datagram->interface_index = info.ipi_ifindex;
      datagram->destination.length = 4;
      memcpy(datagram->destination.bytes, &info.ipi_addr, 4);
    } else if (item->cmsg_level == IPPROTO_IPV6 && item->cmsg_type == IPV6_PKTINFO) {
      struct in6_pktinfo info;
      memcpy(&info, CMSG_DATA(item), sizeof info);
      datagram->interface_index = (int32_t)info.ipi6_ifindex;
      datagram->destination.length = 16;
      memcpy(datagram->destination.bytes, &info.ipi6_addr, 16);
    } else if (
        (item->cmsg_level == IPPROTO_IP && item->cmsg_type == IP_TTL) ||
        (item->cmsg_level == IPPROTO_IPV6 && item->cmsg_type == IPV6_HOPLIMIT)) {
      int value;
      memcpy(&value, CMSG_DATA(item), sizeof value);
      datagram->time_to_live = value;
    }
  }
}

int32_t cln_receive_datagrams(
    int32_t socket, uint8_t *slots, uint32_t slot_size, struct cln_datagram *datagrams, uint32_t count) {
  struct mmsghdr messages[CLN_BATCH_LIMIT];
  struct iovec parts[CLN_BATCH_LIMIT];
  struct sockaddr_storage sources[CLN_BATCH_LIMIT];
  // Space for one IPV6_PKTINFO and one IPV6_HOPLIMIT, or for their smaller IPv4 equivalents.
  char details[CLN_BATCH_LIMIT][CMSG_SPACE(sizeof(struct in6_pktinfo)) + CMSG_SPACE(sizeof(int))]
      __attribute__((aligned(sizeof(size_t))));
  if (count > CLN_BATCH_LIMIT) count = CLN_BATCH_LIMIT;
  memset(messages, 0, count * sizeof *messages);
  for (uint32_t i = 0; i < count; i++) {
    parts[i] = (struct iovec){.iov_base = slots + (size_t)i * slot_size, .iov_len = slot_size};
    messages[i].msg_hdr = (struct msghdr){
        .msg_name = &sources[i], .msg_namelen = sizeof sources[i], .msg_iov = &parts[i], .msg_iovlen = 1,
        .msg_control = details[i], .msg_controllen = sizeof details[i]};
  }
  int received = recvmmsg(socket, messages, count, MSG_DONTWAIT | MSG_TRUNC, NULL);
  if (received < 0) return -errno;
  for (int i = 0; i < received; i++) {
    datagrams[i] = (struct cln_datagram){.time_to_live = -1, .length = messages[i].msg_len};
    decode(&sources[i], &datagrams[i].source);
    read_details(&messages[i].msg_hdr, &datagrams[i]);
  }
  return received;
}

int32_t cln_send_datagram(
    int32_t socket, const struct cln_address *destination, const uint8_t *bytes, uint32_t length) {
  struct sockaddr_storage storage;
  socklen_t size = encode(destination, is_ipv6(socket), &storage);
  ssize_t sent = sendto(socket, bytes, length, MSG_DONTWAIT, (struct sockaddr *)&storage, size);
  return sent < 0 ? -errno : (int32_t)sent;
}
