#pragma once

/// Kernel interfaces that the Glibc module does not expose, for LinuxNetwork.
///
/// Constants and structures come from the kernel headers. Functions return a nonnegative value on success and a
/// negative errno on failure. Only cln_poller_wait blocks.

#include <stdint.h>

#include <linux/errno.h>
#include <linux/filter.h>
#include <linux/if_addr.h>
#include <linux/if_link.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/rtnetlink.h>

// Descriptors

int32_t cln_close(int32_t descriptor);

/// Writes the description of an errno to `text`. The result is always NUL-terminated.
void cln_error_text(int32_t code, char *text, uint32_t size);

// Threads

/// Runs `body(context)` on a new detached thread. The kernel shows the first 15 bytes of `name`.
int32_t cln_start_thread(const char *name, void (*body)(void *), void *context);

/// Gives the calling thread real-time priority (SCHED_FIFO), so that it preempts all normal threads. Requires SYS_NICE.
int32_t cln_request_real_time(void);

// Namespaces. These functions affect only the calling thread, so call them on a dedicated thread.

enum cln_namespace_kind {
  CLN_NAMESPACE_NETWORK = 0x40000000,
};

/// Opens a namespace file, such as /proc/self/ns/net or a file that `ip netns add` created in /run/netns.
int32_t cln_open_namespace(const char *path);

/// Moves the calling thread into the namespace that `descriptor` refers to. `kinds` specifies the expected type.
int32_t cln_set_namespace(int32_t descriptor, int32_t kinds);

// Waiting

/// Waits until a descriptor is readable or the timeout expires. Bit 0 of the result is set if `first` is readable, and
/// bit 1 if `second` is.
int32_t cln_wait_for_either(int32_t first, int32_t second, int64_t nanoseconds);

int32_t cln_poller_create(void);

/// Reports `token` while `descriptor` is readable.
int32_t cln_poller_add(int32_t poller, int32_t descriptor, uint64_t token);

int32_t cln_poller_remove(int32_t poller, int32_t descriptor);

/// Waits until a descriptor is readable or `milliseconds` have passed (forever if negative). Writes at most `capacity`
/// tokens and returns their number, which is 0 after a timeout or a signal.
int32_t cln_poller_wait(int32_t poller, uint64_t *tokens, int32_t capacity, int32_t milliseconds);

int32_t cln_event_create(void);
int32_t cln_event_signal(int32_t event);
int32_t cln_event_clear(int32_t event);

// Route netlink

/// A non-blocking NETLINK_ROUTE socket that has joined `groups`, a mask of RTMGRP_ values.
int32_t cln_route_socket(uint32_t groups);

/// Sends one request to the kernel.
int32_t cln_route_send(int32_t socket, const void *message, uint32_t size);

/// Receives one datagram and returns its full length, which may exceed `size`. Returns 0 for a datagram that did not
/// come from the kernel.
int32_t cln_route_receive(int32_t socket, void *buffer, uint32_t size);

// Netfilter netlink

/// Opens a non-blocking NETLINK_NETFILTER socket for use with the functions above. With NET_ADMIN, a message can be up
/// to 64 MB.
int32_t cln_netfilter_socket(void);

// Packet sockets

/// Opens a non-blocking AF_PACKET socket on one interface. It receives the frames of one EtherType (in host byte order)
/// that pass the filter. No frames are received before the filter is attached.
int32_t cln_packet_socket(
    int32_t interface_index, uint16_t ether_type, const struct sock_filter *filter, uint16_t filter_length,
    int32_t receive_buffer_size);

/// Attaches a classic BPF program to any socket.
int32_t cln_attach_filter(int32_t socket, const struct sock_filter *filter, uint16_t filter_length);

enum { CLN_BATCH_LIMIT = 64 };

/// Receives up to `count` (at most CLN_BATCH_LIMIT) frames into consecutive slots of `slot_size` bytes. `lengths`
/// gets the whole length of each frame, which may exceed the slot.
int32_t cln_receive_frames(
    int32_t socket, uint8_t *slots, uint32_t slot_size, uint32_t *lengths, uint32_t count);

/// Sends frames that are stored contiguously in `bytes`, beginning at `start`. `ends` holds the end offset of each
/// frame. Returns the number of frames accepted, at most CLN_BATCH_LIMIT, or an error if the first frame failed.
int32_t cln_send_frames(
    int32_t socket, const uint8_t *bytes, uint32_t start, const uint32_t *ends, uint32_t count);

// Locks

/// Opens a socket bound to an abstract name (unix(7)), which is exclusive within the network namespace. Returns
/// -EADDRINUSE if another socket holds the name.
int32_t cln_name_socket(const char *name);

// IPv6 multicast membership

/// A socket that only holds group memberships.
int32_t cln_membership_socket(void);
int32_t cln_join_group(int32_t socket, int32_t interface_index, const uint8_t group[16]);
int32_t cln_leave_group(int32_t socket, int32_t interface_index, const uint8_t group[16]);

// Internet sockets

/// An IPv4 or IPv6 address with a port.
struct cln_address {
  uint8_t bytes[16];
  /// The number of valid bytes in `bytes`: 4 or 16.
  uint8_t length;
  /// Host byte order.
  uint16_t port;
  /// The interface of a link-local IPv6 address, else 0.
  uint32_t scope;
};

/// Binds a socket. Like all functions that take an address, it converts an IPv4 address to an IPv4-mapped address
/// (RFC 4291 section 2.5.5.2) for an IPv6 socket.
int32_t cln_bind(int32_t socket, const struct cln_address *address);

/// Sets SO_REUSEADDR. For two UDP sockets to share a port, both must have the option when the second is bound.
int32_t cln_set_reuse_address(int32_t socket, int32_t value);

/// SO_BINDTODEVICE: an interface or a VRF.
int32_t cln_bind_to_device(int32_t socket, const char *name);

enum { CLN_INTERFACE_NAME_SIZE = 16 };

/// Writes the name of the bound interface or VRF, which may be empty, to a buffer of CLN_INTERFACE_NAME_SIZE bytes.
int32_t cln_get_bound_device(int32_t socket, void *name);

/// Sets the TTL or hop limit of outgoing unicast packets.
int32_t cln_set_time_to_live(int32_t socket, uint8_t value);

/// Marks outgoing packets as network control traffic, with class selector 6 (RFC 4594 section 3.1).
int32_t cln_set_network_control(int32_t socket);

// TCP

/// TCP packets that arrive with a lower TTL or hop limit are dropped.
int32_t cln_set_minimum_time_to_live(int32_t socket, uint8_t value);

enum { CLN_TCP_KEY_LIMIT = 80 };

/// Sets the TCP_MD5SIG key for all peers in a prefix, limited to one VRF if `vrf` is not 0. A length of 0 removes the
/// key.
int32_t cln_set_tcp_key(
    int32_t socket, const struct cln_address *peers, uint8_t prefix_length, uint32_t vrf, const uint8_t *key,
    uint32_t key_length);

// Datagrams

/// Non-blocking sockets for UDP, and for ICMPv6 with its header (needs NET_RAW).
int32_t cln_udp_socket(int32_t is_ipv6);
int32_t cln_icmpv6_socket(void);

/// Sets IPV6_V6ONLY. Must be called before the socket is bound.
int32_t cln_set_ipv6_only(int32_t socket);

/// Enables the ancillary data that is needed to fill in struct cln_datagram.
int32_t cln_receive_details(int32_t socket);

/// Restricts an ICMPv6 socket to router solicitations and advertisements, joins the all-routers group, and sets the
/// outgoing hop limit to 255.
int32_t cln_use_router_discovery(int32_t socket, int32_t interface_index);

/// The metadata of a received datagram.
struct cln_datagram {
  struct cln_address source;
  /// The destination address in the packet. The port is not filled in.
  struct cln_address destination;
  int32_t interface_index;
  /// The TTL or hop limit, or -1 if the kernel did not report it.
  int32_t time_to_live;
  /// The whole length, which may exceed the slot.
  uint32_t length;
};

/// Receives up to `count` (at most CLN_BATCH_LIMIT) datagrams into consecutive slots of `slot_size` bytes.
int32_t cln_receive_datagrams(
    int32_t socket, uint8_t *slots, uint32_t slot_size, struct cln_datagram *datagrams, uint32_t count);

/// Sends one datagram.
int32_t cln_send_datagram(
    int32_t socket, const struct cln_address *destination, const uint8_t *bytes, uint32_t length);
