{{- /* Refuses values that would lose data or cannot work. Renders nothing. */}}
{{- $name := include "parley.name" . }}
{{- $cluster := eq .Values.mode "cluster" }}

{{- if not (regexMatch "^[a-z][a-z0-9-]{0,42}$" $name) }}
  {{- fail (print "The name " $name " must start with a letter, and have at most 43 characters and no dot.") }}
{{- end }}

{{- range $section, $fixed := include "parley.fixed" . | fromYaml }}
  {{- range keys $fixed }}
    {{- if hasKey (get $.Values.settings $section | default dict) . }}
      {{- fail (printf "Remove settings.%s.%s: the chart's volumes, keys and ports depend on its value." $section .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- range list "cold" "media" }}
  {{- $dir := dig . "dir" "" $.Values.settings | toString }}
  {{- if and $dir $cluster }}
    {{- fail (printf "settings.%s.dir would lose data, because pods do not share a directory. Use %s.s3_url." . .) }}
  {{- else if and $dir (not (hasPrefix "/data/" (clean (ternary $dir (print "/data/" $dir) (isAbs $dir))))) }}
    {{- fail (printf "settings.%s.dir would lose data, because %s is not inside the volume /data." . $dir) }}
  {{- end }}
{{- end }}

{{- if and (not $cluster) (or .Values.edges.autoscaling.enabled (gt (int .Values.stores.shards) 1)) }}
  {{- fail "Autoscaling and shards need mode=cluster: several single pods would each have their own data." }}
{{- end }}
{{- if gt (int .Values.edges.replicas) (int .Values.edges.poolSize) }}
  {{- fail "edges.replicas exceeds edges.poolSize, the number of edges in the config." }}
{{- end }}
{{- $restoresArchive := include "parley.restoresArchive" . }}
{{- $bucket := dig "backup" "s3_url" "" .Values.settings }}
{{- if (.Values.archive).enabled }}
  {{- if eq (empty $bucket) (empty .Values.archive.existingClaim) }}
    {{- fail "The archive needs either settings.backup.s3_url or archive.existingClaim." }}
  {{- end }}
  {{- if and $restoresArchive (not .Values.archive.existingSecret) }}
    {{- fail "A restore from the archive needs archive.existingSecret, with the archive's key." }}
  {{- end }}
  {{- $keepDays := int (dig "backup" "keep_days" 14 .Values.settings) }}
  {{- range $section := list "cold" "media" }}
    {{- $days := int (dig $section "trash_days" 35 $.Values.settings) }}
    {{- if and (dig $section "s3_url" "" $.Values.settings) (lt $days $keepDays) }}
      {{- fail (printf "settings.%s.trash_days is %d. Use at least %d (settings.backup.keep_days), because the archive does not copy buckets." $section $days $keepDays) }}
    {{- end }}
  {{- end }}
{{- else if $bucket }}
  {{- fail "settings.backup.s3_url needs archive.enabled, which runs the archiver." }}
{{- end }}
{{- if and .Values.restore.at .Values.restore.from (not $restoresArchive) }}
  {{- fail "restore.at needs restore.from=archive and archive.enabled." }}
{{- end }}
{{- if and (or .Values.backup.enabled (and .Values.restore.from (not $restoresArchive))) (not .Values.backup.existingClaim) }}
  {{- fail "Set backup.existingClaim: backups need a volume that outlives the release." }}
{{- end }}
{{- if and .Values.restore.from (not .Values.keys.existingSecret) }}
  {{- fail "A restore needs keys.existingSecret, with the hash key and the token key of the backup." }}
{{- end }}
{{- if and .Values.restore.from .Release.IsUpgrade }}
  {{- fail "restore.from would stop this release. Restore with helm install, and clear the value afterwards." }}
{{- end }}
{{- if and .Values.keys.nextSeed .Values.keys.previousSeed }}
  {{- fail "Set either keys.nextSeed or keys.previousSeed." }}
{{- end }}

{{- /* The remaining checks read the cluster, so they find nothing in `helm template`. */}}
{{- $keys := lookup "v1" "Secret" .Release.Namespace (include "parley.keys" .) }}
{{- with (lookup "v1" "ConfigMap" .Release.Namespace $name).data }}
  {{- if ne .mode $.Values.mode }}
    {{- fail "Changing the mode would start without your data. Restore a backup into a new release." }}
  {{- end }}
  {{- if lt (int $.Values.stores.shards) (int .shards) }}
    {{- fail (printf "stores.shards cannot fall below %s: the users and chats of a shard would be lost." .shards) }}
  {{- end }}
  {{- if and $cluster (ne (int $.Values.stores.replicas) (int .replicas)) }}
    {{- fail (printf "stores.replicas must stay %s, or a shard could lose its majority." .replicas) }}
  {{- end }}
  {{- /* Old and new pods must accept each other's keys during the rollout. */}}
  {{- $seed := $.Values.keys.seed | default (include "parley.keys" $) }}
  {{- $was := .seed | default .keys }}
  {{- $accepted := has $seed (list (get . "next-seed") (get . "previous-seed")) }}
  {{- $accepts := has $was (list $.Values.keys.nextSeed $.Values.keys.previousSeed) }}
  {{- if and $cluster (or .seed $.Values.keys.seed) (ne $seed $was) (not (and $accepted $accepts)) }}
    {{- fail (printf "Changing the seed at once would split the cluster. Roll out keys.nextSeed=%s, then keys.seed=%s with keys.previousSeed=%s." $seed $seed $was) }}
  {{- end }}
  {{- $before := lookup "v1" "Secret" $.Release.Namespace .keys }}
  {{- if or (not $keys) (and $before (ne (dig "data" "hash.key" "" $keys) (dig "data" "hash.key" "" $before))) }}
    {{- fail (printf "The Secret %s must have the hash key that the data depends on." (include "parley.keys" $)) }}
  {{- end }}
{{- end }}
{{- range $set := include "parley.sets" . | fromYamlArray }}
  {{- range until (ternary (int $set.nodes) 0 (hasKey $set "volume")) }}
    {{- $claim := printf "%s-%s-%s-%d" (include "parley.volume" $) $name $set.name . }}
    {{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim }}
      {{- if $.Values.restore.from }}
        {{- fail (printf "A restore needs new volumes, but %s exists. Use another release name." $claim) }}
      {{- else if not (or $keys $.Values.keys.existingSecret) }}
        {{- fail (printf "New keys cannot read the existing volume %s. Set keys.existingSecret." $claim) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- /* Volumes outlive `helm uninstall`, unlike the ConfigMap. */}}
{{- $unused := list (printf "store-%s-store-0-0" $name) }}
{{- if $cluster }}
  {{- $unused = list (printf "data-%s-single-0" $name) (printf "store-%s-store-%d-0" $name (int .Values.stores.shards)) }}
  {{- $unused = append $unused (printf "store-%s-store-0-%d" $name (int .Values.stores.replicas)) }}
{{- end }}
{{- range $unused }}
  {{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace . }}
    {{- fail (printf "These values would start without the existing volume %s. Use the earlier values." .) }}
  {{- end }}
{{- end }}
{{- with lookup "batch/v1" "Job" .Release.Namespace (print $name "-restore") }}
  {{- if not (dig "status" "succeeded" 0 .) }}
    {{- fail (printf "The job %s-restore has not succeeded, so the pods would start without all data." $name) }}
  {{- end }}
{{- end }}
