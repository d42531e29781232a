{{- if .Values.podMonitor.enabled }}
{{- range include "daybook.servers" . | splitList " " }}
{{- $component := list $ . }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "daybook.objectMeta" $component | nindent 2 }}
    {{- with $.Values.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "daybook.selector" $component | nindent 6 }}
  podMetricsEndpoints:
    - port: admin
      relabelings:
        # The alert rules expect these job names.
        - {action: replace, targetLabel: job, replacement: {{ ternary "daybook" (print "daybook-" .) (eq . "bookie") }}}
      {{- if not $.Values.unsafePlaintext }}
      scheme: https
      tlsConfig:
        serverName: {{ include "daybook.domain" $component }}
        ca:
          secret: {name: {{ include "daybook.tlsSecret" $component }}, key: ca.crt}
      {{- end }}
{{- end }}
{{- end }}
