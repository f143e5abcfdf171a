/* store/kv/kv_error.c: the one place that knows LMDB's error codes, and the end of a node whose
 * disk fails. */
#include "store/kv/kv_internal.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define TEXT_BYTES 1024

int kv_errno(int mdb_error)
{
	switch (mdb_error) {
	case MDB_SUCCESS: return 0;
	case MDB_NOTFOUND: return -ENOENT;
	case MDB_MAP_FULL: return -ENOSPC;
	case MDB_READERS_FULL: return -EAGAIN;
	/* kv_check_file() has accepted the meta pages that LMDB refuses with these two. */
	case MDB_VERSION_MISMATCH:
	case MDB_INVALID: return -EPROTONOSUPPORT;
	case MDB_CORRUPTED:
	case MDB_INCOMPATIBLE:
	case MDB_BAD_DBI:
	case MDB_CURSOR_FULL:
	case MDB_PAGE_FULL:
	case MDB_BAD_TXN:     /* LMDB has met an invalid page earlier in the transaction */
	case MDB_BAD_VALSIZE: /* sizes are checked before they are queued */
	case MDB_MAP_RESIZED: /* no other process writes the file */
	case MDB_KEYEXIST:    /* the log ends with an index that was never appended */
	case MDB_PAGE_NOTFOUND: return -EBADMSG;
	default: return mdb_error > 0 ? -mdb_error : -EIO;
	}
}

/* LMDB reports a short write as EIO; on a full disk that is what it means. */
static bool disk_is_full(const struct kv *kv, int mdb_error)
{
	struct statvfs fs;

	if (mdb_error == ENOSPC || mdb_error == EDQUOT)
		return true;
	return mdb_error == EIO && statvfs(kv->directory, &fs) == 0 &&
	       (uint64_t)fs.f_bavail * fs.f_frsize < (uint64_t)1 << 20;
}

void kv_damage_text(
	const struct kv *kv, const char *what, const char *why, char *ret_text, size_t text_bytes)
{
	if (atomic_load(&kv->has_rescue)) {
		snprintf(ret_text, text_bytes,
			"%s %s: the file is corrupt (%s): pxed replaces it with the other nodes' data "
			"when it starts",
			what, kv->file, why);
	} else if (kv->config.remedy != NULL) {
		snprintf(ret_text, text_bytes, "%s %s: the file is corrupt (%s): %s", what,
			kv->file, why, kv->config.remedy);
	} else {
		snprintf(ret_text, text_bytes,
			"%s %s: the file is corrupt (%s): move %s away and join the node to the "
			"cluster again or, if no other node is left, run pxectl backup restore",
			what, kv->file, why, kv->directory);
	}
}

void kv_error_text(
	const struct kv *kv, const char *what, int mdb_error, char *ret_text, size_t text_bytes)
{
	MDB_envinfo info = {0};

	if (disk_is_full(kv, mdb_error)) {
		snprintf(ret_text, text_bytes,
			"%s %s: no space left on the disk: free some space there, "
			"then start the node again",
			what, kv->file);
		return;
	}
	switch (kv_errno(mdb_error)) {
	case -ENOSPC:
		if (kv->env)
			(void)mdb_env_info(kv->env, &info);
		snprintf(ret_text, text_bytes,
			"%s %s: the database has reached its limit of %zu MiB: raise the limit, "
			"then start the node again",
			what, kv->file, info.me_mapsize >> 20);
		return;
	case -EBADMSG:
		kv_damage_text(kv, what, mdb_strerror(mdb_error), ret_text, text_bytes);
		return;
	case -EPROTONOSUPPORT:
		snprintf(ret_text, text_bytes,
			"%s %s: the installed library (%s) has an unsupported file format. "
			"No data was changed: install a release of LMDB 0.9, then start the node again",
			what, kv->file, mdb_version(NULL, NULL, NULL));
		return;
	case -EIO:
		snprintf(ret_text, text_bytes, "%s %s: %s: the disk may be failing", what, kv->file,
			mdb_strerror(mdb_error));
		return;
	default:
		snprintf(
			ret_text, text_bytes, "%s %s: %s", what, kv->file, mdb_strerror(mdb_error));
	}
}

_Noreturn static void end_process(struct kv *kv, bool is_damage, const char *text)
{
	if (is_damage && kv->config.on_damage != NULL)
		kv->config.on_damage(kv->config.ctx, text);
	else if (!atomic_exchange(&kv->failed, true) && kv->config.on_fatal)
		kv->config.on_fatal(kv->config.ctx, text);
	else
		for (;;)
			pause(); /* another thread is already ending the process */
	abort();
}

_Noreturn void kv_fatal(struct kv *kv, const char *what, int mdb_error)
{
	char text[TEXT_BYTES];

	kv_error_text(kv, what, mdb_error, text, sizeof text);
	end_process(kv, kv_errno(mdb_error) == -EBADMSG, text);
}

void kv_report_damage(struct kv *kv, const char *why)
{
	char text[TEXT_BYTES];

	kv_damage_text(kv, "cannot use", why, text, sizeof text);
	end_process(kv, true, text);
}

void kv_on_assert(MDB_env *env, const char *text)
{
	kv_report_damage(mdb_env_get_userctx(env), text);
}
