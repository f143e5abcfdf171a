#include "ctl/backup/backup_file.h"

#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_settings.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define BACKUP_FILE_CHUNK (256u << 10)

/* First byte of a key: the kind of its record. */
static uint64_t *count_of(struct backup_content *content, uint8_t kind)
{
	switch (kind) {
	case 'L': return &content->leases;
	case 'H': return &content->hosts;
	case 'N': return &content->subnets;
	case 'P': return &content->pools;
	case 'F': return &content->profiles;
	case 'G': return &content->groups;
	case 'I': return &content->images;
	case 'm': return &content->members;
	case 'b': return &content->boots;
	case 'v': return &content->machines;
	default: return &content->others;
	}
}

static bool on_header(void *ctx, const Pxe__BackupHeader *header)
{
	struct backup_content *content = ctx;

	content->header = msg_copy(&header->base);
	return true;
}

static void keep_member(struct backup_content *content, const uint8_t *value, size_t value_bytes)
{
	Pxe__Member *member = content->member_count < BACKUP_MEMBERS_MAX
				      ? pxe__member__unpack(NULL, value_bytes, value)
				      : NULL;

	if (member != NULL)
		content->member[content->member_count++] = member;
}

static void keep_version(struct backup_content *content, const uint8_t *value, size_t value_bytes)
{
	Pxe__ImageVersion *version = pxe__image_version__unpack(NULL, value_bytes, value);

	if (version != NULL)
		ARRAY_PUSH(content->version, content->version_count, version);
}

static void count_subnet(struct backup_content *content, const uint8_t *value, size_t value_bytes)
{
	Pxe__Subnet *subnet = pxe__subnet__unpack(NULL, value_bytes, value);

	if (subnet == NULL)
		return;
	content->proxied += subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY;
	content->subnets6 += msg_subnet_is6(subnet);
	pxe__subnet__free_unpacked(subnet, NULL);
}

static bool has_ended(const uint8_t *value, size_t value_bytes)
{
	Pxe__Lease *lease = pxe__lease__unpack(NULL, value_bytes, value);
	const bool is_free = lease != NULL && lease->state == PXE__LEASE_STATE__LEASE_FREE;

	pxe__lease__free_unpacked(lease, NULL);
	return is_free;
}

static bool is_secret(const uint8_t *key, size_t key_bytes, const char *name)
{
	return key_bytes == 1 + strlen(name) && key[0] == 'x' &&
	       memcmp(key + 1, name, key_bytes - 1) == 0;
}

static bool on_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct backup_content *content = ctx;

	++*(key[0] == 'L' && has_ended(value, value_bytes) ? &content->others
							   : count_of(content, key[0]));
	if (key[0] == 's' && key_bytes == 1 && content->settings == NULL)
		content->settings = pxe__settings__unpack(NULL, value_bytes, value);
	else if (key[0] == 'k' && content->vault == NULL)
		content->vault = pxe__vault__unpack(NULL, value_bytes, value);
	else if (key[0] == 'm')
		keep_member(content, value, value_bytes);
	else if (key[0] == 'V')
		keep_version(content, value, value_bytes);
	else if (key[0] == 'N')
		count_subnet(content, value, value_bytes);
	else if (is_secret(key, key_bytes, "tls/ca")) /* node/keys/cert has both names */
		content->has_cert = true;
	else if (is_secret(key, key_bytes, "tls/machines"))
		content->has_machine_cert = true;
	return true;
}

/* Begin to gather with `reader`; both stay where they are until backup_content_fini(). */
static void backup_content_begin(struct backup_reader *reader, struct backup_content *content)
{
	*content = (struct backup_content){.header = NULL};
	*reader = (struct backup_reader){
		.ctx = content, .on_header = on_header, .on_record = on_record};
	backup_read_begin(reader);
}

void backup_content_fini(struct backup_content *content)
{
	pxe__backup_header__free_unpacked(content->header, NULL);
	pxe__settings__free_unpacked(content->settings, NULL);
	pxe__vault__free_unpacked(content->vault, NULL);
	for (size_t i = 0; i < content->member_count; i++)
		pxe__member__free_unpacked(content->member[i], NULL);
	for (size_t i = 0; i < content->version_count; i++)
		pxe__image_version__free_unpacked(content->version[i], NULL);
	free(content->version);
	*content = (struct backup_content){.header = NULL};
}

static int read_fd(int fd, struct backup_reader *reader, struct backup_content *content)
{
	uint8_t *chunk = mem_alloc(BACKUP_FILE_CHUNK);
	ssize_t got = 1;
	int result = 0, saved;

	while (result == 0 && got > 0) {
		got = read(fd, chunk, BACKUP_FILE_CHUNK);
		if (got > 0) {
			content->bytes += (uint64_t)got;
			result = backup_read(reader, chunk, (size_t)got);
		}
	}
	saved = errno;
	free(chunk);
	return got < 0 ? -saved : result;
}

/* ---- opening */

/* What comes from the reader, into memory. */
static int copy_to_memory(struct seal_reader *reader, int *ret_fd)
{
	uint8_t *chunk = mem_alloc(BACKUP_FILE_CHUNK);
	int fd = memfd_create("pxectl-backup", MFD_CLOEXEC);
	ssize_t got = fd < 0 ? -errno : 1;
	int result = got < 0 ? (int)got : 0;

	while (result == 0 && got > 0) {
		got = seal_read(reader, chunk, BACKUP_FILE_CHUNK);
		result = got > 0 ? file_write_all(fd, chunk, (size_t)got) : (int)got;
	}
	sodium_memzero(chunk, BACKUP_FILE_CHUNK);
	free(chunk);
	if (result != 0 && fd >= 0)
		close(fd);
	*ret_fd = result == 0 ? fd : -1;
	return result;
}

static int open_clear(struct passphrase *passphrase, int fd, const char *path, int *ret_fd,
	const struct seal_key **ret_key)
{
	struct seal_reader *reader;
	int result = passphrase_open(passphrase, fd, path, &reader, ret_key), error;

	if (result != CTL_OK)
		return result;
	if (*ret_key == NULL && lseek(fd, 0, SEEK_SET) == 0) {
		*ret_fd = fd;
		seal_reader_close(reader);
		return CTL_OK;
	}
	error = copy_to_memory(reader, ret_fd);
	seal_reader_close(reader);
	if (error == -EBADMSG) {
		return ctl_fail(passphrase->ctl, CTL_USAGE,
			"%s is not a usable backup: it is truncated or was altered", path);
	}
	return error == 0 ? CTL_OK
			  : ctl_fail(passphrase->ctl, CTL_REFUSED, "cannot read %s: %s", path,
				    strerror(-error));
}

int backup_file_open(struct passphrase *passphrase, const char *path, int *ret_fd,
	const struct seal_key **ret_key)
{
	bool is_stdin = strcmp(path, "-") == 0;
	int fd = is_stdin ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC), result;

	*ret_fd = -1;
	if (fd < 0)
		return ctl_fail_read(passphrase->ctl, path, errno);
	result = open_clear(passphrase, fd, path, ret_fd, ret_key);
	if (*ret_fd != fd)
		close(fd);
	return result;
}

int backup_file_read(
	const struct ctl *ctl, int fd, const char *path, struct backup_content *ret_content)
{
	struct backup_reader reader;
	int result, end;

	backup_content_begin(&reader, ret_content);
	result = lseek(fd, 0, SEEK_SET) == 0 ? read_fd(fd, &reader, ret_content) : -errno;
	end = backup_read_end(&reader);
	if (result != 0 && result != -EBADMSG)
		return ctl_fail(ctl, CTL_REFUSED, "cannot read %s: %s", path, strerror(-result));
	if (end != 0)
		return ctl_fail(
			ctl, CTL_USAGE, "%s is not a usable backup: %s", path, reader.error);
	if (ret_content->settings == NULL || ret_content->settings->cluster_id.len != 16) {
		return ctl_fail(
			ctl, CTL_USAGE, "%s is not a usable backup: it contains no settings", path);
	}
	return CTL_OK;
}

int backup_file_load(struct passphrase *passphrase, const char *path,
	struct backup_content *ret_content, const struct seal_key **ret_key)
{
	int fd, result = backup_file_open(passphrase, path, &fd, ret_key);

	*ret_content = (struct backup_content){.header = NULL};
	if (result != CTL_OK)
		return result;
	result = backup_file_read(passphrase->ctl, fd, path, ret_content);
	close(fd);
	return result;
}

/* ---- taking a backup */

struct taking {
	const struct seal_key *key;
	int fd;
	struct seal_writer *writer;
	struct backup_reader reader;
	struct backup_content *content;
	int error; /* errno of writing */
	bool refused;
};

static bool on_part(void *ctx, const Pxe__AdminReply *reply)
{
	struct taking *taking = ctx;
	const ProtobufCBinaryData *data;

	if (reply->body_case != PXE__ADMIN_REPLY__BODY_BACKUP_PART)
		return true;
	data = &reply->backup_part->data;
	taking->content->is_stale = reply->backup_part->stale;
	taking->content->bytes += data->len;
	taking->refused = backup_read(&taking->reader, data->data, data->len) != 0;
	if (!taking->refused)
		taking->error = -seal_write(taking->writer, data->data, data->len);
	return !taking->refused && taking->error == 0;
}

/* Another node begins anew: so do we. What went out on a pipe cannot be taken back. */
static void on_restart(void *ctx)
{
	struct taking *taking = ctx;

	(void)backup_read_end(&taking->reader);
	backup_content_fini(taking->content);
	backup_content_begin(&taking->reader, taking->content);
	seal_writer_drop(taking->writer);
	taking->writer = NULL;
	taking->error = ftruncate(taking->fd, 0) != 0 || lseek(taking->fd, 0, SEEK_SET) != 0
				? EPIPE
				: -seal_writer_open(taking->fd, taking->key, &taking->writer);
}

int backup_take(
	struct ctl *ctl, int fd, const struct seal_key *key, struct backup_content *ret_content)
{
	Pxe__BackupQuery query = PXE__BACKUP_QUERY__INIT;
	struct taking taking = {.key = key, .fd = fd, .content = ret_content};
	struct client_call call = {.on_reply = on_part, .on_restart = on_restart, .ctx = &taking};
	int result = CTL_OK, end;
	uint8_t public_key[sizeof key->public_key];

	if (key != NULL) {
		memcpy(public_key, key->public_key, sizeof public_key);
		query.public_key = (ProtobufCBinaryData){sizeof public_key, public_key};
	}
	backup_content_begin(&taking.reader, ret_content);
	taking.error = -seal_writer_open(fd, key, &taking.writer);
	if (taking.error == 0)
		result = client_stream(ctl, &query.base, &call);
	end = backup_read_end(&taking.reader);
	if (taking.error == 0 && result == CTL_OK && end == 0) {
		taking.error = -seal_writer_end(taking.writer);
		taking.writer = NULL;
	}
	seal_writer_drop(taking.writer);
	if (taking.error != 0) {
		return ctl_fail(
			ctl, CTL_REFUSED, "cannot write the backup: %s", strerror(taking.error));
	}
	return result == CTL_OK && end != 0
		       ? ctl_fail(ctl, CTL_REFUSED, "the backup arrived incomplete: %s",
				 taking.reader.error)
		       : result;
}
