# Bookie configuration: daybook bookie start --config bookie.yaml
#
# Commented settings (no space after the #) show their default or an example. Reference: docs/reference/configuration.md.
# To see the effective values and their sources: daybook config show bookie.yaml

# Off-heap memory for caches and queues. Allow as much again for the heap, and leave the rest to the page cache.
#memory: 256MiB

metadata:
  # The address of the cluster's ZooKeeper ensemble. Separate servers with ";".
  uri: zk+hierarchical://127.0.0.1:2181/ledgers

bookie:
  # The directory for journal and storage, unless they have their own directories below.
  folder: /var/lib/daybook/bookie

  # The listen address. A non-loopback address requires TLS or unsafe-plaintext; see docs/operate/security.md.
  #bind: 127.0.0.1
  #unsafe-plaintext: false
  #port: 3181

  # The host name that clients connect to, if it differs from the listen address.
  #advertised: bookie1.example.com

  # Entries are acknowledged once they are synced to the journal. Use a small, fast, dedicated disk.
  #journal: {directory: /disk1/journal}

  # The directories for entry logs. Use large disks.
  #storage: {directories: [/disk2/data, /disk3/data]}

  # The failure domains of this bookie. Clients use them to spread replicas.
  #labels: zone=a, rack=r1

  # The HTTP port for health checks, metrics and admin commands. Port 0 picks a free port.
  #admin: {port: 8080, bind: 127.0.0.1}
