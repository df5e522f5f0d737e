{{/* The settings that .Values.settings can override. */}}
{{- define "parley.defaults" -}}
cluster:
  list_subscribers: false
  recreate_chats: true
edge:
  token_audience: parley
  token_require_app_claim: true
  web_dir: /opt/parley/share/parley/web
{{- if eq .Values.mode "single" }}
  encrypt_chats: anyone
{{- range list "cold" "media" }}
{{- if not (dig . "s3_url" "" $.Values.settings) }}
{{ . }}: { dir: {{ . }} }
{{- end }}
{{- end }}
{{- else }}
  api_key_file: /etc/parley/files/api.keys
{{- end }}
{{- end }}

{{/*
A default that only an installation gets whose keys this chart has created, or nothing. Earlier releases reject these
settings, so existing installations keep theirs. The keys' Secret records the value, because it outlives the release.
Arguments: the context, the name of the annotation, and the value for a new installation.
*/}}
{{- define "parley.recorded" -}}
{{- $root := index . 0 }}
{{- with lookup "v1" "Secret" $root.Release.Namespace (include "parley.keys" $root) }}
{{- dig "metadata" "annotations" (index $ 1) "" . }}
{{- else }}
{{- if and $root.Release.IsInstall (not $root.Values.keys.existingSecret) }}{{ index $ 2 }}{{ end }}
{{- end }}
{{- end }}

{{- define "parley.trashDays" -}}
{{- include "parley.recorded" (list . "parley/trash-days" "35") }}
{{- end }}

{{- define "parley.moderationUrls" -}}
{{- include "parley.recorded" (list . "parley/moderation-urls" "on") }}
{{- end }}

{{- define "parley.maxOpenFiles" -}}
{{- include "parley.recorded" (list . "parley/max-open-files" "0") }}
{{- end }}

{{- define "parley.cacheLimits" -}}
{{- include "parley.recorded" (list . "parley/cache-limits" "0") }}
{{- end }}

{{- define "parley.followAddressees" -}}
{{- include "parley.recorded" (list . "parley/follow-addressees" "on") }}
{{- end }}

{{- define "parley.guestsInheritLast" -}}
{{- include "parley.recorded" (list . "parley/guests-inherit-last" "on") }}
{{- end }}

{{- define "parley.blocksEverywhere" -}}
{{- include "parley.recorded" (list . "parley/blocks-everywhere" "on") }}
{{- end }}

{{/* The settings on which the templates depend. An empty value is not written. */}}
{{- define "parley.fixed" -}}
{{- $cluster := eq .Values.mode "cluster" -}}
cluster: { hash_key: "", listen_host: "", edge_pool: {{ ternary "edge-" "" $cluster | quote }} }
edge: { host: "::", port: 8080, tls_cert: "", token_key_file: token.key }
store: { path: {{ ternary "/var/lib/parley" "" $cluster | quote }} }
backup:
  key_file: "{{ if (.Values.archive).enabled }}/etc/parley/archive/backup.key{{ end }}"
  dir: "{{ if and (.Values.archive).enabled .Values.archive.existingClaim }}/archive{{ end }}"
{{- end }}

{{/* Converts nested maps to ZPL. YAML reads `on` and `off` as booleans, and all numbers as floats. */}}
{{- define "parley.zpl" -}}
{{- range $key, $value := . }}
{{- if kindIs "map" $value }}
{{- with include "parley.zpl" $value }}
{{ $key }}{{ replace "\n" "\n    " . }}
{{- end }}
{{- else if kindIs "bool" $value }}
{{ $key }} = {{ ternary "on" "off" $value }}
{{- else if kindIs "string" $value }}
{{ $key }} = "{{ $value }}"
{{- else }}
{{ $key }} = {{ int64 $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* cluster.conf without keys. `parley init --from` adds them in each pod. */}}
{{- define "parley.config" -}}
{{- $name := include "parley.name" . }}
{{- $settings := mergeOverwrite (include "parley.defaults" . | fromYaml) (deepCopy .Values.settings) }}
{{- with include "parley.trashDays" . }}{{ $_ := merge $settings (dict "media" (dict "trash_days" (int .))) }}{{ end }}
{{- with include "parley.moderationUrls" . }}
{{- $_ := set $settings "media" (mergeOverwrite (dict "moderation_urls" .) (default (dict) $settings.media)) }}
{{- end }}
{{- with include "parley.maxOpenFiles" . }}{{ $_ := merge $settings (dict "store" (dict "max_open_files" .)) }}{{ end }}
{{- with include "parley.cacheLimits" . }}
{{- $_ := merge $settings (dict "store" (dict "cache_chats" . "cache_users" .)) }}
{{- end }}
{{- with include "parley.followAddressees" . }}
{{- $_ := set $settings "store" (mergeOverwrite (dict "follow_addressees" .) (default (dict) $settings.store)) }}
{{- end }}
{{- with include "parley.guestsInheritLast" . }}
{{- $_ := set $settings "store" (mergeOverwrite (dict "guests_inherit_last" .) (default (dict) $settings.store)) }}
{{- end }}
{{- with include "parley.blocksEverywhere" . }}
{{- $_ := set $settings "store" (mergeOverwrite (dict "blocks_everywhere" .) (default (dict) $settings.store)) }}
{{- end }}
{{- range $section, $fixed := include "parley.fixed" . | fromYaml }}
{{- range $key, $value := $fixed }}
{{- if $value }}{{ $_ := merge $settings (dict $section (dict $key $value)) }}{{ end }}
{{- end }}
{{- end }}
{{- include "parley.zpl" $settings | trim }}
node
{{- if eq .Values.mode "single" }}
    store1
        role = store
        endpoint = "inproc://store1"
        shard = 0
    router1
        role = router
        endpoint = "inproc://router1"
    edge1
        role = edge
        admin = "[::]:9090"
{{- else }}
    operator
        role = operator
{{- $domain := printf "%s-nodes.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain }}
{{- range $set := include "parley.sets" . | fromYamlArray }}
{{- range until (int $set.nodes) }}
    {{ $set.name }}-{{ . }}
        role = {{ $set.role }}
        admin = "[::]:9090"
{{- if ne $set.role "edge" }}
{{- $endpoint := printf "tcp://%s-%s-%d.%s:7100" $name $set.name . $domain }}
{{- if gt (len $endpoint) 127 }}
{{- fail (print $endpoint " is longer than 127 characters. Use a shorter release name or namespace.") }}
{{- end }}
        endpoint = "{{ $endpoint }}"
{{- end }}
{{- if eq $set.role "store" }}
        shard = {{ $set.shard }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
