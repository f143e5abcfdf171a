/* proto/base/strbuf.h: a string that is built piece by piece. Pure.
 *
 * A zeroed strbuf grows on the heap. strbuf_over() makes one that fills the caller's buffer instead:
 * it truncates the text as snprintf() does and sets `overflowed`, so that one check at the end
 * covers all appends. An argument must not point into the text itself.
 */
#ifndef PROTO_BASE_STRBUF_H
#define PROTO_BASE_STRBUF_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

struct strbuf {
	char *text;      /* ends with a NUL; on the heap, NULL before the first append */
	size_t bytes;    /* without the NUL */
	size_t capacity; /* of the caller's buffer; 0: the text is on the heap */
	bool overflowed;
};

/* An empty string in `buffer`; `capacity` is at least 1. */
struct strbuf strbuf_over(char *buffer, size_t capacity);
/* Continue the string that is in `buffer`. */
struct strbuf strbuf_resume(char *buffer, size_t capacity);
void strbuf_add(struct strbuf *buf, const char *text);
void strbuf_add_bytes(struct strbuf *buf, const void *data, size_t bytes);
void strbuf_add_char(struct strbuf *buf, char c);
void strbuf_printf(struct strbuf *buf, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void strbuf_vprintf(struct strbuf *buf, const char *format, va_list args)
	__attribute__((format(printf, 2, 0)));
/* Append an item of a list: first `separator`, unless the string is empty. */
void strbuf_item(struct strbuf *buf, const char *separator, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The text of a heap strbuf, never NULL; the caller frees it. The strbuf is empty again. */
__attribute__((warn_unused_result)) char *strbuf_take(struct strbuf *buf);

/* Write an error message into `ret_error`, which may be NULL, and return `result`. */
int error_set(int result, char *ret_error, size_t error_bytes, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

#endif
