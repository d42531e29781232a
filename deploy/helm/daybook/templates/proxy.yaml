{{- $name := printf "%s-proxy" .Release.Name }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  selector: {{- include "daybook.labels" . | nindent 4 }}
    app.kubernetes.io/component: proxy
  ports:
    - {name: http, port: 3180}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.proxy.replicas }}
  selector:
    matchLabels: {{- include "daybook.labels" . | nindent 6 }}
      app.kubernetes.io/component: proxy
  template:
    metadata:
      labels: {{- include "daybook.labels" . | nindent 8 }}
        app.kubernetes.io/component: proxy
      annotations:
        checksum/settings: {{ include (print $.Template.BasePath "/settings.yaml") . | sha256sum }}
    spec:
      automountServiceAccountToken: false
      # Otherwise Kubernetes sets DAYBOOK_PROXY_PORT to the service's address, which Daybook would read as a setting.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90
      securityContext: {{- include "daybook.podSecurity" . | nindent 8 }}
      containers:
        - name: proxy
          image: {{ .Values.image }}
          args: [proxy, start, --config, /etc/daybook/proxy.yaml]
          env:
            # Proxies forward requests to each other by IP address, because pod names do not resolve.
            - name: DAYBOOK_PROXY_ADVERTISED
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          ports:
            - {name: http, containerPort: 3180}
            - {name: admin, containerPort: 8080}
          readinessProbe:
            tcpSocket: {port: http}
            periodSeconds: 5
          resources: {{- toYaml .Values.proxy.resources | nindent 12 }}
          securityContext: {{- include "daybook.security" . | nindent 12 }}
          volumeMounts:
            - {name: settings, mountPath: /etc/daybook}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: settings
          configMap: {name: {{ .Release.Name }}-settings}
        - name: tmp
          emptyDir: {}
