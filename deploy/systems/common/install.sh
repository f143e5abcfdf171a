# Functions for an installer's scripts: report, report_error, run_installer, fetch,
# store_join_token, system_args, one_disk and wipe_disk. Source this file.
# Before one_disk, call those of check_repository, check_timezone, check_keyboard,
# check_ubuntu_user and check_yast_language that apply.
# A kickstart also uses anaconda_error and watch_anaconda.
#
# POSIX sh, also BusyBox ash. It needs sed, tr, readlink, dd, and curl or wget. run_installer also
# needs tee and grep, and the checks need grep, sort and curl. Each function runs in a subshell, so it
# changes none of the caller's variables, and works with and without `set -eu`.

pxe_nodes='{{base_url}} {{base_urls}}'
pxe_disk={{#vars.disk}}{{vars.disk|sh}}{{/vars.disk}}
pxe_planned={{#planned_serial}}{{planned_serial|sh}}{{/planned_serial}}
pxe_has_join_token='{{#vars.join_token}}yes{{/vars.join_token}}'
pxe_boot='for={{profile}}&once={{#once}}{{once}}{{/once}}'
pxe_refused=/tmp/pxe-permit-refused
pxe_succeeded=/tmp/pxe-success-reported

# A boot with secrets must report to a URL with its ticket. That URL is in the seed, which is in /
# while the initramfs is the root, and in /run/pxecluster afterwards.
pxe_phone_home=$(cat /run/pxecluster/phone-home.url 2>/dev/null || cat /phone-home.url 2>/dev/null ||
	echo '/phone-home/{{mac}}')

# pxe_get URL FILE: one attempt, without a proxy. Not every BusyBox has a wget with a timeout.
pxe_get() (
	unset http_proxy HTTP_PROXY https_proxy HTTPS_PROXY all_proxy ALL_PROXY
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

# In seconds. Unlike the date, it does not jump when the installer sets the clock.
pxe_uptime() {
	sed 's/[. ].*//' /proc/uptime 2>/dev/null || echo 0
}

# pxe_request SECONDS PATH FILE: try each node in turn until one replies with status 200. No further
# round begins after SECONDS. The pauses are counted too, because a chroot may lack /proc.
pxe_request() (
	unset IFS
	end=$(($(pxe_uptime) + $1)) paused=0
	while :; do
		for node in $pxe_nodes; do
			if pxe_get "$node/$2" "$3"; then exit 0; fi
		done
		[ "$paused" -lt "$1" ] && [ "$(pxe_uptime)" -lt "$end" ] || exit 1
		sleep 5
		paused=$((paused + 5))
	done
)

# Several installers send the output of their scripts only to a log.
pxe_show() {
	printf '%s\n' "$1" >&2
	printf 'pxecluster: %s\n' "$1" 2>/dev/null >>/dev/console || true
}

# Encode text for a URL's query. Control characters and bytes beyond ASCII become spaces.
pxe_encode() (
	export LC_ALL=C
	printf '%s' "$1" | tr -c ' -~' ' ' | sed -e 's/^\(.\{400\}\).*/\1/' -e 's/%/%25/g' \
		-e 's/&/%26/g; s/+/%2B/g; s/#/%23/g; s/;/%3B/g; s/"/%22/g; s/=/%3D/g' -e "s/'/%27/g" \
		-e 's/\[/%5B/g; s/]/%5D/g; s/[^A-Za-z0-9%.,:/()_@*!?$-]/+/g'
)

# report STATUS [TEXT]: STATUS is ok, failed, or installing for progress.
# - A success is repeated until a node acknowledges it. A reboot before that would install again.
# - A failure is repeated for two minutes; the function returns 1 if no node took it. None is sent
#   after the cluster has refused the permit, although the installer then runs its hook for errors.
# - Progress is sent once, and always returns 0.
report() (
	path="phone-home/${pxe_phone_home#*/phone-home/}?status=$1&text=$(pxe_encode "${2-}")&$pxe_boot"
	case $1 in
	ok)
		true 2>/dev/null >"$pxe_succeeded" || true
		until pxe_request 120 "$path" /dev/null; do
			pxe_show "the system is installed; waiting for a node to acknowledge that"
		done
		;;
	failed | error) [ -e "$pxe_refused" ] || pxe_request 120 "$path" /dev/null ;;
	*) pxe_request 0 "$path" /dev/null || true ;;
	esac
)

# The text of the seed, if this boot has one.
pxe_seed() (
	set +f
	cat /run/pxecluster/* 2>/dev/null || true
	[ ! -f /phone-home.url ] || cat /*.cfg /*.xml /join-token 2>/dev/null || true
)

# pxe_is_value WORD SEED: whether the word has the place of a value in the seed. It then follows
# "=", or precedes a quotation mark, a tag, "@", an option or the end of a line.
pxe_is_value() {
	case $1 in *[A-Za-z0-9]*) ;; *) return 1 ;; esac
	case "
$2
" in
	*[!A-Za-z0-9\$_-]"$1"[\"\'\<@]* | *[!A-Za-z0-9\$_-]"$1
"* | *="$1 "* | *" $1 --"*) return 0 ;;
	esac
	return 1
}

# An installer's error may quote its answers, and reports are not secret. This replaces password
# hashes, the words of eight or more characters that occur in the seed, and its shorter values.
pxe_without_secrets() (
	export LC_ALL=C
	unset IFS
	set -f
	seed=$(pxe_seed)
	text=$(printf '%s' "$1" | sed 's|[$][0-9a-z]\{1,2\}[$][A-Za-z0-9$./=,]*|...|g')
	# A secret may contain punctuation, or be a part of a URL.
	for word in $(printf '%s' "$text" | tr "\"'\`,;()<>" ' ') $(printf '%s' "$text" | tr -c 'A-Za-z0-9_-' ' '); do
		case $seed in *"$word"*) ;; *) continue ;; esac
		if [ ${#word} -ge 8 ]; then
			case $text in *"$word"*) text="${text%%"$word"*}...${text#*"$word"}" ;; esac
		elif pxe_is_value "$word" "$seed"; then
			# Only a whole word is replaced. The brackets give it a neighbour on each side.
			text="[$text]"
			rest=${text#*[!A-Za-z0-9]"$word"[!A-Za-z0-9]}
			if [ "$rest" != "$text" ]; then
				head=${text%?"$rest"}
				text="${head%"$word"}...${text#"$head"}"
			fi
			text=${text#?}
			text=${text%?}
		fi
	done
	printf '%s' "$text"
)

# report_error TEXT [OTHERWISE]: report a failure with TEXT, which is the installer's own message and
# may have several lines. OTHERWISE is sent if it is empty.
report_error() (
	export LC_ALL=C
	text=$(printf '%s' "$1" | tr -c '!-~' ' ' | sed 's/  */ /g; s/^ //; s/ $//; s/^\(.\{2000\}\).*/\1/')
	text=$(pxe_without_secrets "$text")
	report failed "${text:-${2-the installer failed, and the cause is not known}}"
)

# run_installer COMMAND...: run the command. If it fails, report its output from the first line that
# begins with "Error", or else its last line if that is a complaint, and return 1.
run_installer() (
	log=/tmp/pxe-installer.log
	echo 1 >$log.code
	{ "$@" 2>&1 && echo 0 >$log.code || echo $? >$log.code; } | tee $log || true
	code=$(cat $log.code)
	[ "$code" != 0 ] || exit 0
	# flatcar-install ends each failure with a line that names only the command of its script.
	output=$(tr '\r' '\n' <$log | sed '/^Error: return code [0-9]* from /,$d')
	text=$(printf '%s\n' "$output" | sed -n '/^Error/,$p')
	complaint="error|fail|cannot|can't|could not|unable|unavailable|invalid| not |no space|no such|denied|missing|wrong"
	[ -n "$text" ] || text=$(printf '%s\n' "$output" | sed -n '/[^[:space:]]/h; $g; $p' | grep -Ei "$complaint") || true
	report_error "$text" "$1 exited with code $code, and the cause is not known; see $log on the machine" || true
	exit 1
)

# fetch NAME FILE: store the profile's template NAME in FILE, from the seed or else from a node.
# Returns 1 if no node sent it.
fetch() {
	if [ -f "/run/pxecluster/$1" ]; then
		cp "/run/pxecluster/$1" "$2"
	elif [ -f /phone-home.url ] && [ -f "/$1" ]; then
		cp "/$1" "$2"
	else
		pxe_request 25 "t/{{mac_dash}}/$1" "$2"
	fi
}

# store_join_token ROOT: if the variable join_token is set, copy the template join-token to
# ROOT/etc/join-token. Returns 1 if that fails.
store_join_token() (
	[ -n "$pxe_has_join_token" ] || exit 0
	mkdir -p "$1/etc" && umask 077 && fetch join-token "$1/etc/join-token"
)

# system_args: print the kernel arguments after "---", which are also for the installed system. It omits
# those that configure an installer or its initramfs, and those that would need quoting.
system_args() (
	unset IFS
	set -f
	args=
	for word in $(sed -n 's/[^ ]*"[^"]*"//g; s/.* --- //p' /proc/cmdline 2>/dev/null); do
		case $word in
		inst.* | rd.* | coreos.* | ignition.* | root=* | initrd=* | BOOTIF=* | ip=* | nameserver=*) ;;
		*[!A-Za-z0-9_.,:=/@+!-]*) ;;
		*) args="${args:+$args }$word" ;;
		esac
	done
	printf '%s\n' "$args"
)

# ---- Checks before the permit. Each reports what it finds and returns 1; the caller must then stop.

pxe_fail() {
	pxe_show "$1"
	report_error "$1" || true
	return 1
}

# pxe_argument NAME: print the value of the last kernel argument of that name, if there is one.
pxe_argument() (
	unset IFS
	set -f
	value=
	# shellcheck disable=SC2013 # the arguments are words
	for word in $(cat /proc/cmdline 2>/dev/null); do
		case $word in "$1"=*) value=${word#*=} ;; esac
	done
	printf '%s\n' "$value"
)

# pxe_probe URL: print the file, as the installer would get it. Otherwise the error is in $pxe_probed.
# The certificate is not verified, because the installer may have been told to accept it.
pxe_probed=/tmp/pxe-probe.log
pxe_probe() (
	proxy=$(pxe_argument inst.proxy)
	proxy=${proxy:-$(pxe_argument proxy)}
	curl -fsSLkg -m 60 --retry 2 ${proxy:+-x "$proxy"} "$1" 2>$pxe_probed
)

# pxe_has_metadata URL. Some servers answer each request with a web page.
pxe_has_metadata() (
	text=$(pxe_probe "$1/repodata/repomd.xml") || exit 1
	printf '%s\n' "$text" | grep -qi '<html' || exit 0
	echo "the server sends a web page" >$pxe_probed
	exit 1
)

# pxe_subrepositories URL: the directories in which an installation tree keeps its packages. The
# base system needs BaseOS if the tree has that.
pxe_subrepositories() (
	tree=$(pxe_probe "$1/.treeinfo" || pxe_probe "$1/treeinfo") || true
	case $tree in *'[variant-BaseOS]'*) tree=$(printf '%s\n' "$tree" | sed -n '/^\[variant-BaseOS]/,/^\[/p') ;; esac
	printf '%s\n' "$tree" | sed -n 's/^repository *= *//p'
	pxe_probe "$1/media.1/products" | sed -n 's|^/\([^[:space:]][^[:space:]]*\).*|\1|p'
)

# check_repository ARGUMENT: whether the RPM repositories that this kernel argument names have their
# metadata. Other schemes than HTTP and FTP, and URLs that the installer completes, are not checked.
check_repository() (
	unset IFS
	set -f
	for url in $(pxe_argument "$1" | sed 's/,\([a-z]*:\)/ \1/g'); do
		case $url in *[\$?]*) continue ;; http://* | https://* | ftp://*) url=${url%/} ;; *) continue ;; esac
		if pxe_has_metadata "$url"; then continue; fi
		reason=$(sed -n '$s/^curl: ([0-9]*) //; $p' $pxe_probed)
		# A server that does not answer would only delay the report.
		case $reason in *'resolve'* | *'onnect'* | *'timed out'*) ;; *)
			for directory in $(pxe_subrepositories "$url"); do
				if pxe_has_metadata "$url/$directory"; then continue 2; fi
			done
			;;
		esac
		pxe_fail "no package repository at $(printf '%s' "$url" | sed 's|//[^/]*@|//|'): $reason" || exit 1
	done
)

# check_timezone NAME: whether the installer knows the time zone, if it has a list of them.
check_timezone() (
	zones=/usr/share/zoneinfo
	case $1 in '' | geoip) exit 0 ;; esac
	# The directory also has files that are not zones, such as posix/UTC.
	if [ -f $zones/tzdata.zi ]; then
		sed -n 's/^Z \([^ ]*\).*/\1/p; s/^L [^ ]* //p' $zones/tzdata.zi | grep -xF -e "$1" >/dev/null
	else
		[ ! -d $zones/Europe ] || [ -f "$zones/$1" ]
	fi ||
		pxe_fail "the installer does not know the time zone $1: set the variable timezone, such as Europe/Oslo"
)

# check_keyboard LAYOUTS: the same for XKB layouts, which are separated by commas.
check_keyboard() (
	unset IFS
	set -f
	layouts=/usr/share/X11/xkb/symbols
	[ -f $layouts/us ] || exit 0
	for layout in $(printf '%s' "$1" | tr , ' '); do
		[ -f "$layouts/$layout" ] ||
			pxe_fail "the installer does not know the keyboard layout $layout: set the variable keyboard, such as gb" ||
			exit 1
	done
)

# check_ubuntu_user NAME: whether Subiquity accepts the account, which it checks after early-commands.
check_ubuntu_user() (
	snap=/snap/subiquity/current
	# Older releases, such as that of Ubuntu 24.04.4, lack this check.
	for file in "$snap"/lib/python3*/site-packages/subiquity/server/controllers/identity.py; do
		[ ! -f "$file" ] || grep -q 'validate_username(' "$file" || exit 0
	done
	printf '%s\n' "$1" | LC_ALL=C grep -qxE '[a-z_][a-z0-9_-]{0,31}' ||
		pxe_fail "the installer rejects the user name $1: set the variable user to at most 32 of a-z, 0-9, _ and -, starting with a letter" ||
		exit 1
	! pxe_reserved_users $snap | grep -qxF -e "$1" ||
		pxe_fail "the installer reserves the user name $1: set the variable user to another one"
)

# Without the installer's own list, these are names for which Debian has allocated fixed IDs.
pxe_reserved_users() {
	cat "$1/reserved-usernames" 2>/dev/null && return
	sed 's/:.*//' /usr/share/base-passwd/*.master
	printf '%s\n' alias asterisk ceph ftn haclient hacluster libvirt-qemu mysql netplan opensrf qmail \
		slurm tac-plus vchkpw vpopmail
}

# check_yast_language PROFILE: YaST has far fewer languages than there are locales, and stops at any other.
check_yast_language() (
	files=/usr/share/YaST2/data/languages/language_
	name=$(sed -n 's|^ *<language>\([^.<]*\)[^<]*</language> *$|\1|p' "$1")
	# Several such lines leave it open which one counts.
	case $name in '' | *[[:space:]]*) exit 0 ;; esac
	[ ! -f ${files}en_US.ycp ] || [ -f "$files$name.ycp" ] ||
		pxe_fail "the installer does not know the language $name: set the variable locale, such as en_GB.UTF-8"
)

# ---- Sizes for one_disk, from the installer's own files. No smaller disk can work, but a larger one
# may still be too small. Each function prints 0 if it does not find the file.

# The smallest system on Ubuntu's medium.
ubuntu_bytes() {
	sed -n 's/^[ -]*size: \([0-9]*\)$/\1/p' /cdrom/casper/install-sources.yaml 2>/dev/null |
		sort -n | grep -m 1 . || echo 0
}

# Anaconda's autopart creates /boot, whose size depends on the release, and a root of at least 1 GiB.
autopart_bytes() (
	set +f
	gib=$(grep -hs -A 1 'mountpoint="/boot",' /usr/lib64/python3*/site-packages/pyanaconda/modules/storage/platform.py |
		sed -n 's/.*Size("\([1-9]\) *GiB").*/\1/p' | sort -n | sed -n 1p)
	echo $(((${gib:--1} + 1) << 30))
)

# yast_bytes PROFILE: the product's smallest root. Unless the profile says more about partitions, AutoYaST
# insists on room for snapshots.
yast_bytes() (
	if grep -Eq '<(partitions|enable_snapshots|storage)[ >]' "$1"; then echo 0 && exit; fi
	place='' kind='' gib=0 percent=0
	sed -n 's|^[[:space:]]*<\([a-z_/]*\)[^>]*>\([^<]*\).*|\1 \2|p' /control.xml 2>/dev/null |
		while read -r tag value unit; do
			case $tag:$unit in
			mount_point:) place=$value ;;
			fs_type:) kind=$value ;;
			min_size:GiB) gib=${value%.*} ;;
			snapshots_percentage:) percent=$value ;;
			/volume:)
				[ "$kind" = btrfs ] || percent=0
				[ "$place" != / ] || echo $(((gib << 30) * (100 + percent) / 100))
				place='' kind='' gib=0 percent=0
				;;
			esac
		done | sort -n | grep -m 1 . || echo 0
)

# ---- Disks, by their names in /sys/block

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

# Prints hdd, ssd, nvme or usb.
pxe_type() {
	case $1:$(readlink -f "/sys/block/$1") in
	*/usb[0-9]*/*) echo usb ;;
	nvme*) echo nvme ;;
	*) if pxe_is "$1" queue/rotational 1; then echo hdd; else echo ssd; fi ;;
	esac
}

# USB disks, SD cards, and Fibre Channel and iSCSI volumes, which may belong to other machines. The
# kernel's flag is of no use: it is also set for some RAID volumes and hot-plug SATA disks.
pxe_is_removable() {
	case $(readlink -f "/sys/block/$1") in
	*/usb[0-9]*/* | */rport-[0-9]*/* | */session[0-9]*/*) return 0 ;;
	*) pxe_is "$1" device/type SD ;;
	esac
}

# Whether NAME is a volume of NVMe over Fabrics, SRP or Ceph.
pxe_is_remote() (
	for file in "/sys/block/$1/device/transport" "/sys/block/$1/device"/nvme[0-9]*/transport; do
		case $(cat "$file" 2>/dev/null) in tcp | rdma | fc | loop) exit 0 ;; esac
	done
	[ "${1#rbd}" != "$1" ] || [ -e "/sys/block/$1/device/../../srp_host" ]
)

# The serial number as an inventory shows it. The sources and their order are those of lsblk.
pxe_serial() (
	export LC_ALL=C
	properties=$(udevadm info --query=property --path="/sys/block/$1" 2>/dev/null) || true
	for key in SCSI_IDENT_SERIAL ID_SCSI_SERIAL ID_SERIAL_SHORT ID_SERIAL; do
		serial=$(printf '%s\n' "$properties" | sed -n "s/^$key=//p")
		[ -z "$serial" ] || break
	done
	[ -n "$serial" ] ||
		serial=$(cat "/sys/block/$1/device/serial" || cat "/sys/block/$1/serial") 2>/dev/null || true
	printf '%s' "$serial" | sed 's/^ *//; s/ *$//' | tr -c 'A-Za-z0-9 ()+,./:@_-' _
)

pxe_bytes() {
	echo $(($(cat "/sys/block/$1/size") * 512))
}

# pxe_step BYTES: one unit of the last digit that is printed for this size.
pxe_step() (
	unit=1
	while [ $(($1 / unit)) -ge 1000 ]; do unit=$((unit * 1000)); done
	echo $((unit > 1 && $1 / unit < 10 ? unit / 10 : unit))
)

# The disk's size in bytes, rounded down to what is printed.
pxe_printed_bytes() (
	bytes=$(pxe_bytes "$1")
	echo $((bytes - bytes % $(pxe_step "$bytes")))
)

# The disk's size as pxectl prints it: "480 GB", "1.9 TB".
pxe_size_text() (
	tenths=$(($(pxe_printed_bytes "$1") * 10))
	for unit in B kB MB GB TB PB; do
		[ "$tenths" -ge 10000 ] || break
		tenths=$((tenths / 1000))
	done
	number=$((tenths / 10)).$((tenths % 10))
	echo "${number%.0} $unit"
)

# The kernel's names of all disks, one per line. Loop, RAM, RAID and LVM devices have no `device`.
pxe_disks() (
	set +f
	for path in /sys/block/*; do
		if [ -e "$path/device" ] && pxe_is_writable "${path##*/}"; then echo "${path##*/}"; fi
	done
)

# pxe_firmware_arrays NAME: the RAID volumes of the firmware, such as Intel VROC, that use the disk.
# Their metadata is in a container, whose own version reads "external:imsm" or "external:ddf".
pxe_firmware_arrays() (
	set +f
	for holder in "/sys/block/$1"/holders/md*; do
		case $(cat "/sys/block/${holder##*/}/md/metadata_version" 2>/dev/null) in
		external:[/-]*) echo "${holder##*/}" ;;
		esac
	done
)

# The number of an array can change at each boot, so this prefers the name that the firmware has stored.
pxe_describe_array() (
	set +f
	path=$1
	for link in /dev/md/*; do
		[ "$(readlink -f "$link")" != "/dev/$1" ] || path=$link
	done
	echo "$path ($(pxe_size_text "$1") firmware $(cat "/sys/block/$1/md/level"))"
)

# The disks for a message: "sda (500 GB hdd, serial=Z1D2), sdb (16 GB usb, removable)", or "none".
# A RAID volume of the firmware stands for its members.
pxe_describe_disks() (
	text='' listed=' '
	for name in $(pxe_disks); do
		arrays=$(pxe_firmware_arrays "$name")
		for array in $arrays; do
			case $listed in *" $array "*) continue ;; esac
			text="${text:+$text, }$(pxe_describe_array "$array")" listed="$listed$array "
		done
		[ -z "$arrays" ] || continue
		facts="$(pxe_size_text "$name") $(pxe_type "$name")" serial=$(pxe_serial "$name")
		if pxe_is_removable "$name"; then facts="$facts, removable"; fi
		text="${text:+$text, }$(echo "$name" | tr '!' /) ($facts${serial:+, serial=$serial})"
	done
	echo "${text:-none}"
)

# Report why no disk is erased, and list the disks. A node keeps 150 characters of a report, so a longer
# list goes to the boot log in pairs.
pxe_refuse() (
	disks=$(pxe_describe_disks)
	text="$1. Found: $disks"
	pxe_show "$text"
	if [ ${#text} -gt 150 ] && [ "$disks" != "${disks#*), }" ]; then
		printf '%s\n' "$disks" | sed 's/), /)|/g; s/|\([^|]*\)\(|\{0,1\}\)/, \1\2/g' | tr '|' '\n' |
			while read -r pair; do report installing "found $pair"; done
		text="$1. Found (all are in pxectl boot log): $disks"
	fi
	report failed "$text" || true
)

# ---- Choosing the disk. The rules are those of pxecluster's agent, and one table tests both.

# pxe_bound TEXT: print a size such as 400GB, 1.92 TB or 64GiB in bytes, or return 1.
pxe_bound() (
	unit=${1##*[0-9]}
	number=${1%"$unit"}
	case $number in '' | *[!0-9.]* | .* | *.*.* | *.????*) exit 1 ;; esac
	case ${unit# } in
	'' | B) scale=1 ;;
	kB | KB) scale=1000 ;;
	MB) scale=1000000 ;;
	GB) scale=1000000000 ;;
	TB) scale=1000000000000 ;;
	K | KiB) scale=$((1 << 10)) ;;
	M | MiB) scale=$((1 << 20)) ;;
	G | GiB) scale=$((1 << 30)) ;;
	T | TiB) scale=$((1 << 40)) ;;
	*) exit 1 ;;
	esac
	case $number in *.???) divisor=1000 ;; *.??) divisor=100 ;; *.?) divisor=10 ;; *) divisor=1 ;; esac
	digits=$(echo "$number" | sed 's/\.//; s/^0*\(.\)/\1/')
	[ ${#digits} -le 18 ] && [ "$digits" -le $((9000000000000000000 / scale)) ] &&
		echo $((digits * scale / divisor))
)

# Set min_bytes and max_bytes from MIN..MAX. Drives are slightly larger than their labels, so MAX
# includes the sizes that round down to it: 1TB up to 1.099 TB, 1.92TB up to 1.929 TB.
pxe_parse_size() {
	case $1 in *..*) ;; *) return 1 ;; esac
	[ -z "${1%%..*}" ] || min_bytes=$(pxe_bound "${1%%..*}") || return 1
	[ -n "${1#*..}" ] || return 0
	max_bytes=$(pxe_bound "${1#*..}") && [ "$min_bytes" -le "$max_bytes" ] || return 1
	step=$(pxe_step "$max_bytes")
	while [ $((max_bytes % step)) != 0 ]; do step=$((step / 10)); done
	max_bytes=$((max_bytes + step - 1))
}

# A path in a rule is absolute, or relative to /dev.
pxe_absolute() {
	case $1 in /*) printf '%s\n' "$1" ;; *) printf '/dev/%s\n' "$1" ;; esac
}

# Set the variables of the first two lines from the rule, or return 1.
pxe_parse_rule() {
	rule_path='' rule_serial='' rule_type='' rule_size='' rule_smallest=''
	min_bytes=0 max_bytes=9000000000000000000
	[ -n "$1" ] || return 0
	# The name of a link may contain "," and "=".
	if [ -e "$(pxe_absolute "$1")" ]; then rule_path=$1 && return 0; fi
	rest=$1,
	while [ -n "$rest" ]; do
		word=${rest%%,*} rest=${rest#*,}
		while [ "$word" != "${word# }" ]; do word=${word# }; done
		case $word in
		smallest) [ -z "$rule_smallest" ] && rule_smallest=yes ;;
		serial=?*) [ -z "$rule_serial" ] && rule_serial=${word#*=} ;;
		type=hdd | type=ssd | type=nvme | type=usb) [ -z "$rule_type" ] && rule_type=${word#*=} ;;
		size=*) [ -z "$rule_size" ] && rule_size=${word#*=} && pxe_parse_size "$rule_size" ;;
		'' | *=*) false ;;
		*) [ -z "$rule_path" ] && rule_path=$word ;;
		esac || return 1
	done
}

# pxe_admits NAME TYPE: whether the disk meets the rule's serial number and size, and has this type.
pxe_admits() {
	{ [ -n "$rule_path$rule_serial" ] || ! pxe_is_removable "$1"; } &&
		{ [ -z "$rule_serial" ] || [ "$(pxe_serial "$1")" = "$rule_serial" ]; } &&
		{ [ -z "$2" ] || [ "$(pxe_type "$1")" = "$2" ]; } &&
		[ "$(pxe_bytes "$1")" -ge "$min_bytes" ] && [ "$(pxe_bytes "$1")" -le "$max_bytes" ]
}

# pxe_match TYPE: print those of $candidates that meet the rule, with TYPE in place of the rule's.
pxe_match() (
	found='' least=0 size=0
	for name in $candidates; do
		pxe_admits "$name" "$1" || continue
		[ -z "$rule_smallest" ] || size=$(pxe_printed_bytes "$name")
		if [ -z "$found" ] || [ "$size" -lt "$least" ]; then
			found=$name least=$size
		elif [ "$size" = "$least" ]; then
			found="$found $name"
		fi
	done
	echo "$found"
)

# The next three functions end pxe_choose_disk with the reason if the choice could be a mistake.

# type=ssd excludes NVMe disks, but an operator who asks for the smallest SSD may mean one.
pxe_check_nvme() {
	[ "$rule_type,$rule_smallest" = ssd,yes ] || return 0
	for nvme in $(pxe_match nvme); do
		[ "$(pxe_printed_bytes "$nvme")" -ge "$(pxe_printed_bytes "$1")" ] ||
			pxe_stop "type=ssd excludes the smaller NVMe disk $nvme: use type=nvme, or add a size"
	done
}

pxe_check_drivers() {
	for device in /sys/bus/pci/devices/*; do
		case $(cat "$device/class" 2>/dev/null) in
		0x01*)
			[ -e "$device/driver" ] ||
				pxe_stop "storage controller ${device##*/} has no driver, so disks may be hidden: $pxe_name_it"
			;;
		esac
	done
}

pxe_check_local() {
	! pxe_is_remote "$1" || pxe_stop "$1 is a network volume: $pxe_name_it"
}

pxe_name_it='set the variable disk to a path or serial number'

pxe_stop() {
	printf '%s\n' "$1"
	exit 1
}

# pxe_choose_disk RULE: print the name of the disk, or print the reason and return 1.
pxe_choose_disk() (
	rule=$1
	pxe_parse_rule "$rule" ||
		pxe_stop "disk=$rule is not a rule: use a path, serial=TEXT, type=hdd|ssd|nvme, size=400GB..1TB or smallest"
	if [ -n "$rule_path" ]; then
		# A path may also name a RAID or multipath device.
		path=$(readlink -f "$(pxe_absolute "$rule_path")") && [ -e "$path" ] ||
			pxe_stop "disk $rule_path does not exist"
		candidates=$(echo "${path#/dev/}" | tr / '!')
		pxe_is_writable "$candidates" || pxe_stop "$rule_path is not a whole, writable disk"
	else
		candidates=$(pxe_disks)
	fi
	# shellcheck disable=SC2046 # a list of names
	set -- $(pxe_match "$rule_type")
	if [ $# != 1 ]; then
		[ -z "$rule" ] || pxe_stop "$# disks match disk=$rule"
		[ $# = 0 ] || pxe_stop "several disks: set the variable disk"
		pxe_stop "no non-removable disk"
	fi
	pxe_check_nvme "$1"
	if [ -z "$rule_path$rule_serial" ]; then
		pxe_check_drivers
		pxe_check_local "$1"
	fi
	echo "$1"
)

# Print the name of the disk that the cluster has planned, if the rule no longer selects it. Return 1 if
# the rule decides, as it does after that disk was replaced.
pxe_planned_disk() (
	[ -n "$pxe_planned" ] || exit 1
	if name=$(pxe_choose_disk "$pxe_disk") && [ "$(pxe_serial "$name")" = "$pxe_planned" ]; then exit 1; fi
	name=$(pxe_choose_disk "serial=$pxe_planned") && ! pxe_is_removable "$name" && echo "$name"
)

# ---- The permit

# The machine's MAC addresses, separated by commas. A bond hides the permanent ones of its cards. A
# node reads only the first 64, so the address that booted comes first if the machine has it.
pxe_macs() (
	list=,
	for file in /sys/class/net/*/bonding_slave/perm_hwaddr /sys/class/net/*/address; do
		mac=$(cat "$file" 2>/dev/null) || continue
		case $list in *",$mac,"*) continue ;; esac
		case $mac in
		00:00:00:00:00:00) ;;
		'{{mac}}') list=,$mac$list ;;
		??:??:??:??:??:??) [ ${#list} -gt $((64 * 18)) ] || list=$list$mac, ;;
		esac
	done
	list=${list#,}
	echo "${list%,}"
)

# pxe_link NAME: the disk's link in /dev/disk, chosen as for an inventory.
pxe_link() (
	set +f
	for link in /dev/disk/by-id/nvme-eui.* /dev/disk/by-id/nvme-uuid.* /dev/disk/by-path/*-nvme-* \
		/dev/disk/by-id/* /dev/disk/by-path/*; do
		if [ "$(readlink -f "$link")" = "/dev/$1" ]; then printf '%s' "$link" && exit; fi
	done
)

# pxe_with_disks PATH: append the size and serial number of each disk. A URL may have 2048 bytes.
pxe_with_disks() (
	path="$1&disks="
	for name in $(pxe_disks); do
		word=$(pxe_bytes "$name"):$(pxe_serial "$name" | tr -c 'A-Za-z0-9' _)
		if [ $((${#path} + ${#word})) -gt 2000 ]; then path=${path}more && break; fi
		path=$path$word,
	done
	printf '%s' "$path"
)

# pxe_permit NAME: whether the cluster permits this boot to erase the disk.
pxe_permit() (
	disk=$(echo "$1" | tr '!' /)
	boot_id=$(cat /proc/sys/kernel/random/boot_id 2>/dev/null) || true
	model=$(sed 's/ *$//' "/sys/block/$1/device/model" 2>/dev/null) || true
	path="phone-home/${pxe_phone_home#*/phone-home/}?status=permit&refusal=200&$pxe_boot"
	path="$path&boot_id=$boot_id&disk=$(pxe_encode "$disk")&bytes=$(pxe_bytes "$1")"
	path="$path&model=$(pxe_encode "$model")&serial=$(pxe_encode "$(pxe_serial "$1")")"
	path="$path&link=$(pxe_encode "$(pxe_link "$disk")")&type=$(pxe_type "$1")"
	if pxe_is_removable "$1"; then path="$path&removable=1"; fi
	reply=$(pxe_request 120 "$(pxe_with_disks "$path&macs=$(pxe_macs)")" -) || reply=
	case $reply in
	granted)
		[ ! -e "$pxe_refused" ] || rm "$pxe_refused"
		exit
		;;
	refused:*)
		true 2>/dev/null >"$pxe_refused" || true
		pxe_show "no permit to erase /dev/$disk:${reply#refused:}"
		;;
	*)
		text="no permit to erase /dev/$disk: no node with a quorum answered for two minutes"
		pxe_show "$text"
		report failed "$text" || true
		;;
	esac
	exit 1
)

# one_disk [BYTES [CHECK]]: print the path of the one disk to erase, once the cluster has permitted that. This is
# the planned disk, or else the disk that meets the conditions in the variable `disk`, or else the only non-removable disk.
# Otherwise the function shows the reason, reports it unless it is the cluster's refusal, and
# returns 1. The caller must then stop without writing. A disk of fewer than BYTES is refused. The command
# CHECK gets the disk's path before the permit, and behaves like the checks above.
one_disk() (
	unset IFS
	set +f
	pxe_settle
	if ! name=$(pxe_planned_disk || pxe_choose_disk "$pxe_disk"); then
		pxe_refuse "$name"
		exit 1
	fi
	if [ "$(pxe_bytes "$name")" -lt "${1:-0}" ]; then
		pxe_refuse "$name is too small: the system needs at least $(($1 / 1000000)) MB"
		exit 1
	fi
	"${2:-true}" "$(pxe_node "$name")" >&2 || exit 1
	pxe_permit "$name" || exit 1
	for array in $(pxe_firmware_arrays "$name"); do
		text="warning: $name is a member of $(pxe_describe_array "$array"), and erasing it breaks that array"
		pxe_show "$text"
		report installing "$text"
	done
	echo "/dev/$name" | tr '!' /
)

pxe_settle() {
	udevadm settle >/dev/null 2>&1 || true
}

# ---- Wiping the disk. These functions take a device's directory in /sys.

pxe_node() {
	echo "/dev/${1##*/}" | tr '!' /
}

# The directories of the device's partitions, and then its own.
pxe_parts() (
	for file in "$1"/*/partition; do
		[ ! -e "$file" ] || echo "${file%/partition}"
	done
	echo "$1"
)

# The directories of all arrays and volumes that are built on the device, the topmost first.
pxe_holders() (
	for part in $(pxe_parts "$1"); do
		for holder in "$part"/holders/*; do
			[ -e "$holder" ] || continue
			pxe_holders "/sys/block/${holder##*/}"
			echo "/sys/block/${holder##*/}"
		done
	done
)

# pxe_is_listed FILE DIRECTORY: whether a line of /proc/mounts or /proc/swaps starts with the device.
pxe_is_listed() (
	for source in $(sed -n 's|^\(/dev/[^[:space:]]*\).*|\1|p' "$1" 2>/dev/null); do
		[ "$(readlink -f "$source")" != "$(pxe_node "$2")" ] || exit 0
	done
	exit 1
)

# Stop the swap areas, arrays and volumes on the device. This leaves their metadata as it is.
pxe_release() (
	for user in $(pxe_holders "$1") "$1"; do
		for part in $(pxe_parts "$user"); do
			if pxe_is_listed /proc/swaps "$part"; then swapoff "$(pxe_node "$part")"; fi
		done
		if [ "$user" = "$1" ]; then
			break
		elif [ -e "$user/md" ]; then
			mdadm --stop "$(pxe_node "$user")"
		elif [ -e "$user/dm" ]; then
			dmsetup remove "$(cat "$user/dm/name")"
		fi
	done
)

# Print what uses the device. Returns 1 if nothing does.
pxe_user() (
	for holder in $(pxe_holders "$1"); do
		echo "${holder##*/}" && exit 0
	done
	for part in $(pxe_parts "$1"); do
		if pxe_is_listed /proc/mounts "$part" || pxe_is_listed /proc/swaps "$part"; then
			echo "a file system or swap area on ${part##*/}" && exit 0
		fi
	done
	exit 1
)

# The partitions of a multipath device are volumes on it, which pxe_release removes, and its paths
# show none. This prints START:SECTORS for each, which applies to the device and to its paths.
pxe_multipath_parts() (
	for holder in $(pxe_holders "$1"); do
		case $(cat "$holder/dm/uuid" 2>/dev/null) in
		part*-mpath-*)
			dmsetup table "$(cat "$holder/dm/name")" | {
				read -r _ sectors target _ start && [ "$target" = linear ] &&
					echo "$start:$sectors"
			} || exit 1
			;;
		esac
	done
)

# pxe_clear_ends NODE START SECTORS: zero the first and last 4 MiB of the range. RAID, LVM and file
# systems keep their signatures there.
pxe_clear_ends() (
	[ -e "$1" ] || exit 1
	# An extended partition appears with a size of two sectors, or one logical block.
	[ "$3" -gt 8 ] || exit 0
	count=$(($3 < 8192 ? $3 : 8192))
	for start in "$2" $(($2 + $3 - count)); do
		dd if=/dev/zero of="$1" bs=512 count=$count seek="$start" conv=notrunc,fsync || exit 1
	done
)

# pxe_clear_signatures DIRECTORY RANGES: clear the ranges, each partition, and the device itself.
pxe_clear_signatures() (
	for range in $2; do
		pxe_clear_ends "$(pxe_node "$1")" "${range%:*}" "${range#*:}" || exit 1
	done
	for part in $(pxe_parts "$1"); do
		sectors=$(cat "$part/size") && pxe_clear_ends "$(pxe_node "$part")" 0 "$sectors" || exit 1
	done
)

# wipe_disk PATH: stop the arrays and volumes on the disk, and erase its signatures and partition
# table. An installer that finds a member of an array or volume group on its disk also erases the
# members on other disks. If the function returns 1, it has reported the failure, and the caller
# must not start the installer.
wipe_disk() (
	unset IFS
	set +f
	exec >&2
	sys=/sys/block/$(echo "${1#/dev/}" | tr / '!')
	problem=
	# udev examines a device after each write. It may then start an array whose signature is at the
	# end and not yet erased, so a second round stops that array.
	for _ in 1 2; do
		if ! ranges=$(pxe_multipath_parts "$sys"); then
			problem=${problem:-"cannot locate the multipath partitions of $1, so it was not erased"}
			break
		fi
		# udev may hold a device open for a moment, and a RAID container stops only after its arrays.
		for _ in 1 2 3; do
			pxe_release "$sys" || true
			pxe_settle
			user=$(pxe_user "$sys") || break
		done
		if [ -n "$user" ]; then
			problem=${problem:-"$1 is in use by $user, so it was not erased: stop or remove that first"}
			break
		elif ! pxe_clear_signatures "$sys" "$ranges"; then
			problem="cannot erase $1"
			break
		fi
		pxe_settle
		blockdev --rereadpt "$1" || true # not every device can have partitions
		pxe_settle
		user=$(pxe_user "$sys") || exit 0
		problem="$user started on $1 while it was being erased: install again"
	done
	echo "$problem"
	report failed "$problem" || true
	exit 1
)

# ---- Anaconda

# The minute of the day at which Anaconda logged the entry.
pxe_minute() (
	rest=${1#*:}
	echo $(((1${1%%:*} - 100) * 60 + 1${rest%%:*} - 100))
)

# anaconda_error: print the error that stopped Anaconda. This is the last critical entry of its log,
# without the frames of the traceback. Or it is the last error, unless Anaconda has begun another
# task or has run for minutes after that. An entry may have several lines.
anaconda_error() (
	text='' level='' state=other first='' last=''
	while IFS= read -r line; do
		case $line in [0-9][0-9]:[0-9][0-9]:??,???\ *) last=$line ;; esac
		case $state:$level:$line in
		*:??:??:??,???\ CRT\ * | *:ERR:??:??:??,???\ ERR\ * | *::??:??:??,???\ ERR\ *)
			first=$line line=${line#* } state=message text=''
			level=${line%% *} line=${line#*: }
			;;
		*:ERR:??:??:??,???\ *' Task started: '*) state=other text='' ;;
		*:??:??:??,???\ *) state=other ;;
		esac
		case $state:$line in
		other:* | message: | frames: | frames:\ *) ;;
		message:Traceback\ *) state=frames ;;
		frames:*) state=message text=$(printf '%s\n' "$line" | sed 's/^[A-Za-z0-9_.]*\.\([A-Z]\)/\1/') ;;
		*) text="${text:+$text }$line" ;;
		esac
	done 2>/dev/null </tmp/anaconda.log || true
	if [ "$level" = ERR ] && [ $((($(pxe_minute "$last") - $(pxe_minute "$first") + 1440) % 1440)) -gt 1 ]; then
		text=
	fi
	printf '%s\n' "${text:-the cause is not known; see /tmp/anaconda.log on the machine}" | tr -s ' '
)

# The numbered lines of the kickstart that reach the process which runs the scripts since RHEL 10.
pxe_runtime_lines() {
	grep -n '' /run/install/ks.cfg | sed -En '
		/^[0-9]+:%(pre-install|post|onerror|traceback)\b/,/^[0-9]+:%end/{p;d}
		/^[0-9]+:%(pre|packages|addon|certificate)\b/,/^[0-9]+:%end/d
		/^[0-9]+: *(cmdline|text|graphical|driverdisk|eula|logging|mediacheck|rdp|rescue|sshpw|updates|vnc)\b/p'
}

# Print the log entry about a failed script that has --erroronfail. Returns 1 if there is none. Since
# RHEL 10, a separate process runs all scripts but %pre. It logs to /tmp/syslog, and counts only its own
# lines. Which lines those are depends on the release, so its exception also shows that a script was fatal.
pxe_fatal_script() (
	entry='Error code [0-9-]* running the kickstart script at line [0-9]*'
	separate=$(grep -os "ERROR:anaconda[a-z.]*:$entry" /tmp/syslog | sed 's/.*://')
	{
		grep -os "$entry" /tmp/anaconda.log
		[ -z "$separate" ] || printf '%s\n' "$separate" | while read -r found; do
			pxe_runtime_lines | sed -n "${found##* }s/^\([0-9]*\):.*/${found% *} \1/p"
		done
	} | while read -r found; do
		sed -n "${found##* }p" /run/install/ks.cfg | grep -q '^%.*[[:space:]]--erroronfail' && echo "$found"
	done | grep -m 1 . && exit
	[ -n "$separate" ] && grep -q 'errors\.runtime\.ScriptError' /tmp/syslog &&
		printf '%s\n' "$separate" | sed -n '$s/the kickstart script at line.*/a kickstart script; see \/tmp\/ks-script-*.log on the machine/p'
)

# Anaconda removes this file whenever it exits by itself.
pxe_anaconda_was_killed() (
	pid=$(cat /run/anaconda.pid) && [ -n "$pid" ] && ! kill -0 "$pid" && [ -e /run/anaconda.pid ]
)

# watch_anaconda: report the failures for which Anaconda does not or cannot run %onerror: an invalid
# kickstart, a failed script, a crash, and a kill. Call it at the end of %pre. It continues in the background.
watch_anaconda() {
	(
		set +e
		trap '' HUP
		text=
		while [ -z "$text" ] && [ -e /tmp/anaconda.log ]; do
			sleep 2
			if grep -Eq '^[0-9:,]+ ERR [a-z.]*kickstart\.parsing: ' /tmp/anaconda.log; then
				text=$(anaconda_error)
				# The rest of the message may quote a secret.
				[ ! -d /run/pxecluster ] || text=${text%%:*}
			elif text=$(pxe_fatal_script) || [ -e "$pxe_succeeded" ]; then
				:
			elif grep -Eq '^[0-9:,]+ CRT [a-z.]*exception: ' /tmp/anaconda.log; then
				text=$(pxe_without_secrets "$(anaconda_error)")
			elif pxe_anaconda_was_killed; then
				text="its process was killed, possibly for lack of memory"
			fi
		done
		[ -z "$text" ] || report failed "Anaconda: $text"
	) </dev/null >/dev/null 2>&1 &
}
