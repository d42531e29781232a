{{- if .Values.backup.claim }}
{{- $backup := list . "backup" }}
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "daybook.objectMeta" $backup | nindent 2 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job that hangs would block all later ones.
      activeDeadlineSeconds: 1800
      template:
        metadata: {{- include "daybook.podMeta" $backup | nindent 10 }}
        spec:
          restartPolicy: Never
          {{- include "daybook.pod" $backup | nindent 10 }}
            - name: backups
              persistentVolumeClaim: {claimName: {{ .Values.backup.claim | quote }}}
          containers:
            - name: backup
              command:
                - sh
                - -ec
                - |
                  # Old files are deleted only after a successful backup, so failures never use up the good ones.
                  cd /backups
                  daybook cluster backup "{{ .Release.Name }}-`date -u +%Y%m%dT%H%M%SZ`.backup"
                  ls -r {{ .Release.Name }}-????????T??????Z.backup | tail -n +{{ add1 .Values.backup.keep }} | xargs -r rm -v
              {{- include "daybook.commandEnv" $backup | nindent 14 }}
              {{- include "daybook.container" $backup | nindent 14 }}
                - {name: backups, mountPath: /backups}
{{- end }}
