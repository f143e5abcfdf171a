/* node/boot/boot.h: what a machine boots, and why. Pure: a function of the configuration and of
 * what the client says.
 *
 * Order of choice: host's one-shot boot, host's profile, its groups' (the last one that names any),
 * subnet's, cluster's; at each level what it says for the machine's architecture comes first; a
 * machine without a profile gets none. Built in are "local" (the disk), "none" (an address only),
 * "menu" (a menu of all profiles) and "wait" (asks again until it gets another one). A profile with
 * a menu: BIOS ROMs show it, for UEFI iPXE does; where there is nothing to choose (one item, no
 * time) the first item is booted at once. First program by architecture: profile's own loader, else
 * that of its chain (GRUB, shim, PXELINUX), else the cluster's setting, else the built-in table
 * (iPXE of the image "ipxe": bios undionly.kpxe, uefi-x64 snponly.efi ..., behind its shim if the
 * image has one: boot_secure.h). A client that is iPXE already gets the script's URL (loop break).
 * A client that is not PXE gets a file only from a profile with a loader for "any"
 * (proto/rule/profile/nbp.h). The configuration is reached through struct boot_source, so that the DHCP
 * engine decides from the loop's model and the HTTP threads from the durable state, with the same
 * code.
 */
#ifndef NODE_BOOT_BOOT_H
#define NODE_BOOT_BOOT_H

#include "node/boot/boot_ticket.h"
#include "proto/base/ip.h"
#include "proto/diag/diag.h"
#include "proto/msg/admin.pb-c.h"
#include "proto/msg/records.pb-c.h"
#include "proto/msg/rollout.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct boot_client;
struct boot_tls;
struct steer;
struct boot_inspector;
struct model_levels;

/* Which files a version has whose record does not list them (ImageVersion.list_files). */
struct boot_lists {
	/* As boot_image_file(). May be NULL. */
	int (*has)(
		void *ctx, const Pxe__ImageVersion *version, const char *path, uint64_t *ret_bytes);
	void *ctx;
	const struct boot_inspector *inspector; /* what its files can do; may be NULL */
	/* Returns a path that is similar to a missing one, on the heap, or NULL. May be NULL. */
	char *(*suggest)(void *ctx, const Pxe__ImageVersion *version, const char *path);
};

/* Lookups return objects that the source owns, valid for as long as its owner says (the model:
 * until it changes), or NULL. */
struct boot_source {
	void *ctx;
	/* Passed instead of ctx to once, rollout_profile, place, version and pinned, whose records change without the
	 * configuration. */
	void *records_ctx;
	const Pxe__Settings *(*settings)(void *ctx);
	const Pxe__Host *(*host_of_mac)(void *ctx, const uint8_t *mac, size_t mac_bytes);
	const Pxe__Host *(*host_of_uuid)(void *ctx, const uint8_t uuid[16]);
	const Pxe__Subnet *(*subnet_of)(void *ctx, ipaddr ip);
	const Pxe__Profile *(*profile)(void *ctx, const char *name);
	const Pxe__Image *(*image)(void *ctx, const char *name);
	const Pxe__Member *(*member)(void *ctx, uint64_t id);
	/* Optional: every profile by name, for the built-in menu; false stops. */
	void (*each_profile)(
		void *ctx, bool (*visit)(void *visit_ctx, const void *profile), void *visit_ctx);
	/* Optional: whether there are subnets, and they and the nodes have only IPv6. */
	bool (*is_ip6_only)(void *ctx);
	/* Optional: the next boot of a host, once; NULL: none. */
	const Pxe__Once *(*once)(void *ctx, const char *host);
	/* Optional, only for explanations, and takes `records_ctx`: see model_next_boot(). */
	Pxe__NextBoot (*next_boot)(void *ctx, const char *host);
	/* Optional: what a rollout has pinned, which may be no profile; NULL: it cannot be read. */
	const Pxe__RolloutProfile *(*rollout_profile)(void *ctx, uint64_t number);
	/* Takes `ctx`. A source without these records returns NULL; see boot_client.machine. */
	const Pxe__Machine *(*machine)(void *ctx, const uint8_t *mac, size_t mac_bytes);
	/* Optional: where a service address is; NULL: it is none. */
	const Pxe__Place *(*place)(void *ctx, const uint8_t *ip, size_t ip_bytes);
	/* Optional (NULL: files are taken to be there): lets a decision say that the image lacks
	 * the program it names. */
	const Pxe__ImageVersion *(*version)(void *ctx, const char *image, const uint8_t digest[32]);
	/* Optional: the same by the first hexadecimal digits of the digest. */
	const Pxe__ImageVersion *(*pinned)(void *ctx, const char *image, const char *digits);
	struct boot_lists lists; /* optional, too */
	/* Optional: what the levels of the configuration say for the machine, store/model/state/levels.h.
	 */
	void (*levels)(
		void *ctx, const struct boot_client *client, struct model_levels *ret_levels);
	/* Optional: as model_bars(). */
	bool (*bars)(void *ctx, const Pxe__Host *host, const Pxe__Machine *machine,
		const Pxe__Once *once, char *ret_reason);
	/* As model_usual_site_offers(). NULL: the feature level has no Profile.every_boot. */
	bool (*site_offers)(void *ctx, const Pxe__Host *host, const struct boot_client *client,
		const char *usual, const char *wanted);
	const struct boot_tls *tls; /* borrowed; NULL: no node serves HTTPS */
	struct steer *steer;        /* borrowed; NULL: no machine avoids a node */
	uint64_t self;              /* the member that serves; 0: not told */
	/* Optional: receives the error of a script or configuration that can only print that error. */
	struct diag *problem;
};

struct model;
/* A source over the loop's model. */
void boot_source_of_model(const struct model *model, struct boot_source *ret_source);

/* What the client has sent, apart from its user class. The result borrows from the client. */
Pxe__ClientInfo boot_client_info(const struct boot_client *client);
/* What the levels of the configuration give a client, as far as it can be told of struct
 * boot_client. */
void boot_levels_of_model(const struct model *model, const struct boot_client *client,
	struct model_levels *ret_levels);

struct boot_client {
	uint8_t mac[16];
	uint8_t mac_bytes;
	bool has_uuid;
	uint8_t uuid[16];
	uint16_t arch; /* option 93; UINT16_MAX: none given (BIOS assumed for a PXE client) */
	bool is_pxe;   /* PXE firmware or iPXE */
	bool is_http;  /* UEFI HTTP Boot */
	bool is_ipxe;  /* user class "iPXE" */
	/* An iPXE that another network boot program has started, and not the ROM itself. */
	bool is_chainloaded;
	/* gPXE, or an iPXE that was built without HTTP or cannot start a kernel. */
	bool is_limited;
	bool no_menu;  /* an iPXE that was built without menus */
	bool no_http;  /* an iPXE whose build speaks no HTTP */
	bool no_https; /* an iPXE that lists its features, and not HTTPS among them */
	bool by_https; /* the request came over TLS */
	/* Its script starts at the second base URL, because that node has admitted it. */
	bool skips_first_node;
	/* What groups match by, besides; "": not known. */
	char vendor_class[256];
	ProtobufCBinaryData *user_class; /* borrowed */
	size_t user_class_count;
	/* For boot_explain(): the request that has loaded this iPXE; NULL: it had the same values. */
	const struct boot_client *firmware;
	/* The levels of the machine, if somebody knows them better than the source can, which has
	 * only what stands here; borrowed. */
	const struct model_levels *levels;
	/* Its record, with the binding that selects its host; borrowed; may be NULL. */
	const Pxe__Machine *machine;
	const char
		*host; /* the host that it is taken for if nothing else selects one; may be NULL */
	const char *bar; /* why its claim of an erasing profile was refused; NULL: it was not */
	char boot[24];   /* number of this boot, as Once.boot; "": not known */
	uint64_t now_ms; /* cluster time, for one-shot boots */
	/* Of its boot with secrets. "": it has none, or the result is not for the machine itself. */
	char ticket[BOOT_TICKET_BYTES];
	const char *ticket_refusal; /* why it gets no ticket; NULL: it was not refused */
	/* Asks for more of a boot that began before: a one-shot boot that is claimed. */
	bool goes_on;
	/* Its booted system asks: a one-shot boot that ended because that came up is still its
	 * boot, unless a newer one is known by these two, as in the machine's record; 0, "": none.
	 */
	bool is_system;
	uint64_t last_boot_ms;
	char last_profile[64];
	bool recalls_menu;    /* if its profile is a menu, `last_profile` is what it chose there */
	bool without_once;    /* no one-shot boot: it could not be claimed */
	bool without_erasure; /* no erasing profile either, for the same reason */
	/* Not by the levels: an item of a menu, or what the answer of DHCP knew; "": by these. */
	char profile[64];
	bool profile_is_chosen; /* by the machine's menu or group, not by a check of the configuration */
	bool has_item;          /* the client names an item of its profile's menu */
	uint16_t item;          /* its type */
	const char *groups; /* that it belongs to, for boot_explain() alone; NULL or "": none */
	bool ignored;       /* its host or a group says: never answer; for boot_explain() alone */
	const char *arch_from; /* who says so; for boot_explain() alone; NULL: who asks */
	const char *ip_from;   /* for boot_explain(); NULL: the cluster assigns `ip` */
	/* Options 61 and 82.1, where nobody gives the levels; borrowed; empty: not known. */
	ProtobufCBinaryData client_id, circuit_id;
	ipaddr ip; /* its address (chosen or known), host order; 0 unknown */
	/* Any address in its subnet (giaddr or our interface address), for the subnet's profile. */
	ipaddr subnet_ip;
	ipaddr other_ip;  /* its leased address of the other family; 0: none, or not known */
	bool is_autoexec; /* iPXE runs the script before it has configured the network */
};

/* Did the client ask by IPv6? Nodes are named to it in that family. */
static inline bool boot_client_is6(const struct boot_client *client)
{
	return ip_is6(client->subnet_ip != 0 ? client->subnet_ip : client->ip);
}

enum boot_kind {
	/* No boot information: not a boot client, no profile, or nothing for this architecture. */
	BOOT_NONE,
	BOOT_LOADER, /* file: TFTP path of the first program; for IPv6 its URL */
	BOOT_SCRIPT, /* file: URL of the iPXE script */
	BOOT_HTTP,   /* file: URL of the EFI program (UEFI HTTP Boot) */
	/* Continue with the local disk. iPXE gets a script that exits; for firmware, see `cancels`. */
	BOOT_LOCAL,
	BOOT_MENU, /* `menu` is shown by the ROM, which then asks for an item */
};

struct boot_decision {
	enum boot_kind kind;
	char file[512];
	char loader[512];      /* IMAGE/PATH of `file` if that is in an image; else "" */
	char tree[144];        /* the image that the boot loader reads as a plain tree; "": none */
	ipaddr server_ip;      /* the cluster's TFTP/HTTP server to name, host order */
	bool remote;           /* `file` is not the cluster's */
	ipaddr next_server_ip; /* siaddr instead of server_ip; 0: none */
	char server_name[64];  /* sname; "": none */
	char profile[64];
	char host[64];            /* name of the known machine, "" unknown */
	const Pxe__PxeMenu *menu; /* for BOOT_MENU: borrowed from the source; else NULL */
	uint32_t hidden_items;    /* of `menu`, as menu_fill() takes them */
	/* For BOOT_NONE: what is missing and what to do. For BOOT_LOCAL: "", or why the machine boots
	 * from its disk although that is not its profile. */
	struct diag why;
	Pxe__BootCause
		cause; /* for BOOT_NONE: the timeline's cause of `why`; 0: it has none of its own */
	/* For BOOT_LOCAL: the reply makes the firmware cancel its network boot, without a file to load.
	 * Firmware ignores an offer that merely lacks a file, and retransmits for a minute. */
	bool cancels;
	bool ignore; /* the host is set to be ignored */
};

/* server_ip, http_port: what URLs name. A script of a service address is fetched by TFTP, which
 * goes on at the address's next holder (boot.c says more). With an IPv6 server_ip, `file` is a
 * complete URL or empty, there is no next server, and the kind is never BOOT_MENU. Total. */
void boot_decide(const struct boot_source *source, const struct boot_client *client,
	ipaddr server_ip, uint16_t http_port, struct boot_decision *ret_decision);
/* The same for a client that is not PXE: a switch, U-Boot, a running system. One-time boots are not
 * for it, and it is no problem if its profile has nothing for it: then `profile` and `why` are "". */
void boot_decide_plain(const struct boot_source *source, const struct boot_client *client,
	ipaddr server_ip, struct boot_decision *ret_decision);
/* The iPXE script for the client; heap (free()), never NULL: an unknown machine gets a script that
 * says so and exits. base_urls: "http://ip:port" of this node first, then of the other members (the
 * script tries the next one when one fails); a service address stands before them. */
char *boot_script(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count);

/* So often a machine asks again when its one-shot boot could not be claimed, and says which time it
 * is ("retry="); from then on it gets what it boots usually. If no node has answered by then, the
 * next boot device follows. */
#define BOOT_CLAIM_RETRIES 24u
#define BOOT_CLAIM_PAUSE_S 5
/* The script for when it could not. retry: below BOOT_CLAIM_RETRIES. Heap, never NULL. */
char *boot_script_unclaimed(const struct boot_source *source, const struct boot_client *client,
	unsigned retry, const char *const *base_urls, size_t base_url_count);

/* The configuration that a boot program of the machine asks for by a name that no file has: GRUB's
 * grub.cfg; PXELINUX's, or U-Boot's with its differences. Heap, never NULL: what cannot be booted
 * is said in words, and the local disk follows. retry: not 0 if its one-shot boot could not be
 * claimed; so it asks again after a while, for that time. */
char *boot_grub_config(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, unsigned retry);
char *boot_pxelinux_config(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, bool uboot, unsigned retry);

/* The reasons, for `pxectl boot explain`; fills ret (protobuf, freed with
 * pxe__boot_explanation__free_unpacked(ret, NULL)). */
Pxe__BootExplanation *boot_explain(const struct boot_source *source,
	const struct boot_client *client, ipaddr server_ip, uint16_t http_port,
	const char *const *base_urls, size_t base_url_count);
/* One more line of it; of very many the rest is left out. */
void boot_explain_line(Pxe__BootExplanation *explanation, const char *value, const char *from,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
/* The same for a line "problem", which has a code. */
void boot_explain_problem(Pxe__BootExplanation *explanation, const char *from,
	struct diag_advice advice, const char *format, ...) __attribute__((format(printf, 4, 5)));
/* A file as the machine would get it: a template of its profile by name, "boot.ipxe", "grub.cfg",
 * "pxelinux.cfg", "extlinux.conf"; what is wrong with it, if it cannot be made. Heap (free());
 * NULL: there is no such file. */
char *boot_explain_render(const struct boot_source *source, const struct boot_client *client,
	const char *name, const char *const *base_urls, size_t base_url_count);

#endif
