/* store/fitness/conditions.h: the table of all conditions that affect whether a node serves machines.
 *
 *   CONDITION(name, bit, code, rank, effects, meaning, page)
 *
 * The bit is that of PeerStatus.conditions, and the code appears in JSON and in a metric, so neither may
 * change after a release. Bits from 32 on concern one interface. fitness.h explains ranks and effects.
 * `page` is the page of the manual with the remedy, or "". tests/checks/docs.py --write copies the
 * table into the manual.
 *
 * This file has no include guard, because each includer defines CONDITION.
 */

/* The roles of a node, and planned work. */
CONDITION(WITNESS, 0, "witness", FENCED, FITNESS_OUT | FITNESS_PLANNED,
	"The node is a witness, and only votes.", "")
CONDITION(DRAINING, 1, "draining", BACKUP, FITNESS_DRAINS | FITNESS_PLANNED,
	"An operator has drained it.", "node-failures.md#maintenance")
CONDITION(REMOVING, 2, "removing", FAILING,
	FITNESS_NO_DHCP | FITNESS_ABSENT | FITNESS_ENDS | FITNESS_PLANNED,
	"An operator is removing it.", "node-failures.md#replacing-a-server")
CONDITION(STOPPING, 3, "stopping", FAILING, FITNESS_ABSENT | FITNESS_ENDS | FITNESS_PLANNED,
	"Its daemon is stopping.", "")
CONDITION(STARTING, 4, "starting", FAILING, FITNESS_ABSENT | FITNESS_PLANNED,
	"Its daemon is starting, or has no state yet.", "")
CONDITION(ADDRESS_CHANGED, 5, "address_changed", FAILING, FITNESS_ABSENT,
	"The cluster has not registered its new address for machines yet.",
	"node-failures.md#changing-addresses")

/* Its place in the cluster. */
CONDITION(NO_QUORUM, 6, "no_quorum", BACKUP, FITNESS_ABSENT,
	"It has no quorum, and is not isolated yet.", "outages.md")
CONDITION(ISOLATED, 7, "isolated", BACKUP, FITNESS_LAST,
	"It has no quorum, and serves from its own state.", "outages.md#without-a-quorum")
CONDITION(KEY_REFUSED, 8, "key_refused", FAILING, FITNESS_NO_DHCP | FITNESS_ABSENT,
	"It has no quorum, and another node refuses its key.", "node-failures.md#what-to-do")
CONDITION(REMOVED, 9, "removed", FENCED, FITNESS_OUT | FITNESS_NO_FILES,
	"It was removed from the cluster.", "node-failures.md#what-to-do")
CONDITION(LEFT_BEHIND, 10, "left_behind", FENCED, FITNESS_BAD_STATE,
	"The cluster was recovered without it.", "node-failures.md#recovering-from-one-node")
CONDITION(CLONE, 11, "clone", FENCED, FITNESS_BAD_STATE,
	"Another server runs with a copy of its disk.", "cloned-nodes.md")
CONDITION(MOVED, 12, "moved", FENCED, FITNESS_BAD_STATE,
	"The other nodes expect it at another address.", "node-failures.md#changing-addresses")
CONDITION(STATE_DIFFERS, 13, "state_differs", FENCED, FITNESS_BAD_STATE,
	"Its state differs from that of the other nodes.", "node-failures.md#what-to-do")
CONDITION(ROLLED_BACK, 14, "rolled_back", FENCED, FITNESS_BAD_STATE,
	"Its disk was rolled back, and it has not caught up yet.", "reverted-nodes.md")
CONDITION(FORKED, 15, "forked", FENCED, FITNESS_BAD_STATE,
	"After a rollback, it has another history than the other nodes.", "reverted-nodes.md")
CONDITION(HEALING, 16, "healing", FENCED, FITNESS_BAD_STATE,
	"Its database was damaged, and it is copying the state.", "damaged-data.md")
CONDITION(CONVERTING, 29, "converting", FENCED, FITNESS_BAD_STATE,
	"Its state is that of an old release, and has not been converted yet.",
	"upgrade.md#from-an-older-release")

/* Its host. */
CONDITION(PORT_IN_USE, 17, "port_in_use", FENCED, FITNESS_OUT,
	"Another program has its TFTP or HTTP port.", "migration.md#a-node-on-the-old-server")
CONDITION(WRITES_STALL, 18, "writes_stall", IMPAIRED, FITNESS_YIELDS | FITNESS_STALLED,
	"Writes to its disk hang or take seconds.", "stalled-nodes.md#stalled-nodes")
CONDITION(PACKET_LOSS, 19, "packet_loss", IMPAIRED, FITNESS_YIELDS | FITNESS_STALLED,
	"Its links to all other nodes lose packets.", "stalled-nodes.md#stalled-nodes")
CONDITION(READS_HANG, 20, "reads_hang", FAILING, FITNESS_YIELDS | FITNESS_STALLED,
	"Reads of image files hang.", "stalled-nodes.md#stalled-nodes")
CONDITION(READ_ERRORS, 21, "read_errors", FAILING, FITNESS_YIELDS | FITNESS_STALLED,
	"Reads of image files fail.", "stalled-nodes.md#stalled-nodes")
CONDITION(NO_DESCRIPTORS, 22, "no_descriptors", FAILING, FITNESS_YIELDS | FITNESS_STALLED,
	"Its daemon has run out of file descriptors.", "stalled-nodes.md#stalled-nodes")
CONDITION(RECOVERING, 23, "recovering", IMPAIRED, FITNESS_STALLED,
	"It was stalled until a few seconds ago.", "stalled-nodes.md#stalled-nodes")

/* One of its interfaces. */
CONDITION(FIREWALL, 32, "firewall", FAILING, FITNESS_YIELDS,
	"Its firewall blocks DHCP, TFTP or HTTP.", "requirements.md#ports")
CONDITION(FIREWALL_IP6, 33, "firewall_ip6", IMPAIRED, FITNESS_YIELDS,
	"Its firewall blocks DHCP, TFTP or HTTP only in IPv6.", "requirements.md#ports")
CONDITION(FRAMES_LOST, 34, "frames_lost", FAILING, FITNESS_YIELDS | FITNESS_NO_LEAD,
	"Its switch port drops large frames.", "unreachable-nodes.md")
CONDITION(NO_ROUTE, 35, "no_route", IMPAIRED, FITNESS_YIELDS | FITNESS_AVOIDED,
	"It lacks a route to a subnet that another node reaches.", "unreachable-nodes.md")
CONDITION(RP_FILTER, 36, "rp_filter", IMPAIRED, FITNESS_YIELDS | FITNESS_AVOIDED,
	"Its reverse path filter drops the packets of a subnet.", "unreachable-nodes.md")
CONDITION(ENSLAVED, 37, "enslaved", FAILING, FITNESS_YIELDS | FITNESS_AVOIDED,
	"Its interface has become a port of a bridge or bond.", "unreachable-nodes.md")
CONDITION(ADDRESS_FILTER, 38, "address_filter", FAILING, FITNESS_YIELDS | FITNESS_AVOIDED,
	"Test downloads fail at its service addresses, but not at its own.",
	"unreachable-nodes.md#probes")
CONDITION(PROBES_FAIL, 39, "probes_fail", FAILING, FITNESS_YIELDS | FITNESS_AVOIDED,
	"Test downloads from it fail.", "unreachable-nodes.md#probes")
CONDITION(PROBES_FAIL_IP6, 40, "probes_fail_ip6", IMPAIRED, FITNESS_YIELDS | FITNESS_AVOIDED,
	"Test downloads from it fail only in IPv6.", "unreachable-nodes.md#probes")
CONDITION(ON_TRIAL, 41, "on_trial", IMPAIRED, FITNESS_AVOIDED,
	"Test downloads from it have failed, and are being repeated.",
	"unreachable-nodes.md#after-the-repair")
CONDITION(NO_ADDRESS, 42, "no_address", FAILING, FITNESS_YIELDS,
	"Its host does not have the address to which machines are sent.",
	"node-failures.md#changing-addresses")
CONDITION(NO_LINK, 43, "no_link", FAILING, FITNESS_LAST | FITNESS_NO_OWNER,
	"Its interface has no link.", "failover.md")
CONDITION(NO_INTERFACE, 44, "no_interface", FAILING, FITNESS_ABSENT | FITNESS_NO_OWNER,
	"An additional interface is missing, or has no address or no DHCP port.", "interfaces.md")
CONDITION(OFF_SEGMENT, 45, "off_segment", FAILING, FITNESS_ABSENT | FITNESS_NO_OWNER,
	"All service addresses belong on another segment.",
	"service-addresses.md#nodes-on-another-segment")
CONDITION(SPLIT_SEGMENT, 46, "split_segment", IMPAIRED, 0,
	"Some service addresses belong on another segment.",
	"service-addresses.md#nodes-on-another-segment")
CONDITION(REMOTE, 47, "remote", IMPAIRED, FITNESS_ABSENT | FITNESS_NO_OWNER | FITNESS_PLANNED,
	"It is in another network as intended, and serves through relays.",
	"service-addresses.md#nodes-on-another-segment")
CONDITION(NO_SERVICE_ADDRESS, 48, "no_service_address", IMPAIRED, 0,
	"It lacks the permission or the working link to own service addresses.",
	"service-addresses.md")

/* The results of fitness_decide(). */
CONDITION(WITHDRAWN, 24, "withdrawn", FIT, FITNESS_OUT | FITNESS_SUSPENDED,
	"It is stalled, and has left all its work to a better node.", "")
CONDITION(STANDS_ASIDE, 49, "stands_aside", FIT, FITNESS_OUT,
	"It has left the machines of this interface to a better node.", "")
CONDITION(LAST_RESORT, 25, "last_resort", FIT, FITNESS_PLANNED,
	"It is drained, but serves because the other nodes are down or worse.", "")

/* Nodes of later releases. */
CONDITION(UNKNOWN, 28, "unknown", FAILING, FITNESS_ABSENT,
	"It runs a newer daemon, and has a condition that the reporting node does not know.",
	"upgrade.md")
