/* ctl/image/media/disc_rock.h: the Rock Ridge extensions of an ISO 9660 directory record (IEEE P1281 and
 * P1282): long names, file types, symbolic links, relocated directories. Blocks on the disk. */
#ifndef CTL_IMAGE_MEDIA_DISC_ROCK_H
#define CTL_IMAGE_MEDIA_DISC_ROCK_H

#include "ctl/image/media/disc_list.h"

struct disc_rock {
	char name[PATH_MAX];   /* "": none */
	char target[PATH_MAX]; /* of a symbolic link */
	bool needs_slash;      /* before the next component of the target */
	uint32_t mode;         /* 0: none */
	uint32_t child_block;  /* the record stands for the directory that was moved there; 0: no */
	bool is_relocated;     /* the record is such a directory, and is listed elsewhere */
	bool is_zisofs;
};

/* Parse the system use area of a record, and its continuation areas in `fd`. False: it is damaged. */
bool disc_rock_read(int fd, const uint8_t *area, size_t bytes, struct disc_rock *ret_rock);

#endif
