{{- define "daybook.labels" -}}
app.kubernetes.io/name: daybook
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "daybook.metadata" -}}
{{ required "set `metadata` to the address of your ZooKeeper, such as zk+hierarchical://zookeeper:2181/ledgers" .Values.metadata }}
{{- end }}

{{/* Containers run as a non-root user. Only the data volumes and /tmp are writable. */}}
{{- define "daybook.podSecurity" -}}
runAsNonRoot: true
runAsUser: 10001
runAsGroup: 10001
fsGroup: 10001
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "daybook.security" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}
