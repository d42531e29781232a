{{- if .Values.tls.certManager.enabled }}
{{- $certManager := .Values.tls.certManager }}
{{- $issuer := $certManager.issuerRef }}
{{- if not $issuer }}
{{- $ca := list . "ca" }}
{{- $selfSigned := list . "self-signed" }}
{{- $issuer = dict "kind" "Issuer" "name" (include "daybook.name" $ca) }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {{- include "daybook.objectMeta" $selfSigned | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "daybook.objectMeta" $ca | nindent 2 }}
spec:
  isCA: true
  commonName: {{ $issuer.name }}
  secretName: {{ $issuer.name }}
  duration: 87600h
  # A new key would make the pods reject each other until all their certificates have been renewed.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: {{ include "daybook.name" $selfSigned }}}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {{- include "daybook.objectMeta" $ca | nindent 2 }}
spec:
  ca: {secretName: {{ $issuer.name }}}
{{- end }}
{{- range $name := append (include "daybook.servers" . | splitList " ") "admin" }}
{{- $component := list $ $name }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "daybook.objectMeta" $component | nindent 2 }}
spec:
  secretName: {{ include "daybook.tlsSecret" $component }}
  # The bookies' access rules match this name.
  commonName: {{ include "daybook.name" $component }}
  duration: {{ $certManager.duration }}
  privateKey: {rotationPolicy: Always}
  issuerRef: {{- toYaml $issuer | nindent 4 }}
  {{- if eq $name "admin" }}
  usages: [digital signature, client auth]
  {{- else }}
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames:
    - {{ include "daybook.domain" $component }}
    {{- if ne $name "janitor" }}
    # The wildcard also covers the pods that are added later.
    - "*.{{ include "daybook.domain" (list $ (ternary "proxy-peers" $name (eq $name "proxy"))) }}"
    {{- end }}
    {{- if eq $name "proxy" }}
    - {{ include "daybook.name" $component }}
    - {{ include "daybook.name" $component }}.{{ $.Release.Namespace }}
    - {{ include "daybook.domain" $component }}.cluster.local
    # For kubectl port-forward.
    - localhost
    {{- with ($.Values.proxy.kafkaExternal).domain }}
    - "*.{{ . }}"
    {{- end }}
    {{- range $certManager.proxyNames }}
    - {{ quote . }}
    {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
