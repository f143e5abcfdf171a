# One node; see containers.md in the manual. Before the first start:
#   docker compose run --rm node pxectl cluster init --name lab --interface eth1
name: pxecluster
services:
  node:
    image: localhost/pxecluster:0.7.0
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
