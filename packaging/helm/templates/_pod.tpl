{{/* The values of a role, as JSON. Takes (list $ ROLE). */}}
{{- define "parley.role" -}}
{{ get (first .).Values (last .) | default (get (first .).Values (print (last .) "s")) | toJson }}
{{- end }}

{{/* The variables of a container. Takes (list $ VARIABLE…), where each is one of the container's own. */}}
{{- define "parley.env" -}}
{{- with concat (rest .) ((first .).Values.extraEnv | default list) -}}
env: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The fields of every container. Takes (list $ ROLE). */}}
{{- define "parley.container" -}}
{{- $values := (first .).Values -}}
{{- if $values.image.digest -}}
image: {{ printf "%s@%s" $values.image.repository $values.image.digest | quote }}
{{- else -}}
image: {{ printf "%s:%s" $values.image.repository $values.image.tag | quote }}
{{- end }}
imagePullPolicy: {{ $values.image.pullPolicy }}
resources: {{ (include "parley.role" . | fromJson).resources | toJson }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The mounts of every main container. Takes (list $ ROLE). */}}
{{- define "parley.mounts" -}}
- { name: data, mountPath: /data }
- { name: tmp, mountPath: /tmp }
{{- if and (first .).Values.files.existingSecret (ne (last .) "router") }}
- { name: files, mountPath: /etc/parley/files, readOnly: true }
{{- end }}
{{- end }}

{{/* The options of `parley init` that name the seeds. */}}
{{- define "parley.seedOptions" -}}
{{- $seeds := include "parley.seeds" . | fromJson -}}
{{- if not $seeds.seed }} --seed /etc/parley/keys/node.seed{{ end }}
{{- range $option, $_ := $seeds }} --{{ $option }} /etc/parley/{{ $option }}/node.seed{{ end }}
{{- end }}

{{- define "parley.initMounts" -}}
- { name: config, mountPath: /etc/parley/config, readOnly: true }
- { name: keys, mountPath: /etc/parley/keys, readOnly: true }
{{- range $option, $_ := include "parley.seeds" . | fromJson }}
- { name: {{ $option }}, mountPath: /etc/parley/{{ $option }}, readOnly: true }
{{- end }}
{{- end }}

{{/* Writes the config and the pod's own keys to /data. The main container does not see the seed. Takes (list $ ROLE). */}}
{{- define "parley.init" -}}
{{- $role := last . -}}
initContainers:
  - name: init
    {{- include "parley.container" . | nindent 4 }}
    {{- include "parley.env" (list (first .)) | nindent 4 }}
    command:
      - sh
      - -ec
      - |
        export PARLEY_CLUSTER_HASH_KEY="$(cat /etc/parley/keys/hash.key)"
        parley init --data /data --from /etc/parley/config/cluster.conf
        {{- include "parley.seedOptions" (first .) }}
        {{- if has $role (list "operator" "archive") }} --node operator{{ end }}
        {{- if has $role (list "single" "edge" "operator" "archive") }}
        install -m 600 /etc/parley/keys/token.key /data/
        {{- end }}
        {{- if eq $role "single" }}
        media=$(parley config get /data/cluster.conf media.dir)
        [ -z "$media" ] || mkdir -p -m 700 "$media"
        {{- end }}
    volumeMounts:
      - { name: data, mountPath: /data }
      {{- include "parley.initMounts" (first .) | nindent 6 }}
{{- end }}

{{/* The fields of every pod. They end with the volumes, so that the caller can add more. Takes (list $ ROLE). */}}
{{- define "parley.pod" -}}
{{- $nodeSelector := (include "parley.role" . | fromJson).nodeSelector | default dict -}}
{{- with first . -}}
enableServiceLinks: false
automountServiceAccountToken: {{ (.Values.serviceAccount).automountToken | default false }}
{{- with include "parley.account" . }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
# By default, one lost DNS packet would delay a reconnect by 5 s.
dnsConfig: { options: [{ name: timeout, value: "1" }] }
securityContext: {{ toJson .Values.podSecurityContext }}
nodeSelector: {{ mergeOverwrite (deepCopy (.Values.nodeSelector | default dict)) $nodeSelector | toJson }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
volumes:
  - { name: tmp, emptyDir: {} }
  - { name: config, configMap: { name: {{ include "parley.name" . }} } }
  - { name: keys, secret: { secretName: {{ include "parley.keys" . | quote }}, defaultMode: 288 } } # 0440
  {{- range $option, $secret := include "parley.seeds" . | fromJson }}
  - { name: {{ $option }}, secret: { secretName: {{ quote $secret }}, defaultMode: 288 } }
  {{- end }}
  {{- with .Values.files.existingSecret }}
  - { name: files, secret: { secretName: {{ quote . }}, defaultMode: 288 } }
  {{- end }}
  {{- if eq .Values.mode "cluster" }}
  {{- /* A restore rebuilds the archive's shards in /data first. */}}
  - { name: data, emptyDir: { medium: {{ ternary "Memory" "" (empty (include "parley.restoresArchive" .)) | quote }} } }
  {{- end }}
{{- end }}
{{- end }}

{{/* The labels of every pod. Those that selectors use take precedence. Takes (list $ COMPONENT). */}}
{{- define "parley.podLabels" -}}
{{ merge (include "parley.labels" . | fromYaml) ((first .).Values.podLabels | default dict) | toYaml }}
{{- end }}

{{/* The metadata of a long-running pod. Takes (list $ COMPONENT). */}}
{{- define "parley.podMetadata" -}}
{{- $annotations := dict "checksum/config" (include "parley.config" (first .) | sha256sum) }}
{{- if and (first .).Values.metrics.annotations (ne (last .) "archive") }}
{{- $_ := merge $annotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "9090") }}
{{- end -}}
metadata:
  labels: {{- include "parley.podLabels" . | nindent 4 }}
  annotations: {{- merge $annotations (first .).Values.podAnnotations | toYaml | nindent 4 }}
{{- end }}

{{- define "parley.claim" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ .Values.persistence.size }} } }
{{- with .Values.persistence.storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The name of the volume that holds the database. */}}
{{- define "parley.volume" -}}
{{ ternary "data" "store" (eq .Values.mode "single") }}
{{- end }}
