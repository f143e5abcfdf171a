/* node/daemon/daemon_impl.h: what the files of this folder share.
 *
 *   daemon.c            configuration, event loop, start, orderly stop and cleanup
 *   daemon_parts.c      the table of parts, and their order
 *   daemon_state.c      disk, replica and peers: everything that the cluster's state needs
 *   daemon_tick.c       the work of each second
 *   daemon_status.c     this node's status, for its peers
 *   daemon_counters.c   the counters of all parts
 *   daemon_transfers.h  the TFTP server's word with those of the others
 *   daemon_news.c       changes of the cluster's view become events
 *   daemon_turns.h      how long the loop's turns take, and their pacing under load
 *   daemon_watch.c      stalled reads, free space and file descriptors
 *   daemon_vault.c      the key of the nodes' secrets follows the members
 *   daemon_move.c       this node's member record follows its node.yaml and its server
 *   daemon_https.h      the machine authority, this node's certificate and its HTTPS port
 *   daemon_dns.c        the name server that names go to, and the key that it knows
 *   daemon_interfaces_status.c  the reports of all interfaces
 *   daemon_network.c    what all interfaces share: confinement, IPv6 listeners, router advertisements
 *   daemon_interface.c  one interface: service addresses, segment, DHCP listeners
 *   daemon_interfaces.c additional interfaces, as they come and go; the reports of all
 *   daemon_end.c        an end at once, and why; the backups of a node whose database is damaged
 *   daemon_offline.h    recover, restore: no daemon runs
 */
#ifndef NODE_DAEMON_DAEMON_IMPL_H
#define NODE_DAEMON_DAEMON_IMPL_H

#include "node/daemon/daemon.h"
#include "node/daemon/daemon_backup.h"
#include "node/daemon/daemon_https.h"
#include "node/daemon/daemon_removal.h"
#include "node/daemon/daemon_transfers.h"
#include "node/daemon/daemon_turns.h"
#include "node/events/events.h"
#include "node/events/events_peers.h"
#include "node/failover/reach/reach_watch.h"
#include "node/failover/segment/segment_neighbours.h"
#include "node/failover/segment/segment_watch.h"
#include "node/failover/service_ip/address.h"
#include "node/failover/service_ip/address_tickle.h"
#include "node/failover/takeover/takeover.h"
#include "node/files/http/http.h"
#include "node/files/images/intake/intake.h"
#include "node/files/images/puller/puller.h"
#include "node/files/nfs/nfs_readers.h"
#include "node/files/nfs/nfs_server.h"
#include "node/files/request/request_route.h"
#include "node/files/tftp/tftp_server.h"
#include "node/keys/vault/cluster_key.h"
#include "node/keys/vault/vault.h"
#include "node/lease/advert/advert_service.h"
#include "node/lease/dhcp4/dhcp4_server.h"
#include "node/lease/dhcp6/dhcp6_server.h"
#include "node/link/confine/confine.h"
#include "node/link/mtu/mtu.h"
#include "node/manage/admin/server/admin.h"
#include "node/manage/api/api.h"
#include "node/outbound/dns/dns_hosts.h"
#include "node/outbound/dns/dns_service.h"
#include "node/outbound/power/power.h"
#include "node/outbound/webhook/hook_service.h"
#include "node/tracking/machines/machines.h"
#include "node/tracking/syslog/syslog_server.h"
#include "node/tracking/timeline/timeline_service.h"
#include "proto/base/strbuf.h"
#include "proto/cred/keyfile.h"
#include "proto/cred/node_conf.h"
#include "proto/msg/peer.pb-c.h"
#include "store/blob/blob.h"
#include "store/kv/kv.h"
#include "store/model/model.h"
#include "store/replica/replica.h"
#include "store/transport/transport.h"
#include "store/transport/zap.h"
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <uv.h>

#define DAEMON_TICK_MS      1000
#define DAEMON_NICE         (-10)
#define DAEMON_NO_QUORUM_MS 1000 /* an election takes less, and is no news */

#define DAEMON_METRICS_TICKS 15 /* metrics are written down this often when nobody reads them */

#define DAEMON_BOOTS_S 600 /* boots are counted over so long */

/* Images that machines read from, while the cluster is told (daemon_readers.c). */
struct daemon_reads {
	uint8_t digest[NFS_SERVER_READ_MAX][32];
	size_t count; /* 0: nothing is under way */
	uint64_t told_s;
};

struct daemon_interface_counts {
	uint64_t addresses_taken, adverts[ADVERT_COUNTS];
};

/* A part that is not open is NULL. */
struct daemon_interface {
	struct daemon *daemon;
	const char *name;
	char additional[MSG_INTERFACE_BYTES]; /* the same, or "" for the boot interface */
	char data_dir[NODE_CONF_PATH_BYTES + 32];
	struct address_service *addresses;
	struct segment_watch *segment;
	struct reach_watch *reach; /* open together with `segment` */
	struct advert_service *advert;
	struct dhcp_link *dhcp;
	struct dhcp4_server *dhcp4;
	struct dhcp6_server *dhcp6;
	bool stood_aside; /* as last logged */
	/* Of an additional interface: */
	unsigned index;
	uint32_t ip4; /* DHCPv4 was last opened with this address, or that was tried; 0: none */
	uint64_t ip4_retry_ms; /* loop time */
	struct daemon_interface *next;
};

/* All zero: not open. */
struct daemon_events {
	struct events_peers *peers;
	uint64_t reached[MODEL_MEMBERS_MAX]; /* live members whose queue has accepted a batch */
	uint64_t unsent;
};

#define DAEMON_SPARE_DESCRIPTORS 4

struct daemon_space {
	uint64_t free_bytes;
	bool is_full;
};

struct daemon_watch {
	uv_timer_t timer;
	unsigned checks;
	struct daemon_space space; /* of the data directory, measured once a second */
	int read_error;            /* of the last read of an image file; 0 or negative errno */
	/* They are closed when no others are left, so that pxectl can still connect. */
	int spare[DAEMON_SPARE_DESCRIPTORS];
	unsigned spare_count;
	Pxe__NodeFault told_fault;
	bool told_withdrawn;
	struct {
		uv_work_t work;
		bool is_running; /* the other members are the worker's */
		struct blob_store *blobs;
		uint8_t sha256[32];
		int read_error;
		struct daemon_space space;
	} probe;
};

struct daemon {
	char directory[NODE_CONF_PATH_BYTES];
	struct node_conf conf;
	struct node_start start; /* kind NONE once it was followed */
	struct keyfile node_key, api_key;
	struct vault *vault;
	bool vault_busy;      /* a command of its own is under way */
	char vault_news[200]; /* what it does, for people; "" nothing new */

	uv_loop_t loop;
	bool loop_open;
	struct daemon_turns turns;
	struct daemon_gather gather;
	struct daemon_watch watch;
	uv_signal_t term, interrupt, release_dhcp;
	uv_timer_t tick, stop_look, vault_soon;
	bool stopping;
	uint64_t stop_since_ms; /* loop time */
	uint64_t stop_blocks;   /* of TFTP, sent by the last look */
	uint64_t stop_progress_ms;
	uint64_t stop_resets_ms; /* it waits until then for clients to be reset; 0: not yet */
	const char *stop_waits;  /* for what, as last logged */
	uv_async_t end;          /* daemon_end() on another thread */
	pthread_t loop_thread;
	atomic_bool ending, has_end_text;
	atomic_bool is_damaged; /* the state in memory is saved before the end */
	char end_text[1024];
	char error[NODE_CONF_ERROR_BYTES];  /* why daemon_parts_open() failed */
	char remedy[NODE_CONF_ERROR_BYTES]; /* of a lost or damaged state */
	void *zmq_context;

	struct kv *kv;
	struct zap *zap;
	struct transport *transport;
	struct replica *replica;
	struct clone_watch *clones;
	struct events *events;
	struct daemon_events exchange; /* of events with the other nodes */
	struct blob_store *blobs;
	struct image_guard *guard;
	struct image_cluster_binding binding;
	struct relays *relays;
	struct image_intake *intake;
	struct image_puller *puller;
	struct content_source *content;
	struct request_context *requests; /* exists whenever `content` does */
	struct http_server *http;
	struct daemon_https *https; /* also on a witness, as the next */
	struct boot_tls tls;
	struct steer *steer;
	uint64_t steer_gaps; /* events_gaps() at the last tick */
	struct nfs_server *nfs;
	struct nfs_readers *readers;         /* at any node; also on a witness */
	unsigned renewals;                   /* of their leases, under way (daemon_lease.h) */
	_Atomic uint32_t scripts;            /* boot scripts made so far; HTTP and TFTP threads */
	uint32_t scripts_at[DAEMON_BOOTS_S]; /* as of each of the last seconds, a ring */
	uint64_t ticks;
	struct daily_backup backup;
	uint64_t move_due_tick;   /* no update of its addresses is proposed before this one */
	uint64_t server_due_tick; /* the same for Member.server */
	struct daemon_reads reads;
	struct tftp_server *tftp;
	struct daemon_transfers *transfers; /* of TFTP, told to and by the others */
	struct observed *observed;          /* NULL on a witness */
	struct machines *machines;          /* NULL on a witness */
	struct timeline_service *timelines;
	struct syslog_server *syslog;
	struct dns_service *dns;
	struct dns_hosts *dns_hosts;
	struct power *power;
	struct hook_service *hooks;
	struct dhcp_server *dhcp;
	struct daemon_interface boot; /* the additional ones follow it; all zero on a witness */
	uv_timer_t interfaces_timer;
	struct daemon_interface_counts closed; /* of the interfaces that are no longer served */
	struct address_tickle *tickle;         /* NULL on a witness */
	uv_async_t first_connection;           /* wakes it; outlives the file servers */
	struct takeover *takeover;             /* likewise */
	struct mtu_clamp *clamp;               /* likewise */
	struct confine *confine;               /* likewise */
	ipaddr advert_filter;                  /* the source address that nftables drops; 0: none */
	uint64_t advert_table;                 /* its nft_table_handle(); 0: none */
	uint16_t unserved_port6;               /* as in PeerStatus */
	struct reach_busy_ports busy;
	unsigned tftp_free_ticks, http_free_ticks; /* for how long a busy port has been free */
	struct segment_neighbours *neighbours;     /* likewise */
	struct admin *admin;
	struct api *api;

	struct replica_view seen; /* as last told in events */
	bool seen_valid;
	bool is_start_unannounced;
	bool had_quorum, quorum_lost_told;
	struct dhcp_isolation alone; /* as last told in events */
	bool was_alone;              /* and what it did is not merged yet */
	uint32_t to_merge;           /* most entries that its journal held since */
	enum daemon_removal removal;
	uint64_t refused_before; /* daemon_removal_look() */
};

/* Disk, keys, replica, peers. 0 or negative errno and a line in ret_error. */
int daemon_state_open(struct daemon *daemon, char *ret_error, size_t error_bytes);
void daemon_state_close(struct daemon *daemon);

/* 0, or a negative errno and a message in daemon->error. Closing is safe after a failure. */
int daemon_parts_open(struct daemon *daemon);
void daemon_parts_close(struct daemon *daemon);
void daemon_advert_tick(struct daemon *daemon, const struct replica_view *view);
/* admin_config.counters */
void daemon_counters(void *ctx, admin_count_cb *count, void *into);

bool daemon_is_witness(const struct daemon *daemon);

void daemon_vault_open(struct daemon *daemon);
void daemon_vault_tick(struct daemon *daemon);
/* Ticks after the current command, so that a new profile does not wait a second for its key. */
void daemon_vault_tick_soon(struct daemon *daemon);

/* daemon_move.c */
void daemon_move_tick(struct daemon *daemon, const struct replica_view *view);
void daemon_move_record_server(struct daemon *daemon, const struct replica_view *view);

/* Rows of the table in daemon_parts.c. */
int daemon_network_open_addresses(struct daemon *daemon);
int daemon_network_open_segment(struct daemon *daemon);
int daemon_dns_open(struct daemon *daemon);
int daemon_dns_open_hosts(struct daemon *daemon);
int daemon_interfaces_open(struct daemon *daemon);
void daemon_interfaces_close(struct daemon *daemon);
/* An additional interface that is served; NULL: none. */
struct daemon_interface *daemon_interfaces_find(const struct daemon *daemon, const char *name);
/* address_held_slots() of all interfaces. */
uint32_t daemon_interfaces_held_slots(const struct daemon *daemon);
/* Also passes the reports on the additional interfaces to the replica. */
void daemon_interfaces_fill_status(struct daemon *daemon, Pxe__PeerStatus *status);
/* admin_config.foreign */
size_t daemon_interfaces_foreign(void *ctx, struct dhcp4_foreign ret_servers[DHCP4_WATCH_SERVERS]);
/* Opens or closes the IPv6 listeners of the file and syslog servers. Once a second, and when a subnet
 * or the settings change. */
void daemon_network_follow_ip6(struct daemon *daemon);
int daemon_network_find_busy_ports(struct daemon *daemon);
void daemon_network_take_ports(struct daemon *daemon);
bool daemon_network_wants_nfs(const struct daemon *daemon);
/* replica_config.on_record */
void daemon_network_on_record(struct daemon *daemon, const uint8_t *key, size_t key_bytes);

/* Any thread: the process ends at once. `text` says why and what to do; `and_now`, for the log, what
 * becomes of this node. */
void daemon_end_init(struct daemon *daemon);
_Noreturn void daemon_end(struct daemon *daemon, const char *text, const char *and_now);
/* Appends a sentence that names the newest backup on this host, if there is one. */
void daemon_damage_name_backup(const struct daemon *daemon, struct strbuf *text);
void daemon_tick_on_timer(uv_timer_t *timer);

/* What this node may do without quorum. Here and below, `ctx` is the daemon. */
void daemon_status_get_isolation(void *ctx, struct dhcp_isolation *ret_isolation);
/* NULL if this node has no DHCP service. */
const struct dhcp_service *daemon_status_get_dhcp(void *ctx);
/* Whether we serve, and how much. At once when that changes: until they know, the others answer in
 * our place. */
void daemon_status_send(void *ctx);
/* Which nodes scripts name: once a second, and when the view changes. */
void daemon_status_update_content(struct daemon *daemon, const struct replica_view *view);
/* Once a second, as the next. */
void daemon_reads_tell(struct daemon *daemon, const struct replica_view *view);
void daemon_readers_tick(struct daemon *daemon, const struct replica_view *view);
/* `list` is all that nfs_readers_get() gives. */
void daemon_lease_renew(struct daemon *daemon, const struct replica_view *view,
	const struct nfs_reader *list, size_t count);
/* replica_config.on_readers */
void daemon_readers_on_told(void *ctx, const Pxe__Readers *readers);
/* admin_config.readers */
size_t daemon_readers_get(void *ctx, struct nfs_reader ret_list[NFS_READERS_MAX]);

/* When the node has started: takes commands, and reports that to the log and to systemd. */
void daemon_news_announce_start(struct daemon *daemon, const struct replica_view *now);
/* replica_config.on_view */
void daemon_news_on_view(void *ctx);
/* Once a second: what is news only when it lasts. */
void daemon_news_on_tick(struct daemon *daemon, const struct replica_view *now);
/* Once a second, and when the view changes: we go on alone, or are back. */
void daemon_news_on_isolation(struct daemon *daemon, const struct replica_view *now);
/* replica_config.on_alarm */
void daemon_news_on_alarm(void *ctx, const char *code, const char *text);
void daemon_news_name_servers(void *ctx, struct event *event);

/* ---- daemon_interface.c */
void daemon_interface_init(
	struct daemon_interface *interface, struct daemon *daemon, const char *additional);

/* In this order. Those that can fail return 0, or a negative errno and a message in daemon->error. */
void daemon_interface_open_addresses(struct daemon_interface *interface);
int daemon_interface_open_segment(struct daemon_interface *interface);
/* Without DHCPv4 if `ip4` is 0. */
int daemon_interface_open_dhcp(struct daemon_interface *interface, uint32_t ip4);

/* In this order. Each is safe after a failure to open. */
void daemon_interface_close_addresses(struct daemon_interface *interface);
void daemon_interface_close_dhcp(struct daemon_interface *interface);
void daemon_interface_close_segment(struct daemon_interface *interface);

/* ---- daemon_events.c */
void daemon_events_open(struct daemon *daemon);
/* Every second: notes a gap while other nodes may be serving boots behind a partition. */
void daemon_events_tick(struct daemon *daemon, const struct replica_view *view);
void daemon_events_close(struct daemon *daemon);

/* Callbacks of the event queue and of the replica; ctx is the daemon. */
void daemon_events_broadcast(void *ctx, const Pxe__Event *event);
void daemon_events_on_batch(void *ctx, uint64_t from, const Pxe__Events *batch);

/* ---- daemon_watch.c */
/* Before other descriptors are opened: a spare one is of use only if its number is below the limit. */
void daemon_watch_init(struct daemon *daemon);
/* When the state is open. */
void daemon_watch_start(struct daemon *daemon);
void daemon_watch_stop(struct daemon *daemon);

/* ---- daemon_steer.c */
/* After the event queue. Returns 0. daemon->steer is freed with the daemon. */
int daemon_steer_open(struct daemon *daemon);
/* The reader has just mounted an image, at any node. It may be named again. */
void daemon_steer_on_mount(const struct daemon *daemon, const struct nfs_reader *reader);
/* Once a second. */
void daemon_steer_tick(struct daemon *daemon, const struct replica_view *view);

/* ---- daemon_admission.c */
/* Every REPLICA_CHECK_MS. */
void daemon_admission_tick(struct daemon *daemon);

#endif
