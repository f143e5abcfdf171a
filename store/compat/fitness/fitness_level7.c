#include "store/compat/fitness/fitness_level7.h"

/* Nodes of every release take over from one that says that it is stopping. */
void fitness_level7_fill_status(struct fitness own, Pxe__PeerStatus *status)
{
	status->serving = fitness_takes_share(own);
	status->stopping = status->stopping || FITNESS_HAS(own, WITHDRAWN);
}
