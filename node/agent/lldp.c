#include "node/agent/lldp.h"

#include "proto/base/text.h"
#include "proto/rule/machine/hardware.h"
#include "proto/value/edit_message.h"

#include <stdio.h>

enum { TLV_END, TLV_CHASSIS, TLV_PORT, TLV_NAME = 5 };
enum { PORT_MAC = 3, CHASSIS_MAC = 4 }; /* the next subtype of each is a network address */

static void decode_id(
	const uint8_t *value, size_t bytes, uint8_t mac_subtype, char ret_text[HARDWARE_TEXT_BYTES])
{
	if (bytes < 2)
		return;
	if (value[0] == mac_subtype && bytes == 7)
		text_mac_format(value + 1, ret_text);
	else if (value[0] == mac_subtype + 1 && (bytes == 2 + 4 || bytes == 2 + 16))
		text_ip_format(ip_read(value + 2, bytes - 2), ret_text);
	else
		snprintf(ret_text, HARDWARE_TEXT_BYTES, "%.*s", (int)bytes - 1,
			(const char *)value + 1);
}

void lldp_decode(const uint8_t *data, size_t bytes, Pxe__Nic *nic)
{
	char chassis[HARDWARE_TEXT_BYTES] = "", port[HARDWARE_TEXT_BYTES] = "",
	     name[HARDWARE_TEXT_BYTES] = "";

	while (bytes >= 2 && data[0] >> 1 != TLV_END) {
		size_t length = (size_t)(data[0] & 1) << 8 | data[1];

		if (length > bytes - 2)
			return;
		if (data[0] >> 1 == TLV_CHASSIS)
			decode_id(data + 2, length, CHASSIS_MAC, chassis);
		else if (data[0] >> 1 == TLV_PORT)
			decode_id(data + 2, length, PORT_MAC, port);
		else if (data[0] >> 1 == TLV_NAME && length > 0)
			snprintf(name, sizeof name, "%.*s",
				(int)(length < sizeof name ? length : sizeof name - 1),
				(const char *)data + 2);
		data += 2 + length;
		bytes -= 2 + length;
	}
	if (chassis[0] != '\0' && port[0] != '\0') {
		edit_set_text(&nic->switch_name, name[0] != '\0' ? name : chassis);
		edit_set_text(&nic->switch_port, port);
	}
}
