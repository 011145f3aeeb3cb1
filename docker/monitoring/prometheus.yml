# A Prometheus configuration for a gateway on this machine, with streamld's alert rules. From the repository root:
#
#     prometheus --config.file docker/monitoring/prometheus.yml --storage.tsdb.path /tmp/prometheus

global:
  scrape_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: streamld
    static_configs:
      - targets: ["127.0.0.1:8080"]
    # If the gateway requires tokens, Prometheus needs one with the subscribe permission:
    # authorization:
    #   credentials_file: /etc/prometheus/streamld.token
