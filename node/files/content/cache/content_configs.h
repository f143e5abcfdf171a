/* node/files/content/cache/content_configs.h: finds a machine's configurations in a boot tree, and caches
 * boot_tree_guess() for them.
 *
 * Any thread, also the loop. A file is read when a machine first needs it. A new version of an image
 * takes over the unchanged texts, so a repeated push reads only what has changed.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_CONFIGS_H
#define NODE_FILES_CONTENT_CONTENT_CONFIGS_H

#include "node/boot/boot_tree_guess.h"
#include "proto/codec/manifest_list.h"
#include "store/blob/blob.h"

/* Returns 0 and the verified content with a final NUL, on the heap, or a negative errno. */
typedef int content_configs_read(
	struct blob_store *blobs, const struct manifest_file *file, char **ret_data);

/* `blobs` must outlive the result. */
struct content_configs *content_configs_new(struct blob_store *blobs, content_configs_read *read);
void content_configs_free(struct content_configs *configs);
/* As boot_inspector.read_tree. */
int content_configs_sign(struct content_configs *configs, const Pxe__ImageVersion *version,
	const Pxe__Profile *profile, const struct boot_tree_machine *machine,
	const char **ret_sign);

#endif
