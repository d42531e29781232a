# The proxy of {{host}}. All settings: docs/reference/configuration.md
metadata:
  uri: "{{ensemble}}?credentials=/etc/daybook/metadata-password"
  tls:
    mode: required
    certificate: /etc/daybook/tls/proxy.pem
    authorities: /etc/daybook/tls/authority.pem

client:
  tls:
    mode: required
    certificate: /etc/daybook/tls/proxy.pem
    authorities: /etc/daybook/tls/authority.pem

proxy:
  bind: {{bind}}
  advertised: "{{host}}"
  port: 3180
  kafka: {port: 9092}

  # Every request needs a certificate or a token.
  tls:
    clients: optional
    certificate: /etc/daybook/tls/proxy.pem
    authorities: /etc/daybook/tls/proxy-authorities.pem
  tokens: {keys: /etc/daybook/tokens.key.pub}
  admin: {bind: {{bind}}, port: 8082, tls: true, folder: /var/lib/daybook/proxy}
