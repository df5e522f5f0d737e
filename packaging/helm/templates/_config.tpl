{{/* The encrypt_chats of a single process. It has the effect of `unmoderated`, which a pod of the previous release
would reject. */}}
{{- define "parley.encryptChats" -}}
{{- $policy := "anyone" -}}
{{- range .Values.settings.hook -}}
{{- if or .before_default (regexMatch "\\bversions\\b" (toString .events)) }}{{ $policy = "backend" }}{{ end -}}
{{- end -}}
{{ $policy }}
{{- end }}

{{/* The settings that .Values.settings can override. */}}
{{- define "parley.defaults" -}}
{{- $single := eq .Values.mode "single" -}}
edge:
  web_dir: /opt/parley/share/parley/web
{{- if $single }}
  encrypt_chats: {{ include "parley.encryptChats" . }}
{{- else }}
  api_key_file: /etc/parley/files/api.keys
{{- end }}
{{- if and $single (not (dig "media" "s3_url" "" .Values.settings)) }}
media: { dir: media }
{{- end }}
{{- if and $single (not (dig "cold" "s3_url" "" .Values.settings)) }}
cold: { dir: cold }
{{- end }}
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
