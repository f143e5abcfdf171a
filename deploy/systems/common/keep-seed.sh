# initramfs-tools, on which casper runs, sources /conf/param.conf after each of its boot scripts.
# Only /run outlives the initramfs, so the seed goes there.
[ -d /run/pxecluster ] || (mkdir -m 700 /run/pxecluster && cd / && cp @{seed} /run/pxecluster/)
