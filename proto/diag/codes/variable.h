/* proto/diag/codes/variable.h: variables and templates. */
#ifndef PROTO_DIAG_CODES_VARIABLE_H
#define PROTO_DIAG_CODES_VARIABLE_H

#include "proto/diag/diag.h"

DIAG_CODE(template_invalid, "A template or script cannot be rendered.", "", "");
DIAG_CODE(variable_unset, "A variable that a template uses has no value.",
	", for example: pxectl profile set %s --var %s=VALUE",
	"Add it under Variables of the profile, or of a host, group or subnet.");
DIAG_VARIANT(variable_unset, recipe, ". %s pxectl profile set %s --var %s=VALUE");
DIAG_VARIANT(variable_unset, secret,
	". Use the secret in a template of the seed, or with pxectl profile add-os --secret");
DIAG_CODE(variable_undefined,
	"A value that a template needs for this machine is missing or unsuitable.",
	": pxectl host set %s --var %s=VALUE", "");
DIAG_VARIANT(variable_undefined, hardware, ": pxectl boot once %s inspect");
DIAG_VARIANT(variable_undefined, secret, ": pxectl secret set %s");
DIAG_CODE(variable_unused, "No profile uses the variable.", ". See pxectl profile vars %s",
	"Unless another tool reads the variable, correct its name or remove it.");
DIAG_HARM(variable_mistyped, "An installer ignores a variable whose name nearly is one of its own.",
	". Correct the name, or if it is for another tool: pxectl profile set %s --accepts '%s=*'",
	"Correct the name of the variable.");
DIAG_VARIANT(variable_unused, declare,
	". See pxectl profile vars %s. If it is for another tool, declare it: pxectl profile "
	"set %s --accepts '%s=*'");
DIAG_CODE(variable_undeclared, "The profile does not give the variable its usual meaning.", "",
	"Unless the variable has a meaning of your own, correct it, or make the profile again under Images.");
DIAG_CODE(variable_rejected, "The system cannot use the value of a variable.",
	". Run pxectl host set %.63s --var %.40s=VALUE", "");
DIAG_CODE(variable_rule_complex, "The pattern for a variable is too complex.",
	". Simplify or remove it: pxectl profile set PROFILE --accepts %.40s=[RULE]", "");
DIAG_CODE(hostname_rejected, "The system cannot use the host name.",
	". Run pxectl host set %.63s --hostname NAME", "");
DIAG_CODE(ssh_key_unset, "A profile has no SSH key, so its hosts must have one.",
	". Give it or its hosts --var ssh_key=\"$(cat key.pub)\"",
	"Add the variable ssh_key to the profile or its hosts, with the line in your key's .pub file.");
DIAG_HARM(ssh_key_missing, "The system will have no usable SSH key.",
	". Run pxectl host set %.63s --var ssh_key=\"$(cat key.pub)\"",
	"Add the variable ssh_key to the profile or its hosts, with the line in your key's .pub file.");
DIAG_CODE(ssh_password_only, "The system will have only a password, which SSH may refuse.",
	". For SSH, run pxectl host set %.63s --var ssh_key=\"$(cat key.pub)\"",
	"For SSH, add the variable ssh_key to the profile or its hosts.");
DIAG_CODE(ssh_key_invalid, "`ssh_key` is not a public key.",
	". Give the key itself: --var ssh_key=\"$(cat key.pub)\"",
	"Paste the key itself, which is the line in its .pub file.");
DIAG_VARIANT(ssh_key_invalid, line, ". Give each key on one line, as in its .pub file");
DIAG_CODE(ssh_key_private, "A variable holds a private key.", ". Replace the key pair, and give %s",
	"");
DIAG_CODE(password_hash_invalid, "`root_password_hash` is not a usable hash.",
	". Give the whole output of 'mkpasswd -m sha-512', in single quotes", "");
DIAG_HARM(first_boot_invalid, "`first_boot` is not a working script.",
	". Give the script itself: --var-file first_boot=FILE, or {file: FILE} in a site file",
	"Paste the text of a working script as the value of first_boot.");
DIAG_VARIANT(first_boot_invalid, cloud_init,
	". Give it to a disk image's profile with --template user-data=FILE");
DIAG_VARIANT(first_boot_invalid, diskless,
	". Put the script into their files as /etc/pxecluster/hook, which runs at each start");
DIAG_VARIANT(first_boot_invalid, interpreter, ". Write a line such as #!/bin/bash");
DIAG_VARIANT(first_boot_invalid, syntax,
	". Find it with %s -n FILE, or name another interpreter in a #! line");
DIAG_CODE(first_boot_needs_address, "`first_boot` is sent only to a host's known address.",
	". Run pxectl host set %s --ip ADDRESS", "");
DIAG_HARM(cloud_init, "cloud-init will ignore a template.", ": %s", "");
DIAG_VARIANT(cloud_init, seed, ": add it to the profile's seed");
DIAG_VARIANT(cloud_init, yaml, ": correct the YAML of the #cloud-config near line %u");
DIAG_CODE(template_unwritten, "A template of a disk image's profile is not written to the disk.",
	"", "");
DIAG_HARM(seed_incomplete, "The new seed leaves out a file of the old one.",
	"; to keep it, list it too", "");
DIAG_CODE(report_missing, "The result of a one-time boot is not reported reliably.",
	". Unless the installer reports to {{phone_home}}?status=ok before it reboots, the "
	"machine is installed again. To install once without a result: pxectl profile set %s "
	"--ends address",
	"");
DIAG_VARIANT(report_missing, changed,
	". If only the installed system sends it, a restart repeats the installation; then run:"
	" pxectl profile set %s --ends address");
DIAG_VARIANT(report_missing, grub,
	". Before exit, run: cat \"/boot/status=failed/phone-home/{{mac_dash}}\"");
DIAG_VARIANT(
	report_missing, secrets, "; if the system reports to {{phone_home}}, use --ends report");

#endif
