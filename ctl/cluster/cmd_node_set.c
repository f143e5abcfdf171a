/* node set: a node that was moved has another address. Itself it cannot say so: nobody calls it
 * there. */
#include "ctl/client/client.h"
#include "ctl/cluster/cmd_node.h"
#include "ctl/object/objects.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip4.h"

#include <stdio.h>
#include <string.h>

#define ADDRESS_BYTES 128

/* "IP" or "IP:PORT"; *ret_port is left alone without one. */
static bool read_address(const char *text, char ret_ip[TEXT_IP4_BYTES], char ret_port[8])
{
	const char *colon = strchr(text, ':');
	size_t bytes = colon == NULL ? strlen(text) : (size_t)(colon - text);
	unsigned port = 0;
	char end;
	uint32_t ip;

	if (bytes == 0 || bytes >= TEXT_IP4_BYTES)
		return false;
	memcpy(ret_ip, text, bytes);
	ret_ip[bytes] = '\0';
	if (colon != NULL) {
		if (sscanf(colon + 1, "%5u%c", &port, &end) != 1 || port == 0 || port > 65535)
			return false;
		snprintf(ret_port, 8, "%u", port);
	}
	return text_ip4_parse(ret_ip, &ip) == 0;
}

/* The old one with another IP. */
static char *moved(char *old, const char *ip, char ret_address[ADDRESS_BYTES])
{
	const char *port = strrchr(old, ':');

	if (port == NULL)
		return old;
	snprintf(ret_address, ADDRESS_BYTES, "%s%s", ip, port);
	return ret_address;
}

static int move(struct ctl *ctl, const Pxe__Member *known, const char *ip, const char *port)
{
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__Command command = client_command(&update.base);
	Pxe__Member member = *known;
	char peer[ADDRESS_BYTES], api[ADDRESS_BYTES], join[ADDRESS_BYTES],
		words[ADDRESS_BYTES + 64];
	char serve[TEXT_IP4_BYTES] = "";
	uint8_t serve_ip[4];
	struct client_done done;
	uint32_t address;

	if (known->serve_ip.len == 4)
		text_ip4_format(msg_ip4_get(known->serve_ip), serve);
	/* Machines are served from the same interface, unless another one was named for that. */
	if (strncmp(known->peer_address, serve, strlen(serve)) == 0 &&
		text_ip4_parse(ip, &address) == 0) {
		msg_ip4_put(address, serve_ip);
		member.serve_ip = (ProtobufCBinaryData){sizeof serve_ip, serve_ip};
	}
	member.peer_address = moved(known->peer_address, ip, peer);
	if (port[0] != '\0')
		snprintf(peer, sizeof peer, "%s:%s", ip, port);
	member.api_address = moved(known->api_address, ip, api);
	member.join_address = moved(known->join_address, ip, join);
	update.member = &member;
	int result = client_change(ctl, &command, &done);
	snprintf(words, sizeof words, "now has the address %s", member.peer_address);
	return result != CTL_OK ? result
				: objects_print_done(ctl, "node", known->name, words, done.revision,
					  done.detail);
}

static int cmd_node_set(struct ctl *ctl, const struct invocation *in)
{
	const char *name = in->args[0], *text = command_text(in, "address");
	char ip[TEXT_IP4_BYTES], port[8] = "";
	const Pxe__ObjectList *list;
	const Pxe__Status *status;

	if (text == NULL)
		return ctl_fail(ctl, CTL_USAGE, "nothing to change: give --address");
	if (!read_address(text, ip, port)) {
		return ctl_fail(ctl, CTL_USAGE,
			"--address %s: write an IPv4 address, such as 10.20.0.12, or one with "
			"the peer port, such as 10.20.0.12:7440",
			text);
	}
	int result = cmd_node_status(ctl, name, &status);
	if (result == CTL_OK && client_status_node(status, name)->silent_ms == 0) {
		result = ctl_fail(ctl, CTL_CONFLICT,
			"%s still answers at its current address. First change the address on "
			"that node (peer, api, join and serve_ip in its node.yaml, then "
			"systemctl restart pxecluster), then run this command again",
			name);
	}
	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, name, &list);
	if (result != CTL_OK)
		return result;
	return list->n_members == 1 ? move(ctl, list->members[0], ip, port)
				    : ctl_fail(ctl, CTL_NOT_FOUND, "there is no node '%s'", name);
}

static const struct command_option node_set_options[] = {
	{"address", "IP[:PORT]", false, "the node's new address"},
};

const struct command node_set_commands[] = {
	{"node", "set", "NAME", 1, 1, "change the address of a node",
		"First change the address in that node's node.yaml, then run this on another "
		"node. The node serves nothing until the other nodes reach it at the new address.",
		"  pxectl node set pxe2 --address 10.20.0.22", OPTIONS(node_set_options),
		cmd_node_set},
	{0},
};
