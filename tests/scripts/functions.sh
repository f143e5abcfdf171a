#!/bin/bash
# The functions of the steps. bash reads this file before each step. Recordings depend on what they print, so that must not change.
set -o pipefail
unset BASH_ENV
export SSH_KEY='ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPq1cW0y3m8uE0vJX5n2kq7yHfLr4tB9sD6aGzVxNw1C kim@example.org'
# shellcheck disable=SC2016 # a password hash
export HASH='$6$rack$V0cqzT1mYk8uJb3xWn5eRd7aLs9fGh2iPo4tKy6vBc0zXm1nQw3eRt5yUi7oPa9sDf2gHj4kLz6xCv8bNm0qW.'

# CONSENT is set for the steps in consents.txt.
if [ -n "${CONSENT-}" ]; then pxectl() { command pxectl --yes "$@"; }; fi

# await COMMAND...: waits until the command succeeds. Each try starts processes, so a long wait polls less often.
await() {
	local began=$SECONDS
	until "$@" > /dev/null 2>&1; do
		((SECONDS < began + PATIENCE)) || { echo "gave up waiting for: $*" >&2; return 124; }
		if ((SECONDS < began + 2)); then sleep 0.05; else sleep 0.5; fi
	done
}

# holds FILTER WORD...: whether a jq filter is true of the JSON of a pxectl command.
holds() { pxectl -o json "${@:2}" | jq -e "$1"; }

# reaches HOST STATE: waits for a state of the host's one-time boot, and prints that boot.
reaches() { await holds ".state == \"ONCE_$2\"" boot show "$1" && pxectl -o json boot show "$1"; }

# The host hNN has the MAC address 52:54:00:5c:00:NN.
mac() { echo "52:54:00:5c:00:${1#h}"; }

fetch() { curl -s -m "$PATIENCE" "${@:2}" "http://$IP$1"; }

has_mark() { [ "$(fetch "/t/$(mac h99)/mark")" = "$1" ]; }

# Waits until the node serves every earlier change, including those that no command has made.
served() {
	local mark=m$SRANDOM
	pxectl host set h99 --var "served_mark=$mark" > /dev/null && await has_mark "$mark"
}

# get PATH [OPTION...]: prints a served file and the HTTP status.
get() { served && fetch "$@" -w '[%{http_code}]\n'; }

# status_of PATH [OPTION...]
status_of() { served && fetch "$@" -o /dev/null -w '%{http_code}\n'; }

# by_tftp PATH
by_tftp() { served && curl -s -m "$PATIENCE" "tftp://$IP/$1"; }

is_decided() { fetch "$1" -o "$2" && ! grep -q 'Trying again' "$2"; }

# ipxe HOST: starts the machine as iPXE does, and prints its script. The node tells iPXE to retry until a one-time boot is claimed.
ipxe() {
	echo "$1" >> starts
	served && await is_decided "/boot/$(mac "$1").ipxe?boot=$(printf b007%04x "$(wc -l < starts)")" "$1.ipxe" && cat "$1.ipxe"
}

# boot HOST: the same, but prints only what the machine is told to start. The rest of a generated script is no interface.
boot() { ipxe "$1" | sed -nE 's/^ *((kernel|initrd|sanboot|item) .*)/\1/p' | sed -E 's/ *\|\|.*//; s/ --timeout [0-9]+//'; }

# installs HOST: starts the machine, and prints whether it gets a kernel.
installs() { if [[ $(boot "$1") = *kernel* ]]; then echo yes; else echo no; fi; }

# report HOST QUERY: reports as an installer does, and prints the HTTP status.
report() { fetch "/phone-home/$(mac "$1")?$2" -o /dev/null -w '%{http_code}\n'; }

# permit HOST BOOT_ID: requests a permit at the URL in the template `permit`, and prints the first word of the reply and its status.
permit() { served && curl -s -m "$PATIENCE" -w ' [%{http_code}]\n' "$(cat "$1.permit")&boot_id=$2&disk=sda$3" | tr -d '\n' | sed 's/[: ].*\[/ [/'; echo; }

# load HOST: starts the machine, and saves the URL of its permit.
load() { installs "$1" && fetch "/t/$(mac "$1")/permit" -f -o "$1.permit"; }

is_armed_or_ended() { ! kill -0 "$2" || holds '.state == "ONCE_ARMED"' boot show "$1"; }

# with_machines 'HOST=STATUS ...' COMMAND...: while the command runs, each machine in turn boots once it is armed, and reports its status.
with_machines() {
	local machine command
	"${@:2}" &
	command=$!
	for machine in $1; do
		await is_armed_or_ended "${machine%=*}" "$command"
		kill -0 "$command" 2> /dev/null || break
		{ boot "${machine%=*}" && report "${machine%=*}" "status=${machine#*=}"; } >&2
	done
	wait "$command"
}

# says_in_time HOST: cancels the one-time boot, and prints whether pxectl claims that no disk will be erased. Otherwise its exit code may be 1.
says_in_time() {
	{ pxectl -o json boot cancel "$1" || [ $? = 1 ]; } | jq -s 'any(.[].results[]?; .cancelled | IN("CANCELLED_NOT_LOADED", "CANCELLED_HARMLESS", "CANCELLED_NO_PERMIT"))'
}

# system_lease MAC [OPTION...]: requests an address as an operating system does, and prints the reply.
system_lease() {
	ip -n "$CLIENT" link set eth0 address "$1" && served &&
		ip netns exec "$CLIENT" udhcpc -i eth0 -n -q -f -t "$PATIENCE" -T 1 -s "$TREE/deploy/lab/udhcpc-script" "${@:2}" | grep '^bound' &&
		ip -n "$CLIENT" address flush dev eth0
}

# lease MAC [OPTION...]: the same, as UEFI firmware does.
lease() { system_lease "$@" -V PXEClient:Arch:00007:UNDI:003016 -x 0x5d:0007; }

https() { curl -s -m "$PATIENCE" --cacert ca.pem -H "Authorization: Bearer $(cat "${KEY:-admin}.token")" "${@:2}" "https://$IP:7443/api/v1$1"; }

# api METHOD PATH [BODY [OPTION...]]: prints the HTTP status and the body as JSON. KEY names another key than `admin`.
api() { https "$2" -X "$1" ${CONSENT:+--url-query yes=true} ${3:+-d "$3"} "${@:4}" -o body -w '{"http": %{http_code}}\n' && cat body; }

has_ended() { https "/tasks/$1" -o task && jq -e '.state != "running"' task; }

# task KIND BODY [OPTION...]: runs a task of the API, and prints the HTTP status and the task once it has ended.
task() {
	local body=$2
	[ -z "${CONSENT-}" ] || body=$(jq -c '.yes = true' <<< "$2")
	https "/run/$1" -d "$body" "${@:3}" -o task -w '{"http": %{http_code}}\n' || return
	if jq -e .id task > /dev/null; then await has_ended "$(jq -r .id task)" || return; fi
	cat task
}

# upload FILE: prints the upload's identifier.
upload() {
	local id
	id=$(https /uploads -f -d "{\"file\": \"${1##*/}\", \"bytes\": $(stat -c %s "$1")}" | jq -r .id) && https "/uploads/$id" -f -T "$1" > /dev/null &&
		echo "$id"
}

# with_collection COMMAND...: runs a command of Ansible with the release's collection, or that in $FROM.
with_collection() {
	rm -rf ansible_collections && mkdir -p ansible_collections/pxecluster && cp -r "${FROM:-$RELEASE}/ansible" ansible_collections/pxecluster/pxe &&
		PXE_API_URL=https://$IP:7443 PXE_API_CA=ca.pem PXE_API_TOKEN=$(cat admin.token) ANSIBLE_COLLECTIONS_PATH=$PWD "$@"
}

# play FILE [OPTION...]: runs a playbook, and prints the result of each task as JSON.
play() {
	ANSIBLE_PIPELINING=yes ANSIBLE_STDOUT_CALLBACK=oneline \
		with_collection ansible-playbook -i localhost, -c local -e ansible_python_interpreter=/usr/bin/python3 "$@" |
		sed -nE 's/^localhost \| ([A-Z]+)!? => (.*)/{"outcome": "\1", "result": \2}/p'
}

# medium RECIPE...: writes each directory media/RECIPE, with the files by which the release recognises that system.
medium() {
	/usr/bin/python3 - "$RELEASE/systems" "$@" <<- 'END'
		import pathlib, sys
		for recipe in sys.argv[2:]:
		    for line in pathlib.Path(sys.argv[1], recipe, "layout.txt").read_text().splitlines():
		        name, _, text = line.partition("\t")
		        if name and name[0] != "#":
		            path = pathlib.Path("media", recipe, name)
		            path.parent.mkdir(parents=True, exist_ok=True)
		            path.write_text(text.replace("\\n", "\n") or f"stands for {name}\n")
	END
}

recipes() { (cd "$RELEASE/systems" && dirname -- */recipe.yaml); }

# Of the reply to `boot explain`, keeps only the type of the generated script.
explained() { jq 'if has("script") then .script |= "<\(type)>" else . end'; }

# The node writes its metrics periodically, so there are none just after its start.
metrics() { await fetch /metrics -f && fetch /metrics; }

has_metric() { fetch /metrics | grep -xF "$1"; }

yaml_to_json() { /usr/bin/python3 -c 'import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)'; }

# Prints the members of JSON documents and their types, without values. The items of an array are merged.
shape() {
	jq 'def shape: if type == "object" then map_values(shape) elif type == "array" then {"[]": (map(shape) | reduce .[] as $item (null;
		if type == "object" then . * $item else $item end))} | del(.[] | nulls) else "<\(type)>" end; shape'
}

is_listening() { [ -n "$(ss -Hltn sport "$1")" ]; }

# with_receiver SECRET COMMAND...: runs the command while port 8080 takes webhooks, and appends them to the file `events`.
with_receiver() {
	local receiver code
	/usr/bin/python3 "$TREE/tests/lab/webhook_receiver.py" 8080 "$1" events > /dev/null 2>&1 &
	receiver=$!
	await is_listening 8080 && "${@:2}"
	code=$?
	kill "$receiver"
	wait "$receiver"
	return "$code"
}

# phase HOST...: prints the phase of each host's one-time boot, and what has stopped it.
phase() {
	local host
	for host; do pxectl -o json boot show "$host" | jq -r '"\(.host) \(.phase) \(.stop)"' || return; done
}

# ends HOST STATUS: waits until the host is armed. Its machine then starts, and reports the status.
ends() { reaches "$1" ARMED >&2 && installs "$1" && report "$1" "status=$2"; }

# rollout_is NUMBER STATE [HOST_STATE...]: waits until the rollout and its first hosts have these states, and prints those of all its hosts.
rollout_is() {
	await holds "[.rollouts[0].state, .hosts[].state] | map(sub(\"^ROLLOUT_(HOST_)?\"; \"\")) | join(\" \") | startswith(\"${*:2}\")" rollout show "$1" &&
		pxectl -o json rollout show "$1" | jq -r '.hosts[] | "\(.host) \(.state)"'
}

# outcome WORD...: runs pxectl, and prints only the kinds of the errors in its report.
outcome() { pxectl -o json "$@" | jq -s '{errors: [.[].errors[]?.kind] | unique}'; }

# leased MAC [OPTION...]: like `lease`, but prints only the address and the host name.
leased() { lease "$@" | grep -oE '\<(ip|hostname)=[^ ]*'; }

hex() { printf %s "$1" | od -An -v -tx1 | tr -d ' \n'; }

# port CIRCUIT REMOTE_ID: prints the argument of `lease -x` that stands for the option 82 of a switch.
port() { printf '0x52:01%02x%s02%02x%s' "${#1}" "$(hex "$1")" "${#2}" "$(hex "$2")"; }

# inspected HOST MAC...: reports an inventory with these cards for a machine that has requested an address.
inspected() {
	jq -n '{vendor: "Acme", memory_bytes: 68719476736, disks: [{name: "sda", bytes: 480000000000, type: "ssd", serial: "S1"},
		{name: "nvme0n1", bytes: 960000000000, type: "nvme", serial: "N1"}],
		nics: [$ARGS.positional | to_entries[] | {name: "eno\(.key)", mac: .value, link: true}]}' \
		--args "${@:2}" > "$1.json" && await fetch "/@hardware/$(mac "$1")" -f -d "@$1.json"
}

# first_boot HOST FORM: reports as the installed system does, at the URL in the template `home`.
first_boot() { curl -s -m "$PATIENCE" -d "$2" -w '[%{http_code}]\n' "$(cat "$1.home")?status=first-boot"; }

# gets_script HOST TEXT: whether the template `files` has the text when the host fetches it from its own address. Saves the template `home`.
gets_script() {
	local address
	address=$(pxectl -o json host show "$1" | jq -r .ip) && ip -n "$CLIENT" address add "$address/24" dev eth0 || return
	ip netns exec "$CLIENT" curl -s -m "$PATIENCE" "http://$IP/t/$(mac "$1")/home" -o "$1.home" "http://$IP/t/$(mac "$1")/files" -o "$1.files"
	ip -n "$CLIENT" address flush dev eth0
	grep -qF "$2" "$1.files"
}

# codes WORD...: runs pxectl, and prints only the diagnostic codes in its report. A later version may replace a general code by a specific one.
codes() {
	pxectl -o json "$@" | jq -s 'def specific: [.[]?.code | values] - ["other", "usage", "no"] | unique | map({code: .});
		{errors: ([.[].errors[]?] | specific), warnings: ([.[].warnings[]?] | specific)}'
}

# names WORD...: prints on one line the hosts that `host list` selects.
names() { pxectl -o name host list "$@" | paste -sd' '; }

# summary HOST STATUS: waits until the host's one-time boot has this status, and prints its word and its cause.
summary() { await holds ".summary.status == \"ONCE_STATUS_$2\"" boot show "$1" && pxectl -o json boot show "$1" | jq -r '.summary | "\(.word) \(.cause)"'; }

# boot_file MAC [OPTION...]: like `lease`, but prints only the name of the boot file.
boot_file() { lease "$@" | grep -oE '\<boot_file=[^ ]*'; }

# powers_on HOST BYTE: the firmware requests an address, with a UUID that consists of this byte but for its end. Waits until the cluster has recorded it.
powers_on() {
	lease "$(mac "$1")" -x "0x61:00$2$2$2$2$2$2$2$2a9ab0123456789${1#h}" >&2 &&
		await holds ".machines[0].uuid | startswith(\"$2$2\")" machine list "$(mac "$1")"
}

# requests HOST QUERY: requests a permit as a recipe does in the machine's latest start, and prints the first word of the reply.
requests() {
	served && fetch "/phone-home/$(mac "$1")?status=permit&boot_id=$(grep -c "$1" starts)&macs=$(mac "$1")&$2" | cut -d: -f1
}

# reads HOST TEMPLATE: fetches a template from the host's own address, and prints the HTTP status.
reads() {
	local address
	address=$(pxectl -o json host show "$1" | jq -r .ip) && served && ip -n "$CLIENT" address add "$address/24" dev eth0 || return
	ip netns exec "$CLIENT" curl -s -m "$PATIENCE" -o /dev/null -w '%{http_code}\n' "http://$IP/t/$(mac "$1")/$2"
	ip -n "$CLIENT" address flush dev eth0
}

# inspect HOST: runs the profile `inspect` once, so that the cluster trusts the host's inventory.
inspect() { { pxectl boot once "$1" inspect && powers_on "$1" a1 && installs "$1" && inspected "$1" "$(mac "$1")" && reaches "$1" DONE; } >&2; }
