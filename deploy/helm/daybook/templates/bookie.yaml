{{- $name := printf "%s-bookie" .Release.Name }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Clients discover bookies through ZooKeeper, so the names of bookies that are not ready must resolve too.
  publishNotReadyAddresses: true
  selector: {{- include "daybook.labels" . | nindent 4 }}
    app.kubernetes.io/component: bookie
  ports:
    - {name: bookie, port: 3181}
    - {name: admin, port: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "daybook.labels" . | nindent 6 }}
      app.kubernetes.io/component: bookie
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.bookie.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "daybook.labels" . | nindent 6 }}
      app.kubernetes.io/component: bookie
  template:
    metadata:
      labels: {{- include "daybook.labels" . | nindent 8 }}
        app.kubernetes.io/component: bookie
      annotations:
        checksum/settings: {{ include (print $.Template.BasePath "/settings.yaml") . | sha256sum }}
    spec:
      automountServiceAccountToken: false
      # Otherwise Kubernetes sets DAYBOOK_PROXY_PORT to the service's address, which Daybook would read as a setting.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90
      securityContext: {{- include "daybook.podSecurity" . | nindent 8 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "daybook.labels" . | nindent 20 }}
                    app.kubernetes.io/component: bookie
      initContainers:
        - name: cluster
          image: {{ .Values.image }}
          args: [cluster, init, --metadata, {{ include "daybook.metadata" . | quote }}]
          securityContext: {{- include "daybook.security" . | nindent 12 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: bookie
          image: {{ .Values.image }}
          args: [bookie, start, --config, /etc/daybook/bookie.yaml]
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: DAYBOOK_BOOKIE_ADVERTISED
              value: $(POD).{{ $name }}.{{ .Release.Namespace }}.svc
          ports:
            - {name: bookie, containerPort: 3181}
            - {name: admin, containerPort: 8080}
          # A bookie is live during journal replay, and ready once it is registered.
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            initialDelaySeconds: 20
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
          resources: {{- toYaml .Values.bookie.resources | nindent 12 }}
          securityContext: {{- include "daybook.security" . | nindent 12 }}
          volumeMounts:
            - {name: settings, mountPath: /etc/daybook}
            - {name: tmp, mountPath: /tmp}
            - {name: journal, mountPath: /var/lib/daybook/journal}
            - {name: data, mountPath: /var/lib/daybook/data}
      volumes:
        - name: settings
          configMap: {name: {{ .Release.Name }}-settings}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    {{- range $disk := list "journal" "data" }}
    - metadata: {name: {{ $disk }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with index $.Values.bookie (print $disk "Class") }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ index $.Values.bookie $disk }}}
    {{- end }}
