/* tests/storm/storm_machine.h: one machine that boots over the network, from power on to its
 * report.
 *
 *     OFF -> ROM DHCP -> LOADER (TFTP) -> IPXE DHCP -> SCRIPT
 *         -> KERNEL -> INITRD -> SYSTEM DHCP -> [MEDIUM] -> PHONE HOME
 *
 * It does what firmware does and no more: where a ROM or an iPXE would give up and go to the next
 * boot device, the machine has failed. Kernel and initrd are fetched again as the script says, the
 * report is made again as an installed init does. Its address may not change, and every byte must
 * be right. All machines of a loop share one struct storm_world.
 */
#ifndef TESTS_STORM_STORM_MACHINE_H
#define TESTS_STORM_STORM_MACHINE_H

#include "tests/storm/storm_dhcp.h"
#include "tests/storm/storm_fetch.h"
#include "tests/storm/storm_link.h"

#define STORM_HISTORY_MAX 64

enum storm_stage {
	STORM_ROM_DHCP,
	STORM_LOADER,
	STORM_IPXE_DHCP,
	STORM_SCRIPT,
	STORM_KERNEL,
	STORM_INITRD,
	STORM_SYSTEM_DHCP,
	STORM_MEDIUM, /* only with "medium=URL" among the kernel's arguments; it is tried once */
	STORM_PHONE_HOME,
	STORM_STAGES,
};

enum storm_state { STORM_OFF, STORM_BOOTING, STORM_BOOTED, STORM_FAILED };

struct storm_stage_record {
	bool is_done;
	uint64_t began_ms; /* loop's clock; 0: not yet */
	uint64_t spent_ms; /* from its first try to its success */
	uint64_t pause_ms; /* the longest time without anything new */
	unsigned retries;  /* packets, connections, tries at another node */
};

struct storm_note {
	uint64_t at_ms;
	char text[160];
};

struct storm_machine;
struct storm_script;

struct storm_world {
	uv_loop_t *loop;
	struct storm_link *link;
	const struct storm_file *files;
	size_t file_count;
	void *ctx;
	/* The machine was given `ip`; NULL: fine, else what is wrong with that. */
	const char *(*on_address)(void *ctx, const struct storm_machine *machine, uint32_t ip);
	void (*on_end)(void *ctx, const struct storm_machine *machine); /* BOOTED or FAILED, once */
};

struct storm_machine {
	const struct storm_world *world;
	unsigned number;
	uv_timer_t timer;
	enum storm_state state;
	enum storm_stage stage;
	struct storm_stage_record record[STORM_STAGES];
	uint64_t on_ms, end_ms; /* loop's clock */
	uint32_t ip;            /* 0: none yet */
	char why[STORM_WHY_BYTES * 2];
	struct storm_note history[STORM_HISTORY_MAX]; /* the first ones and the last one */
	size_t notes;

	/* DHCP */
	struct storm_dhcp_client dhcp;
	bool is_requesting;
	unsigned tries, exchanges;

	/* from the script on */
	struct storm_script *script; /* owned; NULL: none */
	struct storm_fetch fetch;    /* the last one */
	char phone[2048];            /* what of the kernel's command line says where to report */
	bool has_kernel, has_initrd;
};

const char *storm_stage_name(enum storm_stage stage);

/* A machine that is off; all zero before. `number` below 65536 makes its hardware address. */
void storm_machine_init(
	struct storm_machine *machine, const struct storm_world *world, unsigned number);
/* Switch on after `wait_ms`. */
void storm_machine_start(struct storm_machine *machine, uint64_t wait_ms);
/* A DHCP answer that may be for it. */
void storm_machine_on_message(struct storm_machine *machine, const struct dhcp4_message *message);

/* The machine that a hardware address names, or UINT32_MAX. */
uint32_t storm_machine_of_mac(const uint8_t mac[6]);

#endif
