/* node/lease/dhcp/protocol/dhcp_options.h: the list of options that the configuration gives to a machine. Each
 * protocol fills it from the scopes, weakest first (cluster, subnet, pool, groups, host).
 *
 * Pure. Options are the same if space, enterprise and code are: of several scopes the last one
 * counts. Values are borrowed from the model or stand in the list's own memory. The list grows to
 * hold the options of all scopes.
 */
#ifndef NODE_LEASE_DHCP_DHCP_OPTIONS_H
#define NODE_LEASE_DHCP_DHCP_OPTIONS_H

#include "proto/base/hash_table.h"
#include "store/model/state/levels.h"

#define DHCP_OPTIONS_SCRATCH 4096
#define DHCP_OPTION_BYTES    1200 /* of one value; more fits no reply */

struct dhcp_option {
	Pxe__OptionSpace space;
	uint32_t enterprise; /* VIVSO, VENDOR6 */
	uint16_t code;
	bool always; /* also to a client that did not ask for it */
	bool sent;
	size_t size;
	const uint8_t *data;
	const struct model_level *level; /* that says so; of several parts, the last one's */
	/* The list links the VIVSO or VENDOR6 options of one enterprise, by their indexes. */
	bool begins_enterprise;
	size_t next_part; /* 0: none */
	size_t last_part; /* valid in the one that begins the enterprise */
};

/* Not to be copied: values point into it. */
struct dhcp_options {
	size_t count;
	size_t scratch_used;
	const struct model_level *level; /* whose values are being collected */
	struct dhcp_option *value;
	struct hash_table by_code;       /* 1 + the index of each value */
	struct hash_table by_enterprise; /* likewise, of those that begin an enterprise */
	uint8_t scratch[DHCP_OPTIONS_SCRATCH];
};

void dhcp_options_init(struct dhcp_options *options);
void dhcp_options_fini(struct dhcp_options *options);

/* A configured option as a value of the list. */
struct dhcp_option dhcp_option_of(const Pxe__Option *option);

/* Replaces the same option of an earlier scope, in its place. */
void dhcp_options_put(struct dhcp_options *options, const struct dhcp_option *value);
/* The same with a copy of the data; nothing if `size` is 0. */
void dhcp_options_put_copy(struct dhcp_options *options, Pxe__OptionSpace space, uint16_t code,
	const void *data, size_t size);
/* `size` bytes of the list's own memory; NULL: no room. */
uint8_t *dhcp_options_scratch(struct dhcp_options *options, size_t size);

/* NULL: there is none, or it is marked as sent. */
struct dhcp_option *dhcp_options_find(
	struct dhcp_options *options, Pxe__OptionSpace space, uint16_t code);
/* The next option of the same space and enterprise; NULL: there is none. */
const struct dhcp_option *dhcp_options_next_part(
	const struct dhcp_options *options, const struct dhcp_option *part);

#endif
