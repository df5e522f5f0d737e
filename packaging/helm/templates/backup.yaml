{{- if and .Values.backup.enabled (not .Values.restore.from) }}
{{- $name := include "parley.name" . }}
apiVersion: batch/v1
kind: CronJob
{{ include "parley.metadata" (list . "backup") }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 82800 # a job that hangs would block all later ones
      template:
        metadata:
          labels: {{- include "parley.podLabels" (list . "backup") | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- if eq .Values.mode "single" }}
          # The command reaches `parley serve` through Unix sockets in its volume.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {{- include "parley.labels" (list . "single") | nindent 22 }}
          {{- else }}
          {{- include "parley.init" (list . "operator") | nindent 10 }}
          {{- end }}
          containers:
            - name: backup
              {{- include "parley.env" (list .) | nindent 14 }}
              {{- include "parley.container" (list . "operator") | nindent 14 }}
              # Only a complete backup deletes complete ones. A directory with a manifest can be restored, so it is
              # kept even if the command has failed, or an earlier job was killed before renaming it. So that lasting
              # damage does not fill the volume, incomplete backups that lack the same data replace each other, apart
              # from the first.
              command:
                - sh
                - -ec
                - |
                  mkdir -p /backups/{{ $name }}
                  cd /backups/{{ $name }}
                  exec 9>.lock
                  flock 9
                  file_as() {
                    while name=$(date -u +%Y%m%dT%H%M%SZ)$1 && [ -e "$name" ]; do sleep 1; done
                    mv -T incomplete "$name"
                    sync .
                  }
                  lacks() { grep '^missing ' "$1/contents" | grep -v ' at least until '; }
                  drop_repeats() {
                    for old in ????????T??????Z-incomplete; do
                      [ "$(lacks "$old")" != "$(lacks "$name")" ] || echo "$old"
                    done | tail -n +2 | head -n -{{ int .Values.backup.keep }} | xargs rm -rf
                  }
                  [ ! -e incomplete/manifest ] || file_as -incomplete
                  status=0
                  output=$(parley backup --data /data --to incomplete) || status=$?
                  printf '%s\n' "$output" | sed '/^backup done: /d' # it names the working directory
                  if [ "$status" = 0 ]; then
                    file_as ''
                    ls -d ????????T??????Z | head -n -{{ int .Values.backup.keep }} | xargs rm -rf
                    rm -rf ????????T??????Z-incomplete
                    echo "backup done: $PWD/$name"
                  elif [ -e incomplete/manifest ]; then
                    file_as -incomplete
                    drop_repeats
                    echo "backup incomplete: it can be restored, but lacks what is listed above"
                  else
                    echo "backup failed: there is no new backup; nothing was deleted"
                    exit "$status"
                  fi
                  echo "restore.from={{ $name }}/$name"
                  exit "$status"
              volumeMounts:
                {{- include "parley.mounts" (list . "operator") | nindent 16 }}
                - { name: backups, mountPath: /backups }
          {{- include "parley.pod" (list . (ternary "single" "operator" (eq .Values.mode "single"))) | nindent 10 }}
            - { name: backups, persistentVolumeClaim: { claimName: {{ quote .Values.backup.existingClaim }} } }
            {{- if eq .Values.mode "single" }}
            - { name: data, persistentVolumeClaim: { claimName: data-{{ $name }}-single-0 } }
            {{- end }}
{{- end }}
