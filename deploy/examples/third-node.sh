#!/bin/sh
# Joins further servers to the cluster over ssh. Run it as root on a node, with the names of servers that have pxecluster
# installed. Each name becomes the node's name.
# usage: third-node.sh INTERFACE NAME [NAME ...]
set -eu

interface=${1:?usage: third-node.sh INTERFACE NAME [NAME ...]}
shift
for name in "$@"; do
	# The token is valid for one join with this name, for ten minutes.
	# shellcheck disable=SC2029 # $interface is meant to expand locally
	pxectl cluster token create --for "$name" --valid 10m |
		ssh "root@$name" "read -r token && pxectl cluster join \"\$token\" --interface $interface"
done
pxectl status    # its FAILOVER line says whether service addresses are still missing
