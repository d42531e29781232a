{{- if .Values.tools.enabled }}
{{- $tools := list . "tools" }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "daybook.objectMeta" $tools | nindent 2 }}
spec:
  replicas: 1
  selector:
    matchLabels: {{- include "daybook.selector" $tools | nindent 6 }}
  template:
    metadata: {{- include "daybook.podMeta" $tools | nindent 6 }}
    spec:
      # As the first process of a container, sleep ignores SIGTERM.
      terminationGracePeriodSeconds: 1
      {{- include "daybook.pod" $tools | nindent 6 }}
      # This pod does not wait for the cluster, because it is needed to restore one.
      containers:
        - name: tools
          command: [sleep, infinity]
          {{- include "daybook.commandEnv" $tools | nindent 10 }}
          {{- include "daybook.container" $tools | nindent 10 }}
{{- end }}
