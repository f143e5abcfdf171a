/* store/model/update/put.h: the rules of each kind of configuration object. Pure.
 *
 * Each put_x() judges the object against the rest of the configuration and keeps a copy of it, or
 * refuses with a detail. */
#ifndef STORE_MODEL_UPDATE_PUT_H
#define STORE_MODEL_UPDATE_PUT_H

#include "store/model/update/check.h"
#include "store/model/update/mutate.h"

Pxe__Verdict put_subnet(struct apply *a, const Pxe__Put *put);
Pxe__Verdict put_pool(struct apply *a, const Pxe__Put *put);
Pxe__Verdict put_host(struct apply *a, const Pxe__Put *put);
/* The same, but honours Put.choose_ip: a host without an address gets the one that its machine has
 * leased, else the last free one of a pool. */
Pxe__Verdict put_host_choose(struct apply *a, const Pxe__Put *put);
/* What the host has and `next` has no more is nobody's; its addresses may stay all the same. */
void put_host_yield(struct apply *a, const Pxe__Host *host, const Pxe__Host *next, bool keeps_ips);
/* Of a list of a heap message, what the other has too: how many are left; the rest is freed. */
size_t put_common(ProtobufCBinaryData *list, size_t count, const ProtobufCBinaryData *other,
	size_t other_count);
/* Write the index records of the host, except for the addresses that `old` (may be NULL) has too. */
void put_host_index(struct apply *a, const Pxe__Host *host, const Pxe__Host *old);
/* Has no host two addresses in one subnet? */
Pxe__Verdict put_hosts_have_one(struct apply *a);
/* Remove a host's records: the index entries, then the host. */
void put_host_remove(struct apply *a, const Pxe__Host *host);
/* Since a recovery: what the host has reserved is certain as far as `known` reserves it for the
 * same machine; NULL: nothing is. Nobody gets the rest before all that is not known is over. */
void put_host_doubt(struct apply *a, const Pxe__Host *known, const Pxe__Host *host);

Pxe__Verdict put_settings(struct apply *a, const Pxe__Put *put);
Pxe__Verdict put_operator(struct apply *a, const Pxe__Put *put);
Pxe__Verdict put_token(struct apply *a, const Pxe__Put *put);
/* The subnet had other addresses before: are its pools and leases still in it, and hosts that
 * reserve one in some subnet? */
Pxe__Verdict put_subnet_stays(struct apply *a, const Pxe__Subnet *old, const Pxe__Subnet *subnet);
/* Refuses a change that takes a service address off its additional interface. `subnet` is NULL for a
 * removal. */
Pxe__Verdict put_subnet_keeps_service(
	struct apply *a, const Pxe__Subnet *old, const Pxe__Subnet *subnet);

/* delete.c: struct object_kind.on_delete. */
Pxe__Verdict delete_subnet(struct apply *a, const Pxe__Delete *remove);
Pxe__Verdict delete_group(struct apply *a, const Pxe__Delete *remove);
Pxe__Verdict delete_host(struct apply *a, const Pxe__Delete *remove);
Pxe__Verdict delete_profile(struct apply *a, const Pxe__Delete *remove);
Pxe__Verdict delete_image(struct apply *a, const Pxe__Delete *remove);
/* The whole removal for kinds whose key is not a name, or that cannot be removed. */
Pxe__Verdict delete_other(struct apply *a, const Pxe__Delete *remove);
/* An object that refers to another one. A refusal names it as "PHRASE NAME". */
struct put_user {
	const char *phrase; /* NULL: there is none */
	Pxe__ObjectKind kind;
	const char *name;
};

/* What has the profile as its usual one or in its menu. */
struct put_user put_profile_user(const struct model *model, const char *profile);
/* The same without menus: a scope whose usual profile it is. */
struct put_user put_profile_scope(const struct model *model, const char *profile);
/* The same without the cluster. */
struct put_user put_profile_named_scope(const struct model *model, const char *profile);
/* Does anything need the subnet? It may be off its shelf already. */
Pxe__Verdict delete_check_subnet(struct apply *a, const Pxe__Subnet *subnet);

/* The object of a Put, whichever member of the oneof it is; NULL: none. */
static inline const ProtobufCMessage *put_message(const Pxe__Put *put)
{
	return put->object_case == PXE__PUT__OBJECT__NOT_SET ? NULL
							     : (ProtobufCMessage *)put->subnet;
}

/* The object that the change replaces; NULL: none. */
const ProtobufCMessage *put_old(const struct apply *a, const Pxe__Put *put);
/* Refuse a new host name or variable that differs from another only in letter case. */
Pxe__Verdict put_check_case(struct apply *a, const Pxe__Put *put);
/* The same for a host's new name; `except` is the host that gives up its present one, or NULL. */
Pxe__Verdict put_check_host_case(struct apply *a, const char *name, const Pxe__Host *except);
/* put_keep() for the object that the change replaces. */
ProtobufCMessage *put_keep_old(const struct apply *a, const Pxe__Put *put);

/* Precondition and the limit of the kind. `what` is the kind as pxectl calls it; the name was
 * checked. */
Pxe__Verdict put_admit(
	struct apply *a, const Pxe__Put *put, size_t max, const char *what, const char *name);

#endif
