/* proto/rule/profile/agent.h: the templates by which a profile instructs the agent (node/agent). */
#ifndef PROTO_RULE_AGENT_H
#define PROTO_RULE_AGENT_H

/* In the seed: a JSON object of strings. Keys are only ever added. */
#define AGENT_JOB "agent.json"
/* Its key that names the job (profile_job.h). Profiles from before 0.5.0 lack it. */
#define AGENT_JOB_KEY "job"
/* The line of that template which passes the disk rule. */
#define AGENT_JOB_DISK " {{#vars.disk}}\"disk\": {{vars.disk|json}},{{/vars.disk}}\n"
/* {{once}} while the one-time boot is in progress. Stored images may hold an agent that fetches it. */
#define AGENT_ONCE "agent.once"
/* In the seed: the files that are passed on to cloud-init. */
#define AGENT_CLOUD_FILES "meta-data", "user-data", "vendor-data", "network-config"
/* The user-data of a profile to which the operator gave none. */
#define AGENT_EMPTY_USER_DATA "#cloud-config\n{}\n"
/* The default network-config. By itself, cloud-init configures only IPv4, and may choose another card. Its renderers for networkd
 * and ifupdown select the card by name. Only with set-name does it wait for the card's driver, and use
 * a name that udev will not change. */
#define AGENT_NETWORK_CONFIG AGENT_NETWORK_CONFIG_WITH("    set-name: boot\n")
/* For an image whose initrd starts DHCP. cloud-init cannot rename a card that is in use, and netplan would
 * wait for the new name. */
#define AGENT_NETWORK_CONFIG_UNNAMED AGENT_NETWORK_CONFIG_WITH("")
#define AGENT_NETWORK_CONFIG_WITH(name_line)                                                       \
	"version: 2\n"                                                                             \
	"ethernets:\n"                                                                             \
	"  boot:\n"                                                                                \
	"    match: {macaddress: \"{{mac}}\"}\n" name_line "    dhcp-identifier: mac\n"            \
	"    dhcp4: {{#ip4}}true{{/ip4}}{{^ip4}}false{{/ip4}}\n"                                   \
	"{{^ip4}}\n"                                                                               \
	"    dhcp6: true\n"                                                                        \
	"{{/ip4}}\n"

#endif
