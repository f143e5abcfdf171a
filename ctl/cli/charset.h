/* ctl/cli/charset.h: UTF-8 on any host, whichever locales and iconv modules it has. */
#ifndef CTL_CLI_CHARSET_H
#define CTL_CLI_CHARSET_H

#include <locale.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The character types of C.UTF-8, which must not be freed. If neither the host nor this installation
 * has them, the result is 0, with which uselocale() changes nothing. The first call reads the disk. */
locale_t charset_utf8_locale(void);

/* Writes up to four bytes and a NUL, and returns the position of the NUL. */
char *charset_put_utf8(char *to, uint32_t code);

/* Both return UTF-8 with a final NUL, which the caller frees, or NULL if the input is invalid. */
char *charset_from_utf16(const char *data, size_t bytes, bool is_big_endian, size_t *ret_bytes);
char *charset_from_windows_1252(const char *text);

#endif
