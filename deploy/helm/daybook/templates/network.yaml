apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "daybook.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "daybook.labels" . | nindent 14 }}
        {{- with .Values.clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - {port: bookie}
        - {port: http}
        - {port: kafka}
        - {port: zookeeper}
    {{- if (.Values.proxy.kafkaExternal).domain }}
    # The load balancers apply the source ranges.
    - ports:
        - {port: kafka-external}
    {{- end }}
    # Consoles and commands query all servers. An empty list would allow all traffic.
    - from:
        - podSelector:
            matchLabels: {{- include "daybook.labels" . | nindent 14 }}
        {{- with .Values.operators }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - {port: admin}
    {{- if not .Values.metadata }}
    - from:
        - podSelector:
            matchLabels: {{- include "daybook.selector" (list . "zookeeper") | nindent 14 }}
      ports:
        - {port: quorum}
        - {port: election}
    {{- end }}
