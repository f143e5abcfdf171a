/* The API's certificate authority after a restore and while nobody uses it. */
#include "node/keys/cert/cert.h"
#include "node/keys/vault/vault_keys.h"
#include "node/manage/api/api.h"
#include "proto/rule/rule_level.h"
#include "tests/unit/node/manage/admin/vault_rig.h"

#include <dlfcn.h>
#include <sodium.h>
#include <time.h>

struct rig {
	struct vault_rig with;
	struct api *api; /* off */
	char authority[CERT_PEM_BYTES];
};

static unsigned opened; /* secrets, in clear */

/* libsodium's, counted. */
int crypto_aead_xchacha20poly1305_ietf_decrypt(unsigned char *clear,
	unsigned long long *clear_bytes, unsigned char *none, const unsigned char *sealed,
	unsigned long long sealed_bytes, const unsigned char *more, unsigned long long more_bytes,
	const unsigned char *nonce, const unsigned char *key)
{
	int (*real)(unsigned char *, unsigned long long *, unsigned char *, const unsigned char *,
		unsigned long long, const unsigned char *, unsigned long long,
		const unsigned char *, const unsigned char *);

	*(void **)&real = dlsym(RTLD_NEXT, "crypto_aead_xchacha20poly1305_ietf_decrypt");
	opened++;
	return real(clear, clear_bytes, none, sealed, sealed_bytes, more, more_bytes, nonce, key);
}

static void open_rig(struct rig *rig, struct node *node)
{
	Pxe__Command *command;

	vault_rig_open(&rig->with, node, NULL);
	assert_int_equal(cert_make_authority("lab", NULL, (uint64_t)time(NULL), rig->authority), 0);
	assert_int_equal(vault_seal(rig->with.vault, CERT_SECRET, rig->authority,
				 strlen(rig->authority), &command),
		0);
	vault_rig_propose(&rig->with, command);
	rig->api = api_new(&(struct api_config){.loop = &node->loop,
		.replica = node->replica,
		.events = node->events,
		.admin = node->admin,
		.vault = rig->with.vault,
		.directory = "/nonexistent",
		.data_dir = "/nonexistent",
		.self = 1});
}

static void close_rig(struct rig *rig)
{
	api_close(rig->api);
	vault_rig_close(&rig->with);
}

/* As after a restore: the secrets are there, and a data key that opens none of them. is_ours: this node
 * has it already. */
static void lose_key(struct rig *rig, bool is_ours)
{
	Pxe__Command *command = calloc(1, sizeof *command);

	assert_non_null(command);
	pxe__command__init(command);
	command->op_case = PXE__COMMAND__OP_VAULT_KEY;
	command->vault_key = calloc(1, sizeof *command->vault_key);
	assert_non_null(command->vault_key);
	pxe__vault_key__init(command->vault_key);
	command->vault_key->vault = vault_keys_renew(
		replica_model(rig->with.node->replica), &(const struct vault_keys){.count = 0});
	command->vault_key->vault->copies[0]->box.data[0] ^= !is_ours;
	vault_rig_propose(&rig->with, command);
}

static Pxe__AdminReply *ask_authority(struct rig *rig, bool renew)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;

	request.body_case = PXE__ADMIN_REQUEST__BODY_AUTHORITY;
	request.authority = &query;
	query.renew = renew;
	return ask(rig->with.node, rig->with.socket, &request);
}

static void test_while_it_is_off_its_authority_stays_sealed(void **state)
{
	struct rig rig;

	open_rig(&rig, *state);
	opened = 0;
	for (unsigned i = 0; i < 5; i++)
		api_tick(rig.api);
	assert_int_equal(opened, 0);
	pxe__admin_reply__free_unpacked(ask_authority(&rig, false), NULL);
	assert_int_equal(opened, 1);
	close_rig(&rig);
}

/* NULL: nothing is to be set again. */
static char *get_lost(struct rig *rig)
{
	Pxe__AdminReply *reply = get_status(rig->with.node, rig->with.socket);
	char *lost = NULL;

	for (size_t i = 0; lost == NULL && i < reply->state->n_warnings; i++)
		if (strstr(reply->state->warnings[i], "from a backup cannot") != NULL)
			lost = strdup(reply->state->warnings[i]);
	pxe__admin_reply__free_unpacked(reply, NULL);
	return lost;
}

/* It is made anew: only what people know is asked for. */
static void test_after_a_restore_nobody_is_to_set_the_authority_again(void **state)
{
	static const char *const names[] = {"power/n1", "power/n2", "power/n3", "webhook/ops"};
	Pxe__Command *command;
	struct rig rig;
	char *lost;

	open_rig(&rig, *state);
	lose_key(&rig, true);
	assert_null(get_lost(&rig));
	for (size_t i = 0; i < 4; i++) {
		assert_int_equal(vault_seal(rig.with.vault, names[i], "x", 1, &command), 0);
		vault_rig_propose(&rig.with, command);
	}
	lose_key(&rig, true);
	lost = get_lost(&rig);
	assert_string_equal(lost,
		"4 secrets from a backup cannot be decrypted, because it lacks their key; set again: power/n1, power/n2, power/n3, ...");
	free(lost);
	close_rig(&rig);
}

static void test_after_a_restore_who_asks_for_the_certificate_is_to_wait(void **state)
{
	Pxe__AdminReply *reply;
	struct rig rig;

	open_rig(&rig, *state);
	lose_key(&rig, true);
	reply = ask_authority(&rig, false);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_NO);
	assert_non_null(strstr(reply->message, "in a moment"));
	pxe__admin_reply__free_unpacked(reply, NULL);
	while (vault_is_lost(rig.with.vault, CERT_SECRET)) {
		api_tick(rig.api);
		turn(rig.with.node);
	}
	reply = ask_authority(&rig, false);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	assert_non_null(strstr(reply->authority->certificate, "BEGIN CERTIFICATE"));
	pxe__admin_reply__free_unpacked(reply, NULL);
	close_rig(&rig);
}

static void test_who_wants_a_new_certificate_too_early_is_to_wait(void **state)
{
	Pxe__AdminReply *reply;
	struct rig rig;

	open_rig(&rig, *state);
	lose_key(&rig, false);
	reply = ask_authority(&rig, true);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_NO);
	assert_non_null(strstr(reply->message, "try again in a moment"));
	pxe__admin_reply__free_unpacked(reply, NULL);
	close_rig(&rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_while_it_is_off_its_authority_stays_sealed, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_after_a_restore_nobody_is_to_set_the_authority_again, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_after_a_restore_who_asks_for_the_certificate_is_to_wait, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			test_who_wants_a_new_certificate_too_early_is_to_wait, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
