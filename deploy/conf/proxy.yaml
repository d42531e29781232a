# Proxy configuration: daybook proxy start --config proxy.yaml
#
# Commented settings (no space after the #) show their default or an example. Reference: docs/reference/configuration.md.
# To see the effective values and their sources: daybook config show proxy.yaml

metadata:
  # The address of the cluster's ZooKeeper ensemble. Separate servers with ";".
  uri: zk+hierarchical://127.0.0.1:2181/ledgers

proxy:
  # The listen address. Before you use a non-loopback address, read docs/operate/proxy-access.md.
  #bind: 127.0.0.1
  #unsafe-plaintext: false
  #port: 3180

  # The host name that other proxies connect to, if it differs from the listen address.
  #advertised: proxy1.example.com

  # The port for Kafka clients, which is off unless it is set. Set it on all proxies or on none. See docs/develop/kafka.md.
  #kafka: {port: 9092}

  # The rate limit for each caller, in bytes per second. 0B means no limit.
  #caller-rate: 0B

client:
  # How ledgers are placed on bookies. Use the bookies' labels to spread replicas over racks or zones.
  #placement: {policy: random}

  # The zone of this proxy, as in the bookies' label "zone". Reads prefer the bookies of this zone.
  #zone: eu-west-1a
