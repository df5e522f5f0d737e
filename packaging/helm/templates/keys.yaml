{{- if not .Values.keys.existingSecret }}
apiVersion: v1
kind: Secret
{{ include "parley.metadata" (list . "keys") }}
  annotations:
    helm.sh/resource-policy: keep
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
