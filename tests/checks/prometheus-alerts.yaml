# When the alerts of deploy/examples/prometheus-alerts.yaml fire, and when not: `promtool test rules`, run by tests/checks/metrics.py.
rule_files:
  - ../../deploy/examples/prometheus-alerts.yaml
evaluation_interval: 15s
tests:
  # A node dies and is back after two minutes: its counters begin anew, the leader and the service address move. Nobody is woken.
  - interval: 15s
    input_series:
      - {series: 'up{job="pxecluster",cluster="lab",instance="pxe1"}', values: "1x120 0x8 1x60"}
      - {series: 'up{job="pxecluster",cluster="lab",instance="pxe2"}', values: "1x190"}
      - {series: 'pxecluster_quorum{cluster="lab",instance="pxe1"}', values: "1x120 _x8 0 0 1x60"}
      - {series: 'pxecluster_quorum{cluster="lab",instance="pxe2"}', values: "1x120 0 1x180"}
      - {series: 'pxecluster_isolated{cluster="lab",instance="pxe1"}', values: "0x120 _x8 1 1 0x60"}
      - {series: 'pxecluster_node_up{cluster="lab",instance="pxe2",node="pxe1"}', values: "1x120 0x8 1x60"}
      - {series: 'pxecluster_service_address{cluster="lab",instance="pxe2",ip="10.20.0.5",node="pxe1"}', values: "1x120 0x70"}
      - {series: 'pxecluster_service_address{cluster="lab",instance="pxe2",ip="10.20.0.5",node="pxe2"}', values: "0x121 1x70"}
      - {series: 'pxecluster_boots_begun_total{cluster="lab",instance="pxe1",profile="debian12"}', values: "900+1x120 _x8 0+1x60"}
      - {series: 'pxecluster_boots_begun_total{cluster="lab",instance="pxe2",profile="debian12"}', values: "50+1x190"}
      - {series: 'pxecluster_boots_failed_total{cluster="lab",instance="pxe1",profile="debian12",stage="kernel"}', values: "300x120 _x8 0x60"}
      - {series: 'pxecluster_boots_failed_total{cluster="lab",instance="pxe2",profile="debian12",stage="kernel"}', values: "7x122 8x70"}
    alert_rule_test:
      - {eval_time: 30m30s, alertname: PxeNoQuorum}
      - {eval_time: 32m, alertname: PxeNodeDown}
      - {eval_time: 33m, alertname: PxeNodeIsolated}
      - {eval_time: 32m, alertname: PxeServiceAddressLost}
      - {eval_time: 32m, alertname: PxeClusterDown}
      - {eval_time: 36m, alertname: PxeBootsFail}
      - {eval_time: 36m, alertname: PxeSomeBootsFail}

  # It does not come back.
  - interval: 1m
    input_series:
      - {series: 'pxecluster_node_up{cluster="lab",instance="pxe2",node="pxe1"}', values: "1x10 0x20"}
      - {series: 'pxecluster_node_up{cluster="lab",instance="pxe3",node="pxe1"}', values: "1x10 0x20"}
    alert_rule_test:
      - eval_time: 20m
        alertname: PxeNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, cluster: lab, node: pxe1}
            exp_annotations:
              summary: "lab: node pxe1 is down"
              description: >-
                The other nodes have taken over. Start the node; it catches up automatically. `pxectl status` shows whether the quorum survives
                another failure. If the node is permanently lost, run `pxectl node remove pxe1 --force` and join a replacement.

  # A router drops TFTP for ten minutes.
  - interval: 1m
    input_series:
      - {series: 'pxecluster_blocked_machines{cluster="lab",instance="pxe1",subnet="far",step="loader"}', values: "6x10 stale"}
      - {series: 'pxecluster_blocked_machines{cluster="lab",instance="pxe2",subnet="far",step="loader"}', values: "6x10 stale"}
    alert_rule_test:
      - {eval_time: 12m, alertname: PxeBootsBlocked}
      - eval_time: 5m
        alertname: PxeBootsBlocked
        exp_alerts:
          - exp_labels: {severity: critical, cluster: lab, subnet: far, step: loader}
            exp_annotations:
              summary: "lab: boots in subnet far stop at the step loader"
              description: 6 machines keep trying, and none passes that step. `pxectl health` names one of them, and what to check.

  # One node's disk hangs, and a link of another is broken.
  - interval: 1m
    input_series:
      - {series: 'pxecluster_node_stalled{cluster="lab",instance="pxe2",node="pxe1"}', values: "0x10 1x20"}
      - {series: 'pxecluster_node_bad_links{cluster="lab",instance="pxe2",node="pxe3"}', values: "0x10 1x20"}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="PxeNodeStalled",alertstate="firing",node="pxe1"})', eval_time: 15m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="PxeNodeHalfConnected",alertstate="firing",node="pxe3"})', eval_time: 20m, exp_samples: [{labels: '{}', value: 1}]}

  # One node's firewall is closed, and another node is only drained.
  - interval: 1m
    input_series:
      - {series: 'pxecluster_node_condition{cluster="lab",instance="pxe2",node="pxe1",condition="firewall",out_of_service="true"}', values: "_x10 1x20"}
      - {series: 'pxecluster_node_condition{cluster="lab",instance="pxe2",node="pxe3",condition="draining",out_of_service="false"}', values: "1x30"}
    promql_expr_test:
      - {expr: 'count by (node) (ALERTS{alertname="PxeNodeOutOfService",alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{node="pxe1"}', value: 1}]}

  # All voters are apart; the nodes still answer.
  - interval: 1m
    input_series:
      - {series: 'pxecluster_quorum{cluster="lab",instance="pxe1"}', values: "1x10 0x20"}
      - {series: 'pxecluster_isolated{cluster="lab",instance="pxe1"}', values: "0x10 1x20"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="PxeNoQuorum",alertstate="firing"}', eval_time: 15m, exp_samples: [{labels: 'ALERTS{alertname="PxeNoQuorum",alertstate="firing",cluster="lab",severity="critical"}', value: 1}]}
      - {expr: 'ALERTS{alertname="PxeNodeIsolated"}', eval_time: 15m}

  # Half of the machines of a profile stop after the kernel; both nodes tell of the same boots, which count once. memtest never finishes.
  - interval: 1m
    input_series:
      - {series: 'pxecluster_boots_begun_total{cluster="lab",instance="pxe1",profile="debian12"}', values: "0+1x60"}
      - {series: 'pxecluster_boots_begun_total{cluster="lab",instance="pxe2",profile="debian12"}', values: "0+1x60"}
      - {series: 'pxecluster_boots_failed_total{cluster="lab",instance="pxe1",profile="debian12",stage="kernel"}', values: "0x10 0+0.6x50"}
      - {series: 'pxecluster_boots_failed_total{cluster="lab",instance="pxe2",profile="debian12",stage="kernel"}', values: "0x10 0+0.6x50"}
      - {series: 'pxecluster_boots_begun_total{cluster="lab",instance="pxe1",profile="memtest86"}', values: "0+1x60"}
      - {series: 'pxecluster_boots_failed_total{cluster="lab",instance="pxe1",profile="memtest86",stage="kernel"}', values: "0+1x60"}
    promql_expr_test:
      - expr: 'ALERTS{alertname="PxeBootsFail",alertstate="firing"}'
        eval_time: 55m
        exp_samples: [{labels: 'ALERTS{alertname="PxeBootsFail",alertstate="firing",cluster="lab",profile="debian12",severity="critical"}', value: 1}]
      - expr: round(pxecluster:boots_failed:increase30m)
        eval_time: 55m
        exp_samples: [{labels: '{cluster="lab",profile="debian12"}', value: 18}]

  # A pool that will be full in less than a day, one that is used for the same and does not grow, and one that is full.
  - interval: 5m
    input_series:
      - {series: 'pxecluster_pool_addresses{cluster="lab",instance="pxe1",pool="grows",subnet="lab"}', values: "1000x120"}
      - {series: 'pxecluster_pool_used_addresses{cluster="lab",instance="pxe1",pool="grows",subnet="lab"}', values: "700+1x120"}
      - {series: 'pxecluster_pool_addresses{cluster="lab",instance="pxe1",pool="rests",subnet="lab"}', values: "1000x120"}
      - {series: 'pxecluster_pool_used_addresses{cluster="lab",instance="pxe1",pool="rests",subnet="lab"}', values: "800x120"}
      - {series: 'pxecluster_pool_addresses{cluster="lab",instance="pxe1",pool="full",subnet="lab"}', values: "1000x120"}
      - {series: 'pxecluster_pool_used_addresses{cluster="lab",instance="pxe1",pool="full",subnet="lab"}', values: "1000x120"}
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 8h
        exp_samples:
          - {labels: 'ALERTS{alertname="PxePoolFillsUp",alertstate="firing",cluster="lab",pool="grows",severity="warning",subnet="lab"}', value: 1}
          - {labels: 'ALERTS{alertname="PxePoolFull",alertstate="firing",cluster="lab",pool="full",severity="critical",subnet="lab"}', value: 1}
