/* Router advertisements (node/lease/advert), and the filter that keeps the other nodes' advertisements from
 * configuring this host. The filter outlives the daemon, because the other nodes continue. */
#include "node/daemon/daemon_impl.h"

#include "node/lease/advert/advert_link.h"
#include "node/log/log.h"
#include "proto/host/nft.h"
#include "store/model/lookup/lookup_ip6.h"

#include <linux/netfilter.h>
#include <string.h>

#define FILTER_TABLE       "pxecluster_adverts"
#define FILTER_CHAIN       "ignore"
#define FILTER_CHECK_TICKS 10 /* a firewall reload may remove or replace the table */
#define IP6_SOURCE_AT      8

/* `source` 0 removes the table. */
static int set_filter(ipaddr source)
{
	uint8_t bytes[IP_BYTES_MAX];
	struct nft_batch batch;

	nft_begin(&batch, NFPROTO_IPV6, FILTER_TABLE, source == 0);
	if (source != 0) {
		nft_add_chain(&batch, FILTER_CHAIN, NF_INET_PRE_ROUTING, NULL);
		struct nlmsghdr *rule = nft_rule_begin(&batch, FILTER_CHAIN);
		nft_load_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, IP6_SOURCE_AT, sizeof bytes);
		nft_demand(rule, bytes, ip_write(source, bytes));
		nft_drop(rule);
		nft_rule_end(&batch);
	}
	return nft_commit(&batch);
}

static bool is_filter_current(const struct daemon *daemon)
{
	return daemon->advert_table != 0 &&
	       daemon->advert_table == nft_table_handle(NFPROTO_IPV6, FILTER_TABLE);
}

static void follow_filter(struct daemon *daemon)
{
	const struct model *model = replica_model(daemon->replica);
	ipaddr source = model_has_ip6(model) ? advert_link_source(model) : 0;
	bool is_new = source != daemon->advert_filter;

	if (!is_new && (source == 0 || daemon->ticks % FILTER_CHECK_TICKS != 0 ||
			       is_filter_current(daemon)))
		return;
	daemon->advert_filter = source;
	int rc = set_filter(source);
	daemon->advert_table = rc == 0 ? nft_table_handle(NFPROTO_IPV6, FILTER_TABLE) : 0;
	if (rc < 0 && is_new && source != 0)
		log_warn("cannot create the nftables table " FILTER_TABLE
			 ": %s. This host may take "
			 "addresses and name servers from the other nodes' router advertisements",
			strerror(-rc));
}

void daemon_advert_tick(struct daemon *daemon, const struct replica_view *view)
{
	if (daemon->boot.advert == NULL)
		return;
	follow_filter(daemon);
	for (const struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next)
		advert_service_tick(one->advert, view,
			!fitness_is(view->fitness, FITNESS_SUSPENDED | FITNESS_NO_FILES));
}
