#include "store/compat/fitness/fitness_level7.h"

#define STALL(name) (status->fault == PXE__NODE_FAULT__NODE_FAULT_##name)
#define SERVE(name) (report->serve_fault == PXE__SERVE_FAULT__SERVE_FAULT_##name)

/* A faulty node of these releases yields by rules of its own, and would not return for a worse node. */
static uint64_t level7_with_faults(uint64_t faults, uint64_t if_it_yields)
{
	return faults == 0 ? 0 : faults | CONDITION_BIT(NO_SUBSTITUTE) | if_it_yields;
}

static uint64_t level7_reach_faults(const Pxe__PeerStatus *report)
{
	const bool loses_frames = report->lost_frame_suspect != 0 &&
				  report->lost_frame_suspect != report->lost_frame_peer;
	const uint64_t faults =
		CONDITION_IF(report->firewall_ports != 0, FIREWALL) |
		CONDITION_IF(
			report->firewall_ports == 0 && report->firewall_ports6 != 0, FIREWALL_IP6) |
		CONDITION_IF(loses_frames, FRAMES_LOST) | CONDITION_IF(SERVE(NO_ROUTE), NO_ROUTE) |
		CONDITION_IF(SERVE(RP_FILTER), RP_FILTER) |
		CONDITION_IF(SERVE(ENSLAVED), ENSLAVED) |
		CONDITION_IF(SERVE(SERVICE_ADDRESS), ADDRESS_FILTER) |
		CONDITION_IF(SERVE(PROBES), PROBES_FAIL) |
		CONDITION_IF(report->lacks_address, NO_ADDRESS);

	return level7_with_faults(
		faults, CONDITION_IF(!report->serving && !report->can_hold, STANDS_ASIDE));
}

static uint64_t level7_state_faults(const Pxe__PeerStatus *status)
{
	if (status->healing)
		return CONDITION_BIT(HEALING);
	if (status->owed != 0)
		return status->owed == UINT64_MAX ? CONDITION_BIT(FORKED)
						  : CONDITION_BIT(ROLLED_BACK);
	return CONDITION_IF(status->differs, STATE_DIFFERS);
}

uint64_t fitness_level7_of_node(const Pxe__PeerStatus *status, const Pxe__Member *member)
{
	const uint64_t stalls = CONDITION_IF(STALL(WRITES), WRITES_STALL) |
				CONDITION_IF(STALL(READS), READS_HANG) |
				CONDITION_IF(STALL(READ_ERRORS), READ_ERRORS) |
				CONDITION_IF(STALL(DESCRIPTORS), NO_DESCRIPTORS) |
				CONDITION_IF(STALL(NETWORK), PACKET_LOSS);
	const bool is_barred = status->barred_slots != 0 && !status->lacks_address;
	const uint64_t conditions =
		level7_with_faults(stalls, CONDITION_IF(status->stopping, WITHDRAWN)) |
		CONDITION_IF(status->stopping && stalls == 0, STOPPING) |
		level7_state_faults(status) | level7_reach_faults(status) |
		CONDITION_IF(status->applied == 0, STARTING) |
		CONDITION_IF(status->isolated, ISOLATED) |
		CONDITION_IF((status->busy_tftp_port | status->busy_http_port) != 0, PORT_IN_USE) |
		CONDITION_IF(is_barred && status->can_hold, SPLIT_SEGMENT) |
		CONDITION_IF(is_barred && !status->can_hold, OFF_SEGMENT);
	const struct fitness known = fitness_of(conditions | fitness_conditions_of_member(member));

	return conditions |
	       CONDITION_IF(!status->serving && fitness_takes_share(known), UNAVAILABLE);
}

uint64_t fitness_level7_of_interface(const Pxe__PeerStatus *report)
{
	const uint64_t faults = level7_reach_faults(report);

	return faults | CONDITION_IF(!report->serving && faults == 0, NO_INTERFACE);
}

/* Nodes of every release take over from one that says that it is stopping. */
void fitness_level7_fill_status(struct fitness own, Pxe__PeerStatus *status)
{
	status->serving = fitness_takes_share(own);
	status->stopping = status->stopping || FITNESS_HAS(own, WITHDRAWN);
}
