apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-settings
  labels: {{- include "daybook.labels" . | nindent 4 }}
data:
  {{- range include "daybook.servers" . | splitList " " }}
  {{ . }}.yaml: |
    {{- include "daybook.serverSettings" (list $ .) | nindent 4 }}
  {{- end }}
  {{- if not .Values.unsafePlaintext }}
  # The pods of a StatefulSet share one Secret. Their certificate therefore names no bookie id, and the rules match
  # common names. Bookies reload this file while they run.
  access.rules: |
    subject/{{ .Release.Name }}-bookie read recover replicate
    subject/{{ .Release.Name }}-proxy write read recover
    subject/{{ .Release.Name }}-janitor write read recover
    subject/{{ .Release.Name }}-admin admin
    {{- range .Values.bookie.accessRules }}
    {{ . }}
    {{- end }}
  {{- end }}
