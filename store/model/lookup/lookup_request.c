#include "store/model/lookup/lookup_request.h"

#include "proto/base/text_copy.h"
#include "store/model/state/internal.h"

bool model_request_result(
	const struct model *model, const uint8_t request_id[16], struct model_result *ret_result)
{
	const Pxe__RequestOutcome *known = model_request(model, request_id);

	if (known == NULL)
		return false;
	const struct model_result *kept =
		model->request_results[known->number % MODEL_REQUESTS_MAX];
	const char *detail = kept != NULL ? kept->detail : known->detail;

	*ret_result = (struct model_result){.verdict = (Pxe__Verdict)known->verdict,
		.revision = known->revision,
		.id = known->id,
		.was_known = true};
	if (kept != NULL)
		ret_result->refusal = kept->refusal;
	if (detail[0] == '\0' && known->verdict != OK)
		detail = "the request was refused, and the reason is no longer known: "
			 "run the command again";
	text_copy(ret_result->detail, sizeof ret_result->detail, detail);
	return true;
}

uint64_t model_incarnation(const struct model *model, uint64_t member)
{
	uint8_t key[RECORD_KEY_MAX];
	const size_t key_bytes = record_key_u64(RECORD_WINDOW, member, key);
	const Pxe__ProposerWindow *window =
		internal_find(model, RECORD_WINDOW, key + 1, key_bytes - 1);

	return window != NULL ? window->incarnation : 0;
}
