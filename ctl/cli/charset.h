/* ctl/cli/charset.h: a UTF-8 locale for libarchive, whichever locales the host has. */
#ifndef CTL_CLI_CHARSET_H
#define CTL_CLI_CHARSET_H

#include <locale.h>

/* The character types of C.UTF-8, which must not be freed. If neither the host nor this installation
 * has them, the result is 0, with which uselocale() changes nothing. The first call reads the disk. */
locale_t charset_utf8_locale(void);

#endif
