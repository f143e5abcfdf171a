/* Damage to the database of one node at a time [P12].
 *
 * The node's struct sim_disk stays sound. The damage is one record that sim_kv.c reads in place of the
 * sound one, and verifies with the product's checksum if the disk has that format. A process that finds
 * damage ends after the current event.
 */
#ifndef TESTS_SIM_CLUSTER_FAULT_SIM_DAMAGE_H
#define TESTS_SIM_CLUSTER_FAULT_SIM_DAMAGE_H

#include "tests/sim/cluster/sim.h"

/* One draw of the chaos. While a node is damaged, the draw crashes it at some step of its healing. */
void sim_damage_draw(struct sim *sim);
void sim_damage_make_unreadable(struct sim_node *node);
/* Returns the node that is damaged or has yet to heal; NULL: none. */
struct sim_node *sim_damage_victim(struct sim *sim);
/* Fails the run if a sound node is blamed, or if cluster time is ahead of true time. */
void sim_damage_check(struct sim *sim);
void sim_damage_forget(struct sim_node *node);

/* ---- for sim_kv.c */
/* Replaces the record by what the disk returns for it. Returns false if that is nothing. */
bool sim_damage_read(struct sim_node *node, enum kv_table table, struct kv_record *record);
bool sim_damage_read_entry(struct sim_node *node, struct kv_entry *entry);
/* The record is overwritten or removed; with a NULL key, the whole table is. */
void sim_damage_on_write(
	struct sim_node *node, enum kv_table table, const void *key, size_t key_bytes);
void sim_damage_on_conversion(struct sim_node *node);
/* Returns true if a check of the whole file finds damage. */
bool sim_damage_is_visible(const struct sim_node *node);

#endif
