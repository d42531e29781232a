# The image built from deploy/Dockerfile.
image: daybook:latest

# Required: the cluster's metadata URI, such as zk+hierarchical://zookeeper:2181/ledgers.
metadata: ""

bookie:
  replicas: 3
  # Volume sizes. The journal volume is small and is written continuously.
  journal: 20Gi
  data: 200Gi
  journalClass: ""
  dataClass: ""
  # The JVM uses up to a quarter of the memory for the heap, and another quarter for caches and queues.
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  # Additional settings of the section `bookie`; see docs/configuration.md.
  settings: {}

proxy:
  replicas: 2
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 1Gi}
  # Additional settings of the section `proxy`; see docs/configuration.md.
  settings: {}

# NetworkPolicy `from` entries for the clients of bookies and proxies. Authentication is off unless you configure it.
clients:
  - podSelector: {}
# NetworkPolicy `from` entries for the admin ports, which serve /metrics and the console.
operators:
  - podSelector: {}
