/* proto/rule/machine/traits.h: the client identifier and the user classes of a DHCP request, in the form
 * of Machine.traits. Pure.
 *
 * The firmware and the iPXE that it loads send different values, and so do the two address families.
 * Each sender therefore has its own slot, and a repeated boot does not change the record.
 *
 *   slot | length, client identifier | length, user class | length, user class ...
 *
 * If the values do not fit, only the slot is stored, and they count as unknown. */
#ifndef PROTO_RULE_MACHINE_TRAITS_H
#define PROTO_RULE_MACHINE_TRAITS_H

#include "proto/msg/command.pb-c.h"
#include <stdbool.h>

#define TRAITS_BYTES_MAX   111
#define TRAITS_CLASSES_MAX 8

/* A slot is a sender, plus TRAITS_IP6 for DHCPv6. */
#define TRAITS_FIRMWARE 0u
#define TRAITS_IPXE     1u
#define TRAITS_SYSTEM   2u
#define TRAITS_IP6      4u
#define TRAITS_SLOTS    8u

struct traits {
	uint8_t bytes; /* 0: none */
	uint8_t data[TRAITS_BYTES_MAX];
};

/* It borrows from the machine's record. */
struct traits_values {
	bool is_known;
	ProtobufCBinaryData client_id, user_class[TRAITS_CLASSES_MAX];
	size_t user_class_count;
};

void traits_encode(unsigned slot, const Pxe__ClientInfo *sent, struct traits *ret_traits);
/* Returns the index of the slot in Machine.traits, or n_traits if the machine lacks it. */
size_t traits_find(const Pxe__Machine *machine, unsigned slot);
/* `machine` may be NULL. Missing and malformed traits are unknown. */
struct traits_values traits_decode(const Pxe__Machine *machine, unsigned slot);

#endif
