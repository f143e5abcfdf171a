/* node/files/request/common/request.h: a machine's request by TFTP or HTTP, and the content of the reply. */
#ifndef NODE_FILES_REQUEST_COMMON_REQUEST_H
#define NODE_FILES_REQUEST_COMMON_REQUEST_H

#include "node/events/events.h"
#include "node/files/content/content.h"
#include "node/files/request/common/content_claim.h"

#define CONTENT_BODY_MAX 4096 /* bytes of a POST that are read */

struct content_path;

/* Who asks; ip in host byte order, 0 unknown. local_ip: our address that was asked. */
struct content_request {
	const char *path;  /* as received, percent-decoded; without the query */
	const char *query; /* "mac=...&arch=...&uuid=..." or NULL */
	ipaddr client_ip, local_ip;
	uint16_t client_port; /* of HTTP; 0: not known */
	uint16_t local_port;  /* HTTP port that URLs in scripts name; 0: this member's */
	/* blob/SHA256 that is not here comes from another node, with so many bytes; 0: not found */
	uint64_t relay_bytes;
	bool claim_tried; /* a CONTENT_CLAIM was dealt with: there is no second one */
	const struct content_outcome *outcome; /* of that claim; NULL: there is none */
	bool list_awaited;                     /* the same of a CONTENT_AWAITED */
	bool was_held;                         /* it has slept for its turn to download */
	int tcp_fd;                            /* its connection; 0: none */
	bool by_tftp;                          /* boot programs ask so, and hardly any system */
	bool by_https;                         /* over TLS; local_port is 0 then */
	bool takes_bytes;                      /* a small file may come as bytes */
	const char *body;                      /* of a POST, a string; else NULL */
	bool body_is_form;                     /* "a=b&c=d" */
};

enum content_kind {
	CONTENT_FILE, /* fd, or held instead; bytes, sha256 */
	CONTENT_TEXT, /* text, bytes: made for this request */
	/* Published, not here yet, on its way from another node: relay, bytes, sha256. */
	CONTENT_RELAY,
	CONTENT_CLAIM, /* claim: to be made first; then open again */
	/* Which files the version has is on its way from another node: when `relay` has all of its
	 * bytes, or has failed, open again. */
	CONTENT_AWAITED,
	CONTENT_UNSOUND, /* text, bytes: why a template cannot be filled in, for a person */
	CONTENT_REFUSED, /* text, bytes: why this client must not have it; the event is posted */
	/* Published, but this node does not hold it (yet): redirect_url of a member that does. */
	CONTENT_ELSEWHERE,
};

struct content {
	enum content_kind kind;
	struct content_file file; /* FILE, RELAY, AWAITED, ELSEWHERE */
	uint64_t bytes;
	uint8_t sha256[32];
	char *text; /* heap */
	/* Static string: "application/efi", "application/octet-stream", "text/plain". */
	const char *media_type;
	uint8_t mac[16]; /* the machine, if known from path or query */
	uint8_t mac_bytes;
	char host[64]; /* its name, "" unknown */
	struct content_claim claim;
	struct boot_ticket ticket; /* that the request presented, if it is valid */
	bool is_secret;            /* TEXT: every copy must be wiped */
	Pxe__BootStage stage;
	char profile[64]; /* that the machine boots; "": not known */
	bool has_sha256;  /* TEXT: sha256 is that of the text, which is the same when asked again */
	unsigned http_status; /* TEXT: 0 is 200 */
	const char *code;     /* of UNSOUND, or of a refused permit: a literal, or NULL */
	bool script, phone_home;
	char report[200];  /* phone_home: what the system says, printable */
	uint8_t detail_at; /* phone_home: as in struct event */
	bool failed;       /* phone_home: it says that it failed */
	bool interim;      /* phone_home: its status is neither success nor failure */
	bool service;      /* it was a service address that was asked */
	bool is_disk; /* the ISO that the machine boots, which iPXE reads in many small ranges */
	uint32_t blksize_max; /* by_tftp: the largest block that the configuration allows; 0: any */
	bool is_versioned;    /* the path names one version of a file, the same for every client */
	bool is_unlogged; /* TEXT: it has no event, as when it tells the machine to wait for its turn */
	/* Not 0: instead of sending that text, call admission_hold() with this, and open again. */
	uint64_t hold_key;
};

/* The file that the path names. The result borrows from `path`. */
struct content_want content_want_of(
	const struct content_request *request, const struct content_path *path);
/* Takes the kind, the size and the hash from content->file. */
void content_follow_file(struct content *content);
void content_fini(struct content *content);
/* An event about the machine that requested the content. For CONTENT_UNSOUND its text is the error. */
struct event content_event(const struct content *content, Pxe__EventKind kind, ipaddr client_ip);
/* The event of a request for a path that does not exist. */
struct event content_missing_event(const char *path, ipaddr client_ip);

#endif
