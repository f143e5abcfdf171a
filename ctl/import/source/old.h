/* ctl/import/source/old.h: the configuration of another DHCP server, in terms that dnsmasq, dhcpd and Kea
 * have in common.
 *
 *   files --dnsmasq, dhcpd, kea--> scopes that say values --old_answer.c--> what it tells a machine
 *                                                         --old_site.c----> the site file
 *
 * Who reads the files puts into scopes what stands there, as it stands, and says in struct
 * old_rules how that server decides: which scope is stronger, which of several classes. So one
 * function answers a machine as the old server would, and what machines boot is found by asking as
 * each kind of them (old_boot.c) rather than by reading conditions. All memory is that of struct
 * import. Pure.
 *
 * What the server did for IPv6 is a second struct old (old_ip6()), which the same readers fill.
 */
#ifndef CTL_IMPORT_SOURCE_OLD_H
#define CTL_IMPORT_SOURCE_OLD_H

#include "ctl/import/common/import.h"
#include "ctl/import/common/import_option.h"

/* ---- who is meant */

/* What a machine sends: an option, or a part of one that holds others (82: the relay's circuit is
 * 1, its name 2; 175: iPXE's); code 0: its hardware address, without the type in front. */
struct old_field {
	uint8_t code, part; /* part 0: the whole option */
};

enum old_test {
	OLD_ALL,      /* of what is below */
	OLD_ANY,      /* of what is below */
	OLD_NOT,      /* the one that is below */
	OLD_SENT,     /* the field is there */
	OLD_IS,       /* the field's bytes from `offset` on are these, or begin with these */
	OLD_CONTAINS, /* these bytes stand anywhere in the field */
	OLD_KNOWN,    /* a host is declared for the machine */
	OLD_IN_CLASS, /* by name */
	OLD_INSIDE,   /* its address is of this subnet, network or pool */
	OLD_STRANGE,  /* nobody here understands it: it holds for nobody */
};

struct old_scope;
struct old_loads;

/* NULL stands for everybody wherever a condition is taken. */
struct old_cond {
	enum old_test test;
	struct old_field field;
	size_t offset;
	const uint8_t *data;
	size_t size;
	bool is_begin;     /* OLD_IS: more may follow */
	bool ignores_case; /* OLD_IS, OLD_CONTAINS */
	const char *text;  /* OLD_IN_CLASS: its name; OLD_STRANGE: as it is written */
	const struct old_scope *scope;
	struct old_cond *first, *last, *next;
};

struct old;

/* Of OLD_ANY one after the other, of any other condition itself alone: the first one behind NULL;
 * NULL: there are no more. */
const struct old_cond *old_next(const struct old_cond *any, const struct old_cond *before);

/* A copy without the link to its siblings. */
struct old_cond *old_copy(struct old *old, const struct old_cond *cond);
/* Both, one of both, the contrary. old_any() may make `one` itself longer, so that a class can have
 * very many members: nothing else may use that. */
struct old_cond *old_all(struct old *old, struct old_cond *one, struct old_cond *other);
struct old_cond *old_any(struct old *old, struct old_cond *one, struct old_cond *other);
struct old_cond *old_not(struct old *old, struct old_cond *cond);
/* *who, of whom NULL is nobody yet, and these, too. */
void old_also(struct old *old, struct old_cond **who, struct old_cond *more);
struct old_cond *old_sent(struct old *old, struct old_field field);
struct old_cond *old_is(struct old *old, struct old_field field, size_t offset, const void *data,
	size_t size, bool is_begin);
struct old_cond *old_contains(
	struct old *old, struct old_field field, const void *data, size_t size);
/* Unlike NULL, it can be one of several alternatives. */
struct old_cond *old_everybody(struct old *old);
struct old_cond *old_known(struct old *old);
struct old_cond *old_in_class(struct old *old, const char *name);
struct old_cond *old_inside(struct old *old, const struct old_scope *scope);
struct old_cond *old_strange(struct old *old, const char *text);

/* ---- what is said */

enum old_key {
	OLD_OPTION,       /* option, data */
	OLD_BOOT_FILE,    /* text: the file's name; "": none */
	OLD_BOOT_SERVER,  /* text: its address or name; "": the DHCP server itself */
	OLD_BOOT_NAME,    /* text: sname; "": none */
	OLD_PROFILE,      /* text: a profile that the reader has made, a menu */
	OLD_LEASE,        /* number: seconds; UINT32_MAX: for ever */
	OLD_LEASE_MIN,    /* number */
	OLD_LEASE_MAX,    /* number */
	OLD_RENEW_SHARE,  /* number: T1 in millionths of the lease, unless option 58 is set */
	OLD_REBIND_SHARE, /* number: the same for T2 and option 59 */
	OLD_SILENT,       /* number: 1: never answer; 0: do */
	OLD_BROADCAST,    /* number: 1 or 0, as those below */
	OLD_RAPID_COMMIT,
	OLD_OVERLOAD,
	OLD_ECHO_CLIENT_ID,
	OLD_REPLY_DELAY, /* number: milliseconds */
	OLD_KEYS,
};

bool old_is_of_boot(enum old_key key);
bool old_is_of_lease(enum old_key key);

struct old_value {
	enum old_key key;
	struct import_at at;
	const struct old_scope *scope;
	const struct old_cond *when; /* NULL: for all of the scope */
	struct import_option option;
	const uint8_t *data;
	size_t size;
	const char *text;
	uint32_t number;
	bool is_unsent; /* OLD_OPTION: it is withheld, whatever a weaker value says */
	unsigned order; /* of all that is said */
	struct old_value *next;
};

/* The code of a plain DHCPv4 option; 0 for any other value. */
unsigned old_code_of(const struct old_value *value);
/* Of boot, or option 66 or 67. */
bool old_decides_boot(const struct old_value *value);
/* Netmask, broadcast address and timers: the cluster derives them from the subnet. */
bool old_is_derived(const struct old_value *value);

enum old_level {
	OLD_GLOBAL,  /* one: old->global */
	OLD_NETWORK, /* of subnets on one link */
	OLD_SUBNET,
	OLD_POOL,
	OLD_CLASS, /* machines that `when` describes (NULL: none), or to whose host it is given */
	OLD_GROUP, /* what several hosts or subnets have in common, by standing in it */
	OLD_HOST, /* the machine that `when` describes: OLD_IS of a hardware address, of options 61 or
		      * 97 or of the relay's circuit, or OLD_ANY of such; in IPv6, 61 stands for the DUID */
	OLD_LEVELS,
};

/* A set of names, such as the classes that a host gives to its machine. */
struct old_names {
	const char *name;
	struct old_names *next;
};

struct old_range {
	ipaddr first, last;
	struct old_range *next;
};

/* What a person must look at. */
struct old_todo {
	struct import_at at;
	const char *text;
	struct old_todo *next;
};

struct old_scope {
	enum old_level level;
	const char *name; /* "": none; need not be one that the cluster takes */
	struct import_at at;
	struct old_scope *inside; /* the scope that it stands in; NULL: none but the global one */
	/* OLD_CLASS, OLD_HOST: who it is. OLD_SUBNET, OLD_POOL: who may have an address there. */
	struct old_cond *when;
	struct old_value *first, *last; /* said here */
	struct old_names *given;        /* OLD_HOST, OLD_GROUP */
	bool is_given;                  /* OLD_CLASS: some of those do */
	ipaddr network;                 /* OLD_SUBNET */
	unsigned prefix;                /* OLD_SUBNET */
	bool is_proxy;                  /* OLD_SUBNET: another server gives the addresses */
	bool is_advertised;             /* OLD_SUBNET: the old server sent router advertisements */
	bool is_stateless;              /* OLD_SUBNET: not even reservations get an address */
	bool has_slaac;                 /* OLD_SUBNET: with the autonomous flag */
	bool has_subnets;        /* OLD_GROUP: some stand in it; it counts as a network then */
	struct old_range *range; /* OLD_POOL: its addresses; OLD_HOST: those that it has */
	const char *hostname;    /* OLD_HOST: the name that the machine is told; NULL: none is */
	struct old_todo *todo;
	unsigned order;         /* of its level */
	struct old_scope *next; /* of its level */
	struct yaml_node *node; /* what it became in the site file; NULL: nothing of its own */
	const struct old_loads
		*loads; /* what the `boot` of that node stands for; NULL: it has none */
	const struct old_scope *derived; /* OLD_SUBNET: the pool that derived addresses replace */
	bool is_looked_up; /* OLD_HOST: without a range, it had the address of its name in /etc/hosts */
	bool is_twin;      /* OLD_HOST: it shares the node with another one */
};

/* How the old server decides, as its manual and its answers say. */
struct old_rules {
	/* Of two scopes that say the same option, or what to boot, the stronger one's counts: by their
	 * levels, global, network, subnet, pool, class, group, host. */
	uint8_t of_options[OLD_LEVELS], of_boot[OLD_LEVELS];
	bool leases_as_boot;   /* lease times go by of_boot */
	bool first_class_wins; /* of those that say the same; else the last one does */
	/* In one scope the last word counts; true: but what is said on a condition, before what is not.
	 */
	bool conditions_win;
	bool caps_lease;     /* the longest lease also limits the default one */
	bool client_id_wins; /* a host is looked up by client identifier before hardware address */
	bool name_option_wins;    /* option 12 of any scope overrides the name of a host */
	bool echoes_vendor_class; /* in replies that have sub-options of option 43 */
	bool links_are_implicit;  /* the configuration need not say which subnets share a link */
	/* Where a host counts as known: everywhere, as in the cluster, or only on the links of its
	 * addresses, or of the subnet that declares it. */
	enum { OLD_KNOWN_EVERYWHERE, OLD_KNOWN_BY_ADDRESS, OLD_KNOWN_BY_SUBNET } known;
};

#define OLD_ARCHS_MAX 32

struct old {
	struct import *im;
	const char *server; /* "dnsmasq" */
	struct old_rules rules;
	bool is_ip6;
	struct old *ip6; /* NULL: the configuration has nothing of IPv6, or this is that part */
	struct old_scope *global;
	struct old_scope *first[OLD_LEVELS], *last[OLD_LEVELS]; /* in the order of the files */
	const char *tftp_root;                                  /* NULL: nobody knows */
	struct old_names *own;        /* its addresses, as far as the configuration names them */
	struct import_at tftp_at;     /* of enable-tftp, if the root is not on this host */
	bool replaces_ipxe;           /* see old_load_choose_ipxe() */
	const char *tftp_user;        /* dnsmasq's user; NULL: the configuration names none */
	bool tftp_lowers_case;        /* tftp-lowercase */
	bool tftp_needs_owner;        /* tftp-secure */
	bool has_no_tftp;             /* it could serve TFTP, and does not */
	struct old_names *replaced;   /* next servers that the cluster replaces: old_load.h */
	bool is_server_known;         /* these are not a guess */
	uint16_t arch[OLD_ARCHS_MAX]; /* that it is queried as: old_client.h */
	size_t arch_count;
	bool *heard; /* by `order`: old_ask() marks the values that applied; NULL: it does not */
	size_t machine_count;
	unsigned said;
	struct old_todo *unevaluated; /* see old_mark_unevaluated(); the newest is first */
	unsigned *left; /* classes that a question may still look into: some are made of others */
};

#define OLD_CLASSES_MAX 2000 /* that one question looks into */

/* The import has it from then on: old_of(). */
struct old *old_new(struct import *im, const char *server, const struct old_rules *rules);
struct old *old_of(const struct import *im);
/* The IPv6 part, made if it is not there. Its `im` is import_part(). */
struct old *old_ip6(struct old *old);
/* A new scope; of OLD_CLASS the one of that name if there is one. `inside` NULL: in none. */
struct old_scope *old_scope(struct old *old, enum old_level level, const char *name,
	struct import_at at, struct old_scope *inside);
struct old_scope *old_class(const struct old *old, const char *name); /* NULL: none */
/* Is `scope` the same as `outer`, or nested in it? */
bool old_is_within(const struct old_scope *scope, const struct old_scope *outer);
bool old_is_in(const struct old_scope *subnet, ipaddr ip);
/* NULL: none. One that another server gives the addresses of may be all of a site, with others in it:
 * these count first. */
struct old_scope *old_subnet_of(const struct old *old, ipaddr ip);
/* Returns the subnet's shared network, or else the subnet. */
const struct old_scope *old_link_of(const struct old_scope *subnet);
/* Returns true if the host belongs only to other links than that of the subnet. */
bool old_is_away(
	const struct old *old, const struct old_scope *host, const struct old_scope *subnet);
void old_add_range(struct old *old, struct old_scope *scope, ipaddr first, ipaddr last);
void old_add_name(struct old *old, struct old_names **set, const char *name);
/* The clients that a value of the scope is for, if it has the condition `when`. */
const struct old_cond *old_whole(
	struct old *old, const struct old_scope *scope, const struct old_cond *when);
/* Machines of the scope, a host, group, subnet or pool, belong to the class. */
void old_give(struct old *old, struct old_scope *scope, const char *class_name);
/* The host that has this identity already, by a line before; NULL: none. Call old_know() with each
 * identity of a host, so that it is found, here and by who asks. */
struct old_scope *old_host_of(
	const struct old *old, struct old_field field, const void *data, size_t size);
void old_know(struct old *old, struct old_scope *host, struct old_field field, const void *data,
	size_t size);
/* Returns true if there are more machines than a cluster can have. old_know() has reported that, and the
 * reader should stop. */
bool old_is_too_large(const struct old *old);

/* The machine of the host is told this name, without blanks at its end; one that the cluster
 * refuses is an old_look(). */
void old_hostname(struct old *old, struct old_scope *host, struct import_at at, const char *name);

/* A TODO of the import, above what the scope becomes in the site file. */
void old_look(struct old *old, struct old_scope *scope, struct import_at at, const char *format,
	...) __attribute__((format(printf, 4, 5)));

/* Records that old_ask() may differ from the old server because of this line. `--compare` then fails. */
void old_mark_unevaluated(struct old *old, struct import_at at, const char *why);
/* The server may set this class itself, for clients that the importer cannot determine. Unless the
 * configuration defines the class, each line that tests it is unevaluated, and gets `why` as a TODO. */
void old_mark_implicit(struct old *old, const char *class_name, const char *why);
/* Returns that text, or NULL. */
const char *old_why_implicit(const struct old *old, const char *class_name);

/* The machine of the host is declared at `other`, too, for another subnet: old_look() if some of the
 * words, such as "lease", differ there; "" is none. */
void old_look_twin(struct old *old, struct old_scope *host, struct import_at at,
	struct import_at other, const char *const *words, size_t count);

/* Say something; what the key needs besides is filled in by the caller. */
struct old_value *old_say(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, enum old_key key);
/* Makes an existing value the last one of the scope. */
void old_append_value(struct old_scope *scope, struct old_value *value);
/* The site file cannot name sub-option 0, which is padding by RFC 2132 but the software image for Junos.
 * Where option 43 has one, this joins its sub-options into one value. */
void old_join_vendor_parts(struct old *old);
/* All values, by level and then in the order of the files: the first after NULL; NULL at the end. */
const struct old_value *old_next_value(const struct old *old, const struct old_value *before);
/* Is it about the same; and do both say the same about it? */
bool old_is_about_same(const struct old_value *one, const struct old_value *other);
bool old_says_same(const struct old_value *one, const struct old_value *other);
void old_say_number(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, enum old_key key, uint32_t number);
void old_say_text(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, enum old_key key, const char *text);
/* Reports that options which the old server merged from these two places are not merged here. */
void old_look_parts(struct old *old, struct import_at at, unsigned code, struct import_at other);
/* Reports that the old server told clients apart by option 61. */
void old_remark_identity(struct old *old, enum import_remark_kind kind, struct import_at at);
/* An option with the server's own address, which nobody knows: it is compared, and not written. */
void old_say_own_ip(struct old *old, struct old_scope *scope, struct import_at at, unsigned code);
void old_say_option(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, const struct import_option *option,
	const struct import_bytes *bytes);
/* One whose value is an address or a number of 32 bits. */
void old_say_u32(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, unsigned code, uint32_t value);
/* True: the option is none of the site file's, and that is told or said in other words: host name,
 * domains, what the protocol and the nodes fill by themselves. */
bool old_say_own(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, const struct import_option *option,
	const struct import_bytes *bytes);

/* ---- asking */

#define OLD_ASKER_BYTES   1024
#define OLD_ASKER_CLASSES 8
#define OLD_ANSWER_MAX    256

struct old_asker {
	uint8_t mac[16];
	size_t mac_bytes;
	const struct old_scope *subnet; /* that it is in; NULL: any */
	const struct old_scope *pool;   /* that it leases from; NULL: none */
	const struct old_scope *host;   /* to be taken for; NULL: as it is known */
	/* To be taken for members, besides; and for known though no host is declared. */
	const char *classes[OLD_ASKER_CLASSES];
	size_t class_count;
	bool is_known;
	bool is_no_host;                  /* whatever identifiers it sends */
	uint8_t options[OLD_ASKER_BYTES]; /* code, length, bytes */
	size_t bytes;
};

struct old_answer {
	const struct old_scope *host;           /* NULL: a stranger */
	const struct old_value *said[OLD_KEYS]; /* NULL: nobody says it; not for OLD_OPTION */
	const struct old_value *option[OLD_ANSWER_MAX];
	size_t option_count;
};

/* Add an option; false: no room. */
bool old_asker_send(struct old_asker *asker, uint8_t code, const void *data, size_t size);
/* Of the word of that level; the higher one counts. */
uint8_t old_strength(const struct old *old, enum old_level level, enum old_key key);
/* The host that is declared with an identifier that it sends; NULL: none. */
const struct old_scope *old_asker_host(const struct old *old, const struct old_asker *asker);
/* Returns true if the host, or a group around it, gives its machine this class. */
bool old_is_given(const struct old_scope *host, const char *name);
bool old_holds(const struct old *old, const struct old_asker *asker, const struct old_cond *cond);
void old_ask(const struct old *old, const struct old_asker *asker, struct old_answer *ret_answer);

/* Where the answer keeps values about the same as this one; NULL: no room. */
const struct old_value **old_answer_place(struct old_answer *answer, const struct old_value *value);
/* NULL: the answer has no such option. */
const struct old_value *old_option_of(const struct old_answer *answer, unsigned code);
const struct old_value *old_option_like(
	const struct old_answer *answer, const struct old_value *like);
bool old_is_silent(const struct old_answer *answer);
/* For a client that requests no lease time. */
uint32_t old_lease_s(const struct old *old, const struct old_answer *answer);

/* T1 and T2. One that is not set, or does not fit into the lease, has the default of RFC 2131
 * §4.4.5 and no value. */
struct old_timers {
	uint32_t seconds[2];
	const struct old_value *value[2];
};

struct old_timers old_timers_of(const struct old_answer *answer, uint32_t lease_s);

/* ---- the site file */

/* What to do about relays that ask as 127.0.0.1, from the old server's own machine. */
#define OLD_LOOPBACK                                                                               \
	"the cluster cannot reply to a loopback address. Configure the relay to use its address "  \
	"in the subnet that it serves"

#define OLD_NO_PREFIXES "the cluster does not delegate prefixes"
#define OLD_PREFERRED   "the cluster sends a preferred lifetime equal to the valid lifetime"

/* Put all of it into the import's tree. Returns 0, or -E2BIG if old_is_too_large(). */
int old_site(struct old *old);

#endif
