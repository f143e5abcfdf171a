#include "node/tracking/timeline/timeline_cause.h"

#include "proto/base/array.h"

#include <string.h>

#define AT_ONCE 0
#define BRIEF   TIMELINE_BRIEF_MS
#define EARLY   TIMELINE_EARLY_MS
#define LATE    TIMELINE_LATE_MS
#define EXPLAIN "see: pxectl boot explain %s"
#define LOG     "see: pxectl boot log %s"

#define ROW(code, state, patience_ms, why, advice)                                                 \
	{                                                                                          \
		BOOT_CAUSE(code), BOOT_STATE(state), patience_ms, why, advice                      \
	}

/* deploy/docs/troubleshooting.md lists these codes. */
/* clang-format off */
static const struct timeline_cause causes[] = {
	ROW(NONE, UNKNOWN, EARLY, "", ""),

	/* With DHCP off, another server may still send the machine to the cluster. */
	ROW(DHCP_OFF, NOTHING, EARLY,
		"DHCP is off, so the cluster did not reply",
		"turn it on for the cluster and the subnet, as a proxy if there is another DHCP server; if that server is to name the cluster, check its next-server and boot file; see: pxectl cluster set --help"),
	ROW(IGNORED, NOTHING, BRIEF,
		"the machine is excluded from network boot: %s",
		"change that setting; " EXPLAIN),
	ROW(NO_SUBNET, FAILED, EARLY,
		"the request came from an unknown network: %s",
		"add a subnet and a pool for that network; see: pxectl subnet list"),
	ROW(NO_ADDRESS, FAILED, EARLY,
		"the cluster had no address for the machine: %s",
		"give it a free address in a pool that admits it, or a usable reservation; " EXPLAIN),
	ROW(DHCP_REFUSED, FAILED, EARLY,
		"the cluster refused the DHCP request: %s",
		"see: pxectl status"),
	ROW(NO_OFFER, STALLED, EARLY,
		"a DHCP request arrived, but no node made an offer",
		"see: pxectl doctor"),
	ROW(OFFER_IGNORED, STALLED, EARLY,
		"the machine did not accept the offer; it likely chose another DHCP server, or does not receive the replies",
		"check the relay and the switch, and look for other servers; see: pxectl status"),
	ROW(PROXY_IGNORED, STALLED, EARLY,
		"the machine did not follow the proxy offer; it likely got no address from the other DHCP server, or cannot reach UDP port 4011 or 69",
		"check both; firmware that ignores proxy offers requires dhcp=on"),

	ROW(NO_PROFILE, NOTHING, BRIEF,
		"no boot profile applies to the machine",
		"set --profile on its host, a group or the subnet; " EXPLAIN),
	ROW(ERASURE_BARRED, NOTHING, BRIEF,
		"the cluster withheld a profile that erases a disk: %s",
		"if the machine is to be installed, remove that obstacle; " EXPLAIN),
	ROW(NO_LOADER, FAILED, EARLY,
		"there is no boot loader for this firmware: %s",
		"change the profile, or add the boot loader; see: pxectl image add-loaders --help"),
	ROW(NO_BOOT_FILE, FAILED, EARLY,
		"the cluster could not offer a boot file: %s",
		"correct that, or choose another profile; " EXPLAIN),

	ROW(LOADER_NOT_REQUESTED, STALLED, EARLY,
		"the machine got an address, but did not request its boot file; a firewall, a missing route or a wrong gateway likely blocks it",
		"check the subnet's gateway, UDP port 69 and TCP port 80; see: pxectl doctor"),
	ROW(HTTPS_NOT_REQUESTED, STALLED, EARLY,
		"no boot file was requested by HTTPS; the firmware likely does not trust the cluster's authority, or the port is blocked",
		"enrol the certificate from: pxectl cluster ca --machines"),
	ROW(TRANSFER_FAILED, FAILED, EARLY,
		"a transfer broke off: %s",
		"check the firewall, the MTU and the machine's memory; " LOG),
	ROW(TRANSFER_UNFINISHED, STALLED, LATE,
		"a transfer has not finished",
		"check the machine's link; " LOG),
	ROW(FILE_MISSING, STALLED, EARLY,
		"the machine last requested %s, which does not exist; that likely stopped it",
		"add the file to the image, or correct its name in the profile or script"),
	ROW(REQUEST_REFUSED, FAILED, EARLY,
		"the cluster refused a request: %s",
		LOG),

	ROW(SECURE_BOOT, STALLED, EARLY,
		"the firmware loaded %s, which then sent no request; Secure Boot has likely refused it as unsigned",
		"use signed iPXE, set --chain shim on the profile, or turn Secure Boot off; if it is off, read the machine's console"),
	ROW(SHIM_STOPPED, STALLED, EARLY,
		"shim was loaded, and nothing followed %s; Secure Boot has likely refused that file, or GRUB lacks network support",
		"use a current shim and boot loader of one distribution; see: pxectl doctor"),
	ROW(GRUB_PROXY, STALLED, EARLY,
		"GRUB did not request its configuration, likely because it ignores proxy offers",
		"name the cluster as next-server on the DHCP server"),
	ROW(LOADER_STOPPED, STALLED, EARLY,
		"the machine loaded %s, but requested no script or kernel; the boot loader has likely stopped, is for other firmware, or cannot use the network card",
		"read the machine's console, and try another boot loader"),
	ROW(LOADER_MISMATCH, STALLED, EARLY,
		"the firmware likely cannot start its boot loader: %s",
		"name a boot loader for this firmware with --loader on the profile, or change the machine's boot mode; " EXPLAIN),
	ROW(CONFIG_MISSING, STALLED, EARLY,
		"the boot loader found no configuration; it last requested %s, which does not exist",
		"add that file to the image, or give the machine a profile with a kernel; " LOG),
	ROW(LOADER_LOOP, FAILED, EARLY,
		"the machine loads %s again and again; another DHCP server or a script likely names it as iPXE's boot file",
		"give iPXE the cluster's script instead; " EXPLAIN),
	ROW(SCRIPT_NOT_REQUESTED, STALLED, EARLY,
		"iPXE got an address, but did not request its boot file; a firewall, a missing route or a wrong gateway likely blocks it",
		"check the subnet's gateway, TCP port 80 and UDP port 69; see: pxectl doctor"),

	ROW(QUEUED, STALLED, LATE,
		"the machine was told to wait for its turn to download, because the nodes were saturated",
		"if it has stalled, read its console; for the load, see: pxectl status"),
	ROW(SCRIPT_ERROR, FAILED, EARLY,
		"the cluster could not generate the boot script or a template: %s",
		"correct the profile or the image; " EXPLAIN),
	ROW(KERNEL_NOT_REQUESTED, STALLED, EARLY,
		"the machine got its script, but requested no kernel; the script has likely failed, or cannot reach the nodes",
		"read the machine's console, and check TCP port 80; " EXPLAIN " --script"),
	ROW(INITRD_NOT_REQUESTED, STALLED, EARLY,
		"the machine loaded the kernel, but requested no initrd; the kernel is likely for another architecture, or Secure Boot has refused it",
		"read the machine's console; " EXPLAIN),
	ROW(SYSTEM_SILENT, STALLED, LATE,
		"the files were loaded, but no system has requested an address; the kernel likely did not start (Secure Boot, memory), has panicked, lacks a network driver, or has a static address",
		"read the machine's console; " EXPLAIN),
	ROW(ROOT_NOT_READ, STALLED, EARLY,
		"the initrd has requested an address, but has not read its root file system",
		"if it has stalled, check that a firewall admits TCP ports 2049 and 111 for NFS, or 80 for HTTP, and read the machine's console; " LOG),
	ROW(SYSTEM_NOT_UP, STALLED, LATE,
		"the system has read its root, but has not come up with its files: %s",
		"read the machine's console, and check TCP port 80; " EXPLAIN),

	ROW(RESTARTED, REPLACED, AT_ONCE,
		"the machine began another boot before this one had a result; it was likely reset, or has crashed",
		"if that repeats, read the machine's console"),
	ROW(FAILURE_REPORTED, FAILED, AT_ONCE,
		"the machine reported a failure: %s",
		LOG),
	ROW(ONCE_FAILED, FAILED, AT_ONCE,
		"the one-time boot has ended without success: %s",
		"see: pxectl boot show %s"),
	ROW(FIRST_BOOT_FAILED, FAILED, AT_ONCE,
		"installed, but its %s",
		"repair the system, or correct first_boot and install again; for the output, see: pxectl boot show %s"),
	ROW(FIRST_BOOT_MISSING, FAILED, AT_ONCE,
		"the installed system was not heard within the rollout's time limit",
		"read the machine's console, and check its boot order and network settings"),
	ROW(NOT_SEEN, UNKNOWN, AT_ONCE,
		"no network boot is known since the host was armed",
		"restart the machine; if it does not appear, check its boot order, its cable and the host's MAC address; see: pxectl machine list"),
	ROW(POWER_FAILED, UNKNOWN, AT_ONCE,
		"the command that should start the machine has failed",
		"start the machine by hand, or repair its power control; see: pxectl host power status %s"),
	ROW(NO_RESULT, UNKNOWN, AT_ONCE,
		"the installer has reported no result",
		"read the machine's console; " LOG),
	ROW(EVENTS_MISSED, UNKNOWN, AT_ONCE,
		"nothing more is known, because this node may have missed events",
		"read the machine's console; " LOG),

	ROW(MENU, NOTHING, LATE,
		"the machine got the boot menu, and has requested no item",
		"choose an item, or give the machine a profile"),
	ROW(WAITING, NOTHING, LATE,
		"the profile 'wait' has kept the machine waiting",
		"give the machine another profile"),
	ROW(LOCAL_DISK, TO_DISK, BRIEF,
		"the machine was told to leave the network boot and start from its disk: %s", ""),
	ROW(MENU_LEFT, TO_DISK, AT_ONCE,
		"the machine left the boot menu and started a system, likely from its disk", ""),
	ROW(HANDED_OVER, HANDED_OVER, EARLY,
		"the machine last requested %s; the cluster cannot see what it does next", ""),
	ROW(SYSTEM_UP, UP, AT_ONCE,
		"a system has started and requested an address; it is likely the profile's, but could be the one on the disk", ""),
	ROW(SYSTEM_UNPROVEN, UP, AT_ONCE,
		"a system has requested an address, likely the one that the profile's script or boot loader started", ""),
	ROW(REPORTED, REPORTED, AT_ONCE,
		"the system has started and sent a report", ""),
	ROW(INSTALLED, INSTALLED, AT_ONCE,
		"the installer has reported success", ""),
};
/* clang-format on */

const struct timeline_cause *timeline_cause_of(Pxe__BootCause code)
{
	for (size_t i = 0; i < ARRAY_COUNT(causes); i++)
		if (causes[i].code == code)
			return &causes[i];
	return &causes[0];
}

void timeline_cause_put(struct strbuf *out, const char *pattern, const char *value)
{
	const char *place = strstr(pattern, "%s"), *last = strstr(pattern, ": %s");

	if (place == NULL) {
		strbuf_add(out, pattern);
	} else if (last != NULL && value[0] == '\0') {
		strbuf_add_bytes(out, pattern, (size_t)(last - pattern));
	} else {
		strbuf_add_bytes(out, pattern, (size_t)(place - pattern));
		strbuf_printf(out, "%s%s", value, place + 2);
	}
}
