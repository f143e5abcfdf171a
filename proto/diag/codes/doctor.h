/* proto/diag/codes/doctor.h: a node's host. */
#ifndef PROTO_DIAG_CODES_DOCTOR_H
#define PROTO_DIAG_CODES_DOCTOR_H

#include "proto/diag/diag.h"

DIAG_CODE(config_invalid, "`node.yaml` cannot be read.", "", "");
DIAG_CODE(pxed_not_installed, "pxed is not installed.", "", "");
DIAG_CODE(pxed_not_running, "pxed is not running.", "", "");
DIAG_CODE(interface_missing, "The boot interface does not exist.", "", "");
DIAG_CODE(interface_down, "The boot interface is down, or has no carrier.", "", "");
DIAG_CODE(interface_lacks_address, "The boot interface does not have the node's address.", "", "");
DIAG_CODE(interface_mtu, "The MTU of the boot interface is too small.", "", "");
DIAG_CODE(interface_same_network, "A second interface is in the boot network.", "", "");
DIAG_CODE(large_frames_dropped, "The network drops large frames.", "", "");
DIAG_CODE(host_forwards_ip6, "The host forwards IPv6, and may send advertisements of its own.", "",
	"");
DIAG_CODE(port_closed, "Nothing listens on a port of pxed.", "", "");
DIAG_CODE(port_in_use, "Another process uses a port of pxed.", "", "");
DIAG_CODE(port_blocked, "This host's firewall blocks ports of pxed.", ". %s", "");
DIAG_CODE(port_unreachable, "A joining server cannot connect to a port of a node.", "", "");
DIAG_CODE(node_address_leased, "The node's address comes from a DHCP server.", ". %s", "");
DIAG_CODE(disk_stalled, "The data directory's disk does not respond.", "", "");
DIAG_CODE(disk_unreadable, "The data directory cannot be examined.", "", "");
DIAG_CODE(clock_unsynchronised, "The clock is not known to be synchronised.", "", "");
DIAG_CODE(conntrack_full, "The firewall's connection table is nearly full.", "", "");
DIAG_CODE(
	neighbour_table_small, "The kernel's neighbour table is too small for the pools.", "", "");
DIAG_CODE(kernel_no_tcp_repair, "The kernel does not let pxed continue downloads.", "", "");
DIAG_CODE(kernel_keeps_sockets, "The kernel cannot destroy the sockets of a crashed pxed.", "", "");
DIAG_CODE(kernel_no_mss_clamp, "The kernel does not limit TCP to a subnet's MTU.", "", "");
DIAG_CODE(ruleset_saved, "A saved firewall ruleset has a copy of pxed's table.", "", "");
DIAG_CODE(content_unconfined, "Boot files are served on every interface.", "", "");
DIAG_CODE(tftp_failed, "A boot file could not be fetched by TFTP.", "", "");
DIAG_CODE(http_failed, "A boot file could not be fetched by HTTP.", "", "");
DIAG_CODE(https_failed, "A boot file could not be fetched by HTTPS.", "", "");
DIAG_CODE(sizes_differ, "Two protocols serve different sizes of a file.", "", "");
DIAG_CODE(unknown_boot_nothing, "Unknown machines boot nothing.", "", "");

#endif
