/* proto/wire/dhcp/dhcp6_build.h: building a DHCPv6 message in a caller's buffer, as a server, a client
 * or a relay.
 *
 * Pure. Sticky error: dhcp6_build_finish() says at the end whether everything fitted.
 *
 *     dhcp6_build_init(&builder, buffer, sizeof buffer);
 *     dhcp6_build_reply(&builder, &request, DHCP6_ADVERTISE);
 *     dhcp6_build_option(&builder, DHCP6_SERVER_ID, duid, sizeof duid);
 *     dhcp6_build_open_ia(&builder, DHCP6_IA_NA, iaid, t1, t2);
 *     dhcp6_build_address(&builder, ip, seconds, seconds);
 *     dhcp6_build_close(&builder);
 *     size_t size = dhcp6_build_finish(&builder);       // 0: did not fit
 *
 * While an option is open, its value may also be written to `builder.writer` with cursor_put_*().
 * To take back options that did not fit, restore a copy of the builder made before them.
 */
#ifndef PROTO_WIRE_DHCP6_BUILD_H
#define PROTO_WIRE_DHCP6_BUILD_H

#include "proto/wire/dhcp/dhcp6.h"

#define DHCP6_BUILD_DEPTH_MAX (DHCP6_RELAYS_MAX + 4)

struct dhcp6_builder {
	struct cursor_writer writer;
	size_t depth;
	size_t open[DHCP6_BUILD_DEPTH_MAX]; /* where the value of each open option begins */
};

void dhcp6_build_init(struct dhcp6_builder *builder, void *buffer, size_t capacity);

void dhcp6_build_header(struct dhcp6_builder *builder, enum dhcp6_type type, uint32_t xid);

/* The header of a relay message. Add the relay's options, then open DHCP6_RELAY_MESSAGE and build
 * the message that it carries. */
void dhcp6_build_relay(struct dhcp6_builder *builder, enum dhcp6_type type, uint8_t hops,
	ipaddr link, ipaddr peer);

/* Begins the reply to `request`: a RELAY-REPL for each of its relays, then the header, then the
 * client identifier if the request has one. Each relay gets back its options 18 and 135, and those
 * that it lists in option 43 (RFC 9915 §19.3, RFC 8357, RFC 4994). */
void dhcp6_build_reply(
	struct dhcp6_builder *builder, const struct dhcp6_message *request, enum dhcp6_type type);

/* An option whose value is what is written until the matching dhcp6_build_close(). */
void dhcp6_build_open(struct dhcp6_builder *builder, uint16_t code);
/* DHCP6_IA_NA or DHCP6_IA_PD, with its fixed fields. */
void dhcp6_build_open_ia(struct dhcp6_builder *builder, uint16_t code, uint32_t iaid,
	uint32_t t1_seconds, uint32_t t2_seconds);
void dhcp6_build_close(struct dhcp6_builder *builder);

void dhcp6_build_option(
	struct dhcp6_builder *builder, uint16_t code, const void *data, size_t size);
void dhcp6_build_u8(struct dhcp6_builder *builder, uint16_t code, uint8_t value);
void dhcp6_build_u32(struct dhcp6_builder *builder, uint16_t code, uint32_t value);
void dhcp6_build_u16_list(
	struct dhcp6_builder *builder, uint16_t code, const uint16_t *values, size_t count);
/* Without the NUL. */
void dhcp6_build_text(struct dhcp6_builder *builder, uint16_t code, const char *text);

void dhcp6_build_address(struct dhcp6_builder *builder, ipaddr ip, uint32_t preferred_seconds,
	uint32_t valid_seconds);
void dhcp6_build_status(struct dhcp6_builder *builder, enum dhcp6_status status, const char *text);

/* With one item. */
void dhcp6_build_vendor_class(struct dhcp6_builder *builder, uint32_t enterprise, const char *text);

/* A name without a dot is sent as a partial name; an invalid or empty one is left out. */
void dhcp6_build_fqdn(struct dhcp6_builder *builder, uint8_t flags, const char *name);

/* Closes the options that are still open. Returns the size, or 0 if anything did not fit. */
__attribute__((warn_unused_result)) size_t dhcp6_build_finish(struct dhcp6_builder *builder);

#endif
