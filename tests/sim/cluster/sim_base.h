/* The limits of a run, and the types that all headers of the simulator refer to. */
#ifndef TESTS_SIM_CLUSTER_SIM_BASE_H
#define TESTS_SIM_CLUSTER_SIM_BASE_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SIM_NODES_MAX             14 /* members, also former ones, of one run */
#define SIM_CLIENTS_MAX           256
#define SIM_SUBNETS_MAX           3
#define SIM_SIDES                 4 /* parts of the client segment that can be cut off from nodes */
#define SIM_SUBNET_IPS            1024 /* each subnet is 10.N.0.0/22 or 2001:db8:N::/64, N from 1 */
#define SIM_DERIVED_MAX           1024 /* derived addresses of one run */
#define SIM_ADDRESSES             (SIM_SUBNETS_MAX * SIM_SUBNET_IPS + SIM_DERIVED_MAX)
#define SIM_HOLDERS               4
#define SIM_SERVICES_MAX          3  /* service addresses */
#define SIM_MOVES_MAX             4  /* of one of them that a switch tolerates in 180 s */
#define SIM_TAKEOVER_MS           25 /* of a bucket */
#define SIM_TAKEOVERS             400
#define SIM_HOST_MACS             2
#define SIM_HOST_IDS              (3 * SIM_HOST_MACS) /* each stage of a boot has its own */
#define SIM_HOST_IPS              2
#define SIM_HOSTS_TOLD            64  /* hosts of one run */
#define SIM_SECOND_POOL           400 /* pools begin at host 10 and at 10 + this */
#define SIM_FIXED_FIRST           850 /* reservations outside of the pools */
#define SIM_TRACE_KEPT            60  /* lines printed of a failure */
#define SIM_TRACE_RING            4096
#define SIM_MS                    1000u    /* microseconds */
#define SIM_S                     1000000u /* microseconds */
#define SIM_CLIENT_IDENTITY_BYTES 7

struct sim;
struct sim_bytes;
struct sim_event;
struct sim_node;

#endif
