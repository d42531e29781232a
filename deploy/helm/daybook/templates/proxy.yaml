{{- if .Values.proxy.replicas }}
{{- $proxy := list . "proxy" }}
{{- $peers := list . "proxy-peers" }}
{{- $tls := not .Values.unsafePlaintext }}
{{- $external := .Values.proxy.kafkaExternal | default dict }}
apiVersion: v1
kind: Service
metadata: {{- include "daybook.objectMeta" $proxy | nindent 2 }}
spec:
  selector: {{- include "daybook.selector" $proxy | nindent 4 }}
  ports:
    - {name: http, port: 3180{{ if $tls }}, appProtocol: https{{ end }}}
    {{- if .Values.proxy.kafka }}
    - {name: kafka, port: 9092}
    {{- end }}
{{- if $tls }}
---
apiVersion: v1
kind: Service
metadata: {{- include "daybook.objectMeta" $peers | nindent 2 }}
spec:
  clusterIP: None
  # A terminating proxy must be reachable until it has handed over its streams.
  publishNotReadyAddresses: true
  selector: {{- include "daybook.selector" $proxy | nindent 4 }}
  ports:
    - {name: http, port: 3180, appProtocol: https}
    {{- if .Values.proxy.kafka }}
    - {name: kafka, port: 9092}
    {{- end }}
{{- end }}
{{- if $external.domain }}
{{- range until (int .Values.proxy.replicas) }}
{{- $pod := printf "%s-%d" (include "daybook.name" $proxy) . }}
---
# A Kafka client must reach each proxy at its own address.
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  labels: {{- include "daybook.selector" $proxy | nindent 4 }}
  {{- $hostname := dict "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" $pod $external.domain) }}
  annotations: {{- merge $hostname ($external.annotations | default dict) | toYaml | nindent 4 }}
spec:
  type: LoadBalancer
  # Keeps the address of the client, by which failed logins are limited.
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector: {{- include "daybook.selector" $proxy | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - {name: kafka-external, port: 9094}
{{- end }}
{{- end }}
---
{{ include "daybook.disruptionBudget" $proxy }}
---
# Proxies forward requests to each other. With TLS they need names that a certificate can contain, and only the pods of a
# StatefulSet have those. In plaintext they use IP addresses.
apiVersion: apps/v1
kind: {{ ternary "StatefulSet" "Deployment" $tls }}
metadata: {{- include "daybook.objectMeta" $proxy | nindent 2 }}
spec:
  {{- if $tls }}
  serviceName: {{ include "daybook.name" $peers }}
  podManagementPolicy: Parallel
  {{- end }}
  replicas: {{ .Values.proxy.replicas }}
  # The other proxies must have resolved the new address before they hand over their streams.
  minReadySeconds: 30
  selector:
    matchLabels: {{- include "daybook.selector" $proxy | nindent 6 }}
  template:
    metadata: {{- include "daybook.podMeta" $proxy | nindent 6 }}
    spec:
      terminationGracePeriodSeconds: 100
      {{- include "daybook.affinity" $proxy | nindent 6 }}
      {{- include "daybook.pod" $proxy | nindent 6 }}
      initContainers: {{- include "daybook.awaitContainer" $proxy | nindent 8 }}
      containers:
        - name: proxy
          args: [proxy, start, --config, /etc/daybook/proxy.yaml]
          {{- include "daybook.env" $proxy | nindent 10 }}
            - name: DAYBOOK_PROXY_ADVERTISED
              {{- if $tls }}
              value: $(POD).{{ include "daybook.domain" $peers }}
              {{- else }}
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
              {{- end }}
            {{- with $external.domain }}
            - {name: DAYBOOK_PROXY_KAFKA_EXTERNAL_PORT, value: "9094"}
            - {name: DAYBOOK_PROXY_KAFKA_EXTERNAL_ADVERTISED, value: "$(POD).{{ . }}:9094"}
            {{- end }}
            {{- if .Values.bookie.zoneAware }}
            {{- include "daybook.clientZoneVariables" . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 3180}
            {{- if .Values.proxy.kafka }}
            - {name: kafka, containerPort: 9092}
            {{- end }}
            {{- if $external.domain }}
            - {name: kafka-external, containerPort: 9094}
            {{- end }}
            - {name: admin, containerPort: 8080}
          {{- include "daybook.probes" . | nindent 10 }}
          # The Service sends new connections to a terminating pod until every node has removed the endpoint.
          lifecycle:
            preStop:
              exec: {command: [sleep, "10"]}
          {{- include "daybook.container" $proxy | nindent 10 }}
{{- end }}
