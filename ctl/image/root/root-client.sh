#!/bin/sh
# Fetches this diskless machine's files from pxecluster, keeps them current, and reports. The protocol is in
# node/files/request/system/content_system.h of its source.
#
#   as process 1   installs the files, and then starts systemd
#   run            the service: reports that the system is up, and polls
#   stop           reports a shutdown
#
# POSIX sh. It needs coreutils, and curl or perl, because only they can choose a port below 1024.

store=/var/lib/pxecluster/files
hook=/etc/pxecluster/hook
poll_s=40
nodes='' mac='' root='' once='' waits='' version='' seen='' error=''

# In $store:
#   version    of the installed files; absent while an installation is incomplete
#   digests    of the installed entries
#   paths      that have been installed, and `original` has what they have replaced
#   changed    the paths that the hook has yet to process
#   late       systemd has started without the files
#   started    the hook has run for the start of the system

read_arguments() {
	read -r arguments </proc/cmdline
	for word in $arguments; do
		case $word in
		pxe.nodes=*) nodes=${word#*=} ;;
		pxe.mac=*) mac=${word#*=} ;;
		pxe.root=*) root=${word#*=} ;;
		pxe.once=*) once=${word#*=} ;;
		pxe.wait) waits=yes ;;
		esac
	done
	[ ! -s "$store/nodes" ] || read -r nodes <"$store/nodes"
	[ ! -s "$store/version" ] || read -r version <"$store/version"
}

# get NODE PATH: print the body of the reply.
# shellcheck disable=SC2016 # perl expands these
get() {
	if command -v curl >/dev/null; then
		curl -q -gs --noproxy '*' --local-port 665-1023 --connect-timeout 3 -m 60 "http://$1$2"
	else
		perl -MIO::Socket::INET -e 'alarm 60;
			for $i (0 .. 358) {
				$node = IO::Socket::INET->new(PeerAddr => $ARGV[0], LocalPort => 665 + ($$ + $i) % 359, Timeout => 3);
				last unless !$node && ($!{EADDRINUSE} || $!{EADDRNOTAVAIL});
			}
			$node or exit 1;
			print $node "GET $ARGV[1] HTTP/1.0\r\n\r\n";
			$/ = "\r\n\r\n"; <$node>; undef $/; print <$node>' "$1" "$2"
	fi
}

# request STATE: succeeds with the reply in $store/reply, or else sets $refusal.
request() {
	query="state=$1&have=$version&seen=$seen&root=$root&once=$once"
	[ -z "$error" ] || query="$query&error=$(printf %.200s "$error" | tr -c 'A-Za-z0-9./:,_-' +)"
	refusal="no node of $nodes responds"
	for node in $(echo "$nodes" | tr , ' '); do
		get "$node" "/@files/$mac?$query" >"$store/reply"
		read -r word offered token offered_nodes <"$store/reply" || continue
		[ "$word" != ok ] || return 0
		if [ "$word" != files ]; then
			refusal=$(head -n 1 "$store/reply")
		elif [ "$(tail -n 1 "$store/reply")" = "end $offered" ]; then
			[ -z "$offered_nodes" ] || nodes=$offered_nodes
			echo "$nodes" >"$store/nodes"
			return 0
		fi
	done
	return 1
}

# ---- Installing

# Moves $store/new to the path. A rename is atomic.
replace() {
	mv -fT "$store/new" "$1" && printf '%s\n' "$1" >>"$store/changed"
}

# install_entry TYPE MODE OWNER PATH, with its content in $store/new. The root's own directories keep their modes.
install_entry() {
	if [ "$1" = d ]; then
		[ -d "$4" ] && [ "$3" = root:root ] && return
		mkdir -p "$4" && chown "$3" "$4" && chmod "$2" "$4"
		return
	fi
	if [ "$1" = l ]; then
		ln -sfT -- "$(cat "$store/new")" "$store/new"
	else
		chown "$3" "$store/new" && chmod "$2" "$store/new"
	fi || return
	if ! grep -qxF "$4" "$store/paths"; then
		{ [ ! -e "$4" ] && [ ! -L "$4" ]; } || cp -a --parents "$4" "$store/original" || return
		printf '%s\n' "$4" >>"$store/paths"
	fi
	(umask 022 && mkdir -p "${4%/*}/") && replace "$4"
}

withdraw() {
	rm -f "$store/new"
	if [ -e "$store/original$1" ] || [ -L "$store/original$1" ]; then
		mv "$store/original$1" "$store/new" && replace "$1"
	else
		rm -f "$1" && printf '%s\n' "$1" >>"$store/changed"
	fi
}

# Reads the reply, and prints only errors.
install_all() {
	installed=$(cat "$store/digests") digests=
	: >"$store/digests"
	: >"$store/wanted"
	rm -f "$store/version"
	read -r _
	while read -r digest type mode owner bytes path && [ "$digest" != end ]; do
		rm -f "$store/new"
		head -c "$bytes" >"$store/new" && read -r _ || return
		digests="$digests $digest"
		[ "$type" = d ] || printf '%s\n' "$path" >>"$store/wanted"
		case $installed in *"$digest"*) continue ;; esac
		problem=$(install_entry "$type" "$mode" "$owner" "$path" 2>&1) || {
			echo "cannot install $path: $problem"
			return 1
		}
	done
	grep -vxFf "$store/wanted" "$store/paths" | while IFS= read -r path; do withdraw "$path" || exit; done || return
	mv "$store/wanted" "$store/paths" && echo "$digests" >"$store/digests" && echo "$offered" >"$store/version"
}

# Succeeds if the machine has the files of the last reply.
update() {
	if [ "$offered" != "$version" ]; then
		version='' seen=''
		error=$(install_all <"$store/reply" 2>&1) || {
			error=${error:-the files could not be installed}
			return 1
		}
		version=$offered
		label_files
	fi
	seen=$token
}

# Unlike restorecon, setfiles also works before systemd has loaded the policy.
label_files() {
	[ -f /etc/selinux/config ] || return 0
	contexts=/etc/selinux/$(sed -n 's/^SELINUXTYPE=//p' /etc/selinux/config)/contexts/files/file_contexts
	[ ! -f "$contexts" ] || setfiles -iF -f "$store/paths" "$contexts"
}

# ---- Further cards, and the site's hook

card_addresses() {
	grep '^/etc/systemd/network/05-pxecluster-' "$store/paths" | while read -r file; do sed -n 's/^Address=\([0-9.]*\)\/.*/\1/p' "$file"; done
}

uses_network_manager() {
	[ -L /etc/systemd/system/multi-user.target.wants/NetworkManager.service ]
}

# `systemctl enable` would also enable the generator that hands the card with the root to networkd.
enable_networkd() {
	! uses_network_manager && grep -q '^/etc/systemd/network/05-pxecluster-' "$store/paths" || return 0
	for pair in multi-user:systemd-networkd network-online:systemd-networkd-wait-online; do
		wants=/run/systemd/system/${pair%:*}.target.wants
		(umask 022 && mkdir -p "$wants") && ln -sf "/lib/systemd/system/${pair#*:}.service" "$wants"
	done
}

reload_services() {
	if grep -q '^/etc/ssh/ssh_host_' "$store/changed"; then systemctl try-reload-or-restart ssh sshd 2>/dev/null; fi
	grep -q '^/etc/systemd/network/05-pxecluster-' "$store/changed" || return 0
	if uses_network_manager; then
		nmcli connection reload
		sed -n 's/^\/etc\/systemd\/network\/05-pxecluster-\(.*\)\.network$/\1/p' "$store/changed" | xargs -rn 1 nmcli connection up id
	else
		systemctl start systemd-networkd && networkctl reload
	fi
}

# Sets $error. A hook that has failed runs again at the next poll.
finish_change() {
	error=
	if [ -s "$store/changed" ] || [ ! -e "$store/started" ]; then
		occasion=change
		[ -e "$store/started" ] || occasion=start
		if [ $occasion = change ] || [ -e "$store/late" ]; then reload_services; fi
		if [ -x "$hook" ] && ! (umask 022 && exec timeout 600 "$hook" $occasion) <"$store/changed" >"$store/hook.log" 2>&1; then
			error="$hook $occasion has failed: $(tail -n 1 "$store/hook.log")"
			return
		fi
		: >"$store/changed"
		: >"$store/started"
	fi
	waited=0
	for address in $(card_addresses); do
		until grep -q -- "-- $address\$" /proc/net/fib_trie; do
			[ $((waited += 1)) -le "$1" ] || { error="no card has the address $address: check its name and driver" && return; }
			sleep 1
		done
	done
}

# ---- The three jobs

# A machine without files of its own can start without its host key.
boot() {
	tries=0 shown=
	until request boot && { update || { refusal=$error && false; }; }; do
		[ "$refusal" = "$shown" ] || echo "pxecluster: waiting for this machine's files: $refusal"
		shown=$refusal
		[ -n "$waits" ] || [ $((tries += 1)) -lt 3 ] || return
		sleep 3
	done
	enable_networkd
}

run() {
	state=start changes=0
	[ -n "$version" ] || : >"$store/late"
	[ -z "$version" ] || finish_change 60
	while :; do
		reported="$version $error"
		if request $state; then
			[ "$reported" != "$offered " ] || state=run
			update && finish_change 5
		else
			echo "$refusal"
		fi
		# A change is reported at once, but a machine whose error keeps changing must not flood the nodes.
		[ "$reported" = "$version $error" ] || echo "files ${version:-incomplete}${error:+: $error}"
		if [ "$reported" != "$version $error" ] && [ $((changes += 1)) -lt 3 ]; then continue; fi
		changes=0
		sleep $poll_s &
		wait $! || kill $!
	done
}

prepare() {
	PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
	export PATH LC_ALL
	set -f
	(umask 022 && mkdir -p "${store%/*}")
	umask 077
	mkdir -p "$store/original" && touch "$store/digests" "$store/paths" "$store/changed"
	read_arguments
}

if [ $$ = 1 ]; then
	(prepare && boot)
	exec /sbin/init "$@"
fi
prepare
trap : HUP
case ${1-} in
run) run ;;
stop) [ "$(systemctl is-system-running)" != stopping ] || request stop ;;
*) echo "usage: $0 run|stop. To poll now: systemctl reload pxecluster-files" >&2 && exit 2 ;;
esac
