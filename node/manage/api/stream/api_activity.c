#include "node/manage/api/stream/api_activity.h"

#define MINUTE_MS   60000
#define EVENT(name) PXE__EVENT_KIND__EVENT_##name

void api_activity_count(struct api_activity *activity, const Pxe__Event *event, uint64_t now_ms)
{
	uint64_t number = (now_ms - activity->began_ms) / MINUTE_MS;
	struct api_minute *minute = &activity->minutes[number % API_ACTIVITY_MINUTES];

	if (minute->number != number) {
		minute->acks = minute->kernels = minute->bytes = minute->errors = 0;
		minute->number = number;
	}
	switch ((int)event->kind) {
	case EVENT(DHCP_ACK):
	case EVENT(DHCP_PROXY): minute->acks++; break;
	case EVENT(TFTP_DONE):
	case EVENT(HTTP_DONE):
		minute->bytes += event->bytes;
		minute->kernels += event->stage == PXE__BOOT_STAGE__STAGE_KERNEL ? 1u : 0u;
		break;
	case EVENT(TFTP_FAILED):
	case EVENT(HTTP_FAILED):
	case EVENT(TEMPLATE_FAILED):
	case EVENT(BOOT_STALLED): minute->errors++; break;
	case EVENT(PHONE_HOME): minute->errors += event->failed ? 1u : 0u; break;
	default: break;
	}
}

json_t *api_activity_json(const struct api_activity *activity, uint64_t now_ms)
{
	static const struct api_minute idle;
	uint64_t end = (now_ms - activity->began_ms) / MINUTE_MS + 1;
	json_t *minutes = json_array();

	for (uint64_t i = end > API_ACTIVITY_MINUTES ? end - API_ACTIVITY_MINUTES : 0; i < end;
		i++) {
		const struct api_minute *slot = &activity->minutes[i % API_ACTIVITY_MINUTES];
		const struct api_minute *minute = slot->number == i ? slot : &idle;

		json_array_append_new(minutes,
			json_pack("{s:I, s:I, s:I, s:I}", "acks", (json_int_t)minute->acks,
				"kernels", (json_int_t)minute->kernels, "bytes",
				(json_int_t)minute->bytes, "errors", (json_int_t)minute->errors));
	}
	return json_pack("{s:o}", "minutes", minutes);
}
