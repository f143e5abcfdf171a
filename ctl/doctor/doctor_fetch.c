#include "ctl/doctor/doctor.h"

#include "ctl/client/client.h"
#include "ctl/cluster/node_interface.h"
#include "ctl/preflight/firewall.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/url.h"
#include "proto/diag/codes/doctor.h"
#include "proto/diag/codes/general.h"
#include "proto/download/download.h"
#include "proto/finding/node_state.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/https.h"
#include "proto/rule/profile/nbp.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/service/tftp.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define FETCH_WAIT_MS   1000
#define FETCH_TRIES     4
#define FETCH_BLOCK     1428
#define FETCH_HTTP_S    5L
#define FETCH_PATH      512
#define FETCH_HTTP_PORT 80
#define FETCH_HIGH_PORT 49151 /* stands for the ephemeral ports */

/* ---- TFTP */

struct tftp_fetch {
	int fd;
	union net_address server; /* its port changes with the first answer (RFC 1350 §4) */
	bool has_tid;
	uint16_t next;
	size_t block_bytes;
	int64_t total;
	uint8_t out[TFTP_CONTROL_MAX_BYTES + FETCH_PATH], in[FETCH_BLOCK + 64];
	size_t out_bytes;
};

/* The next packet of the server; false: none in time. What strangers send is passed over. */
static bool tftp_receive(struct tftp_fetch *fetch, struct tftp_packet *packet)
{
	for (;;) {
		struct pollfd ready = {.fd = fetch->fd, .events = POLLIN};
		union net_address from;
		socklen_t from_bytes = sizeof from;
		ssize_t bytes;
		if (poll(&ready, 1, FETCH_WAIT_MS) <= 0)
			return false;
		bytes = recvfrom(fetch->fd, fetch->in, sizeof fetch->in, 0, &from.any, &from_bytes);
		if (bytes < 0 || net_address_ip(&from.any) != net_address_ip(&fetch->server.any) ||
			(fetch->has_tid && net_address_port(&from.any) !=
						   net_address_port(&fetch->server.any)) ||
			tftp_decode(fetch->in, (size_t)bytes, packet) != TFTP_OK)
			continue;
		fetch->server = from;
		fetch->has_tid = true;
		return true;
	}
}

static void tftp_send(const struct tftp_fetch *fetch)
{
	(void)sendto(fetch->fd, fetch->out, fetch->out_bytes, 0, &fetch->server.any,
		net_address_bytes(&fetch->server));
}

/* 1: the last block; 0: go on; -EACCES or -1: ended by the server. */
static int tftp_take(struct tftp_fetch *fetch, const struct tftp_packet *packet, char *ret_error,
	size_t error_bytes)
{
	bool last = false;

	if (packet->opcode == TFTP_ERROR) {
		return error_set(packet->error_code == TFTP_EACCESS ? -EACCES : -1, ret_error,
			error_bytes, "%s",
			packet->error_text[0] != '\0' ? packet->error_text
						      : tftp_error_text(packet->error_code));
	}
	if (packet->opcode == TFTP_OACK && fetch->next == 1) {
		if ((packet->options.present & TFTP_HAS_BLKSIZE) != 0)
			fetch->block_bytes = packet->options.blksize;
		fetch->out_bytes = tftp_encode_ack(0, fetch->out, sizeof fetch->out);
	} else if (packet->opcode == TFTP_DATA && packet->block == fetch->next) {
		fetch->total += (int64_t)packet->data_bytes;
		last = packet->data_bytes < fetch->block_bytes;
		fetch->out_bytes = tftp_encode_ack(fetch->next, fetch->out, sizeof fetch->out);
		fetch->next++;
	} else {
		return 0; /* a repeat */
	}
	tftp_send(fetch);
	return last;
}

/* Reads the whole file (RFC 1350, 2348) and returns its size, or a negative number with the reason in
 * ret_error: -EACCES if the server denies access, -ETIMEDOUT if nothing has arrived. */
static int64_t fetch_tftp(
	ipaddr ip, uint16_t port, const char *path, char *ret_error, size_t error_bytes)
{
	const struct tftp_options options = {.present = TFTP_HAS_BLKSIZE, .blksize = FETCH_BLOCK};
	struct tftp_fetch fetch = {.fd = socket(net_family(ip), SOCK_DGRAM | SOCK_CLOEXEC, 0),
		.server = net_address(ip, port),
		.next = 1,
		.block_bytes = TFTP_BLKSIZE_DEFAULT};
	struct tftp_packet packet;
	int result = 0;

	if (fetch.fd < 0)
		return error_set(-1, ret_error, error_bytes, "%s", strerror(errno));
	fetch.out_bytes = tftp_encode_request(
		TFTP_RRQ, path, TFTP_OCTET, &options, fetch.out, sizeof fetch.out);
	tftp_send(&fetch);
	for (unsigned silent = 0; result == 0 && silent < FETCH_TRIES;) {
		if (tftp_receive(&fetch, &packet)) {
			silent = 0;
			result = tftp_take(&fetch, &packet, ret_error, error_bytes);
		} else if (++silent < FETCH_TRIES) {
			tftp_send(&fetch);
		}
	}
	close(fetch.fd);
	if (result == 0)
		return error_set(fetch.has_tid ? -1 : -ETIMEDOUT, ret_error, error_bytes, "%s",
			"no response");
	return result < 0 ? result : fetch.total;
}

/* ---- HTTP */

static int discard(void *ctx, const void *data, size_t bytes)
{
	(void)ctx;
	(void)data;
	(void)bytes;
	return 0;
}

/* As fetch_tftp(). Like a booting machine, it uses no proxy and does not retry. With the
 * file of an authority it uses HTTPS, and trusts no other. */
static int64_t fetch_http(ipaddr ip, uint16_t port, const char *authority, const char *path,
	char *ret_error, size_t error_bytes)
{
	CURL *curl = mem_check(curl_easy_init());
	char base[URL_BASE_BYTES], url[FETCH_PATH + URL_BASE_BYTES];
	struct download download = {.curl = curl, .put = discard};
	long error = 0;

	snprintf(url, sizeof url, "%s/%s",
		url_base(authority != NULL ? "https" : "http", ip, port, base),
		path + (path[0] == '/'));
	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_PROXY, "");
	if (authority != NULL) {
		curl_easy_setopt(curl, CURLOPT_CAINFO, authority);
		curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
	}
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, FETCH_HTTP_S);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, FETCH_HTTP_S);
	enum download_result result = download_run(&download);
	curl_easy_getinfo(curl, CURLINFO_OS_ERRNO, &error);
	curl_easy_cleanup(curl);
	if (result == DOWNLOAD_COMPLETE)
		return (int64_t)download.part.offset;
	if (result == DOWNLOAD_STATUS)
		return error_set(-1, ret_error, error_bytes, "HTTP status %ld", download.status);
	if (download.status != 0)
		return error_set(-1, ret_error, error_bytes, "%s", download.error);
	return error_set(-1, ret_error, error_bytes, "%s",
		error != 0 ? strerror((int)error) : curl_easy_strerror(download.code));
}

/* ---- boot loaders */

/* What an unknown machine of one architecture would get. */
struct answer {
	char path[FETCH_PATH]; /* of its boot loader; "": none */
	char problem[200];
	bool has_profile;
};

static void explain(struct doctor *doctor, const char *arch, struct answer *ret_answer)
{
	static uint8_t nobody[6] = {0x02, 0, 0, 0, 0, 0x01};
	Pxe__BootExplainQuery query = PXE__BOOT_EXPLAIN_QUERY__INIT;
	const Pxe__AdminReply *reply;
	size_t profiles = 0; /* the first one applies, and overrides the others */

	*ret_answer = (struct answer){.has_profile = true};
	query.mac = (ProtobufCBinaryData){sizeof nobody, nobody};
	query.arch = (char *)(uintptr_t)arch; /* only read */
	if (client_try_request(doctor->ctl, &query.base, PXE__ADMIN_REPLY__BODY_EXPLANATION,
		    &reply) != CTL_OK) {
		snprintf(ret_answer->problem, sizeof ret_answer->problem, "%s",
			client_error(doctor->ctl));
		return;
	}
	for (size_t i = 0; i < reply->explanation->n_lines; i++) {
		const Pxe__Explained *line = reply->explanation->lines[i];
		if (strcmp(line->value, "program") == 0)
			snprintf(ret_answer->path, FETCH_PATH, "%s", line->result);
		else if (strcmp(line->value, "problem") == 0 && ret_answer->problem[0] == '\0')
			snprintf(ret_answer->problem, sizeof ret_answer->problem, "%s",
				line->result);
		else if (strcmp(line->value, "profile") == 0 && profiles++ == 0)
			ret_answer->has_profile = strcmp(line->result, "none") != 0;
	}
}

/* "uefi-x64" includes "uefi-x64-http". */
static bool was_seen(const Pxe__ObjectList *machines, const char *arch)
{
	for (size_t i = 0; machines != NULL && i < machines->n_machines; i++) {
		const Pxe__Machine *machine = machines->machines[i];
		const char *name = dhcp4_arch_name((uint16_t)machine->arch);
		if (machine->has_arch && name != NULL && strncmp(name, arch, strlen(arch)) == 0)
			return true;
	}
	return false;
}

/* A site needs no default profile, and needs boot loaders only for the machines that it has. */
static void judge(
	struct doctor *doctor, const char *arch, const struct answer *answer, bool is_seen)
{
	const bool is_file = answer->path[0] != '\0' && strchr(answer->path, ' ') == NULL;
	const char *other =
		is_file ? nbp_other_firmware(answer->path, (uint16_t)dhcp4_arch_parse(arch)) : NULL;
	char what[48];

	snprintf(what, sizeof what, "boot %s", arch);
	if (other != NULL) {
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(unknown_boot_nothing),
			"unknown machines get %s, which is likely a boot loader for %s",
			answer->path, other);
	} else if (answer->path[0] != '\0') {
		finding_add(&doctor->list, FINDING_OK, what, CODE(ok), "%s", answer->path);
	} else if (!answer->has_profile) {
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(unknown_boot_nothing),
			"unknown machines boot nothing; to give them a profile: pxectl subnet set "
			"NAME --profile PROFILE");
	} else if (is_seen) {
		finding_add(&doctor->list, FINDING_WARN, what, CODE(unknown_boot_nothing),
			"unknown machines boot nothing: %s", answer->problem);
	} else {
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(unknown_boot_nothing),
			"no machine of this type was seen, and an unknown one would boot nothing: %s",
			answer->problem);
	}
}

/* Sets the doctor's https_port if there is anything to check. Returns the descriptor behind its
 * authority_path, or -1; libcurl with GnuTLS reads an authority only from a file. */
static int open_authority(struct doctor *doctor)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	const Pxe__AdminReply *reply;
	int fd;

	if (doctor->settings == NULL || https_port_of(doctor->settings) == 0)
		return -1;
	uint16_t port = https_port_of(doctor->settings);
	query.machines = true;
	if (client_try_request(
		    doctor->ctl, &query.base, PXE__ADMIN_REPLY__BODY_AUTHORITY, &reply) != CTL_OK) {
		finding_add(&doctor->list, FINDING_NOTE, "HTTPS", CODE(not_checked),
			"not checked: %s", client_error(doctor->ctl));
		return -1;
	}
	const char *pem = reply->authority->certificate;
	fd = memfd_create("authority", MFD_CLOEXEC);
	int err = fd < 0 ? -errno : file_write_all(fd, pem, strlen(pem));
	if (err != 0) {
		finding_add(&doctor->list, FINDING_NOTE, "HTTPS", CODE(not_checked),
			"not checked: %s", strerror(-err));
		return fd;
	}
	snprintf(doctor->authority_path, sizeof doctor->authority_path, "/proc/self/fd/%d", fd);
	doctor->https_port = port;
	return fd;
}

/* A failure is only a warning, because iPXE falls back to HTTP. */
static void fetch_secure(
	struct doctor *doctor, const char *name, ipaddr ip, const char *path, int64_t bytes)
{
	char what[48], error[200] = "";
	int64_t https = fetch_http(
		ip, doctor->https_port, doctor->authority_path, path, error, sizeof error);

	snprintf(what, sizeof what, "HTTPS of %.36s", name);
	if (https < 0) {
		finding_add(&doctor->list, FINDING_WARN, what, CODE(https_failed),
			"%s: %s; check pxectl status, and whether a firewall blocks TCP port %u",
			path, error, (unsigned)doctor->https_port);
	} else if (https != bytes) {
		finding_add(&doctor->list, FINDING_BAD, what, CODE(sizes_differ),
			"%s has %" PRId64 " bytes by HTTP and %" PRId64 " by HTTPS", path, bytes,
			https);
	} else {
		finding_add(&doctor->list, FINDING_OK, what, CODE(ok),
			"%s, verified with the machine authority", path);
	}
}

/* A download that fails on such a host says nothing about its server. */
static bool has_own_network_fault(const struct doctor *doctor)
{
	for (size_t i = 0; doctor->conf != NULL && i < doctor->status->n_nodes; i++) {
		const Pxe__NodeStatus *node = doctor->status->nodes[i];

		if (node->id == doctor->conf->id)
			return node->segment[0] != '\0' && node_is(node, NODE_NOT_SERVING);
	}
	return false;
}

/* A TFTP server replies from a new port, so a stateful firewall on this host takes the reply for a new
 * connection. Machines have no firewall. */
static bool drops_tftp_replies(const struct doctor *doctor, ipaddr ip)
{
	const ipaddr own_ip = node_interface_towards(ip);

	return doctor->conf != NULL && own_ip != 0 && own_ip != ip &&
	       firewall_drops_udp(doctor->conf->interface, ip, own_ip, FETCH_HIGH_PORT);
}

static void fetch_from(struct doctor *doctor, const char *name, ipaddr ip, const char *path)
{
	const struct node_conf *conf = doctor->conf;
	uint16_t tftp_port = conf != NULL ? conf->tftp_port : TFTP_PORT;
	uint16_t http_port = conf != NULL ? conf->http_port : FETCH_HTTP_PORT;
	char what[48], error[200] = "", ignored[200];
	int64_t tftp, http;

	snprintf(what, sizeof what, "files of %.36s", name);
	if (has_own_network_fault(doctor)) {
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(not_checked),
			"not checked from this host, whose own network has a fault");
		return;
	}
	if (ip_is6(ip) && !doctor_has_route(ip)) {
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(not_checked),
			"not checked from this host, which has no route to %s", TEXT_IP(ip));
		return;
	}
	tftp = fetch_tftp(ip, tftp_port, path, error, sizeof error);
	/* A node that serves only its boot interface refuses both protocols. */
	if (tftp == -EACCES && fetch_http(ip, http_port, NULL, path, ignored, sizeof ignored) < 0) {
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(not_checked),
			"not checked from this host: %s", error);
		return;
	}
	const bool is_unchecked = tftp == -ETIMEDOUT && drops_tftp_replies(doctor, ip);

	if (tftp < 0 && !is_unchecked) {
		finding_add(&doctor->list, FINDING_BAD, what, CODE(tftp_failed),
			"TFTP %s: %s; is a firewall blocking UDP port %u?", path, error,
			(unsigned)tftp_port);
		return;
	}
	http = fetch_http(ip, http_port, NULL, path, error, sizeof error);
	if (http < 0) {
		finding_add(&doctor->list, FINDING_BAD, what, CODE(http_failed),
			"HTTP %s: %s; is a firewall blocking TCP port %u?", path, error,
			(unsigned)http_port);
	} else if (is_unchecked) {
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(not_checked),
			"%s, %" PRId64 " bytes by HTTP. TFTP was not checked, because this host's "
			"firewall drops the replies; that does not affect machines",
			path, http);
	} else if (http != tftp) {
		finding_add(&doctor->list, FINDING_BAD, what, CODE(sizes_differ),
			"%s has %" PRId64 " bytes by TFTP and %" PRId64 " by HTTP", path, tftp,
			http);
	} else {
		finding_add(&doctor->list, FINDING_OK, what, CODE(ok),
			"%s, %" PRId64 " bytes by TFTP and HTTP", path, tftp);
	}
	if (http >= 0 && doctor->https_port != 0)
		fetch_secure(doctor, name, ip, path, http);
}

/* Where unknown machines get no boot loader, the node's own page proves port and certificate. */
static void fetch_secure_page(struct doctor *doctor, const char *name, ipaddr ip)
{
	uint16_t port = doctor->conf != NULL ? doctor->conf->http_port : FETCH_HTTP_PORT;
	char what[48], error[200] = "";
	int64_t http = fetch_http(ip, port, NULL, "/", error, sizeof error);

	snprintf(what, sizeof what, "HTTPS of %.36s", name);
	if (http < 0)
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(not_checked),
			"not checked from this host, because HTTP fails too: %s", error);
	else
		fetch_secure(doctor, name, ip, "/", http);
}

/* An IPv6 client gets "tftp://[ADDRESS]/PATH". */
static const char *path_of(const char *program)
{
	const char *end = strncmp(program, "tftp://[", 8) == 0 ? strstr(program, "]/") : NULL;

	return end != NULL ? end + 2 : program;
}

static bool serves_files(const Pxe__NodeStatus *node)
{
	return node_is(node, NODE_OK) && !node->witness;
}

/* IPv6 has a firewall and routes of its own, and a node may have no address but a service address. */
static void fetch_from_service6(struct doctor *doctor, const char *path)
{
	for (size_t i = 0; i < doctor->status->n_service; i++) {
		const Pxe__ServiceAddress *address = doctor->status->service[i];
		ipaddr ip = msg_ip_get(address->ip);
		if (ip_is6(ip) && address->n_held_by > 0)
			fetch_from(doctor, TEXT_IP(ip), ip, path);
	}
}

void doctor_fetch(struct doctor *doctor)
{
	static const char *const archs[] = {"bios", "uefi-x64", "uefi-x86", "uefi-arm64"};
	char program[FETCH_PATH] = "";
	struct answer answer;
	int authority_fd = open_authority(doctor);

	for (size_t i = 0; i < ARRAY_COUNT(archs); i++) {
		explain(doctor, archs[i], &answer);
		judge(doctor, archs[i], &answer, was_seen(doctor->machines, archs[i]));
		if (program[0] == '\0' && strchr(answer.path, ' ') == NULL)
			memcpy(program, answer.path, sizeof program);
	}
	for (size_t i = 0; i < doctor->status->n_nodes; i++) {
		const Pxe__NodeStatus *node = doctor->status->nodes[i];
		ipaddr ip;
		if (!serves_files(node) || text_ip_parse(node->address, &ip) != 0)
			continue;
		if (program[0] != '\0')
			fetch_from(doctor, node->name, ip, path_of(program));
		else if (doctor->https_port != 0)
			fetch_secure_page(doctor, node->name, ip);
	}
	if (program[0] != '\0' && doctor_has_subnet6(doctor, false))
		fetch_from_service6(doctor, path_of(program));
	if (authority_fd >= 0)
		close(authority_fd);
}
