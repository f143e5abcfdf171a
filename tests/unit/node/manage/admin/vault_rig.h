/* The admin server of admin_rig.h with a vault that has its data key. */
#ifndef TESTS_UNIT_NODE_MANAGE_ADMIN_VAULT_RIG_H
#define TESTS_UNIT_NODE_MANAGE_ADMIN_VAULT_RIG_H

#include "tests/unit/node/manage/admin/admin_rig.h"

#include "node/keys/vault/vault.h"

struct vault_rig {
	struct node *node;
	struct vault *vault;
	void *socket;
	bool is_done;
};

static inline const struct model *vault_rig_model(void *ctx)
{
	return replica_model(((struct vault_rig *)ctx)->node->replica);
}

static inline void vault_rig_on_proposed(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	assert_int_equal(outcome, REPLICA_APPLIED);
	assert_int_equal(result->verdict, PXE__VERDICT__VERDICT_OK);
	((struct vault_rig *)ctx)->is_done = true;
}

/* Frees the command. */
static inline void vault_rig_propose(struct vault_rig *rig, Pxe__Command *command)
{
	rig->is_done = false;
	assert_non_null(command);
	assert_int_equal(
		replica_propose(rig->node->replica, command, 0, vault_rig_on_proposed, rig),
		REPLICA_APPLIED);
	pxe__command__free_unpacked(command, NULL);
	while (!rig->is_done)
		turn(rig->node);
}

/* As in a cluster's first second: the data key is yet to be made. */
static inline void vault_rig_open_keyless(
	struct vault_rig *rig, struct node *node, struct power *power)
{
	struct vault_config vault = {.self = 1,
		.public_key = node->own.public_key,
		.secret_key = node->own.secret_key,
		.ctx = rig,
		.model = vault_rig_model};
	struct admin_config config = {.loop = &node->loop,
		.zmq_context = node->zmq,
		.zap = node->zap,
		.replica = node->replica,
		.events = node->events,
		.self = 1,
		.socket_path = node->socket_path,
		.interface = "none0",
		.power = power};
	char text[256];

	*rig = (struct vault_rig){.node = node};
	admin_close(node->admin);
	config.vault = rig->vault = vault_new(&vault);
	assert_int_equal(admin_open(&config, &node->admin, text, sizeof text), 0);
	rig->socket = dial_ipc(node);
}

/* power: NULL if machines are not to be switched. */
static inline void vault_rig_open(struct vault_rig *rig, struct node *node, struct power *power)
{
	char text[256];

	vault_rig_open_keyless(rig, node, power);
	vault_rig_propose(rig, vault_next(rig->vault, 1, text, sizeof text));
}

static inline void vault_rig_close(struct vault_rig *rig)
{
	zmq_close(rig->socket);
	vault_free(rig->vault);
}

#endif
