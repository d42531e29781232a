# See docs/operate/kubernetes.md. The settings of Daybook itself are listed in docs/reference/configuration.md.

# The image built from deploy/Dockerfile. If empty, `daybook` with the chart's appVersion as the tag.
image: ""
imagePullPolicy: IfNotPresent
# For example [{name: registry}].
imagePullSecrets: []

# Turns TLS off between all processes, and makes authentication optional. Anyone who can reach a port can then read and
# change all data.
unsafePlaintext: false

tls:
  certManager:
    # Lets cert-manager issue and renew the certificates.
    enabled: false
    # The issuer, which must put ca.crt into its Secrets. If empty, the chart creates a CA for this release.
    issuerRef: {}
    duration: 2160h
    # More DNS names for the proxies' certificate, such as that of a load balancer.
    proxyNames: []
  # Secrets with tls.crt, tls.key and ca.crt. With cert-manager, the default names are RELEASE-COMPONENT-tls.
  secrets:
    zookeeper: ""
    bookie: ""
    proxy: ""
    janitor: ""
    admin: ""

# The Secret with the keys that verify the tokens of the proxies' clients, and the names of these keys in the Secret.
tokens:
  secret: ""
  keys: [tokens.key.pub]

# The Secret with the line USER:PASSWORD that protects the metadata with ZooKeeper ACLs, and its name in the Secret.
credentials:
  secret: ""
  key: credentials

# Access to an archive in S3. Only proxies, janitors and the tools pod get it.
archive:
  # The Secret with the keys, in the format of ~/.aws/credentials, and their name in the Secret.
  secret: ""
  key: credentials
  # The Secret with the certificates of the store's private CA, in PEM format, and their name in the Secret.
  caSecret: ""
  caKey: ca.crt
  # The service account of these pods, through which they can get a role instead of keys.
  serviceAccount:
    # An existing account, or the name of the one to create. The default for that is RELEASE-archive.
    name: ""
    create: false
    # For the created account, such as eks.amazonaws.com/role-arn.
    annotations: {}

# The metadata URI of an external ZooKeeper, such as zk+hierarchical://zookeeper:2181/ledgers. If empty, the chart runs
# its own ensemble.
metadata: ""
externalZooKeeper:
  # A Secret with tls.crt, tls.key and ca.crt for this ZooKeeper. If empty, each pod uses its own certificate and CA.
  tlsSecret: ""
  # Connects to this ZooKeeper in plaintext, although everything else uses TLS.
  unsafePlaintext: false
# Additional settings of the section `metadata`, such as SASL.
metadataSettings: {}

# Lets the first bookie create the cluster's metadata if its volumes are empty. Turn it off to restore a backup.
initialize: true

client:
  # Additional settings of the section `client`, for proxies, janitors and commands.
  settings: {}

# The sections zookeeper, bookie, proxy, janitor, tools and backup also accept env, nodeSelector, tolerations,
# priorityClassName and podAnnotations, as in a pod. The first four accept antiAffinity: preferred (the default) or
# required, which allows only one of their pods on a node.

zookeeper:
  # 1, 3 or 5. It cannot be changed after the installation.
  replicas: 3
  data: 10Gi
  dataClass: ""
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}
  # Additional settings of the section `zookeeper`.
  settings: {}

bookie:
  replicas: 3
  # Volume sizes. The journal volume is small and is written continuously. With `journal: ""`, a bookie has one volume,
  # and bulk data is written only once. Choose that at the installation: the volumes cannot be changed later.
  journal: 20Gi
  data: 200Gi
  journalClass: ""
  dataClass: ""
  # The JVM uses up to a quarter of the memory for the heap, and another quarter for caches and queues.
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  # How long a terminating bookie waits until `bookie ok-to-stop` succeeds. It then stops in any case. 0 skips the check.
  stopWaitSeconds: 60
  # Labels each bookie with the zone of its node, and spreads the copies of ledgers over the zones. The pods must get the
  # label topology.kubernetes.io/zone from their nodes, which Kubernetes does by default since version 1.35.
  # Proxies and janitors then prefer to read from the bookies of their own zone.
  zoneAware: false
  # More lines for the bookies' access rules, such as "subject/billing write read recover".
  accessRules: []
  # Additional settings of the section `bookie`.
  settings: {}

proxy:
  replicas: 2
  # Serves Kafka clients on port 9092, with the same TLS, credentials and rules as HTTP and gRPC.
  kafka: true
  # Serves Kafka clients outside Kubernetes on port 9094, through one LoadBalancer Service for each pod.
  kafkaExternal:
    # Turns the listener on. The name POD.DOMAIN must resolve to the load balancer of each pod.
    domain: ""
    # For each Service, such as those that make the load balancer internal.
    annotations: {}
    # The address ranges that may connect. If empty, all may.
    sourceRanges: []
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 1Gi}
  # Additional settings of the section `proxy`.
  settings: {}

# The janitor applies retention and frees the space of deleted streams, also if there are no proxies.
janitor:
  replicas: 1
  # Daybook namespaces. Each gets a Deployment with that many replicas.
  namespaces: [default]
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  # Additional settings of the section `janitor`.
  settings: {}

# An idle pod with the administrator's certificate: kubectl exec deploy/RELEASE-tools -- daybook cluster status
tools:
  enabled: true
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 1Gi}

# A CronJob that saves the metadata with `cluster backup`.
backup:
  # An existing PersistentVolumeClaim for the files. If empty, there is no CronJob.
  claim: ""
  schedule: "0 * * * *"
  # The number of files to keep.
  keep: 48
  resources:
    requests: {cpu: 100m, memory: 1Gi}
    limits: {memory: 1Gi}

# PodMonitors for the Prometheus operator.
podMonitor:
  enabled: false
  # The labels by which your Prometheus selects PodMonitors.
  labels: {}

# Names of more Secrets that settings refer to. Every pod mounts each of them at /run/daybook/extra/NAME.
extraSecrets: []

# NetworkPolicy `from` entries for the clients of proxies, bookies and ZooKeeper.
clients:
  - podSelector: {}
# NetworkPolicy `from` entries for the admin ports, which serve /metrics and the console.
operators:
  - podSelector: {}
