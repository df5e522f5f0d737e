apiVersion: v1
kind: ConfigMap
{{ include "parley.metadata" (list . "") }}
data:
  cluster.conf: | {{- include "parley.config" . | nindent 4 }}
  {{- /* checks.yaml compares the next upgrade with these. */}}
  mode: {{ .Values.mode }}
  shards: {{ quote .Values.stores.shards }}
  replicas: {{ quote .Values.stores.replicas }}
  keys: {{ include "parley.keys" . | quote }}
  {{- range $option, $secret := include "parley.seeds" . | fromJson }}
  {{ $option }}: {{ quote $secret }}
  {{- end }}
  {{- /* upgrade-check.yaml reads these. */}}
  edges: {{ quote .Values.edges.replicas }}
  {{- if .Values.restore.from }}
  restoring: "yes"
  {{- end }}
