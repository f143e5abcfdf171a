#include "node/manage/task/task_hosts.h"

#include "node/manage/task/task_view.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/patch/patch.h"
#include "proto/rule/rule_level.h"
#include "proto/value/edit_message.h"

#include <sodium.h>
#include <string.h>

#define BUSY_MS 30000 /* for which a request is repeated if the node has no room for it */

struct task_hosts {
	const struct task_link *link;
	uint8_t key[KEYFILE_KEY_BYTES];
	char *address;
	struct task_view view;
	struct hosts_job *job;
	struct task_call *call; /* NULL: no request is pending */
	uint64_t progress_ms;
};

/* ---- the request */

/* Takes `value` over. One edit too many is enough for the node to refuse the request. */
static void add_edit(Pxe__HostsChange *change, const char *option, char *value)
{
	if (change->n_patch > PATCH_ITEMS_MAX) {
		free(value);
		return;
	}
	Pxe__HostEdit *edit = edit_new(&pxe__host_edit__descriptor);

	edit->option = mem_strdup(option);
	edit->value = value;
	ARRAY_PUSH(change->patch, change->n_patch, edit);
}

/* `value` is a string, a list or a map of strings, or NULL. */
static void add_option(Pxe__HostsChange *change, const char *option, json_t *value)
{
	const char *key;
	json_t *item;

	if (json_is_string(value))
		add_edit(change, option, mem_strdup(json_string_value(value)));
	for (size_t i = 0; i < json_array_size(value); i++)
		add_edit(change, option, mem_strdup(json_string_value(json_array_get(value, i))));
	json_object_foreach(value, key, item)
	{
		add_edit(change, option, mem_printf("%s=%s", key, json_string_value(item)));
	}
}

static Pxe__HostsChange *change_new(const struct task_kind *kind, json_t *body)
{
	const json_t *words = json_object_get(body, "hosts");
	Pxe__HostsChange *change = edit_new(&pxe__hosts_change__descriptor);
	Pxe__Select *select = change->select = edit_new(&pxe__select__descriptor);

	change->action = kind->action;
	select->use = kind->action == HOSTS_ACTION(REMOVE) ? PXE__SELECT_FOR__SELECT_INTERRUPT
							   : PXE__SELECT_FOR__SELECT_CHANGE;
	for (size_t i = 0; i < json_array_size(words); i++)
		ARRAY_PUSH(select->words, select->n_words,
			mem_strdup(json_string_value(json_array_get(words, i))));
	for (const struct task_member *member = kind->members; member->name != NULL; member++)
		if (member->option != NULL)
			add_option(change, member->option, json_object_get(body, member->name));
	return change;
}

/* ---- running it */

struct task_hosts *task_hosts_new(
	const struct task_order *order, const struct task_link *link, struct task_process *output)
{
	Pxe__HostsChange *change = change_new(order->kind, order->body);
	struct task_hosts *hosts = mem_alloc(sizeof *hosts);

	*hosts = (struct task_hosts){
		.link = link, .address = mem_strdup(order->address), .view = {.output = output}};
	hosts->view.is_confirmed = json_is_true(json_object_get(order->body, "yes"));
	memcpy(hosts->key, order->key->public_key, sizeof hosts->key);
	hosts->view.job = hosts->job = hosts_job_new(change, &task_view_functions, &hosts->view);
	pxe__hosts_change__free_unpacked(change, NULL);
	return hosts;
}

/* Returns false if the job has no further request. */
static bool send_next(struct task_hosts *hosts)
{
	void *body = hosts_job_next(hosts->job, hosts->view.output->is_stopped);
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	uint8_t id[16];

	if (body == NULL)
		return false;
	randombytes_buf(id, sizeof id);
	request.request_id = (ProtobufCBinaryData){sizeof id, id};
	request.level = rule_level_max();
	request.is_confirmed = hosts->view.is_confirmed || hosts_job_is_reviewed(hosts->job);
	if (((ProtobufCMessage *)body)->descriptor == &pxe__change__descriptor) {
		request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGE;
		request.change = body;
	} else {
		request.body_case = PXE__ADMIN_REQUEST__BODY_HOSTS_CHANGE;
		request.hosts_change = body;
	}
	hosts->call = hosts->link->send(hosts->link, hosts->key, hosts->address, &request);
	return true;
}

int task_hosts_start(struct task_hosts *hosts)
{
	const int err = task_process_open(hosts->view.output);

	hosts->progress_ms = clock_now_ms();
	if (err == 0)
		(void)send_next(hosts);
	return err;
}

bool task_hosts_step(struct task_hosts *hosts)
{
	struct task_process *output = hosts->view.output;

	while (hosts->call != NULL || send_next(hosts)) {
		Pxe__AdminReply *reply = hosts->link->receive(hosts->call);

		if (reply == NULL)
			return true;
		hosts->call = NULL;
		if (reply->again && clock_now_ms() < hosts->progress_ms + BUSY_MS) {
			pxe__admin_reply__free_unpacked(reply, NULL);
			return true;
		}
		hosts->progress_ms = clock_now_ms();
		hosts_job_take(hosts->job, reply);
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	const int code = hosts_job_finish(hosts->job);

	output->code = output->is_stopped ? TASK_PROCESS_KILLED : code;
	return false;
}

void task_hosts_free(struct task_hosts *hosts)
{
	if (hosts == NULL)
		return;
	if (hosts->call != NULL)
		pxe__admin_reply__free_unpacked(hosts->link->receive(hosts->call), NULL);
	hosts_job_free(hosts->job);
	task_view_fini(&hosts->view);
	free(hosts->address);
	free(hosts);
}
