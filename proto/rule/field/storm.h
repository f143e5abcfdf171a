/* proto/rule/field/storm.h: how many machines may boot at once. The queues and tables that follow their
 * boots are sized from this limit. */
#ifndef PROTO_RULE_STORM_H
#define PROTO_RULE_STORM_H

#define STORM_MACHINES 5000

#endif
