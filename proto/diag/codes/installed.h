/* proto/diag/codes/installed.h: the installed system's network. */
#ifndef PROTO_DIAG_CODES_INSTALLED_H
#define PROTO_DIAG_CODES_INSTALLED_H

#include "proto/diag/diag.h"

DIAG_CODE(network_ignored, "The profile would not apply the host's bond, VLAN or static address.",
	". For Debian, Ubuntu, RHEL, CoreOS, Flatcar or Agama, run pxectl profile add-os "
	"--replace; own answers need {{installed.script}}",
	"");
DIAG_VARIANT(network_ignored, config,
	". Run pxectl profile set NAME --template network-config=none, or keep it with the variable %s=yes");
DIAG_VARIANT(
	network_ignored, meta_data, ", or run pxectl profile set NAME --template meta-data=none");
DIAG_CODE(installed_script_missing,
	"The profile does not run the script that configures the installed system.",
	", or renew the recipe's with pxectl profile add-os --replace; not every recipe has it",
	"");
DIAG_VARIANT(installed_script_missing, vendor_data,
	". Run pxectl profile set NAME --disk-image IMAGE, with --template vendor-data=none if "
	"you wrote that file");
DIAG_CODE(vlan_missing, "The host has two untagged links.",
	". Run pxectl subnet set %s --vlan ID, or give both the same --shared-network", "");
DIAG_CODE(bond_cards, "A bond needs two MAC addresses.",
	": list the address of each card, or set its bond to off", "");
DIAG_VARIANT(
	bond_cards, host, ". Run pxectl host set %s with --mac for each card, or with --bond off");
DIAG_CODE(card_not_ethernet, "The card that boots has no Ethernet MAC address.", "", "");
DIAG_CODE(reservation_missing, "The host has no reservation in a subnet with static addressing.",
	". Add one: pxectl host set %s --ip ADDRESS,...", "");
DIAG_CODE(default_route_twice, "Two subnets claim the default route.",
	". Run pxectl subnet set NAME --default-route no for one of them", "");
DIAG_CODE(gateway_missing, "The subnet with the default route has no gateway.",
	". Run pxectl subnet set %s --gateway ADDRESS", "");
DIAG_CODE(mtu_too_small, "The MTU is too small for IPv6.",
	". Raise it with pxectl subnet set NAME --mtu BYTES", "");
DIAG_HARM(dns_missing, "A system with a static address gets no DNS server.",
	". Run pxectl subnet set %s --dns ADDRESS",
	"Open the subnet under Subnets, and set its DNS servers.");

#endif
