{{- $janitor := list . "janitor" }}
{{- range $namespace := .Values.janitor.namespaces }}
{{- /* The name of a Daybook namespace need not be valid in Kubernetes. */}}
{{- $id := ternary $namespace (sha256sum $namespace | trunc 8) (eq $namespace "default") }}
{{- $pod := include "daybook.podMeta" $janitor | fromYaml }}
{{- $_ := set $pod.labels "daybook.io/janitor" $id }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "daybook.name" $janitor }}{{ if ne $id "default" }}-{{ $id }}{{ end }}
  labels: {{- toYaml $pod.labels | nindent 4 }}
spec:
  replicas: {{ $.Values.janitor.replicas }}
  selector:
    matchLabels: {{- toYaml $pod.labels | nindent 6 }}
  template:
    metadata: {{- toYaml $pod | nindent 6 }}
    spec:
      {{- include "daybook.affinity" $janitor | nindent 6 }}
      {{- include "daybook.pod" $janitor | nindent 6 }}
      initContainers: {{- include "daybook.awaitContainer" $janitor | nindent 8 }}
      containers:
        - name: janitor
          args: [cluster, janitor, --config, /etc/daybook/janitor.yaml, --namespace, {{ quote $namespace }}]
          {{- include "daybook.env" $janitor | nindent 10 }}
            {{- if $.Values.bookie.zoneAware }}
            {{- include "daybook.clientZoneVariables" $ | nindent 12 }}
            {{- end }}
          ports:
            - {name: admin, containerPort: 8080}
          {{- include "daybook.probes" $ | nindent 10 }}
          {{- include "daybook.container" $janitor | nindent 10 }}
{{- end }}
