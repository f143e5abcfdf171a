/* node/boot/script/boot_script.h: what the writers of scripts and configurations share. Private to
 * node/boot. Pure.
 */
#ifndef NODE_BOOT_BOOT_SCRIPT_H
#define NODE_BOOT_BOOT_SCRIPT_H

#include "node/boot/boot_choice.h"
#include "node/boot/vars/boot_vars.h"
#include "proto/diag/diag.h"

#define BOOT_SCRIPT_WAIT_S 10 /* between two requests of a machine that waits */

/* A script gives up after so many rounds of all nodes, with a pause after each. */
#define BOOT_SCRIPT_ROUNDS  11
#define BOOT_SCRIPT_PAUSE_S 5

/* A download without progress for so long has failed (iPXE's --timeout, since 2013). */
#define BOOT_SCRIPT_STALL_MS 4000

/* Leaves iPXE for the next boot device. After a plain "exit", UEFI firmware takes the boot for
 * finished and opens its own menu (UEFI 2.10 §3.1.1). */
#define BOOT_SCRIPT_EXIT "exit 1"
/* Runs the program that was fetched last. Its failure is not a failure of the node. */
#define BOOT_SCRIPT_RUN "boot ||\n" BOOT_SCRIPT_EXIT "\n"

/* Why a one-time boot has failed, as scripts report it: words of a URL's query. */
#define BOOT_SCRIPT_RETURNED                                                                       \
	"the+program+did+not+start+or+failed:+refused+by+Secure+Boot+or+not+bootable"

/* False in builds before 2023, which have neither this setting nor the command "shim". */
#define BOOT_SCRIPT_IS_SECURE "iseq ${efi/SecureBoot:int8} 1"

/* A script that is being written. */
struct boot_script_work {
	const struct boot_source *source;
	const struct boot_client *client;
	const char *const *base_urls; /* this node's first */
	size_t base_url_count;
	bool by_https;  /* iPXE fetches by HTTPS, and base_urls has only the nodes that serve it */
	unsigned retry; /* of the claim: those that were, or (configurations) the next; 0: none */
	struct diag *problem;             /* source->problem; NULL for an item of a menu */
	const struct boot_queued *queued; /* only for boot_menu_script_queued() */
	struct boot_choice choice;
	struct boot_vars vars;
};

/* ---- boot_script_parts.c */
/* Text for an echo or a comment, up to the end of its line: no control bytes, nothing that iPXE
 * would expand, end the command at, or go on with on the next line. */
void boot_script_plain(struct strbuf *out, const char *text);
/* Say what is wrong where the operator stands, and leave the way to the next boot device. */
void boot_script_problem(struct strbuf *out, const char *text);
/* Records `text` as the reason why nothing will boot, and returns it. */
const char *boot_script_fatal(const struct boot_script_work *work, const struct diag *problem);
/* ":start", and the nodes as ${node0}, ${node1}...; then ":tryN" of each; then ":failed" and what
 * follows it. */
void boot_script_rounds_begin(const struct boot_script_work *script, struct strbuf *out);
/* The same after a line that names the profile and its image. */
void boot_script_announce(
	const struct boot_script_work *script, const struct boot_image *image, struct strbuf *out);
/* Precedes ":try0": see boot_client.skips_first_node. */
void boot_script_skip_first_node(const struct boot_script_work *script, struct strbuf *out);
/* The URL from which iPXE itself fetches while it tries that node. Under HTTPS this is not ${base},
 * which kernel arguments may use. */
void boot_script_fetch_url(const struct boot_script_work *script, size_t index, struct strbuf *out);
/* ":tryN" of a node: `command` fetches from it what the caller adds, a path. */
void boot_script_try(const struct boot_script_work *script, size_t index, const char *command,
	struct strbuf *out);
/* The node's https:// URL, if `secure`; else its http:// URL. */
void boot_script_node_url(
	const struct boot_script_work *script, size_t index, bool secure, struct strbuf *out);
void boot_script_next(const struct boot_script_work *script, size_t index, struct strbuf *out);
/* `cause` is the text of boot_memory_cause(), or "". */
void boot_script_rounds_end(
	const struct boot_script_work *script, const char *cause, struct strbuf *out);
/* The path at which a one-time boot reports, "/phone-home/..."; NULL for any other boot. A script
 * that leaves for the next boot device must report a failure there first. Otherwise the disk's old
 * system requests an address, and that ends the boot as a success. */
const char *boot_script_report_path(const struct boot_script_work *script);
/* Reports the failure of a one-time boot to the first node that answers; continues at ":giveup". */
void boot_script_fail(const struct boot_script_work *script, const char *why, struct strbuf *out);
/* Any other boot reports only a kernel that did not start, and only to the node that has just sent
 * it. It uses "@failed/MAC/WHY", because a report to /phone-home could end a one-time boot. */
bool boot_script_reports_usual(const struct boot_script_work *script);
void boot_script_usual_path(
	const struct boot_script_work *script, const char *why, struct strbuf *out);
/* The kernel did not start: reports that in either kind of boot, and leaves for the next device. */
void boot_script_not_started(
	const struct boot_script_work *script, const char *why, struct strbuf *out);
/* What to say if the files could not be loaded, or the kernel has not started. `cause` is the text of
 * boot_memory_cause(). Unless that is empty, only BOOT_FAILURE_SECURE names Secure Boot: it is for a
 * script that has found it to be on. */
enum boot_failure { BOOT_FAILURE_NOT_LOADED, BOOT_FAILURE_NOT_STARTED, BOOT_FAILURE_SECURE };
struct boot_failure_texts {
	char console[200], report[200]; /* the report is encoded for a URL's query */
};
struct boot_failure_texts boot_script_failure(
	const struct boot_script_work *script, enum boot_failure failure, const char *cause);
/* ":giveup": the way to the next boot device. */
void boot_script_giveup(struct strbuf *out);

/* ---- boot_config.c */
/* Has the image the kernel and initrds, or the ISO, that the work's profile boots? False, with a
 * line in ret_error, if not. */
bool boot_script_files_check(const struct boot_script_work *work, const struct boot_image *image,
	struct diag *ret_error);

/* ---- boot_menu_script.c: bodies of scripts that ask again; at least one node */
/* The profile's own menu. */
void boot_menu_script_items(const struct boot_script_work *script, struct strbuf *out);
/* The built-in menu of all profiles. */
void boot_menu_script_all(const struct boot_script_work *script, struct strbuf *out);
/* The first script (boot_https.h). */
void boot_menu_script_first(const struct boot_script_work *script, struct strbuf *out);
/* See boot_script_guard(). */
void boot_menu_script_guard(const struct boot_script_work *script, struct strbuf *out);
/* The built-in "wait". */
void boot_menu_script_wait(const struct boot_script_work *script, struct strbuf *out);
/* See boot_script_queued(). */
void boot_menu_script_queued(const struct boot_script_work *script, struct strbuf *out);
/* The one-shot boot could not be claimed: ask again, but not for ever. */
void boot_menu_script_unclaimed(const struct boot_script_work *script, struct strbuf *out);

#endif
