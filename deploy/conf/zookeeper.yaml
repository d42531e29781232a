# ZooKeeper configuration: daybook zookeeper --config zookeeper.yaml
#
# Commented settings (no space after the #) show their default or an example. Reference: docs/reference/configuration.md.
# To see the effective values and their sources: daybook config show zookeeper.yaml
#
# As shipped, this file runs a standalone server on loopback. docs/operate/zookeeper.md describes how to run an ensemble.

zookeeper:
  # The data directory. A relative path starts at the working directory, which is /var/lib/daybook under systemd.
  data: zookeeper

  # The listen address. An address other than loopback requires TLS.
  #bind: 0.0.0.0
  #port: 2181

  # All members of the ensemble, and the id of this one. Members also use the ports 2888 and 3888.
  #servers: [1=zk1.example.com, 2=zk2.example.com, 3=zk3.example.com]
  #id: 1

  # Mutual TLS for clients and between members. To issue a certificate: daybook tls init DIR zookeeper/z1@zk1.example.com
  #tls:
    #certificate: /etc/daybook/tls/zookeeper-z1.pem
    #authorities: /etc/daybook/tls/authority.pem

  # The port for /livez, /readyz and /metrics.
  #admin: {bind: 127.0.0.1, port: 8081}
