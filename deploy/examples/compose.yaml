# One node; see containers.md in the manual. Before the first start, with an unused service address for each node:
#   docker compose run --rm node pxectl cluster init --name lab --interface eth1 --service 10.20.0.5,10.20.0.6,10.20.0.7
name: pxecluster
services:
  node:
    image: localhost/pxecluster:0.9.0
    container_name: pxecluster
    network_mode: host
    cap_add: [NET_RAW, NET_ADMIN]
    volumes:
      - config:/etc/pxecluster
      - state:/var/lib/pxecluster
    restart: unless-stopped
    stop_grace_period: 25s
volumes:
  config: {name: pxe-config}
  state: {name: pxe-state}
