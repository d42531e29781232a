{{/* The parts that all pods share. Unless noted otherwise, a template takes the list ($, COMPONENT). */}}

{{- define "daybook.podMeta" -}}
{{- $annotations := deepCopy ((get (first .).Values (last .)).podAnnotations | default dict) }}
{{- /* A server reads its file only at startup, so a change of the file must replace the pod. */}}
{{- if has (last .) (list "zookeeper" "bookie" "proxy" "janitor") }}
{{- $_ := set $annotations "checksum/settings" (include "daybook.serverSettings" . | sha256sum) }}
{{- end -}}
labels: {{- include "daybook.selector" . | nindent 2 }}
{{- with $annotations }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Not empty if the component reads or writes the archive. */}}
{{- define "daybook.usesArchive" -}}
{{ if has (last .) (list "proxy" "janitor" "tools") }}true{{ end }}
{{- end }}

{{/* The service account of the pods that use the archive, or nothing. The argument is the root context. */}}
{{- define "daybook.archiveAccount" -}}
{{- with (.Values.archive).serviceAccount }}
{{- .name | default (ternary (include "daybook.name" (list $ "archive")) "" (not (empty .create))) }}
{{- end }}
{{- end }}

{{/* The Secrets of a pod as a map from their directory below /run/daybook to the volume's source. */}}
{{- define "daybook.secrets" -}}
{{- $values := (first .).Values }}
{{- $component := last . }}
{{- if not $values.unsafePlaintext }}
{{- $owner := ternary $component "admin" (has $component (list "zookeeper" "bookie" "proxy" "janitor")) }}
tls: {secretName: {{ include "daybook.tlsSecret" (list (first .) $owner) | quote }}}
{{- end }}
{{- if ne $component "zookeeper" }}
{{- with $values.externalZooKeeper.tlsSecret }}
metadata-tls: {secretName: {{ quote . }}}
{{- end }}
{{- with $values.credentials.secret }}
credentials:
  secretName: {{ quote . }}
  items: [{key: {{ quote $values.credentials.key }}, path: credentials}]
{{- end }}
{{- end }}
{{- if and (eq $component "proxy") $values.tokens.secret }}
tokens:
  secretName: {{ quote $values.tokens.secret }}
  items:
    {{- range $values.tokens.keys }}
    - {key: {{ quote . }}, path: {{ quote . }}}
    {{- end }}
{{- end }}
{{- if and (include "daybook.usesArchive" .) ($values.archive).secret }}
archive:
  secretName: {{ quote $values.archive.secret }}
  items: [{key: {{ $values.archive.key | default "credentials" | quote }}, path: credentials}]
{{- end }}
{{- if and (include "daybook.usesArchive" .) ($values.archive).caSecret }}
archive-ca:
  secretName: {{ quote $values.archive.caSecret }}
  items: [{key: {{ $values.archive.caKey | default "ca.crt" | quote }}, path: ca.crt}]
{{- end }}
{{- range $values.extraSecrets }}
extra/{{ . }}: {secretName: {{ quote . }}}
{{- end }}
{{- end }}

{{/* The name of a Secret's volume. The argument is its directory, which may be too long or have invalid characters. */}}
{{- define "daybook.volumeName" -}}
{{ ternary (printf "extra-%s" (sha256sum . | trunc 8)) . (hasPrefix "extra/" .) }}
{{- end }}

{{/* The common fields of a pod's `spec`. They end with `volumes`, so that the caller can append to that list. */}}
{{- define "daybook.pod" -}}
{{- $root := first . }}
{{- $section := get $root.Values (last .) -}}
automountServiceAccountToken: false
{{- if and (include "daybook.usesArchive" .) (include "daybook.archiveAccount" $root) }}
{{- /* The token for a role is a volume of its own, which the cloud's webhook adds. */}}
serviceAccountName: {{ include "daybook.archiveAccount" $root | quote }}
{{- end }}
# Otherwise Kubernetes sets DAYBOOK_PROXY_PORT to the service's address, which Daybook would read as a setting.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with $root.Values.imagePullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with pick $section "nodeSelector" "tolerations" "priorityClassName" }}
{{ toYaml . }}
{{- end }}
volumes:
  - {name: tmp, emptyDir: {}}
  - name: settings
    configMap: {name: {{ $root.Release.Name }}-settings}
  {{- range $directory, $source := include "daybook.secrets" . | fromYaml }}
  - name: {{ include "daybook.volumeName" $directory }}
    {{- /* The mode is 0440. JSON has no octal numbers. */}}
    secret: {{- merge $source (dict "defaultMode" 288) | toYaml | nindent 6 }}
  {{- end }}
{{- end }}

{{/* Keeps the pods of a component on different nodes, and if possible in different zones. */}}
{{- define "daybook.affinity" -}}
{{- $selector := dict "matchLabels" (include "daybook.selector" . | fromYaml) }}
{{- $node := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
{{- $zone := dict "topologyKey" "topology.kubernetes.io/zone" "labelSelector" $selector -}}
affinity:
  podAntiAffinity:
    {{- if eq ((get (first .).Values (last .)).antiAffinity | default "") "required" }}
    requiredDuringSchedulingIgnoredDuringExecution: {{- list $node | toYaml | nindent 6 }}
    {{- end }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm: {{- toYaml $node | nindent 10 }}
      - weight: 50
        podAffinityTerm: {{- toYaml $zone | nindent 10 }}
{{- end }}

{{/*
The common fields of a container. They end with `volumeMounts`, so that the caller can append to that list. No mount
has a subPath, because Kubernetes would then not update the files of a renewed Secret.
*/}}
{{- define "daybook.container" -}}
{{- $root := first . -}}
image: {{ $root.Values.image | default (print "daybook:" $root.Chart.AppVersion) | quote }}
imagePullPolicy: {{ $root.Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{- (get $root.Values (last .)).resources | default dict | toYaml | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  - {name: settings, mountPath: /etc/daybook, readOnly: true}
  {{- range $directory, $source := include "daybook.secrets" . | fromYaml }}
  - {name: {{ include "daybook.volumeName" $directory }}, mountPath: /run/daybook/{{ $directory }}, readOnly: true}
  {{- end }}
{{- end }}

{{/* A container's `env`, to which the caller can append. */}}
{{- define "daybook.env" -}}
env:
  - name: POD
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  {{- if and (include "daybook.usesArchive" .) ((first .).Values.archive).caSecret }}
  - {name: AWS_CA_BUNDLE, value: /run/daybook/archive-ca/ca.crt}
  {{- end }}
  {{- with (get (first .).Values (last .)).env }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* The `env` of a container that runs commands. */}}
{{- define "daybook.commandEnv" -}}
{{ include "daybook.env" . }}
  {{- include "daybook.commandVariables" . | nindent 2 }}
{{- end }}

{{/* The variable ZONE, for a container's `env`. It is empty if the pod has no zone label. It takes no argument. */}}
{{- define "daybook.zoneVariable" -}}
- name: ZONE
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
{{- end }}

{{/* The variables that set client.zone. A pod without a zone label gets no zone. It takes no argument. */}}
{{- define "daybook.clientZoneVariables" -}}
{{ include "daybook.zoneVariable" . }}
- name: DAYBOOK_CLIENT_ZONE
  value: $(ZONE)
{{- end }}

{{/* A shell command that waits until ZooKeeper has a quorum and holds a cluster. It takes no argument. */}}
{{- define "daybook.awaitCluster" -}}
until daybook bookie list >/dev/null; do sleep 5; done
{{- end }}

{{/* Keeps a pod out of a crash loop while the cluster is being created. */}}
{{- define "daybook.awaitContainer" -}}
- name: await-cluster
  command: [sh, -c, {{ include "daybook.awaitCluster" . | quote }}]
  {{- include "daybook.commandEnv" . | nindent 2 }}
  {{- include "daybook.container" . | nindent 2 }}
{{- end }}

{{/*
The probes of a server. /livez does not depend on other pods, so an outage of ZooKeeper does not make the kubelet restart
anything. The argument is the root context.
*/}}
{{- define "daybook.probes" -}}
{{- $scheme := ternary "HTTP" "HTTPS" .Values.unsafePlaintext -}}
startupProbe:
  httpGet: {path: /livez, port: admin, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 300
livenessProbe:
  httpGet: {path: /livez, port: admin, scheme: {{ $scheme }}}
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /readyz, port: admin, scheme: {{ $scheme }}}
  periodSeconds: 5
  timeoutSeconds: 5
{{- end }}

{{- define "daybook.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "daybook.objectMeta" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "daybook.selector" . | nindent 6 }}
{{- end }}

{{/* A volume claim template, which is immutable. The argument is the list (SECTION OF THE VALUES, VOLUME). */}}
{{- define "daybook.claim" -}}
- metadata: {name: {{ last . }}}
  spec:
    accessModes: [ReadWriteOnce]
    {{- with get (first .) (print (last .) "Class") }}
    storageClassName: {{ . }}
    {{- end }}
    resources:
      requests: {storage: {{ get (first .) (last .) }}}
{{- end }}
