{{- if not .Values.keys.existingSecret }}
apiVersion: v1
kind: Secret
{{ include "parley.metadata" (list . "keys") }}
  annotations:
    helm.sh/resource-policy: keep
    {{- /* The chart of 1.5.0 writes these settings only if it finds them here. */}}
    parley/trash-days: "35"
    parley/moderation-urls: "on"
    parley/max-open-files: "0"
    parley/cache-limits: "0"
    parley/follow-addressees: "on"
    parley/guests-inherit-last: "on"
    parley/blocks-everywhere: "on"
# `helm template` generates new keys every time. The API server must refuse them.
immutable: true
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (include "parley.keys" .)).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  hash.key: {{ randBytes 32 | sha256sum | trunc 32 | b64enc }}
  token.key: {{ randBytes 32 | sha256sum | b64enc }}
  node.seed: {{ randBytes 32 | sha256sum | b64enc }}
  {{- end }}
{{- end }}
