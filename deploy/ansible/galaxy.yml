namespace: pxecluster
name: pxe
version: 0.9.0
readme: README.md
authors: [pxecluster]
description: Hosts, groups, profiles and one-time boots of a pxecluster
license: [Apache-2.0]
tags: [infrastructure, pxe, dhcp, provisioning]
