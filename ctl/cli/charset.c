#include "ctl/cli/charset.h"

#include "ctl/cli/directory.h"

#include <pthread.h>
#include <stdlib.h>

static locale_t utf8_locale;

static void load_utf8_locale(void)
{
	char shipped[PATH_MAX];

	utf8_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	if (utf8_locale != (locale_t)0 || getenv("LOCPATH") != NULL)
		return;
	/* The variable must not reach child programs, which use the host's C library. */
	directory_find_shipped("lib/locale", shipped);
	setenv("LOCPATH", shipped, 1);
	utf8_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	unsetenv("LOCPATH");
}

locale_t charset_utf8_locale(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load_utf8_locale);
	return utf8_locale;
}
