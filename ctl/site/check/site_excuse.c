/* What is wrong in the cluster already, and a file only repeats. An operator can get there: by
 * `remove --force`, or by naming an image that is pushed later. Who applies what `pxectl export`
 * wrote is not held up by it. */
#include "ctl/site/read/site_impl.h"
#include "proto/base/text.h"

#include <assert.h>
#include <stdlib.h>

static void forget(struct site *site)
{
	while (site->remark_count > site->before.remarks)
		free(site->remarks[--site->remark_count].text);
	site->error_count = site->before.errors;
	site->warning_count = site->before.warnings;
	for (size_t i = 0; i < site->object_count; i++)
		site->objects[i]->broken = site->before.broken[i];
}

void site_check_known(struct site *cluster, const struct site_rest *rest)
{
	assert(cluster->told == NULL);
	cluster->told =
		yaml_tree_alloc(cluster->tree, SITE_KNOWN_ERRORS_MAX * sizeof *cluster->told);
	site_check(cluster, rest);
	qsort(cluster->told, cluster->told_count, sizeof *cluster->told, text_compare);
}

void site_excuse(struct site *site, const struct site_rest *rest, const struct site *cluster)
{
	assert(site->before.broken != NULL && cluster->told != NULL);
	if (cluster->told_count == 0)
		return;
	forget(site);
	site->excused = cluster;
	site_check(site, rest);
	site->excused = NULL;
}
