/* node/files/request/machine/content_boot.h: the machine that sends a request, what it boots, and what it
 * must claim or present for that. Private to node/files/request. */
#ifndef NODE_FILES_REQUEST_MACHINE_CONTENT_BOOT_H
#define NODE_FILES_REQUEST_MACHINE_CONTENT_BOOT_H

#include "node/boot/boot.h"
#include "node/boot/boot_choice.h"
#include "node/files/content/cache/content_kv.h"
#include "node/files/request/common/content_path.h"
#include "node/files/request/common/request.h"
#include "node/files/request/common/request_context_impl.h"
#include "node/link/observed/observed.h"
#include "proto/msg/msg_member.h"

/* Answers a request for one kind of path, as request_route(). */
typedef int content_handler_fn(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content);

/* ---- content_boot.c: the machine that asks, and what it boots */
struct content_boot {
	struct request_context *owner;
	struct content_kv *state;
	const struct content_request *request;
	const char *query; /* of the request, or what its path says instead; NULL: none */
	struct boot_source source;
	struct boot_client client;
	struct boot_choice choice; /* of content_boot_choose() */
	unsigned retry;            /* how often its claim was tried already */
	uint64_t once_ms;          /* the token in the URL of a report; 0: it has none */
	uint32_t attempt;
	bool is_seen;       /* a record or a sighting has what its firmware sent */
	bool is_other_port; /* content_port_follow() has replaced the sender */
	bool embeds_items;  /* its loader starts the items of a menu without asking again */
};

/* By the path, the query, or the address that asks; and what was seen of the machine. `path` may
 * be NULL. */
void content_boot_init(struct content_boot *boot, struct request_context *context,
	struct content_kv *state, const struct content_request *request,
	const struct content_path *path);
/* The length of the MAC address of the machine that has this address; 0: it is not known. */
size_t content_boot_mac_of_ip(const struct content_boot *boot, ipaddr ip, uint8_t ret_mac[16]);
/* By the path, the query or the address. content_boot_init() omits this for a path with a UUID. */
void content_boot_read_mac(struct content_boot *boot, const struct content_path *path);
void content_boot_read_machine(struct content_boot *boot);
/* Does the choice depend on firmware that is not known? */
bool content_identify_lacks_firmware(const struct content_boot *boot);
void content_boot_choose(struct content_boot *boot);
/* Both, for a request that continues a boot. */
void content_boot_resume(struct content_boot *boot, struct request_context *context,
	struct content_kv *state, const struct content_request *request,
	const struct content_path *path);
/* Chooses the profile that the running system was booted with. */
void content_choose_for_system(struct content_boot *boot);
/* Chooses the profile that a template or a seed belongs to. */
void content_choose_for_template(struct content_boot *boot, const struct content_path *path);
/* Machine, host and profile into the content. */
void content_boot_name(const struct content_boot *boot, struct content *content);
/* What a file of an image is to the boot. */
Pxe__BootStage content_boot_stage(
	const struct content_boot *boot, const char *image, const char *file);
/* Is it the image that the machine's profile has, whatever its version? */
bool content_boot_is_image(const struct content_boot *boot, const char *image);
/* Is it the plain ISO that the machine's profile boots? */
bool content_boot_is_iso(const struct content_boot *boot, const char *image, const char *file);
/* Is the machine's first program the profile's own, so that perhaps nothing else is asked for that
 * would claim the boot? iPXE asks for its script, if there is one. */
bool content_boot_is_own(const struct content_boot *boot);
/* Is its first program one of a chain, whose request for a configuration will claim the boot? */
bool content_boot_has_chain(const struct content_boot *boot);
/* The boot begins with what is asked for. 0: go on, or `content` says CONTENT_CLAIM or
 * CONTENT_REFUSED. -EIO: it was tried, and could not be claimed. */
int content_boot_claim(struct content_boot *boot, struct content *content);
/* The same for a request that is known to need a claim. */
int content_boot_require_claim(const struct content_boot *boot, struct content *content);
/* Does the machine get an erasing profile outside a one-time boot, so that it needs a claim? */
bool content_boot_erases(const struct content_boot *boot);
/* Makes the content a CONTENT_CLAIM that proposes a copy of the command for content->host. */
void content_boot_propose(const Pxe__Command *command, struct content *content);
/* Its own decision: give up to claim it, and choose what else applies. */
void content_boot_without_once(struct content_boot *boot);

/* `text` becomes the content's own. */
void content_set_text(struct content *content, char *text, Pxe__BootStage stage);
/* The same for CONTENT_UNSOUND. */
void content_set_unsound(
	struct content *content, const char *code, char *error, Pxe__BootStage stage);
/* Makes the content CONTENT_REFUSED, and posts an event. `code` is a literal, or NULL. */
void content_boot_refuse(const struct content_boot *boot, const char *code, const char *reason,
	struct content *content);
/* Names the current try of a one-time boot. */
struct boot_ticket content_ticket_of(const Pxe__Once *once);
/* Posts what boot->source.problem has received, if anything. */
void content_boot_post_problem(struct content_boot *boot, const struct content *content);
/* Ends the boot of content->ticket as a failure. */
void content_boot_fail(
	const struct content_boot *boot, const struct diag *reason, const struct content *content);

/* ---- content_identify.c. All but the first two need content_boot_choose() before them. */
/* The length of the MAC address that this node has seen take the address; 0: none. */
size_t content_identify_ip(const struct content_boot *boot, ipaddr ip, uint8_t ret_mac[16]);
/* Adds to boot->client what this node has seen and the record lacks. `machine` may be NULL. */
void content_identify_firmware(struct content_boot *boot, const Pxe__Machine *machine);
/* Returns true if the request cannot be answered yet. `content` and *ret_err are then the result of
 * request_route(). `path` may be NULL. */
bool content_identify_waits(const struct content_boot *boot, const struct content_path *path,
	struct content *content, int *ret_err);
/* Is the boot loader to repeat its request, with its MAC address and architecture? */
bool content_identify_asks(const struct content_boot *boot);
/* Posts an alarm, at most one a minute, if the profile is the default one for lack of these. */
void content_identify_report(const struct content_boot *boot);

/* ---- content_port.c */
/* After content_choose_for_template(): if the body of the request shows that another port of the
 * sender's machine has booted, `boot` becomes that port's. */
void content_port_follow(struct content_boot *boot, const struct content_path *path);
/* Posts an alarm, at most one a second, if these answers make the sender keep an address of a pool. */
void content_port_report(const struct content_boot *boot, const char *answers);

/* ---- content_ticket.c. Each function returns 0, and may have made the content CONTENT_REFUSED; or
 * -EIO if this node cannot tell now. */
/* After a granted claim: puts the ticket into boot->client, if the boot has secrets. */
int content_ticket_issue(struct content_boot *boot, struct content *content);
/* Sets content->ticket. */
int content_ticket_verify(struct content_boot *boot, const char *text, struct content *content);
/* For a template outside the seed; may put the ticket into boot->client. */
int content_ticket_guard_template(
	struct content_boot *boot, const Pxe__Template *template, struct content *content);
/* `ticket` is "" if the report has none. */
int content_ticket_guard_report(
	struct content_boot *boot, const char *ticket, struct content *content);

#endif
