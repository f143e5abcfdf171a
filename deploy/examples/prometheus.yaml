# Install this as /etc/prometheus/prometheus.yml, or copy the job into yours. Put prometheus-alerts.yaml in the same directory.
# Check it with `promtool check config /etc/prometheus/prometheus.yml`, then run `systemctl reload prometheus`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - prometheus-alerts.yaml

scrape_configs:
  - job_name: pxecluster
    static_configs:
      # All nodes except witnesses, which have no HTTP server. Do not list service addresses: they move between nodes.
      - targets: [pxe1, pxe2, pxe3]
        labels:
          cluster: lab      # as `pxectl cluster info` names it; one such block for each cluster
    relabel_configs:
      # The port defaults to 80. The instance label is the node's name without a port.
      - source_labels: [__address__]
        regex: "([^:]+)(?::\\d+)?"
        target_label: instance
