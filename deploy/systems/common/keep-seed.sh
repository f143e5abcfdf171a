# initramfs-tools, on which casper runs, sources /conf/param.conf after each of its boot scripts.
# Only /run outlives the initramfs, so the seed goes there. An initramfs without BusyBox has no cp.
[ -d /run/pxecluster ] || (
	umask 077
	mkdir /run/pxecluster || exit
	for file in @{seed}; do cat "/$file" >"/run/pxecluster/$file"; done
)
