# An example Prometheus configuration for a cluster on three hosts whose admin ports use HTTPS. For plaintext ports,
# remove `scheme` and `tls_config`.
#
# Give each server a fixed admin port, and bind it to an address that Prometheus can reach: bookie.admin.*,
# proxy.admin.*, janitor.admin.* and zookeeper.admin.*. The host of a target must be in the server's certificate. A
# host name must also be one that the server accepts: its advertised name, or one in *.admin.names.
global:
  scrape_interval: 30s
  evaluation_interval: 30s

rule_files:
  - alerts.yaml

# The alerts depend on these job names.
scrape_configs:
  - job_name: daybook
    scheme: https
    tls_config: &tls
      ca_file: /etc/prometheus/daybook-authority.pem
    # Remove this parameter if you use dashboards that were made for BookKeeper.
    params: &params
      legacy: ["false"]
    static_configs:
      - targets: ["host1:8080", "host2:8080", "host3:8080"]

  - job_name: daybook-zookeeper
    scheme: https
    tls_config: *tls
    params: *params
    static_configs:
      - targets: ["host1:8081", "host2:8081", "host3:8081"]

  - job_name: daybook-proxy
    scheme: https
    tls_config: *tls
    params: *params
    static_configs:
      - targets: ["host1:8082", "host2:8082", "host3:8082"]

  # Only for `daybook cluster janitor`. Any janitor can be elected, and then only that one exports consumer lag.
  - job_name: daybook-janitor
    scheme: https
    tls_config: *tls
    params: *params
    static_configs:
      - targets: ["host1:8083", "host2:8083", "host3:8083"]
