# /etc/pxecluster/node.yaml: the local settings of one node. Everything else (subnets, leases, profiles, images) is
# replicated by the cluster and changed with pxectl.
#
# `pxectl cluster init` and `pxectl cluster join` write this file. Edit only the settings marked "editable", check the
# file with `pxed --check`, then run `systemctl restart pxecluster`.

name: pxe1                     # as shown by `pxectl status`; set when the node joined
id: 1                          # assigned by the cluster; never reused
cluster_id: 00112233445566778899aabbccddeeff   # as shown by `pxectl cluster info`

interface: eth1                # the boot interface, on which the node answers DHCP (editable)
serve_ip: 10.20.0.11           # the node's address on that interface, for TFTP and HTTP

# Listening addresses, as "ADDRESS:PORT". The other nodes store them at the join, so after a change here, run on
# another node: pxectl node set NAME --address IP
peer: "10.20.0.11:7440"        # replication between nodes (CurveZMQ)
api: "10.20.0.11:7441"         # remote pxectl (CurveZMQ)
join: "10.20.0.11:7442"        # new nodes with a join token (CurveZMQ)

http_port: 80                  # boot files and metrics
tftp_port: 69                  # PXE ROMs support only port 69
tftp_single_port: no           # yes: also send data from that port, for clients behind NAT (editable)

data: /var/lib/pxecluster      # Raft log, state and images; the disk must honour fsync and have space for all images
keys: /etc/pxecluster/keys
socket: /run/pxecluster/api.sock   # local pxectl, for root and the group pxecluster

log_level: info                # error, warn, info or debug, which also logs each DISCOVER and OFFER (editable)
