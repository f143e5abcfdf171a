#include "ctl/client/node_warning.h"

#include "ctl/client/review_print.h"
#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/general.h"

#include <stdlib.h>
#include <string.h>

void node_warning_print_change(
	const struct ctl *ctl, const Pxe__AdminReply *reply, const char *lines)
{
	for (size_t i = 0; *lines != '\0'; i++) {
		const size_t bytes = strcspn(lines, "\n");
		char *text = mem_strndup(lines, bytes);

		text_set_add(&review_memory_of(ctl)->committed, text);
		if (!text_set_has(&review_memory_of(ctl)->shown, text)) {
			if (i < reply->n_diagnostics)
				ctl_warn_of_node(ctl, reply->diagnostics[i]->kind,
					DIAGNOSTIC_AS(reply->diagnostics[i]));
			else /* a long reply has diagnostics only for its first lines */
				ctl_warn_of_node(ctl, "", CODE(other), "%s", text);
		}
		free(text);
		lines += bytes + (lines[bytes] != '\0');
	}
}
