/* What the kernel lets through: the filter runs here as it does there, on frames that no test machine
 * can be made to receive. */
#include "node/link/packet/packet.h"

#include <net/ethernet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

struct frame {
	uint16_t ethertype;
	bool has_tag;
	uint16_t tag; /* without has_tag: left there of one that was taken off */
	uint8_t protocol;
	uint16_t fragment, source_port, port;
	uint8_t options; /* of IP, in words */
};

static const struct frame question = {
	.ethertype = ETHERTYPE_IP, .protocol = 17, .source_port = 68, .port = 67};

static void put_u16(uint8_t *to, uint16_t value)
{
	to[0] = (uint8_t)(value >> 8);
	to[1] = (uint8_t)value;
}

/* What a load at `at` finds: of the frame's body, or what the kernel notes beside it. */
static uint32_t load(const struct frame *frame, const uint8_t *body, uint16_t size, uint32_t at)
{
	if (at == (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL))
		return frame->ethertype;
	if (at == (uint32_t)(SKF_AD_OFF + SKF_AD_VLAN_TAG))
		return frame->tag;
	if (at == (uint32_t)(SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT))
		return frame->has_tag;
	assert_true(at < 90);
	return size == BPF_B ? body[at] : (uint32_t)body[at] << 8 | body[at + 1];
}

static bool hears(const struct packet_filter *filter, const struct frame *frame)
{
	uint8_t body[100] = {(uint8_t)(0x45 + frame->options)};
	uint8_t *udp = body + 20 + 4 * frame->options;
	uint32_t a = 0, x = 0;
	put_u16(body + 6, frame->fragment);
	body[9] = frame->protocol;
	put_u16(udp, frame->source_port);
	put_u16(udp + 2, frame->port);
	for (size_t i = 0; i < filter->count; i++) {
		const struct sock_filter *op = &filter->code[i];
		switch (op->code) {
		case BPF_LD | BPF_B | BPF_ABS:
		case BPF_LD | BPF_H | BPF_ABS:
			a = load(frame, body, BPF_SIZE(op->code), op->k);
			break;
		case BPF_LD | BPF_H | BPF_IND: a = load(frame, body, BPF_H, x + op->k); break;
		case BPF_LDX | BPF_B | BPF_MSH: x = 4 * (body[op->k] & 15u); break;
		case BPF_MISC | BPF_TAX: x = a; break;
		case BPF_ALU | BPF_MUL | BPF_X: a *= x; break;
		case BPF_JMP | BPF_JEQ | BPF_K: i += a == op->k ? op->jt : op->jf; break;
		case BPF_JMP | BPF_JSET | BPF_K: i += (a & op->k) != 0 ? op->jt : op->jf; break;
		case BPF_RET | BPF_K: return op->k != 0;
		default: fail_msg("instruction %u is unknown here", op->code);
		}
	}
	fail_msg("the filter has no end");
	return false;
}

static struct packet_filter make(uint16_t source_port)
{
	static const uint16_t ports[] = {67, 4011};
	struct packet_filter filter;
	packet_filter_udp(source_port, ports, 2, &filter);
	return filter;
}

static void datagrams_to_the_ports_are_heard(void **state)
{
	(void)state;
	const struct packet_filter any = make(0), of_clients = make(68);
	struct frame frame = question;
	assert_true(hears(&any, &frame) && hears(&of_clients, &frame));
	frame.options = 3;
	assert_true(hears(&any, &frame) && hears(&of_clients, &frame));
	frame.port = 4011;
	assert_true(hears(&any, &frame));
	frame.port = 69;
	assert_false(hears(&any, &frame));
	frame = question;
	frame.source_port = 1024;
	assert_true(hears(&any, &frame));
	assert_false(hears(&of_clients, &frame));
}

static void nothing_else_is_heard(void **state)
{
	(void)state;
	const struct packet_filter any = make(0);
	struct frame frame = question;
	frame.ethertype = ETHERTYPE_ARP;
	assert_false(hears(&any, &frame));
	frame = question;
	frame.protocol = 6;
	assert_false(hears(&any, &frame));
	frame = question;
	frame.fragment = 0x2000;
	assert_false(hears(&any, &frame));
}

static void a_vlan_is_another_segment_but_a_priority_is_none(void **state)
{
	(void)state;
	const struct packet_filter any = make(0);
	struct frame frame = question;
	frame.has_tag = true;
	frame.tag = 20;
	assert_false(hears(&any, &frame));
	frame.tag = 5 << 13; /* priority 5, VLAN 0 */
	assert_true(hears(&any, &frame));
}

/* Linux 5.0 to 6.1 leave the number of a tag that they take off: on the interface of a VLAN every
 * frame has one. */
static void a_tag_that_was_taken_off_does_not_count(void **state)
{
	(void)state;
	const struct packet_filter any = make(0);
	struct frame frame = question;
	frame.tag = 20;
	assert_true(hears(&any, &frame));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(datagrams_to_the_ports_are_heard),
		cmocka_unit_test(nothing_else_is_heard),
		cmocka_unit_test(a_vlan_is_another_segment_but_a_priority_is_none),
		cmocka_unit_test(a_tag_that_was_taken_off_does_not_count),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
