/* cluster join: this machine becomes a node of a cluster that exists.
 *
 *   token -> host check -> node key -> dial the join addresses (the server must hold the token's API key)
 *         -> survey: is this the right segment, and are the nodes' ports open? -> JoinRequest
 *         -> files -> start -> votes
 *
 * Everything may be repeated: the node key of an attempt that was broken off is used again, and the
 * request's id follows from token and key, so the cluster answers the repeated request as it
 * answered the first. From the files until the vote, JOIN_UNFINISHED exists, and a repeated command
 * keeps those files. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/client/link.h"
#include "ctl/cluster/join_probe.h"
#include "ctl/cluster/node_interface.h"
#include "ctl/cluster/node_setup.h"
#include "ctl/object/edit.h"
#include "ctl/preflight/host_check.h"

#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/ip_port.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/cred/token.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/failover.h"
#include "proto/rule/rule_level.h"

#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <zmq.h>

#define JOIN_RESEND_MS  3000u
#define JOIN_CONNECT_MS 10000u
#define JOIN_TOTAL_MS   30000u
#define JOIN_SETTLE_MS  15000u
#define JOIN_NAME_TRIES 15u /* as many servers may join at once */
#define JOIN_POLL_MS    250u
#define JOIN_UNFINISHED "join-unfinished"

struct join {
	struct ctl *ctl;
	struct token token;
	struct node_conf conf;
	struct keyfile key;
	struct link links[TOKEN_ADDRESSES_MAX];
	bool sent[TOKEN_ADDRESSES_MAX];
	uint8_t *request;
	size_t request_bytes;
	struct node_wait wait;
	char *unfinished_path;
	bool is_resumed, is_other_segment;
	char deferral[512]; /* why a node could not decide the request; "": none has said so */
};

static int read_token(struct ctl *ctl, const char *text, struct token *ret_token)
{
	enum token_problem problem = token_parse(text, (uint64_t)time(NULL), ret_token);

	if (problem == TOKEN_EXPIRED) {
		ctl_note(
			ctl, "the token has expired according to this host's clock; trying anyway");
	} else if (problem != TOKEN_OK) {
		return ctl_fail(ctl, CTL_USAGE, "%s", token_problem_text(problem));
	}
	if (ret_token->kind == TOKEN_OF_KEY) {
		return ctl_fail(ctl, CTL_USAGE,
			"this is an access key, not a join token; use it with: pxectl context "
			"add NAME TOKEN");
	}
	if (ret_token->address_count == 0) {
		return ctl_fail(
			ctl, CTL_USAGE, "the token contains no node address; create a new one");
	}
	return CTL_OK;
}

/* NULL: the cluster chooses. */
static int read_name(const struct ctl *ctl, const struct invocation *in, const char **ret_name)
{
	const char *name = command_text(in, "name"), *same = command_text(in, "node-name");

	if (name != NULL && same != NULL && strcmp(name, same) != 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"the node is named both '%s' and '%s': write --name once", name, same);
	}
	*ret_name = name != NULL ? name : same;
	if (*ret_name == NULL && ctl->node != NULL) {
		ctl_hint(ctl,
			"--node %s selects the node to send requests to; to name this "
			"node, use --name",
			ctl->node);
	}
	return *ret_name == NULL ? CTL_OK : edit_check_name(ctl, "node", *ret_name);
}

/* Every node connects to every other one. The nodes differ in family only while the cluster moves
 * from one to the other; a new node then needs routes for both. */
static int check_family(const struct join *join)
{
	const struct token *token = &join->token;
	ipaddr own = join->conf.serve_ip, other = 0;
	bool has_same = false;

	for (size_t i = 0; i < token->address_count; i++)
		if (ip_same_family(token->address[i].ip, own))
			has_same = true;
		else
			other = token->address[i].ip;
	if (!has_same) {
		return ctl_fail(join->ctl, CTL_USAGE,
			"the cluster's nodes use IPv%d and could not reach this node at %s; choose an "
			"IPv%d address with --address",
			ip_is6(own) ? 4 : 6, TEXT_IP(own), ip_is6(own) ? 4 : 6);
	}
	if (other != 0 && node_interface_towards(other) == 0) {
		return ctl_fail(join->ctl, CTL_USAGE,
			"the cluster has nodes of both address families, and this host has no route "
			"to %s; give it an address of each family",
			TEXT_IP(other));
	}
	return CTL_OK;
}

static bool is_witness(const struct join *join)
{
	return join->token.kind == PXE__TOKEN_KIND__TOKEN_WITNESS;
}

static bool agrees(const struct invocation *in, const char *option, const char *value)
{
	return command_text(in, option) == NULL || strcmp(command_text(in, option), value) == 0;
}

/* Loads node.yaml if an unfinished run has written it for this cluster, and for these options. */
static bool load_unfinished(struct join *join, const struct invocation *in, const char *name)
{
	struct node_conf *conf = &join->conf;
	char error[NODE_CONF_ERROR_BYTES], http[8], tftp[8];

	if (access(join->unfinished_path, F_OK) != 0 || !node_setup_will_start(join->ctl, in) ||
		node_conf_load(join->ctl->directory, conf, error, sizeof error) != 0)
		return false;
	snprintf(http, sizeof http, "%u", conf->http_port);
	snprintf(tftp, sizeof tftp, "%u", conf->tftp_port);
	return memcmp(conf->cluster_id, join->token.cluster_id, 16) == 0 &&
	       (command_text(in, "data") == NULL ||
		       file_is_same(command_text(in, "data"), conf->data_dir)) &&
	       (name == NULL || strcmp(name, conf->name) == 0) &&
	       agrees(in, "interface", conf->interface) &&
	       agrees(in, "address", TEXT_IP(conf->serve_ip)) && agrees(in, "http-port", http) &&
	       agrees(in, "tftp-port", tftp);
}

static void warn_of_host(const struct join *join)
{
	const ipaddr node_ip = join->token.address[0].ip;
	struct host_check check = host_check_of(&join->conf, is_witness(join));

	if (node_ip != join->conf.serve_ip &&
		node_interface_towards(node_ip) == join->conf.serve_ip)
		check.path.node_ip = node_ip;
	check.shares_dhcp = false; /* the cluster's mode is not known yet */
	if (join->is_resumed)
		check.daemon = HOST_DAEMON_STOPPED; /* it may also run */
	host_check_warn(join->ctl, &check);
}

static int prepare(struct join *join, const struct invocation *in)
{
	const char *name = NULL;
	int result = read_token(join->ctl, in->args[0], &join->token);

	if (result == CTL_OK)
		result = read_name(join->ctl, in, &name);
	join->is_resumed = result == CTL_OK && load_unfinished(join, in, name);
	if (result == CTL_OK && !join->is_resumed)
		result = node_setup_prepare(join->ctl, in, join->token.address[0].ip, &join->conf);
	if (result == CTL_OK)
		result = check_family(join);
	if (result != CTL_OK)
		return result;
	warn_of_host(join);
	if (!join->is_resumed)
		snprintf(join->conf.name, sizeof join->conf.name, "%s", name == NULL ? "" : name);
	memcpy(join->conf.cluster_id, join->token.cluster_id, 16);
	return node_setup_key(join->ctl, &join->conf, &join->key);
}

static void pack_request(struct join *join, bool survey)
{
	Pxe__JoinRequest request = PXE__JOIN_REQUEST__INIT;
	Pxe__Member member;
	uint8_t ip[IP_BYTES_MAX], id[16], mac[6];

	/* One id for all nodes that this run asks, another for the next run: what was refused once,
	 * for a wrong name, say, must not be refused for ever. A run after one that succeeded
	 * unseen is known by its key. */
	randombytes_buf(id, sizeof id);
	node_setup_member(&join->conf, &join->key, ip, &member);
	member.role =
		is_witness(join) ? PXE__MEMBER_ROLE__MEMBER_WITNESS : PXE__MEMBER_ROLE__MEMBER_FULL;
	request.token_id = (ProtobufCBinaryData){TOKEN_ID_BYTES, join->token.id};
	request.token_secret = (ProtobufCBinaryData){TOKEN_SECRET_BYTES, join->token.secret};
	request.member = &member;
	if (node_interface_mac(join->conf.interface, mac))
		request.mac = (ProtobufCBinaryData){sizeof mac, mac};
	request.survey = survey;
	request.other_segment = join->is_other_segment;
	request.level_max = rule_level_max();
	request.request_id = (ProtobufCBinaryData){sizeof id, id};
	join->request_bytes = pxe__join_request__get_packed_size(&request);
	join->request = mem_alloc(join->request_bytes + 1);
	pxe__join_request__pack(&request, join->request);
}

static void dial(struct join *join, void *zmq, size_t i)
{
	struct link_keys keys;
	char endpoint[64];

	memcpy(keys.public_key, join->key.public_key, 32);
	memcpy(keys.secret_key, join->key.secret_key, 32);
	memcpy(keys.server_key, join->token.api_public_key, 32);
	snprintf(endpoint, sizeof endpoint, "tcp://%s",
		IP_PORT(join->token.address[i].ip, join->token.address[i].port));
	link_open(&join->links[i], zmq, endpoint, &keys);
	sodium_memzero(&keys, sizeof keys);
}

static Pxe__JoinReply *read_reply(struct join *join)
{
	for (size_t i = 0; i < join->token.address_count; i++) {
		size_t bytes;
		uint8_t *data = link_receive(&join->links[i], &bytes);
		Pxe__JoinReply *reply =
			data == NULL ? NULL : pxe__join_reply__unpack(NULL, bytes, data);
		if (data != NULL) {
			sodium_memzero(data, bytes);
			free(data);
		}
		if (reply != NULL &&
			(reply->status == PXE__ADMIN_STATUS__ADMIN_NO_QUORUM ||
				reply->status == PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME)) {
			if (join->deferral[0] == '\0')
				ctl_note(join->ctl, "%s",
					reply->message); /* another one may do better */
			snprintf(join->deferral, sizeof join->deferral, "%s", reply->message);
			pxe__join_reply__free_unpacked(reply, NULL);
			reply = NULL;
		}
		if (reply != NULL)
			return reply;
	}
	return NULL;
}

/* To one link that is up and was not asked; after JOIN_RESEND_MS of silence to the next. */
static bool ask_next(struct join *join)
{
	for (size_t i = 0; i < join->token.address_count; i++) {
		if (join->links[i].state == LINK_UP && !join->sent[i]) {
			join->sent[i] =
				link_send(&join->links[i], join->request, join->request_bytes) == 0;
			if (join->sent[i])
				return true;
		}
	}
	return false;
}

/* A firewall that drops packets leaves a link without any event. */
static bool all_dead(const struct join *join, uint64_t waited_ms)
{
	const bool is_early = waited_ms < JOIN_CONNECT_MS || join->ctl->timeout_ms != 0;

	for (size_t i = 0; i < join->token.address_count; i++)
		if (join->links[i].state == LINK_UP ||
			(is_early && join->links[i].state == LINK_TRYING &&
				join->links[i].cause == LINK_NO_CAUSE))
			return false;
	return true;
}

static int fail_join(const struct join *join)
{
	char text[2048];
	struct strbuf causes = strbuf_over(text, sizeof text);
	bool may_be_blocked = false;

	if (join->deferral[0] != '\0')
		return ctl_fail(join->ctl, CTL_UNREACHABLE,
			"cannot join: %s\n  Repeat this command when the cluster has a quorum.",
			join->deferral);
	for (size_t i = 0; i < join->token.address_count; i++) {
		strbuf_printf(&causes, "\n  %s: %s", join->links[i].endpoint + strlen("tcp://"),
			join->sent[i] ? "connected, but does not answer"
				      : link_cause_text(&join->links[i]));
		may_be_blocked |= join->links[i].state == LINK_TRYING;
	}
	if (may_be_blocked)
		strbuf_add(&causes, "\n  " JOIN_PORTS_ADVICE);
	return ctl_fail(
		join->ctl, CTL_UNREACHABLE, "cannot join: no node of the cluster answers%s", text);
}

static int request_once(struct join *join, bool survey, Pxe__JoinReply **ret_reply)
{
	unsigned total_ms = join->ctl->timeout_ms != 0 ? join->ctl->timeout_ms : JOIN_TOTAL_MS;
	uint64_t start = clock_now_ms(), asked = 0;
	void *zmq = zmq_ctx_new();
	Pxe__JoinReply *reply = NULL;

	pack_request(join, survey);
	memset(join->sent, 0, sizeof join->sent);
	for (size_t i = 0; i < join->token.address_count; i++)
		dial(join, zmq, i);
	while (reply == NULL && clock_now_ms() - start < total_ms &&
		!all_dead(join, clock_now_ms() - start)) {
		if (asked == 0 || clock_now_ms() - asked >= JOIN_RESEND_MS) {
			if (ask_next(join))
				asked = clock_now_ms();
			else if (asked != 0)
				memset(join->sent, 0, sizeof join->sent);
		}
		link_wait(join->links, join->token.address_count, 50);
		reply = read_reply(join);
		node_setup_show_progress(join->ctl, &join->wait, "waiting for a node to answer");
	}
	*ret_reply = reply;
	if (reply == NULL)
		fail_join(join);
	for (size_t i = 0; i < join->token.address_count; i++)
		link_close(&join->links[i]);
	zmq_ctx_term(zmq);
	sodium_memzero(join->request, join->request_bytes);
	free(join->request);
	return reply != NULL ? CTL_OK : CTL_UNREACHABLE;
}

/* The reply to the survey is final if it is a refusal, or if this machine is a member already. */
static int request_join(struct join *join, const struct invocation *in, Pxe__JoinReply **ret_reply)
{
	join->is_other_segment = !is_witness(join) && command_flag(in, "other-segment");
	int result = request_once(join, true, ret_reply);

	if (result != CTL_OK || (*ret_reply)->status != PXE__ADMIN_STATUS__ADMIN_OK ||
		(*ret_reply)->self != NULL)
		return result;
	if (!is_witness(join) && !join->is_other_segment)
		result = join_segment_check(join->ctl, join->conf.interface, *ret_reply);
	if (result == CTL_OK)
		result = join_ports_check(join->ctl, *ret_reply, !is_witness(join));
	pxe__join_reply__free_unpacked(*ret_reply, NULL);
	*ret_reply = NULL;
	return result == CTL_OK ? request_once(join, false, ret_reply) : result;
}

/* The cluster chooses the same name for servers that join at the same moment, and accepts only one.
 * Any other conflict gets the same refusal again. */
static int request_free_name(struct join *join, Pxe__JoinReply **reply)
{
	int result = CTL_OK;
	bool is_final = join->conf.name[0] != '\0';

	for (unsigned i = 0;
		i < JOIN_NAME_TRIES && !is_final && ctl_exit_of((*reply)->status) == CTL_CONFLICT;
		i++) {
		Pxe__JoinReply *refusal = *reply;

		result = request_once(join, false, reply);
		is_final = result != CTL_OK || strcmp((*reply)->message, refusal->message) == 0;
		pxe__join_reply__free_unpacked(refusal, NULL);
	}
	return result;
}

static int check_reply(const struct join *join, const Pxe__JoinReply *reply)
{
	if (reply->status != PXE__ADMIN_STATUS__ADMIN_OK) {
		/* Nodes use this status only for the token. */
		const bool is_token = reply->status == PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED;

		return ctl_fail_as(join->ctl, ctl_exit_of(reply->status),
			is_token ? CODE(token_refused) : CODE(join_refused),
			"the cluster refused the join: %s", reply->message);
	}
	if (reply->self == NULL || reply->settings == NULL || reply->api_secret_key.len != 32 ||
		reply->n_members == 0 || reply->self->id == 0) {
		return ctl_fail(join->ctl, CTL_REFUSED,
			"the cluster's reply is incomplete; does it run a different version?");
	}
	return CTL_OK;
}

static int mark_unfinished(const struct join *join)
{
	char error[NODE_CONF_ERROR_BYTES];

	if (file_replace_text(join->unfinished_path, 0644,
		    "pxectl cluster join has not seen this node vote yet, and may be repeated.\n",
		    error, sizeof error) != 0)
		return ctl_fail(join->ctl, CTL_REFUSED, "%s", error);
	return CTL_OK;
}

static int write_files(struct join *join, const Pxe__JoinReply *reply)
{
	struct node_start start = {.kind = NODE_START_JOIN,
		.settings = reply->settings,
		.self = reply->self,
		.members = reply->members,
		.member_count = reply->n_members};
	struct keyfile api = {.has_secret = true, .name = "api"};
	int result;

	memcpy(api.secret_key, reply->api_secret_key.data, 32);
	/* Not the token's: it may have been changed since. */
	if (crypto_scalarmult_base(api.public_key, api.secret_key) != 0)
		return ctl_fail(join->ctl, CTL_REFUSED, "the cluster's reply contains no API key");
	snprintf(join->conf.name, sizeof join->conf.name, "%s", reply->self->name);
	join->conf.id = reply->self->id;
	result = node_setup_write(join->ctl, &join->conf, &api, &start);
	keyfile_wipe(&api);
	return result;
}

/* Returns true if waiting for the new node cannot improve the finding. */
static bool is_failover_settled(const Pxe__Status *status)
{
	const char *code = status->failover->code;

	return strcmp(code, CODE_NAME(failover_full)) == 0 ||
	       (strcmp(code, CODE_NAME(failover_partial)) == 0 && status->ready &&
		       status->n_nodes == 2 && status->partner[0] != '\0') ||
	       (status->n_service == 0 && status->ready);
}

/* A new voter needs a moment until it has the images and can own addresses. Returns false if the node
 * has reported no finding. */
static bool report_failover(struct join *join)
{
	struct ctl *ctl = join->ctl;
	const uint64_t end_ms = clock_now_ms() + JOIN_SETTLE_MS;
	const Pxe__Status *status;

	for (;; clock_sleep_ms(JOIN_POLL_MS)) {
		if (client_try_status(ctl, NULL, JOIN_SETTLE_MS, &status) != CTL_OK ||
			status->failover == NULL)
			return false;
		if (is_failover_settled(status) || clock_now_ms() >= end_ms)
			break;
		node_setup_show_progress(
			ctl, &join->wait, "waiting for the cluster's FAILOVER line to settle");
	}
	ctl_record(
		ctl, json_pack("{s:o}", "failover", report_part_message(&status->failover->base)));
	ctl_note(ctl, "FAILOVER %s", status->failover->text);
	return true;
}

static bool is_blocked(void *ctx, char ret_obstacle[NODE_OBSTACLE_BYTES])
{
	const struct join *join = ctx;

	return join_ports_find_obstacle(join->ctl->directory, &join->conf, ret_obstacle);
}

static int start_node(struct join *join, const struct invocation *in, bool *ret_started)
{
	join->wait.is_blocked = is_blocked;
	join->wait.ctx = join;
	const int result =
		node_setup_start_with(join->ctl, in, join->conf.name, &join->wait, ret_started);

	if (result != CTL_OK)
		ctl_next(join->ctl,
			"The join is not finished. Correct this, and repeat the command.");
	else if (*ret_started)
		(void)unlink(join->unfinished_path);
	return result;
}

static int finish(struct join *join, const struct invocation *in, const Pxe__JoinReply *reply)
{
	bool started = false;
	int result = check_reply(join, reply);

	if (result == CTL_OK && reply->message[0] != '\0')
		ctl_caution(join->ctl, CODE(join_caveat), "%s", reply->message);
	if (result == CTL_OK && node_setup_will_start(join->ctl, in))
		result = mark_unfinished(join);
	if (result == CTL_OK && !join->is_resumed)
		result = write_files(join, reply);
	if (result == CTL_OK)
		result = start_node(join, in, &started);
	if (result != CTL_OK)
		return result;
	fprintf(join->ctl->out, "joined '%s' as %s\n", reply->settings->cluster, join->conf.name);
	ctl_record(join->ctl,
		json_pack("{s:o, s:o}", "cluster", msg_json_text(reply->settings->cluster), "node",
			msg_json_text(join->conf.name)));
	fflush(join->ctl->out);
	if (started && report_failover(join))
		return CTL_OK;
	if (reply->settings->n_service_ip == 0 && !command_flag(in, "other-segment"))
		ctl_next(join->ctl,
			"A boot fails with its node until you set unused addresses as service addresses: "
			"pxectl cluster set service=ADDRESS,...");
	if (reply->n_members == 2) {
		ctl_hint(join->ctl,
			"2 voters: losing one stops changes (leases already granted keep "
			"working). Add a third; a witness is enough.");
	}
	return CTL_OK;
}

static int join_cluster(struct join *join, const struct invocation *in)
{
	Pxe__JoinReply *reply = NULL;
	int result = request_join(join, in, &reply);

	if (result == CTL_OK)
		result = request_free_name(join, &reply);
	if (result == CTL_OK) {
		result = finish(join, in, reply);
		sodium_memzero(reply->api_secret_key.data, reply->api_secret_key.len);
		pxe__join_reply__free_unpacked(reply, NULL);
	}
	return result;
}

/* The cluster answers a member's survey as it answered its join. */
static int resume(struct join *join, const struct invocation *in)
{
	Pxe__JoinReply *reply = NULL;
	int result = request_once(join, true, &reply);

	if (result != CTL_OK)
		return result;
	if (reply->self != NULL && reply->self->id == join->conf.id && !reply->self->removing)
		result = finish(join, in, reply);
	else
		result = ctl_fail(join->ctl, CTL_CONFLICT,
			"this host has the files of node %s, which is no longer a member of the cluster.\n"
			"  To set it up again: stop pxed, move %s and %s away, and join with a new token",
			join->conf.name, join->ctl->directory, join->conf.data_dir);
	sodium_memzero(reply->api_secret_key.data, reply->api_secret_key.len);
	pxe__join_reply__free_unpacked(reply, NULL);
	return result;
}

static int cmd_cluster_join(struct ctl *ctl, const struct invocation *in)
{
	struct join join = {.ctl = ctl, .wait = node_setup_begin_wait()};
	int result;

	if (sodium_init() < 0)
		return ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
	join.unfinished_path = mem_printf("%s/" JOIN_UNFINISHED, ctl->directory);
	result = prepare(&join, in);
	if (result == CTL_OK)
		result = join.is_resumed ? resume(&join, in) : join_cluster(&join, in);
	free(join.unfinished_path);
	keyfile_wipe(&join.key);
	sodium_memzero(&join.token, sizeof join.token);
	return result;
}

static const struct command_option join_options[] = {
	{"name", "NAME", false,
		"name of this node (default: the name in the token, else the next pxeN)"},
	{"node-name", "NAME", false, "same as --name"},
	{"interface", "IF", false,
		"network interface on the segment where machines boot (default: the one with the "
		"route to the cluster)"},
	{"other-segment", NULL, false,
		"join although the other nodes are on another segment; such a node needs DHCP "
		"relays, and owns no service address"},
	{"address", "IP", false, "address of this node, if the interface has several"},
	{"data", "DIR", false, "directory for the state (default /var/lib/pxecluster)"},
	{"http-port", "PORT", false, "HTTP port (default 80)"},
	{"tftp-port", "PORT", false, "TFTP port (default 69)"},
	{"no-start", NULL, false, "write the files, but do not start pxed"},
};

const struct command join_commands[] = {
	{"cluster", "join", "TOKEN", 1, 1, "add this host to an existing cluster as a node",
		"Writes node.yaml and keys in --dir and starts pxed. Run it as root. If it fails or is interrupted, repeat it.",
		"  sudo pxectl cluster join pxe1.MFRGGZDF...", OPTIONS(join_options),
		cmd_cluster_join},
	{0},
};
