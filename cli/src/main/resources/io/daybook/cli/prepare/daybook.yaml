# Selects the cluster for the daybook command, as its administrator: set DAYBOOK_CONFIG to this file, or pass it with
# --config. If you move the directory, delete this file and run 'cluster prepare' again.
metadata:
  uri: '{{ensemble}}?credentials={{directory}}/metadata-password'
  tls:
    mode: required
    certificate: '{{directory}}/tls/client.pem'
    authorities: '{{directory}}/tls/authority.pem'

client:
  tls:
    mode: required
    certificate: '{{directory}}/tls/client.pem'
    authorities: '{{directory}}/tls/authority.pem'
