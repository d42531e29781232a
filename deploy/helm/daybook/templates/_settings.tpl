{{/* Daybook's settings. Every pod has its own certificate at the same path. The values override the chart's choices. */}}

{{- define "daybook.tlsFiles" -}}
certificate: /run/daybook/{{ . }}/tls.crt
key: /run/daybook/{{ . }}/tls.key
authorities: /run/daybook/{{ . }}/ca.crt
{{- end }}

{{- define "daybook.zookeeperHost" -}}
{{- $zookeeper := list (first .) "zookeeper" -}}
{{ include "daybook.name" $zookeeper }}-{{ last . }}.{{ include "daybook.domain" $zookeeper }}
{{- end }}

{{- define "daybook.metadataUri" -}}
{{- $servers := list }}
{{- range until (int .Values.zookeeper.replicas) }}
{{- $servers = append $servers (printf "%s:2181" (include "daybook.zookeeperHost" (list $ .))) }}
{{- end }}
{{- .Values.metadata | default (printf "zk+hierarchical://%s/ledgers" (join ";" $servers)) }}
{{- if .Values.credentials.secret }}?credentials=/run/daybook/credentials/credentials{{ end }}
{{- end }}

{{- define "daybook.defaults.metadata" -}}
uri: {{ include "daybook.metadataUri" . | quote }}
{{- $external := .Values.externalZooKeeper }}
{{- if or $external.tlsSecret (not (or .Values.unsafePlaintext $external.unsafePlaintext)) }}
tls:
  mode: required
  {{- include "daybook.tlsFiles" (ternary "tls" "metadata-tls" (empty $external.tlsSecret)) | nindent 2 }}
{{- end }}
{{- end }}

{{- define "daybook.defaults.client" -}}
{{- if (.Values.archive).secret }}
archive: {credentials-file: /run/daybook/archive/credentials}
{{- end }}
{{- if .Values.bookie.zoneAware }}
placement: {policy: zone-aware}
{{- end }}
{{- if not .Values.unsafePlaintext }}
tls:
  mode: required
  {{- include "daybook.tlsFiles" "tls" | nindent 2 }}
{{- end }}
{{- end }}

{{/* The settings that ZooKeeper, bookies and proxies have. The argument is the root context. */}}
{{- define "daybook.defaults.server" -}}
bind: 0.0.0.0
admin:
  port: 8080
  bind: 0.0.0.0
{{- if .Values.unsafePlaintext }}
unsafe-plaintext: true
{{- else }}
  tls: true
tls:
  {{- include "daybook.tlsFiles" "tls" | nindent 2 }}
{{- end }}
{{- end }}

{{- define "daybook.defaults.zookeeper" -}}
data: /var/lib/daybook/zookeeper/data
port: 2181
servers:
  {{- range until (int .Values.zookeeper.replicas) }}
  - {{ add1 . }}={{ include "daybook.zookeeperHost" (list $ .) }}:2888:3888
  {{- end }}
{{ include "daybook.defaults.server" . }}
{{- end }}

{{- define "daybook.defaults.bookie" -}}
journal: {directory: /var/lib/daybook/{{ if .Values.bookie.journal }}journal{{ else }}data{{ end }}/journal }
storage: {directories: [/var/lib/daybook/data/data]}
{{- if .Values.bookie.zoneAware }}
repair: {spread: true}
{{- end }}
{{ include "daybook.defaults.server" . }}
{{- if not .Values.unsafePlaintext }}
  mode: required
access: {rules: /etc/daybook/access.rules}
{{- end }}
{{- end }}

{{- define "daybook.defaults.proxy" -}}
{{ include "daybook.defaults.server" . }}
{{- if .Values.proxy.kafka }}
kafka:
  port: 9092
{{- end }}
{{- if .Values.tokens.secret }}
tokens:
  keys:
    {{- range .Values.tokens.keys }}
    - /run/daybook/tokens/{{ . }}
    {{- end }}
{{- end }}
{{- end }}

{{- define "daybook.defaults.janitor" -}}
admin:
  port: 8080
  bind: 0.0.0.0
{{- if .Values.unsafePlaintext }}
unsafe-plaintext: true
{{- else }}
  tls: true
tls:
  certificate: /run/daybook/tls/tls.crt
  key: /run/daybook/tls/tls.key
{{- end }}
{{- end }}

{{/* A configuration file. The argument is the list ($, SECTION…). */}}
{{- define "daybook.settings" -}}
{{- $root := first . }}
{{- $file := dict }}
{{- range rest . }}
{{- $section := include (print "daybook.defaults." .) $root | fromYaml }}
{{- $overrides := $root.Values.metadataSettings }}
{{- if ne . "metadata" }}
{{- $overrides = (get $root.Values .).settings }}
{{- end }}
{{- $section = mergeOverwrite $section (deepCopy ($overrides | default dict)) }}
{{- if $section }}
{{- $_ := set $file . $section }}
{{- end }}
{{- end }}
{{- toYaml $file }}
{{- end }}

{{/* The file of a server. The argument is the list ($, COMPONENT). */}}
{{- define "daybook.serverSettings" -}}
{{- $client := list "metadata" "client" }}
{{- $others := dict "zookeeper" (list) "bookie" (list "metadata") "proxy" $client "janitor" $client }}
{{- include "daybook.settings" (concat . (get $others (last .))) }}
{{- end }}

{{/* Turns settings into environment variables. The argument is the list (PREFIX, SETTINGS). */}}
{{- define "daybook.variables" -}}
{{- $prefix := first . }}
{{- range $key, $value := last . }}
{{- $name := printf "%s_%s" $prefix ($key | upper | replace "-" "_" | replace "." "_") }}
{{- if kindIs "map" $value }}
{{- include "daybook.variables" (list $name $value) }}
{{- else }}
- name: {{ $name }}
  {{- /* toString would write a large number with an exponent. */}}
  value: {{ ternary (toJson $value) (join "," $value) (kindIs "float64" $value) | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* The environment with which commands find the cluster without options. The argument is the list ($, COMPONENT). */}}
{{- define "daybook.commandVariables" -}}
{{- $settings := include "daybook.settings" (list (first .) "metadata" "client") | fromYaml }}
{{- if not (include "daybook.usesArchive" .) }}
{{- $_ := unset ($settings.client | default dict) "archive" }}
{{- end }}
{{- include "daybook.variables" (list "DAYBOOK" $settings) | trim }}
{{- end }}
