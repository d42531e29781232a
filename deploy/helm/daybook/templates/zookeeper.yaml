{{- /* Helm renders the files in reverse alphabetical order, so the checks come first. */}}
{{- include "daybook.check" . }}
{{- if not .Values.metadata }}
{{- $zookeeper := list . "zookeeper" }}
apiVersion: v1
kind: Service
metadata: {{- include "daybook.objectMeta" $zookeeper | nindent 2 }}
spec:
  clusterIP: None
  # A member is ready only in a quorum, and needs the names of the other members to form one.
  publishNotReadyAddresses: true
  selector: {{- include "daybook.selector" $zookeeper | nindent 4 }}
  ports:
    - {name: zookeeper, port: 2181}
    - {name: quorum, port: 2888}
    - {name: election, port: 3888}
    - {name: admin, port: 8080}
---
{{ include "daybook.disruptionBudget" $zookeeper }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "daybook.objectMeta" $zookeeper | nindent 2 }}
  annotations:
    daybook.io/members: {{ .Values.zookeeper.replicas | quote }}
spec:
  serviceName: {{ include "daybook.name" $zookeeper }}
  replicas: {{ .Values.zookeeper.replicas }}
  # A new ensemble forms its first quorum only when all members run.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "daybook.selector" $zookeeper | nindent 6 }}
  template:
    metadata: {{- include "daybook.podMeta" $zookeeper | nindent 6 }}
    spec:
      terminationGracePeriodSeconds: 60
      {{- include "daybook.affinity" $zookeeper | nindent 6 }}
      {{- include "daybook.pod" $zookeeper | nindent 6 }}
      containers:
        - name: zookeeper
          # Pod ordinals start at 0, and ZooKeeper ids at 1.
          command:
            - sh
            - -c
            - DAYBOOK_ZOOKEEPER_ID=`expr "${POD##*-}" + 1` exec daybook zookeeper --config /etc/daybook/zookeeper.yaml
          {{- include "daybook.env" $zookeeper | nindent 10 }}
          ports:
            - {name: zookeeper, containerPort: 2181}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: admin, containerPort: 8080}
          {{- include "daybook.probes" . | nindent 10 }}
          {{- include "daybook.container" $zookeeper | nindent 10 }}
            - {name: data, mountPath: /var/lib/daybook/zookeeper}
  volumeClaimTemplates:
    {{- include "daybook.claim" (list .Values.zookeeper "data") | nindent 4 }}
{{- end }}
