/* tests/unit/ctl/site/site_kit.h: site files from a text, what is told about them, and their
 * objects as a node lists them. */
#ifndef TESTS_UNIT_CTL_SITE_SITE_KIT_H
#define TESTS_UNIT_CTL_SITE_SITE_KIT_H

#include "ctl/site/check/site_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* All that is told about the site; the caller frees. */
static inline char *site_kit_report(struct site *site)
{
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	site_report(site, out);
	fclose(out);
	return text;
}

/* A site without errors; text NULL: the file at the path. */
static inline struct site *site_kit_open(const char *path, const char *text)
{
	struct site *site = site_open(path, text, text != NULL);

	site_check(site, NULL);
	if (site_errors(site) > 0) {
		char *report = site_kit_report(site);
		print_error("%s", report);
		free(report);
	}
	assert_int_equal(site_errors(site), 0);
	return site;
}

/* Each remark begins with the next of `expected`, and there are no more. */
static inline void site_kit_check_remarks(
	struct site *site, const char *const *expected, size_t count)
{
	char *report = site_kit_report(site), *at = report;

	for (size_t i = 0; i < count; i++) {
		char *found = strstr(at, expected[i]);
		if (found == NULL || (found != report && found[-1] != '\n')) {
			fputs(report, stderr);
			fail_msg("'%s' is not told, or later", expected[i]);
			return;
		}
		at = found + 1;
	}
	if (site_errors(site) + site_warnings(site) != count) {
		fputs(report, stderr);
		fail_msg("%zu remarks are expected", count);
	}
	free(report);
}

static inline void site_kit_collect(
	const struct site *site, Pxe__ObjectKind kind, void *list, size_t *count)
{
	const ProtobufCMessage **found = calloc(site_count(site) + 1, sizeof *found);

	assert_non_null(found);
	for (size_t i = 0; i < site_count(site); i++)
		if (site_at(site, i)->kind == kind)
			found[(*count)++] = site_at(site, i)->message;
	memcpy(list, &found, sizeof found);
}

/* The objects stay the site's; the settings are not among them. */
static inline void site_kit_list(const struct site *site, Pxe__ObjectList *list)
{
	site_kit_collect(site, KIND(PROFILE), &list->profiles, &list->n_profiles);
	site_kit_collect(site, KIND(GROUP), &list->groups, &list->n_groups);
	site_kit_collect(site, KIND(SUBNET), &list->subnets, &list->n_subnets);
	site_kit_collect(site, KIND(POOL), &list->pools, &list->n_pools);
	site_kit_collect(site, KIND(HOST), &list->hosts, &list->n_hosts);
	site_kit_collect(site, KIND(IMAGE), &list->images, &list->n_images);
}

static inline void site_kit_list_fini(Pxe__ObjectList *list)
{
	free(list->profiles);
	free(list->groups);
	free(list->subnets);
	free(list->pools);
	free(list->hosts);
	free(list->images);
}

#endif
