# Functions for an installer's scripts: report, fetch, store_join_token and one_disk. Source this file.
#
# POSIX sh, also BusyBox ash. It needs sed, tr, readlink, and curl or wget. Each function runs in a
# subshell, so it changes none of the caller's variables, and works with and without `set -eu`.

pxe_nodes='{{base_url}} {{base_urls}}'
pxe_disk={{#vars.disk}}{{vars.disk|sh}}{{/vars.disk}}
pxe_has_join_token='{{#vars.join_token}}yes{{/vars.join_token}}'

# A boot with secrets must report to a URL with its ticket. That URL is in the seed, which is in /
# while the initramfs is the root, and in /run/pxecluster afterwards.
pxe_phone_home=$(cat /run/pxecluster/phone-home.url 2>/dev/null || cat /phone-home.url 2>/dev/null ||
	echo '/phone-home/{{mac}}')

# pxe_get URL FILE: one attempt, without a proxy. Not every BusyBox has a wget with a timeout.
pxe_get() (
	unset http_proxy HTTP_PROXY all_proxy ALL_PROXY
	if command -v curl >/dev/null; then
		curl -fs -m 20 -o "$2" "$1"
	elif wget --version >/dev/null 2>&1; then
		wget -q -t 1 -T 20 -O "$2" "$1"
	elif command -v timeout >/dev/null; then
		timeout 20 wget -q -O "$2" "$1"
	else
		wget -q -O "$2" "$1"
	fi </dev/null 2>/dev/null
)

# pxe_request ROUNDS PATH FILE: try each node until one answers, with 5 s between the rounds.
pxe_request() (
	unset IFS
	rounds=$1
	while :; do
		for node in $pxe_nodes; do
			if pxe_get "$node/$2" "$3"; then exit 0; fi
		done
		rounds=$((rounds - 1))
		[ "$rounds" -gt 0 ] || exit 1
		sleep 5
	done
)

# Encode text for a URL's query. Control characters and bytes beyond ASCII become spaces.
pxe_encode() (
	export LC_ALL=C
	printf '%s' "$1" | tr -c ' -~' ' ' | sed -e 's/^\(.\{400\}\).*/\1/' -e 's/%/%25/g' \
		-e 's/&/%26/g; s/+/%2B/g; s/#/%23/g; s/;/%3B/g; s/"/%22/g; s/=/%3D/g' -e "s/'/%27/g" \
		-e 's/\[/%5B/g; s/]/%5D/g; s/[^A-Za-z0-9%.,:/()_@*!?$-]/+/g'
)

# report STATUS [TEXT]: STATUS is ok, failed, or installing for progress. A result is retried for
# at least two minutes, and the function returns 1 if no node took it. Progress is sent once and
# always returns 0.
report() (
	path="phone-home/${pxe_phone_home#*/phone-home/}?status=$1&text=$(pxe_encode "${2-}")"
	case $1 in
	ok | failed | error) pxe_request 25 "$path" /dev/null ;;
	*) pxe_request 1 "$path" /dev/null || true ;;
	esac
)

# fetch NAME FILE: store the profile's template NAME in FILE, from the seed or else from a node.
# Returns 1 if no node sent it.
fetch() {
	if [ -f "/run/pxecluster/$1" ]; then
		cp "/run/pxecluster/$1" "$2"
	elif [ -f /phone-home.url ] && [ -f "/$1" ]; then
		cp "/$1" "$2"
	else
		pxe_request 6 "t/{{mac_dash}}/$1" "$2"
	fi
}

# store_join_token ROOT: if the variable join_token is set, copy the template join-token to
# ROOT/etc/join-token. Returns 1 if that fails.
store_join_token() (
	[ -n "$pxe_has_join_token" ] || exit 0
	mkdir -p "$1/etc" && umask 077 && fetch join-token "$1/etc/join-token"
)

# pxe_is NAME ATTRIBUTE VALUE: whether /sys/block/NAME/ATTRIBUTE has that value.
pxe_is() {
	[ "$(cat "/sys/block/$1/$2" 2>/dev/null)" = "$3" ]
}

# Whether NAME is a whole, writable disk with a medium.
pxe_is_writable() {
	case $1 in sr[0-9]* | fd[0-9]* | mmcblk*boot[0-9] | mmcblk*rpmb) return 1 ;; esac
	[ -e "/sys/block/$1/size" ] && ! pxe_is "$1" size 0 && ! pxe_is "$1" ro 1 &&
		! pxe_is "$1" hidden 1
}

# The kernel also marks some RAID volumes and hot-plug SATA disks as removable.
pxe_is_usb_stick() {
	case $(readlink -f "/sys/block/$1") in */usb[0-9]*/*) pxe_is "$1" removable 1 ;; *) return 1 ;; esac
}

# The kernel's names of all disks, one per line. Loop, RAM, RAID and LVM devices have no `device`.
pxe_disks() (
	set +f
	for path in /sys/block/*; do
		if [ -e "$path/device" ] && pxe_is_writable "${path##*/}"; then echo "${path##*/}"; fi
	done
)

# The disks for a message: "sda (500 GB), sdb (16 GB, removable)", or "none".
pxe_describe_disks() (
	text=
	for name in $(pxe_disks); do
		size="$((($(cat "/sys/block/$name/size") * 512 + 500000000) / 1000000000)) GB"
		if pxe_is "$name" removable 1; then size="$size, removable"; fi
		text="${text:+$text, }$(echo "$name" | tr '!' /) ($size)"
	done
	echo "${text:-none}"
)

# Report why no disk is erased, and list the disks.
pxe_refuse() (
	text="$1. Found: $(pxe_describe_disks)"
	printf '%s\n' "$text" >&2
	report failed "$text" || true
)

# one_disk: print the path of the one disk to erase. This is the variable `disk` (sda, /dev/sda or
# a link in /dev/disk), or else the only non-removable disk. Otherwise the function reports the
# failure and returns 1, and the caller must stop without writing.
one_disk() (
	unset IFS
	if command -v udevadm >/dev/null; then udevadm settle >/dev/null 2>&1 || true; fi
	if [ -n "$pxe_disk" ]; then
		case $pxe_disk in /*) path=$pxe_disk ;; *) path=/dev/$pxe_disk ;; esac
		path=$(readlink -f "$path") || path=
		if [ ! -b "$path" ]; then
			pxe_refuse "disk $pxe_disk does not exist"
			exit 1
		elif ! pxe_is_writable "$(echo "${path#/dev/}" | tr / '!')"; then
			pxe_refuse "$pxe_disk is not a whole, writable disk"
			exit 1
		fi
		echo "$path"
		exit 0
	fi
	set --
	for name in $(pxe_disks); do
		pxe_is_usb_stick "$name" || set -- "$@" "$name"
	done
	if [ $# = 1 ] && pxe_is "$1" removable 1; then set --; fi
	case $# in
	1) echo "/dev/$1" | tr '!' / && exit 0 ;;
	0) pxe_refuse "no non-removable disk" ;;
	*) pxe_refuse "several disks: set the variable disk" ;;
	esac
	exit 1
)
