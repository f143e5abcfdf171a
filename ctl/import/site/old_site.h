/* ctl/import/site/old_site.h: the parts that write the site file of a struct old.
 *
 *   old_site.c     cluster, subnets, pools, hosts: what is said to all of them, and whom a pool admits
 *   old_node.c     one new subnet, pool or host
 *   old_put.c      one value as a setting
 *   old_group.c    what is said on conditions: groups, in the order in which they override each other
 *   old_boot.c     which objects get a `boot`, found by querying as each client
 *   old_profile.c  one `boot` and its profiles
 *   old_check.c    reports what clients would get differently from the result
 *   old_ip6.c      the IPv6 subnets and pools, added to that result
 *   old_ip6_put.c  DHCPv6 options as settings
 *   old_ip6_host.c the IPv6 reservations, added to its hosts
 */
#ifndef CTL_IMPORT_SITE_OLD_SITE_H
#define CTL_IMPORT_SITE_OLD_SITE_H

#include "ctl/import/source/old_load.h"

struct old_said {
	const struct old_value *value;
	struct old_said *next;
};

/* Machines to which something is said that others are not told; one group for each way that cannot
 * be said together with another. */
struct old_group {
	const struct old_scope *scope; /* whose word it is */
	const struct old_cond *when;   /* all of it, also who the scope is for */
	struct old_ways ways;
	const char **name; /* of the groups */
	struct yaml_node **match;
	size_t count;
	const char *doubt;   /* who is meant though no group can say it; NULL: nobody */
	struct import_at at; /* where it is first said */
	struct old_said *first, *last;
	struct yaml_node *boot;        /* a map with the key `boot`; NULL */
	const struct old_loads *loads; /* what `boot` stands for */
	bool is_needed;                /* a pool names it */
	bool is_written;
	unsigned strength, order;
	size_t number; /* in the order of creation */
};

struct old_site {
	struct old *old;
	struct import *im;
	struct yaml_tree *tree;
	struct old_group **groups; /* by number; on the heap, as is `written` */
	size_t group_count;
	struct old_group **written; /* weakest first */
	size_t written_count;
	const struct old_value
		*domain;   /* of the global scope, which each subnet gets; NULL: none */
	bool has_nameless; /* some host gets no host name option */
};

/* Sets subnet->node to a new subnet with its prefix and shared network. */
void old_node_subnet(struct old_site *site, struct old_scope *subnet);
/* The subnet of a range of the pool; NULL: it has none, which is reported. */
struct old_scope *old_node_subnet_of(
	struct old_site *site, const struct old_scope *pool, const struct old_range *range);
/* A new pool in the subnet. */
struct yaml_node *old_node_pool(struct old_site *site, const struct old_scope *subnet,
	struct import_at at, const struct old_range *range);
/* A new host; one without a name is called after `identity`. */
struct yaml_node *old_node_host(
	struct old_site *site, const struct old_scope *host, const char *identity);
/* Adds a "mac", "client_id" or "ip" to the host, and reports it if another host has the same. */
void old_node_identity(struct old_site *site, struct yaml_node *host, const char *key,
	const char *text, struct import_at at);
/* Reserves the host's addresses in host->node, and reports those that its machine may not get. */
void old_node_addresses(struct old_site *site, const struct old_scope *host);

/* One value into an object of the site file; not what is booted, and not old_is_derived(). */
void old_put(struct old_site *site, struct yaml_node *object, const struct old_value *value);
/* The subnet's renew and rebind. */
void old_put_timers(struct old_site *site, const struct old_scope *subnet);
void old_put_todos(struct old_site *site, const struct old_scope *scope, struct yaml_node *node);
/* What these have put into the object, in order. */
const struct old_said *old_put_values(const struct old_site *site, const struct yaml_node *object);
/* "lease", "option 42". */
const char *old_put_name(struct old_site *site, const struct old_value *value);
/* True the first time: the caller then reports that the value is not carried over as it was. */
bool old_put_is_unreported(struct old_site *site, const struct old_value *value);
/* Sets where the node and all below it come from; returns it. */
struct yaml_node *old_place(struct yaml_node *node, struct import_at at);

/* What is said on conditions, by all scopes. */
void old_group_collect(struct old_site *site);
/* The group of a class, or of machines that a condition describes; made if it is not there. */
struct old_group *old_group_of(struct old_site *site, const struct old_scope *scope,
	const struct old_cond *when, struct import_at at);
/* A new group that overrides all others so far. */
struct old_group *old_group_last(
	struct old_site *site, const struct old_cond *when, struct import_at at);
/* Does `other` override `one`? */
bool old_group_is_before(const struct old_group *one, const struct old_group *other);
void old_group_write(struct old_site *site);
/* The groups that a host names. */
void old_group_of_host(struct old_site *site, const struct old_scope *host, struct yaml_node *node);

/* In this order: for the cluster, subnets and groups; for each host; the check of it all. */
void old_boot(struct old_site *site);
void old_boot_host(struct old_site *site, struct old_scope *host);
void old_boot_check(struct old_site *site);
/* Sets the object's `boot`, and adds the profiles that it names. */
void old_profile_set(
	struct old_site *site, struct yaml_node *object, const struct old_loads *loads);

/* After old_boot(): adds the image if any value leads clients to the replaced TFTP server, and
 * reports the options and URLs that still have that server's address or directory. */
void old_tftp_check(struct old_site *site);

/* Called before anything is written. Passes what the reader left out, and the conditions that cannot be
 * evaluated, to old_mark_unevaluated(). */
void old_check_unevaluated(struct old *old);
void old_check(struct old_site *site);

/* For these, site->old is the IPv6 part, and site->im the whole import. */
void old_ip6_site(struct old_site *site);
void old_ip6_host(struct old_site *site, struct old_scope *host);
/* After all hosts: reports names that the old server sent in only one family. */
void old_ip6_check_names(struct old_site *site);
/* What the site file gives an unknown client by the subnet's own settings. */
void old_ip6_ask(
	const struct old_site *site, const struct old_scope *subnet, struct old_answer *ret_answer);
/* Puts the options in which `answer` differs from `base` into the object. */
void old_ip6_put_options(struct old_site *site, struct yaml_node *object,
	const struct old_answer *base, const struct old_answer *answer);

#endif
