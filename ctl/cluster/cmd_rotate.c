/* cluster rotate-key: a new key by which pxectl knows the cluster. */
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "ctl/object/objects.h"

#include "proto/base/text.h"

#define KEEP_DEFAULT_MS (UINT64_C(7) * 86400000)
#define KEEP_MIN_MS     UINT64_C(60000)
#define KEEP_MAX_MS     (UINT64_C(90) * 86400000)

static int read_options(
	const struct ctl *ctl, const struct invocation *in, Pxe__RotateKey *ret_rotate)
{
	const char *keep = command_text(in, "keep-old");

	ret_rotate->end_old = command_flag(in, "end-old");
	ret_rotate->keep_ms = KEEP_DEFAULT_MS;
	if (keep != NULL && ret_rotate->end_old)
		return ctl_fail(ctl, CTL_USAGE, "--keep-old and --end-old cannot be combined");
	if (keep != NULL &&
		(text_duration_parse(keep, &ret_rotate->keep_ms) != 0 ||
			ret_rotate->keep_ms < KEEP_MIN_MS || ret_rotate->keep_ms > KEEP_MAX_MS))
		return ctl_fail(
			ctl, CTL_USAGE, "--keep-old '%s': write a time from 1m to 90d", keep);
	return CTL_OK;
}

static int cmd_cluster_rotate_key(struct ctl *ctl, const struct invocation *in)
{
	Pxe__RotateKey rotate = PXE__ROTATE_KEY__INIT;
	const Pxe__AdminReply *reply;
	char keep[TEXT_DURATION_BYTES];
	int result = read_options(ctl, in, &rotate);

	if (result == CTL_OK)
		result = client_request(ctl, &rotate.base, CLIENT_ANY_REPLY, &reply);
	if (result != CTL_OK)
		return result;
	result = objects_print_done(ctl, rotate.end_old ? "older" : "the",
		rotate.end_old ? "API keys" : "API key", rotate.end_old ? "ended" : "changed",
		reply->body_case == PXE__ADMIN_REPLY__BODY_DONE ? reply->done->revision : 0, "");
	if (result == CTL_OK && !rotate.end_old) {
		ctl_note(ctl,
			"the old key stays valid for %s; every pxectl that connects until then "
			"learns the new key automatically",
			text_duration_short(rotate.keep_ms, keep));
	}
	return result;
}

static const struct command_option rotate_options[] = {
	{"keep-old", "TIME", false, "how long the nodes still accept the old key (default 7d)"},
	{"end-old", NULL, false, "do not rotate; stop accepting the old keys now"},
};

const struct command rotate_commands[] = {
	{"cluster", "rotate-key", "", 0, 0,
		"replace the API key that identifies the cluster to pxectl",
		"pxectl learns the new key automatically if it is used while the old key is "
		"still valid. Otherwise it needs the new key, which 'pxectl cluster info' shows "
		"on a node. The cluster also rotates the key automatically when a node is "
		"removed.",
		"  pxectl cluster rotate-key --keep-old 30d\n"
		"  pxectl cluster rotate-key --end-old",
		OPTIONS(rotate_options), cmd_cluster_rotate_key},
	{0},
};
