/* store/model/lease/lookup_free.c: free addresses, which nodes may suggest for new clients. Pure. */
#include "store/model/state/internal.h"

bool model_is_free(const struct model *model, ipaddr ip)
{
	return pool_map_is_free(&model->pools, ip);
}

static size_t free_spans(const struct model *model, const Pxe__Subnet *subnet, size_t *ret_begin)
{
	ipaddr first, last;
	internal_subnet_range(subnet, &first, &last);
	return pool_map_spans_in(&model->pools, first, last, ret_begin);
}

ipaddr model_next_free(const struct model *model, const Pxe__Subnet *subnet, ipaddr from)
{
	const Pxe__ClientInfo anybody = PXE__CLIENT_INFO__INIT;
	size_t begin, end = free_spans(model, subnet, &begin);
	ipaddr ip = 0;
	for (size_t i = begin; ip == 0 && i < end; i++) {
		const struct pool_span *span = &model->pools.spans[i];
		if (from <= span->last && internal_pool_admits(model, subnet, &anybody, span->pool))
			ip = pool_map_next_free(span, from);
	}
	return ip;
}
