#include "ctl/backup/backup_take.h"

#include "ctl/client/client.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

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
