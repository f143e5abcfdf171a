/* proto/host/nft.h: tables of nftables, made of messages to the kernel.
 *
 * Asked of the kernel itself: nftables' own library reads all tables of the machine before it does
 * anything, and ends the process at one that a newer version made.
 *
 *   nft_begin() - nft_add() for table, sets, chains, rules and what is in them - nft_commit()
 *
 * A rule is a list of steps between nft_rule_begin() and nft_rule_end(). Each loads a value into a
 * register, demands something of it (else the rule ends there), or does something. Values are in
 * network order where nothing else is said.
 *
 * Operators save their firewall with `nft list ruleset`, and one rule that nft(8) cannot read back
 * leaves the host without any. It rejects a look-up of bytes for which it has no field name, so
 * compare those with constants.
 */
#ifndef PROTO_HOST_NFT_H
#define PROTO_HOST_NFT_H

#include <libmnl/libmnl.h>
#include <linux/netfilter/nf_tables.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NFT_BUFFER_BYTES 65536
#define NFT_KEY_IPV4     7 /* key types, for nft(8) to list a set: ipv4_addr */
#define NFT_KEY_IPV6     8 /* ipv6_addr */

/* Messages that the kernel carries out together, or not at all. */
struct nft_batch {
	_Alignas(struct nlmsghdr) uint8_t data[NFT_BUFFER_BYTES];
	size_t bytes;
	struct nlmsghdr *last;
	struct nlattr *steps; /* of the rule in `last` */
	uint32_t sequence, sets;
	uint8_t family;    /* NFPROTO_*, of the table */
	const char *table; /* its name; borrowed */
};

/* Between these calls, all requests share one socket, and must come from one thread. Closing a
 * netfilter socket waits for any transaction of the host's firewall, which can take seconds. */
void nft_open(void);
void nft_close(void);

/* The table is to be made anew, in place of any that is there, whichever version made it. is_empty:
 * it is removed. */
void nft_begin(struct nft_batch *batch, uint8_t family, const char *table, bool is_empty);
/* 0, or negative errno: all is as it was. Edge; some milliseconds. */
int nft_commit(struct nft_batch *batch);
/* For a table that may exceed one batch: afterwards there is space for two more rules. 0, or negative
 * errno. Such a table is not replaced atomically. */
int nft_commit_if_full(struct nft_batch *batch);
/* The number by which the kernel distinguishes this table from earlier ones of its name; 0: there is
 * no table. A firewall reload may replace a table by a saved, outdated copy. Edge. */
uint64_t nft_table_handle(uint8_t family, const char *table);
bool nft_table_is_there(uint8_t family, const char *table);

/* A message about a part of the table: NFT_MSG_*, and the attribute that names the table. */
struct nlmsghdr *nft_add(
	struct nft_batch *batch, unsigned type, uint16_t flags, uint16_t name_attribute);
void nft_put_u32(struct nlmsghdr *message, uint16_t type, uint32_t value);
/* Data in an attribute of its own, as elements and comparisons have it. */
void nft_put_value(struct nlmsghdr *message, uint16_t type, const void *value, size_t bytes);
void nft_add_set(struct nft_batch *batch, const char *name, uint32_t key_type, uint32_t key_bytes);
/* A filter chain that accepts by default. `interface` is NULL, except in the netdev family. */
void nft_add_chain(
	struct nft_batch *batch, const char *name, uint32_t hook_number, const char *interface);
/* The same, ahead of the chains of any firewall. */
void nft_add_first_chain(struct nft_batch *batch, const char *name, uint32_t hook_number);
/* A chain without a hook, for nft_jump(). */
struct nlmsghdr *nft_add_regular_chain(struct nft_batch *batch, const char *name);

/* ---- rules */

struct nlmsghdr *nft_rule_begin(struct nft_batch *batch, const char *chain);
void nft_rule_end(struct nft_batch *batch);

/* Into register 1. */
void nft_load_meta(struct nlmsghdr *message, uint32_t key);
void nft_load_payload(struct nlmsghdr *message, uint32_t base, uint32_t offset, uint32_t bytes);
void nft_load_value(struct nlmsghdr *message, const void *value, size_t bytes);
/* Of register 1. */
void nft_demand(struct nlmsghdr *message, const void *value, size_t bytes);
void nft_demand_byte(struct nlmsghdr *message, uint8_t value);
void nft_mask_byte(struct nlmsghdr *message, uint8_t mask);
void nft_demand_in_set(struct nlmsghdr *message, const char *set);
/* Writes register 1 to the packet. checksum_at: of an Internet checksum that covers it; 0: none. */
void nft_write_payload(struct nlmsghdr *message, uint32_t base, uint32_t offset, uint32_t bytes,
	uint32_t checksum_at);
void nft_count(struct nlmsghdr *message);
void nft_drop(struct nlmsghdr *message);
void nft_jump(struct nlmsghdr *message, const char *chain);

/* For steps that are not here: a step, and what it is told. */
struct nft_step {
	struct nlattr *element, *data;
};
struct nft_step nft_step_begin(struct nlmsghdr *message, const char *name);
void nft_step_end(struct nlmsghdr *message, struct nft_step step);

#endif
