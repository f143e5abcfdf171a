# Alerts for pxecluster. critical: machines cannot get an address or boot, or soon will not. warning: act today. info: not urgent.
# Every node exports the cluster-wide metrics. `max by` picks one value, so the failure or restart of one node raises no false alert.
groups:
  - name: pxecluster-cluster
    rules:
      - alert: PxeClusterDown
        expr: max by (cluster) (up{job="pxecluster"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: no node responds to Prometheus"
          description: >-
            Either all nodes are down, so no machine can get an address or boot, or Prometheus cannot reach them. Run `pxectl status` on a node. If
            that fails, check `systemctl status pxecluster`.

      - alert: PxeNoQuorum
        expr: max by (cluster) (pxecluster_quorum) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: the cluster has no quorum"
          description: >-
            Nodes still extend leases, and serve new machines until their fallback pools are exhausted. The configuration cannot be changed. Start the
            nodes that `pxectl status` lists as down. Use `pxectl cluster recover` only if they are permanently lost.

      - alert: PxeNodeDown
        expr: max by (cluster, node) (pxecluster_node_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.cluster }}: node {{ $labels.node }} is down
            {{- with printf "pxecluster_node_info{cluster=%q,node=%q,host_name!=''}" $labels.cluster $labels.node | query }}
            (server {{ . | first | label "host_name" }}){{ end }}
          description: >-
            The other nodes have taken over. Start the node; it catches up automatically. `pxectl status` shows whether the quorum survives another
            failure. If the node is permanently lost, run `pxectl node remove {{ $labels.node }} --force` and join a replacement.

      - alert: PxeNodeStalled
        expr: max by (cluster, node) (pxecluster_node_stalled) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.cluster }}: node {{ $labels.node }} is stalled
            {{- with printf "pxecluster_node_info{cluster=%q,node=%q,host_name!=''}" $labels.cluster $labels.node | query }}
            (server {{ . | first | label "host_name" }}){{ end }}
          description: >-
            The node runs but cannot work, usually because its disk hangs. The other nodes have taken over, if they can. `pxectl health` names the cause.

      - alert: PxeNodeOutOfService
        expr: max by (cluster, node) (pxecluster_node_condition{out_of_service="true"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.cluster }}: node {{ $labels.node }} runs, but is out of service
            {{- with printf "pxecluster_node_info{cluster=%q,node=%q,host_name!=''}" $labels.cluster $labels.node | query }}
            (server {{ . | first | label "host_name" }}){{ end }}
          description: >-
            Machines do not boot from this node, so it cannot take over from another one. `pxectl status` shows its conditions, and what to do.

      - alert: PxeNodeHalfConnected
        expr: max by (cluster, node) (pxecluster_node_bad_links) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.cluster }}: a link of node {{ $labels.node }} is broken or loses packets
            {{- with printf "pxecluster_node_info{cluster=%q,node=%q,host_name!=''}" $labels.cluster $labels.node | query }}
            (server {{ . | first | label "host_name" }}){{ end }}
          description: >-
            The cluster may not survive the loss of another node. `pxectl health` names the link; check its cables, switch ports and firewalls.

      - alert: PxeNodeIsolated
        expr: pxecluster_isolated == 1 and on (cluster) max by (cluster) (pxecluster_quorum) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.instance }} is isolated from the other nodes"
          description: >-
            The node serves new machines from its fallback pool. Check its cable, switch port and firewall (TCP 7440 between nodes). `pxectl status`
            on {{ $labels.instance }} shows since when it is isolated, and how many addresses are left.

      - alert: PxeNodeBehind
        expr: max by (cluster, node) (pxecluster_node_lag_seconds and pxecluster_node_up == 1 and pxecluster_node_stalled == 0) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.cluster }}: node {{ $labels.node }} lags behind
            {{- with printf "pxecluster_node_info{cluster=%q,node=%q,host_name!=''}" $labels.cluster $labels.node | query }}
            (server {{ . | first | label "host_name" }}){{ end }}
          description: >-
            The node has been more than five seconds behind for ten minutes, usually because of a slow disk or network. Check whether the lag grows:
            `pxectl node list`.

      - alert: PxeNodeSlow
        expr: pxecluster_loop_longest_turn_seconds > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.instance }} is unresponsive for {{ $value | humanizeDuration }} at a time"
          description: >-
            The host is short of CPU or memory. Check its other processes with `top`. To move its work to the other nodes, run
            `pxectl node drain {{ $labels.instance }}`.

      - alert: PxeServiceAddressLost
        expr: max by (cluster, ip) (pxecluster_service_address) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: service address {{ $labels.ip }} has no owner"
          description: >-
            Machines that load from this address cannot boot. Failover normally takes seconds; `pxectl status` shows what prevents it.

      - alert: PxeForeignDhcpServer
        expr: max by (cluster) (pxecluster_foreign_dhcp_servers) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: another DHCP server is active"
          description: >-
            Machines may get a wrong address or fail to boot. `pxectl status` shows the server's IP and MAC address. Stop that server, or run
            `pxectl cluster set dhcp=proxy` if it should assign the addresses.

      - alert: PxeLeasedTwice
        expr: max by (cluster) (pxecluster_merge_conflicts) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $value }} addresses were leased to two machines"
          description: >-
            This is a bug. Save the logs of all nodes (`journalctl -u pxecluster`) and report it. `pxectl status` has details.

      - alert: PxeLookAfter
        expr: min by (cluster) (pxecluster_warnings) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.cluster }}: `pxectl status` has had {{ $value }} warnings for an hour"
          description: >-
            Run `pxectl status` to see the warnings and their remedies.

  - name: pxecluster-boots
    rules:
      # Boots of the last half hour. A system that never requests an address, such as memtest, counts as failed: exclude its profile here.
      - record: pxecluster:boots_failed:increase30m
        expr: max by (cluster, profile) (sum by (cluster, instance, profile) (increase(pxecluster_boots_failed_total{profile!~"memtest.*"}[30m])))
      - record: pxecluster:boots_begun:increase30m
        expr: max by (cluster, profile) (increase(pxecluster_boots_begun_total{profile!~"memtest.*"}[30m]))

      - alert: PxeBootsBlocked
        expr: max by (cluster, subnet, step) (pxecluster_blocked_machines) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: boots in subnet {{ $labels.subnet }} stop at the step {{ $labels.step }}"
          description: >-
            {{ $value }} machines keep trying, and none passes that step. `pxectl health` names one of them, and what to check.

      - alert: PxeBootsFail
        expr: >-
          pxecluster:boots_failed:increase30m > 9.5
          and pxecluster:boots_failed:increase30m > 0.5 * pxecluster:boots_begun:increase30m
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: most boots of {{ $labels.profile }} fail"
          description: >-
            {{ $value | printf "%.0f" }} boots failed, stalled or restarted in 30 minutes, more than half of all boots. `pxectl boot history` shows
            the machines and stages, and `pxectl boot log MAC` each step. Check for recent changes with `pxectl image list` and `pxectl audit list`.

      - alert: PxeSomeBootsFail
        expr: >-
          pxecluster:boots_failed:increase30m > 2.5
          and pxecluster:boots_failed:increase30m > 0.2 * pxecluster:boots_begun:increase30m
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: some boots of {{ $labels.profile }} fail"
          description: >-
            {{ $value | printf "%.0f" }} boots failed, stalled or restarted in 30 minutes, possibly one machine in a loop. `pxectl boot history` shows
            the machines and stages, and `pxectl boot log MAC` each step.

  - name: pxecluster-room
    rules:
      - alert: PxePoolFull
        expr: max by (cluster, subnet, pool) (pxecluster_pool_used_addresses / (pxecluster_pool_addresses > 0)) >= 0.98
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: pool {{ $labels.pool }} of {{ $labels.subnet }} is {{ $value | humanizePercentage }} full"
          description: >-
            New machines will soon get no address. Add a range with `pxectl pool add NAME --subnet {{ $labels.subnet }} --range FIRST-LAST`.
            `pxectl lease list` shows the current leases.

      - alert: PxePoolFillsUp
        expr: >-
          max by (cluster, subnet, pool) (
          predict_linear(pxecluster_pool_used_addresses[6h], 86400) > pxecluster_pool_addresses
          and pxecluster_pool_used_addresses > 0.7 * pxecluster_pool_addresses)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: pool {{ $labels.pool }} of {{ $labels.subnet }} will be full within a day"
          description: >-
            Usage is above 70 % and rising. Add a range with `pxectl pool add NAME --subnet {{ $labels.subnet }} --range FIRST-LAST`, or shorten the
            leases with `pxectl subnet set {{ $labels.subnet }} --lease 1h`.

      - alert: PxeDiskFull
        expr: pxecluster_disk_free_bytes < 1e9
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left"
          description: >-
            A node with a full disk cannot commit leases. Remove unused image versions with `pxectl image gc`, and check what else uses the file
            system of /var/lib/pxecluster.

      - alert: PxeDiskFillsUp
        expr: predict_linear(pxecluster_disk_free_bytes[12h], 2 * 86400) < 0 and pxecluster_disk_free_bytes < 50e9
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the disk of {{ $labels.instance }} will be full within two days"
          description: >-
            The forecast is based on the last twelve hours. Remove unused image versions with `pxectl image gc`.

      - alert: PxeImagesMissing
        expr: max by (cluster, node) (pxecluster_node_images_missing) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.cluster }}: node {{ $labels.node }} lacks {{ $value }} images
            {{- with printf "pxecluster_node_info{cluster=%q,node=%q,host_name!=''}" $labels.cluster $labels.node | query }}
            (server {{ . | first | label "host_name" }}){{ end }}
          description: >-
            Machines can load them only while another node is up. `pxectl status` shows the cause, usually a lack of disk space.

      - alert: PxeHttpShort
        expr: pxecluster_http_short_active == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.instance }} is at its HTTP connection limit"
          description: >-
            The node closes the connections that have been idle longest, so downloads may be interrupted. Its log names the client with the most
            connections: `journalctl -u pxecluster`.
