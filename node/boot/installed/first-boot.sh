#!/bin/sh
# The first boot of a system that pxecluster has installed: waits for its addresses, runs the site's
# script at most once, and reports the result. Usage: run LOG
#
# The files beside this one record how far it has come, so that it can continue after a restart:
#   settings        exists until the cluster has acknowledged the report
#   script          the variable first_boot; it has not been started
#   script.started  it has been started. Without a result, a restart has interrupted it
#   result          the report, as a form
#
# POSIX sh. It needs ip or hostname -I, and one of curl, bash and wget.

directory=${0%/*}
setup_error=${directory%/*}/pxecluster-setup-error # why the system's files are incomplete
log=$1
urls=              # at which to report; empty: no report is sent
addresses=         # that must be up; empty: any address will do
address_wait=300   # seconds
report_wait=86400  # seconds; after that, the next boot tries again
# shellcheck disable=SC1091 # it exists only in the installed system
. "$directory/settings" || exit 1
set -f
umask 077

flush() {
	sync -f "$directory" 2>/dev/null || sync
}

# ---- The report

encode() {
	od -An -v -tx1 | tr -d '\n' | tr -s ' ' % | sed 's/%$//'
}

# failure TEXT [FILE]: print the form for a failure, with the end of the file.
failure() {
	echo "$1" >&2
	printf 'result=failed&text=%s&output=%s' "$(printf '%s' "$1" | encode)" \
		"$(tail -n 20 "${2:-/dev/null}" | LC_ALL=C tr -d '\000' | LC_ALL=C tr '\t\r' ' \n' | tail -c 1024 | encode)"
}

# shellcheck disable=SC2016 # bash expands these
post_by_bash() (
	rest=${1#http://}
	server=${rest%%/*} port=80
	case $server in *]) ;; *:*) port=${server##*:} server=${server%:*} ;; esac
	server=${server#\[}
	{
		printf 'POST /%s HTTP/1.0\r\nHost: %s\r\nContent-Length: %d\r\n' "${rest#*/}" "${rest%%/*}" "$(wc -c <"$2")"
		printf 'Content-Type: application/x-www-form-urlencoded\r\n\r\n'
		cat "$2"
	} | timeout 20 bash -c 'exec 3<>"/dev/tcp/$0/$1" && cat >&3 && tail -n 1 <&3' "${server%]}" "$port"
)

# post URL FILE: print the body of the reply.
post() (
	unset http_proxy HTTP_PROXY all_proxy ALL_PROXY
	if command -v curl >/dev/null; then
		curl -q -gs -m 20 --data-binary "@$2" "$1"
	elif command -v bash >/dev/null; then
		post_by_bash "$1" "$2"
	else
		timeout 20 wget -q -O - --post-file "$2" "$1"
	fi 2>/dev/null
)

# send FILE: try each node once.
send() {
	for url in $urls; do
		[ "$(post "$url?status=first-boot" "$1")" != ok ] || return 0
	done
	return 1
}

send_until_acknowledged() {
	waited=0 pause=1
	until send "$directory/result"; do
		[ "$waited" != 0 ] || echo "no node has acknowledged the report yet; trying again" >&2
		[ "$waited" -lt "$report_wait" ] || return 1
		sleep "$pause"
		waited=$((waited + pause))
		[ "$pause" -ge 30 ] || pause=$((pause + 1))
	done
}

# finish FILE: the report in that file needs no repetition. This disables the unit.
finish() {
	outcome=$(cat "$1")
	rm -f "$directory/settings"
	flush
	[ ! -e "$directory/script.started" ] || mv -f "$directory/script.started" "$directory/script.failed"
	rm -f "$directory/result" "$directory/draft"
	[ "$outcome" = result=ok ]
	exit
}

# ---- The network

usable_addresses() {
	if command -v ip >/dev/null; then
		ip -o address show up scope global | sed -n '/ tentative/d; s/.* inet6\{0,1\} \([^ /]*\).*/\1/p'
	else
		hostname -I
	fi | tr '\n' ' '
}

# Prints nothing if the network is as configured.
network_problem() (
	usable=$(usable_addresses)
	case $usable in *[!\ ]*) ;; *) echo "the system has no address" && exit ;; esac
	for address in $addresses; do
		case " $usable" in *" $address "*) ;; *) echo "the address $address is not up" && exit ;; esac
	done
)

# The failure is final only if a node takes it. Until then the network may still come up.
await_network() {
	waited=0
	while problem=$(network_problem) && [ -n "$problem" ]; do
		if [ "$waited" -ge "$address_wait" ] && [ $((waited % 30)) = 0 ]; then
			[ ! -e "$directory/script" ] || problem="$problem, so first_boot was not run"
			failure "$problem" >"$directory/draft"
			if send "$directory/draft"; then finish "$directory/draft"; fi
		fi
		sleep 1
		waited=$((waited + 1))
	done
}

# ---- The script

# The draft becomes the result only when it is on the disk, with all that the script has written.
commit_draft() {
	flush
	mv -f "$directory/draft" "$directory/result" || exit 1
	flush
}

# If the script restarts the machine, systemd signals only this shell, which waits for the exit code.
run_script() {
	is_stopping=
	trap 'is_stopping=yes' TERM
	mv -f "$directory/script" "$directory/script.started" || exit 1
	flush
	rm -f "$log"
	: >"$log"
	(umask 022 && exec "$directory/script.started") </dev/null >>"$log" 2>&1
	code=$?
	if [ "$code" = 0 ]; then
		printf result=ok
	else
		failure "first_boot exited with code $code" "$log"
	fi >"$directory/draft"
	commit_draft
	[ "$code" != 0 ] || rm -f "$directory/script.started"
	trap - TERM
	[ -z "$is_stopping" ] || exit 0
}

if [ -e "$setup_error" ]; then
	failure "the system could not be configured, so first_boot was not run" "$setup_error" >"$directory/draft"
	commit_draft
elif [ -e "$directory/script" ]; then
	rm -f "$directory/result" # of the system from which a disk image was made
	await_network
	run_script
elif [ -e "$directory/result" ]; then
	:
elif [ -e "$directory/script.started" ]; then
	failure "first_boot was interrupted by a restart or a power failure, and is not run again" "$log" >"$directory/draft"
	commit_draft
else
	await_network
	printf result=ok >"$directory/draft"
	commit_draft
fi
[ -z "$urls" ] || send_until_acknowledged || exit 1
finish "$directory/result"
