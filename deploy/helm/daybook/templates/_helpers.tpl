{{/*
Names and labels. Templates that concern one component take the list ($, COMPONENT), where the component is also the
name of its section in the values.
*/}}

{{/* These labels are part of immutable selectors, so they must never change. */}}
{{- define "daybook.labels" -}}
app.kubernetes.io/name: daybook
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "daybook.selector" -}}
{{ include "daybook.labels" (first .) }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "daybook.name" -}}
{{ (first .).Release.Name }}-{{ last . }}
{{- end }}

{{/* The `metadata` of a resource that is named after its component. */}}
{{- define "daybook.objectMeta" -}}
name: {{ include "daybook.name" . }}
labels: {{- include "daybook.selector" . | nindent 2 }}
{{- end }}

{{/* The DNS name of a Service. The pods of a headless Service have names below it. */}}
{{- define "daybook.domain" -}}
{{ include "daybook.name" . }}.{{ (first .).Release.Namespace }}.svc
{{- end }}

{{/* The name of the Secret with the certificate of zookeeper, bookie, proxy, janitor or admin. */}}
{{- define "daybook.tlsSecret" -}}
{{ get (first .).Values.tls.secrets (last .) | default (printf "%s-tls" (include "daybook.name" .)) }}
{{- end }}

{{/* The components that have pods with an admin port, separated by spaces. */}}
{{- define "daybook.servers" -}}
{{ if not .Values.metadata }}zookeeper {{ end }}bookie{{ if .Values.proxy.replicas }} proxy{{ end }} janitor
{{- end }}
