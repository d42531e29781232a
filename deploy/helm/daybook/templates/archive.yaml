{{- if ((.Values.archive).serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "daybook.archiveAccount" . | quote }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
  {{- with .Values.archive.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
