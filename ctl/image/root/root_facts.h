/* ctl/image/root/root_facts.h: what root.yaml says about a root image in the cluster (root_image.h).
 * root_facts_fetch() blocks on the network and the disk.
 */
#ifndef CTL_IMAGE_ROOT_ROOT_FACTS_H
#define CTL_IMAGE_ROOT_ROOT_FACTS_H

#include "ctl/image/root/root_initrd.h"
#include "ctl/object/image_ref.h"

/* For an image with `is_outdated`. */
#define ROOT_FACTS_OUTDATED                                                                        \
	"an older pxectl packed it, so machines that read it by NFS may hang at reboot and "       \
	"poweroff; push its tree again with: pxectl image push NAME DIR --root"
/* For an image with `breaks_ssh_socket`. */
#define ROOT_FACTS_SSH_SOCKET                                                                      \
	"an older pxectl packed it, so its SSH server may not start if it uses ssh.socket; push its tree again with: pxectl image push NAME DIR --root"

struct root_facts {
	enum root_system system;
	bool is_outdated;       /* pushed by a pxectl that did not have root_added.h */
	bool breaks_ssh_socket; /* its unit for the host keys has an ordering cycle with ssh.socket */
};

/* The version's root.yaml; NULL: it is no root image. */
const Pxe__ImageFile *root_facts_file(const Pxe__ImageVersion *version);
/* Is `source` a tree that updates a root, rather than the files of a root that was pulled? *must is true at
 * first if the image is declared as a root. Returns an exit code, and prints any error. */
int root_facts_must_pack(struct ctl *ctl, const char *image, const char *source, bool *must);
/* Of a version that has that file. An exit code, told unless CTL_OK. */
int root_facts_fetch(struct ctl *ctl, const struct image_lists *lists,
	const Pxe__ImageVersion *version, struct root_facts *ret_facts);

#endif
