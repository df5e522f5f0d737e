{{- /* Fills the volume of each shard's first store. The StatefulSets later find these claims by their names. */}}
{{- if .Values.restore.from }}
{{- $single := eq .Values.mode "single" }}
{{- $archive := include "parley.restoresArchive" . }}
{{- $variable := dict "name" "BACKUP" "value" (print "/backups/" .Values.restore.from) }}
{{- if $archive }}{{ $variable = dict "name" "AT" "value" (.Values.restore.at | default "") }}{{ end }}
{{- $claims := dict }}
{{- range include "parley.sets" . | fromYamlArray }}
{{- if .volume }}
{{- $claim := printf "%s-%s-%s-0" (include "parley.volume" $) (include "parley.name" $) .name }}
{{- $_ := set $claims (ternary "data" (print .name "-0") $single) $claim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "parley.labels" (list $ .name) | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec: {{- include "parley.claim" $ | nindent 2 }}
{{- end }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
{{ include "parley.metadata" (list . "restore") }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "parley.podLabels" (list . "restore") | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "parley.init" (list . (ternary "single" "operator" $single)) | nindent 6 }}
      containers:
        - name: restore
          {{- include "parley.container" (list . "operator") | nindent 10 }}
          {{- include "parley.env" (list . $variable) | nindent 10 }}
          # The variable makes the command refuse another hash key. Any other change to the config would not last.
          command:
            - sh
            - -ec
            - |
              export PARLEY_CLUSTER_HASH_KEY="$(parley config get /data/cluster.conf cluster.hash_key)"
              cp /data/cluster.conf /tmp/
              {{- if $archive }}
              setting() { parley config get /data/cluster.conf "backup.$1"; }
              set -- --archive "$(setting dir)$(setting s3_url)" --key "$(setting key_file)"
              for name in s3_prefix s3_region s3_ca_file s3_key_file s3_credentials; do
                [ -z "$(setting s3_url)" ] || [ -z "$(setting $name)" ] ||
                  set -- "$@" "--$(echo $name | tr _ -)" "$(setting $name)"
              done
              {{- if not (dig "adopt" true .Values.restore) }}
              set -- "$@" --no-adopt
              {{- end }}
              parley restore "$@" ${AT:+--at "$AT"} --data /data --keep-keys
              [ ! -e /data/undone.jsonl ] || cat /data/undone.jsonl
              {{- else }}
              parley restore "$BACKUP" --data /data --keep-keys
              {{- end }}
              diff /tmp/cluster.conf /data/cluster.conf || { echo "failed: the values lack these settings"; exit 1; }
          volumeMounts:
            {{- include "parley.mounts" (list . "operator") | nindent 12 }}
            {{- if $archive }}
            {{- include "parley.archiveMounts" . | nindent 12 }}
            {{- else }}
            - { name: backups, mountPath: /backups, readOnly: true }
            {{- end }}
            {{- range $node, $_ := omit $claims "data" }}
            - { name: {{ $node }}, mountPath: /var/lib/parley/{{ $node }}, subPath: {{ $node }} }
            {{- end }}
      {{- /* The new volumes are created where this pod runs, so it follows the pods that will use them. */}}
      {{- include "parley.pod" (list . (ternary "single" "store" $single)) | nindent 6 }}
        {{- if $archive }}
        {{- include "parley.archiveVolumes" . | nindent 8 }}
        {{- else }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote .Values.backup.existingClaim }} } }
        {{- end }}
        {{- range $volume, $claim := $claims }}
        - { name: {{ $volume }}, persistentVolumeClaim: { claimName: {{ $claim }} } }
        {{- end }}
{{- end }}
