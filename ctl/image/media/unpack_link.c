/* The symbolic links of an archive. They are resolved here, one path component at a time, because the
 * kernel would follow an absolute link or ".." to the files of this host. */
#include "ctl/image/media/unpack.h"
#include "proto/base/strbuf.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINK_HOPS_MAX 40 /* as in Linux */

enum link_end { LINK_FOUND, LINK_DANGLING, LINK_LOOP, LINK_OUTSIDE };

struct walk {
	char at[PATH_MAX];   /* reached so far: relative to the top, and free of links */
	char rest[PATH_MAX]; /* still to be followed */
	unsigned hops;
	bool was_absolute;
};

static void go_up(struct walk *walk)
{
	char *slash = strrchr(walk->at, '/');

	*(slash != NULL ? slash : walk->at) = '\0';
}

/* walk->at is a link: continue with its target. */
static enum link_end follow(int root_fd, struct walk *walk)
{
	char target[PATH_MAX];
	ssize_t bytes = readlinkat(root_fd, walk->at, target, sizeof target);
	size_t rest_bytes = strlen(walk->rest) + 1;

	if (++walk->hops > LINK_HOPS_MAX)
		return LINK_LOOP;
	if (bytes <= 0 || (size_t)bytes + 1 + rest_bytes > sizeof walk->rest)
		return LINK_DANGLING;
	memmove(walk->rest + bytes + 1, walk->rest, rest_bytes);
	memcpy(walk->rest, target, (size_t)bytes);
	walk->rest[bytes] = '/';
	go_up(walk);
	if (target[0] == '/') {
		walk->at[0] = '\0';
		walk->was_absolute = true;
	}
	return LINK_FOUND;
}

/* Consume the first component of walk->rest. */
static enum link_end step(int root_fd, struct walk *walk)
{
	size_t bytes = strcspn(walk->rest, "/"), used = strlen(walk->at);
	const char *next = walk->rest + bytes + strspn(walk->rest + bytes, "/");
	char name[NAME_MAX + 1];
	struct stat st;

	if (bytes > NAME_MAX || used + 1 + bytes >= sizeof walk->at)
		return LINK_DANGLING;
	snprintf(name, sizeof name, "%.*s", (int)bytes, walk->rest);
	memmove(walk->rest, next, strlen(next) + 1);
	if (bytes == 0 || strcmp(name, ".") == 0)
		return LINK_FOUND;
	if (strcmp(name, "..") == 0) {
		go_up(walk);
		return used == 0 ? LINK_OUTSIDE : LINK_FOUND;
	}
	snprintf(walk->at + used, sizeof walk->at - used, "%s%s", used == 0 ? "" : "/", name);
	if (fstatat(root_fd, walk->at, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return LINK_DANGLING;
	if (S_ISLNK(st.st_mode))
		return follow(root_fd, walk);
	return S_ISDIR(st.st_mode) || walk->rest[0] == '\0' ? LINK_FOUND : LINK_DANGLING;
}

/* The target that leads from the link `path` directly to `at`. Heap. */
static char *direct_target(const char *path, const char *at)
{
	struct strbuf target = {0};

	for (const char *slash = strchr(path, '/'); slash != NULL; slash = strchr(slash + 1, '/'))
		strbuf_add(&target, "../");
	strbuf_add(&target, at[0] != '\0' ? at : ".");
	return strbuf_take(&target);
}

/* Replace link->target with the direct one, or with NULL if the link is left out. */
static int resolve(struct unpack *unpack, struct unpack_link *link, bool is_strict)
{
	struct walk walk = {0};
	enum link_end end = LINK_FOUND;

	snprintf(walk.rest, sizeof walk.rest, "%s", link->path);
	while (end == LINK_FOUND && walk.rest[0] != '\0')
		end = step(unpack->root_fd, &walk);
	if (end == LINK_DANGLING && walk.was_absolute)
		end = LINK_OUTSIDE;
	if (end == LINK_OUTSIDE && is_strict) {
		return unpack_refuse_entry(
			unpack, link->path, "is a link that points outside the archive");
	}
	free(link->target);
	link->target = end == LINK_FOUND ? direct_target(link->path, walk.at) : NULL;
	if (end != LINK_FOUND) {
		unpack_leave_out(unpack, link->path,
			end == LINK_LOOP ? "it is part of a link loop"
					 : "it is a link to a file that is not in the archive");
	}
	return CTL_OK;
}

static int create(const struct unpack *unpack, const struct unpack_link *link)
{
	int result = unpack_directories(unpack, link->path, false);

	if (result == CTL_OK && symlinkat(link->target, unpack->root_fd, link->path) != 0)
		result = unpack_refuse_write(unpack, link->path);
	return result;
}

int unpack_link_finish(struct unpack *unpack, bool is_strict)
{
	int result = CTL_OK;

	for (size_t i = 0; i < unpack->link_count && result == CTL_OK; i++)
		result = create(unpack, &unpack->links[i]);
	for (size_t i = 0; i < unpack->link_count && result == CTL_OK; i++)
		result = resolve(unpack, &unpack->links[i], is_strict);
	for (size_t i = 0; i < unpack->link_count && result == CTL_OK; i++) {
		const struct unpack_link *link = &unpack->links[i];
		if (unlinkat(unpack->root_fd, link->path, 0) != 0)
			result = unpack_refuse_write(unpack, link->path);
		else if (link->target != NULL)
			result = create(unpack, link);
	}
	return result;
}

void unpack_link_fini(struct unpack *unpack)
{
	for (size_t i = 0; i < unpack->link_count; i++) {
		free(unpack->links[i].path);
		free(unpack->links[i].target);
	}
	free(unpack->links);
	unpack->links = NULL;
	unpack->link_count = 0;
}
