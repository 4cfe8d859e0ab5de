# Prometheus for one cluster. Put in your addresses, and your name for the cluster in place of "production".
global:
  scrape_interval: 15s
rule_files: [lumeofs.rules.yaml]
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["localhost:9093"]
scrape_configs:
  - job_name: lumeofs-master
    static_configs:
      - targets: ["one.example.org:9000", "two.example.org:9000", "three.example.org:9000"]
        labels: {cluster: production}
    # Nodes label their metrics with the cluster's uuid. The name above takes its place, which "up" has too.
    metric_relabel_configs: &without-uuid
      - {action: labeldrop, regex: exported_cluster}
  - job_name: lumeofs-datanode
    static_configs:
      - targets: ["one.example.org:10001", "two.example.org:10001", "three.example.org:10001"]
        labels: {cluster: production}
    metric_relabel_configs: *without-uuid
  - job_name: lumeofs-gateway
    static_configs:
      - targets: ["one.example.org:10101", "two.example.org:10101", "three.example.org:10101"]
        labels: {cluster: production}
    metric_relabel_configs: *without-uuid
