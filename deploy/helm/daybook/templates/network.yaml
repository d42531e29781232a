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
    # Each console queries all bookies. An empty list would allow all traffic.
    - from:
        - podSelector:
            matchLabels: {{- include "daybook.labels" . | nindent 14 }}
        {{- with .Values.operators }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - {port: admin}
