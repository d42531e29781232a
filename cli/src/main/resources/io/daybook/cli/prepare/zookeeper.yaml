# The ZooKeeper server of {{host}}. All settings: docs/reference/configuration.md
zookeeper:
  id: {{number}}
  servers: [{{members}}]
  bind: {{bind}}
  port: 2181
  data: /var/lib/daybook/zookeeper
  tls:
    certificate: /etc/daybook/tls/zookeeper.pem
    authorities: /etc/daybook/tls/authority.pem
  admin: {bind: {{bind}}, port: 8081, tls: true}
