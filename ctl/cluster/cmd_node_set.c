/* node set: a node that was moved has another address. Itself it cannot say so: nobody calls it
 * there. */
#include "ctl/client/client.h"
#include "ctl/cluster/cmd_node.h"
#include "ctl/cluster/cmd_status.h"
#include "ctl/object/objects.h"
#include "proto/base/text.h"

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
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__Member member = *known;
	char peer[ADDRESS_BYTES], api[ADDRESS_BYTES], join[ADDRESS_BYTES],
		words[ADDRESS_BYTES + 64];
	char serve[TEXT_IP4_BYTES] = "";
	uint8_t serve_ip[4];
	struct client_done done;
	uint32_t address;

	if (known->serve_ip.len == 4) {
		const uint8_t *b = known->serve_ip.data;
		snprintf(serve, sizeof serve, "%u.%u.%u.%u", b[0], b[1], b[2], b[3]);
	}
	/* Machines are served from the same interface, unless another one was named for that. */
	if (strncmp(known->peer_address, serve, strlen(serve)) == 0 &&
		text_ip4_parse(ip, &address) == 0) {
		for (unsigned i = 0; i < 4; i++)
			serve_ip[i] = (uint8_t)(address >> (24 - 8 * i));
		member.serve_ip = (ProtobufCBinaryData){sizeof serve_ip, serve_ip};
	}
	member.peer_address = moved(known->peer_address, ip, peer);
	if (port[0] != '\0')
		snprintf(peer, sizeof peer, "%s:%s", ip, port);
	member.api_address = moved(known->api_address, ip, api);
	member.join_address = moved(known->join_address, ip, join);
	update.member = &member;
	command.op_case = PXE__COMMAND__OP_MEMBER_UPDATE;
	command.member_update = &update;
	int result = client_change(ctl, &command, &done);
	snprintf(words, sizeof words, "is sought at %s from now on", member.peer_address);
	return result != CTL_OK ? result
				: objects_print_done(ctl, "node", known->name, words, done.revision,
					  done.detail);
}

static int cmd_node_set(struct ctl *ctl, const struct invocation *in)
{
	const char *name = in->args[0], *text = command_text(in, "address");
	char ip[TEXT_IP4_BYTES], port[8] = "";
	Pxe__ObjectList *list;
	Pxe__AdminReply *reply;

	if (text == NULL)
		return ctl_fail(ctl, CTL_USAGE, "nothing to change: name the node's --address");
	if (!read_address(text, ip, port)) {
		return ctl_fail(ctl, CTL_USAGE,
			"--address %s: the node's IPv4 address, as 10.20.0.12, or with the port "
			"for nodes, as 10.20.0.12:7440",
			text);
	}
	int result = cmd_status_get(ctl, &reply);
	if (result != CTL_OK)
		return result;
	result = cmd_node_check(ctl, reply->state, name);
	if (result == CTL_OK && client_status_node(reply->state, name)->silent_ms == 0) {
		result = ctl_fail(ctl, CTL_CONFLICT,
			"%s answers where it is sought. Give it its new address first (peer, api, "
			"join and serve_ip in its node.yaml, then systemctl restart pxecluster), "
			"then say so here",
			name);
	}
	pxe__admin_reply__free_unpacked(reply, NULL);
	if (result != CTL_OK)
		return result;
	result = client_list(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, name, &list);
	if (result != CTL_OK)
		return result;
	result = list->n_members == 1 ? move(ctl, list->members[0], ip, port)
				      : ctl_fail(ctl, CTL_NOT_FOUND, "there is no node '%s'", name);
	pxe__object_list__free_unpacked(list, NULL);
	return result;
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
