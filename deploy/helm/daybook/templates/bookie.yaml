{{- $bookie := list . "bookie" }}
apiVersion: v1
kind: Service
metadata: {{- include "daybook.objectMeta" $bookie | nindent 2 }}
spec:
  clusterIP: None
  # Clients discover bookies through ZooKeeper, so the names of bookies that are not ready must resolve too.
  publishNotReadyAddresses: true
  selector: {{- include "daybook.selector" $bookie | nindent 4 }}
  ports:
    - {name: bookie, port: 3181}
    - {name: admin, port: 8080}
---
{{ include "daybook.disruptionBudget" $bookie }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "daybook.objectMeta" $bookie | nindent 2 }}
spec:
  serviceName: {{ include "daybook.name" $bookie }}
  replicas: {{ .Values.bookie.replicas }}
  podManagementPolicy: Parallel
  # Clients need time to resolve a restarted bookie's new address.
  minReadySeconds: 30
  selector:
    matchLabels: {{- include "daybook.selector" $bookie | nindent 6 }}
  template:
    metadata: {{- include "daybook.podMeta" $bookie | nindent 6 }}
    spec:
      # The period includes the preStop hook. A graceful shutdown waits up to a minute for requests in flight.
      terminationGracePeriodSeconds: {{ add 90 .Values.bookie.stopWaitSeconds }}
      {{- include "daybook.affinity" $bookie | nindent 6 }}
      {{- if .Values.bookie.zoneAware }}
      # This is only a preference, because a bookie must be able to start in the zone that has its volumes.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "daybook.selector" $bookie | nindent 14 }}
      {{- end }}
      {{- include "daybook.pod" $bookie | nindent 6 }}
      initContainers:
        - name: cluster
          command:
            - sh
            - -c
            - |
              {{- if .Values.bookie.zoneAware }}
              if [ -z "$ZONE" ]; then
                echo "bookie.zoneAware needs the label topology.kubernetes.io/zone on this pod (docs/operate/kubernetes.md)" >&2
                exit 1
              fi
              {{- end }}
              {{- if .Values.initialize }}
              # If a bookie has data and ZooKeeper has no cluster, the metadata was lost and must be restored. A bookie
              # that is added later has no data either, so only the first one may create the cluster.
              data=`find {{ if .Values.bookie.journal }}/var/lib/daybook/journal {{ end }}/var/lib/daybook/data -name lost+found -prune -o -type f -print -quit`
              if [ "${POD##*-}" = 0 ] && [ -z "$data" ]; then
                until daybook cluster init{{ if .Values.credentials.secret }} --acl{{ end }}; do sleep 2; done
                exit
              fi
              {{- end }}
              echo "waiting for the cluster's metadata; if ZooKeeper has lost it, restore a backup (docs/operate/kubernetes.md)"
              {{ include "daybook.awaitCluster" . }}
          {{- include "daybook.commandEnv" $bookie | nindent 10 }}
            {{- if .Values.bookie.zoneAware }}
            {{- include "daybook.zoneVariable" . | nindent 12 }}
            {{- end }}
          {{- include "daybook.container" $bookie | nindent 10 }}
            {{- if .Values.bookie.journal }}
            - {name: journal, mountPath: /var/lib/daybook/journal, readOnly: true}
            {{- end }}
            - {name: data, mountPath: /var/lib/daybook/data, readOnly: true}
      containers:
        - name: bookie
          args: [bookie, start, --config, /etc/daybook/bookie.yaml]
          # The preStop hook needs the settings of a client.
          {{- include "daybook.commandEnv" $bookie | nindent 10 }}
            - name: DAYBOOK_BOOKIE_ADVERTISED
              value: $(POD).{{ include "daybook.domain" $bookie }}
            {{- if .Values.bookie.zoneAware }}
            {{- include "daybook.zoneVariable" . | nindent 12 }}
            # The variable overrides the setting in the file, so it repeats the other labels.
            - name: DAYBOOK_BOOKIE_LABELS
              value: {{ list "zone=$(ZONE)" (get (.Values.bookie.settings | default dict) "labels") | compact | join "," | quote }}
            {{- end }}
          ports:
            - {name: bookie, containerPort: 3181}
            - {name: admin, containerPort: 8080}
          {{- include "daybook.probes" . | nindent 10 }}
          {{- with .Values.bookie.stopWaitSeconds }}
          lifecycle:
            preStop:
              exec:
                command: [sh, -c, 'daybook bookie ok-to-stop "$DAYBOOK_BOOKIE_ADVERTISED:3181" --wait {{ int . }}s']
          {{- end }}
          {{- include "daybook.container" $bookie | nindent 10 }}
            {{- if .Values.bookie.journal }}
            - {name: journal, mountPath: /var/lib/daybook/journal}
            {{- end }}
            - {name: data, mountPath: /var/lib/daybook/data}
  volumeClaimTemplates:
    {{- if .Values.bookie.journal }}
    {{- include "daybook.claim" (list .Values.bookie "journal") | nindent 4 }}
    {{- end }}
    {{- include "daybook.claim" (list .Values.bookie "data") | nindent 4 }}
