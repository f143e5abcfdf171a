/* ctl/import/dnsmasq/import_dnsmasq.h: the parts of the reader of dnsmasq's configuration.
 *
 *   import_dnsmasq_read.c    files into lines of words
 *   import_dnsmasq.c         directives, and in which order they are understood
 *   import_dnsmasq_tag.c     tags: who has them, and lines for those who do
 *   import_dnsmasq_builtin.c tags that dnsmasq sets itself, such as the names of interfaces
 *   import_dnsmasq_private.c tags that only one host has
 *   import_dnsmasq_net.c     dhcp-range: subnets and pools
 *   import_dnsmasq_host.c    dhcp-host
 *   import_dnsmasq_option.c  dhcp-option
 *   import_dnsmasq_value.c   the names and values of options
 *   import_dnsmasq_boot.c    dhcp-boot; PXE menus, which become profiles
 *
 * dnsmasq decides by tags: a line that names some counts for machines that have all of these. Of
 * lines that say the same the last one counts, but one without tags only where no other does. So
 * tags are classes, and what lines say stands in the global scope, on conditions, in their order.
 *
 * One file serves both address families. The lines are read once for each, and each reading skips
 * what is only for the other.
 */
#ifndef CTL_IMPORT_DNSMASQ_IMPORT_DNSMASQ_H
#define CTL_IMPORT_DNSMASQ_IMPORT_DNSMASQ_H

#include "ctl/import/source/old.h"

#define DNSMASQ_LINES_MAX    1000000u
#define DNSMASQ_WORDS_MAX    1024u
#define DNSMASQ_OWN_MAX      16u
#define DNSMASQ_SERVICES_MAX 256u
#define DNSMASQ_LEAST_S      120u  /* of leases */
#define DNSMASQ_LEASE_S      3600u /* unless a line says another time */
#define DNSMASQ_LEASE6_S     86400u
#define DNSMASQ_KNOWN        "known-hosts" /* the class of machines that a dhcp-host is for */

struct dnsmasq_directive;

/* One directive: `key=word,word,...`. */
struct dnsmasq_line {
	struct import_at at;
	const char *key;
	const char **words;
	const char **tails; /* for each word, the rest of the line with its commas and blanks */
	size_t count;
	size_t quoted; /* words up to the last one that has quotes; 0: none has */
	const struct dnsmasq_directive *directive;
};

struct dnsmasq_range;
struct dnsmasq_option;
struct dnsmasq_service;

struct dnsmasq {
	struct import *im;
	struct old *old;
	struct dnsmasq_line **lines; /* on the heap, as are `options` and `services` */
	size_t line_count;
	struct dnsmasq_range *ranges;
	struct dnsmasq_option *options; /* for machines with tags */
	size_t option_count;
	struct old_names *interfaces;     /* names and patterns, without lo */
	uint32_t own_ip[DNSMASQ_OWN_MAX]; /* addresses that it listens at */
	size_t own_count;
	bool no_dns;        /* it is no name server */
	unsigned has_names; /* hosts with a name and no address */
	bool ignores_client_id;
	bool has_boot_line;                   /* dhcp-boot */
	uint32_t lease_s;                     /* of a range that says none */
	const struct dnsmasq_line *first_dns; /* directive about its name service */
	const struct dnsmasq_line *tftp_root; /* NULL: there is none */
	struct dnsmasq_service *services;
	size_t service_count;
	const char *prompt; /* of menus; NULL: none */
	unsigned prompt_s;
};

/* The importer; see struct import_source. A source may be a directory. */
int import_dnsmasq(struct import *im, const struct import_source *sources, size_t count);
/* All that the sources say; *ret_result as import_dnsmasq()'s. */
struct old *dnsmasq_old(
	struct import *im, const struct import_source *sources, size_t count, int *ret_result);

/* --- read --- */
/* All lines of the sources and of what they include. 0 or -ENOENT. */
int dnsmasq_read(struct dnsmasq *dn, const struct import_source *sources, size_t count);

/* --- remarks --- */
#define dnsmasq_left_out(dn, line, ...)                                                            \
	import_remark((dn)->im, IMPORT_LEFT_OUT, (line)->at, NULL, __VA_ARGS__)
#define dnsmasq_note(dn, line, ...)                                                                \
	import_remark((dn)->im, IMPORT_NOTE, (line)->at, NULL, __VA_ARGS__)

/* --- tags --- */
/* "aa:bb:cc", "0102", "1-aa:*:cc" with a hardware type in front: bytes, and which of them may be
 * any. Their number, 0 for another text. */
size_t dnsmasq_hex(const char *word, uint8_t *ret_data, bool *ret_any, size_t max);
struct old_cond *dnsmasq_pattern(struct dnsmasq *dn, struct old_field field, const uint8_t *data,
	const bool *any, size_t count, bool is_begin);

struct dnsmasq_tags {
	struct old_cond *when; /* NULL: everybody */
	bool is_of_range;      /* one is set by a dhcp-range: known once there is an address */
	const char *text;      /* "lab", "lab phones"; "": none */
	size_t count;          /* words */
	/* Ranges' tags mean all of their subnets: a group, and what is booted, is not of a range. */
	bool is_by_subnet;
};

/* "tag:" or "net:" in front is taken off; '!' or '#' stands for machines without it. */
void dnsmasq_add_tag(struct dnsmasq *dn, const char *word, struct dnsmasq_tags *tags);
/* `what` is said to those with the tags: a note if a line before did so, as the last one counts. */
void dnsmasq_once(struct dnsmasq *dn, const struct dnsmasq_line *line, const char *what,
	const struct dnsmasq_tags *tags);
/* The words with "tag:" that a line opens with. */
struct dnsmasq_tags dnsmasq_tags(struct dnsmasq *dn, const struct dnsmasq_line *line);
/* Who meets the condition has the tag; NULL: everybody. */
void dnsmasq_set(struct dnsmasq *dn, struct import_at at, const char *tag, struct old_cond *when);
void dnsmasq_set_by_range(struct dnsmasq *dn, struct old_scope *scope, const char *tag);
void dnsmasq_on_match(struct dnsmasq *dn, const struct dnsmasq_line *line);
void dnsmasq_on_class(struct dnsmasq *dn, const struct dnsmasq_line *line);
void dnsmasq_on_tag_if(struct dnsmasq *dn, const struct dnsmasq_line *line);
bool dnsmasq_is_tag_used(struct dnsmasq *dn, const char *name);
/* A note if the line sets tags that no line is for. */
void dnsmasq_note_unused(struct dnsmasq *dn, const struct dnsmasq_line *line);
/* Once all lines are read, moves the values for a tag that only one host has to that host. */
void dnsmasq_move_private_values(struct old *old);

/* --- tags that dnsmasq sets itself --- */
/* Returns true if an `interface` line has this very name. */
bool dnsmasq_is_interface(const struct dnsmasq *dn, const char *name);
/* Records that the requests of the subnet arrive on this interface. */
void dnsmasq_set_interface(
	struct dnsmasq *dn, struct old_scope *subnet, struct import_at at, const char *name);
/* Records that they do not. Reports it and returns false if they are known to arrive there. */
bool dnsmasq_exclude_interface(
	struct dnsmasq *dn, struct old_scope *subnet, struct import_at at, const char *name);
/* A line that names interfaces without DHCP. It is reported if a range may be on one of them. */
void dnsmasq_on_unserved(struct dnsmasq *dn, const struct dnsmasq_line *line);
/* Once all ranges are read: the clients whose requests arrive on the interface, or on another one. */
struct old_cond *dnsmasq_interface_cond(struct dnsmasq *dn, const char *name, bool is_other);
/* Calls old_mark_implicit() if dnsmasq may set this tag without a line. */
void dnsmasq_check_builtin(struct dnsmasq *dn, const char *tag);

/* --- ranges, hosts --- */
/* "12h", "45m", "3600", "infinite"; not below `least_s`. */
bool dnsmasq_time(const char *word, uint32_t least_s, uint32_t *ret_seconds);
void dnsmasq_on_range(struct dnsmasq *dn, const struct dnsmasq_line *line);
/* enable-ra, after the ranges */
void dnsmasq_on_enable_ra(struct dnsmasq *dn, const struct dnsmasq_line *line);
/* Once all ranges are read: the tags that they set. */
void dnsmasq_end_ranges(struct dnsmasq *dn);
/* Once it is said what all machines of a subnet are told: what dnsmasq tells them by itself. */
void dnsmasq_tell_itself(struct dnsmasq *dn);
/* Once all lines are read: reports tags of ranges that hosts with an address no longer get. */
void dnsmasq_check_ranges(struct dnsmasq *dn);
void dnsmasq_on_host(struct dnsmasq *dn, const struct dnsmasq_line *line);

/* --- options --- */
/* Is it "option6:..."? */
bool dnsmasq_is_option6(const char *word);
/* The code of "option:NAME", "option6:NAME" or a number; 0: it is none, and a remark says so. */
unsigned dnsmasq_option(struct dnsmasq *dn, const struct dnsmasq_line *line, const char *word,
	enum import_type *ret_type);
/* The type that dnsmasq gives the words from `first` on, for an option of that type. */
enum import_type dnsmasq_value_type(
	const struct dnsmasq_line *line, size_t first, enum import_type type);
/* The words from `first` on as dnsmasq makes bytes of them, at the end of *bytes; false: a remark
 * says why not. */
bool dnsmasq_value(struct dnsmasq *dn, const struct dnsmasq_line *line, size_t first,
	enum import_type type, struct import_bytes *bytes);
/* The same for a DHCPv6 option. dnsmasq's own addresses are reported, and left out. */
bool dnsmasq_value6(struct dnsmasq *dn, const struct dnsmasq_line *line, size_t first,
	const struct import_option *option, struct import_bytes *bytes);
/* Says what is for all machines, or for those with the tag of a range. dnsmasq prefers what it
 * tells others by their tags: dnsmasq_end_options() says that afterwards. */
void dnsmasq_on_option(struct dnsmasq *dn, const struct dnsmasq_line *line);
void dnsmasq_end_options(struct dnsmasq *dn);
/* Before dnsmasq_end_options(): returns true if the option is withheld from all clients of the subnet, or
 * if a line for their interface decides it. */
bool dnsmasq_is_decided(const struct dnsmasq *dn, unsigned code, const struct old_scope *subnet);

/* --- boot --- */
void dnsmasq_on_boot(struct dnsmasq *dn, const struct dnsmasq_line *line);
void dnsmasq_on_pxe_service(struct dnsmasq *dn, const struct dnsmasq_line *line);
void dnsmasq_on_pxe_prompt(struct dnsmasq *dn, const struct dnsmasq_line *line);
/* Once all lines are read. */
void dnsmasq_end_menus(struct dnsmasq *dn);

#endif
