# The bookie of {{host}}. All settings: docs/reference/configuration.md

# Off-heap memory for caches and queues; see docs/operate/sizing.md.
#memory: 256MiB

metadata:
  uri: "{{ensemble}}?credentials=/etc/daybook/metadata-password"
  tls:
    mode: required
    certificate: /etc/daybook/tls/bookie.pem
    authorities: /etc/daybook/tls/authority.pem

bookie:
  bind: {{bind}}
  advertised: "{{host}}"
  port: 3181

  # The parent of the journal and storage directories. To use other disks, set these before the first start. The user
  # daybook must own the directories.
  folder: /var/lib/daybook/bookie
  #journal: {directory: /disk1/journal}
  #storage: {directories: [/disk2/data, /disk3/data]}

  # The failure domains of this bookie; see docs/operate/placement.md.
  #labels: zone=a, rack=r1

  tls:
    mode: required
    certificate: /etc/daybook/tls/bookie.pem
    authorities: /etc/daybook/tls/authority.pem
  access: {rules: /etc/daybook/bookie.rules}
  admin: {bind: {{bind}}, port: 8080, tls: true}
