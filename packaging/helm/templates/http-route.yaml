{{- with .Values.httpRoute }}
{{- if .enabled }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
{{ include "parley.metadata" (list $ "") }}
  annotations: {{ toJson (.annotations | default dict) }}
spec:
  {{- if not .parentRefs }}{{ fail "Set httpRoute.parentRefs to your Gateway." }}{{ end }}
  parentRefs: {{ toJson .parentRefs }}
  {{- with .hostnames }}
  hostnames: {{ toJson . }}
  {{- end }}
  rules:
    - matches: [{ path: { type: PathPrefix, value: / } }]
      backendRefs: [{ name: {{ include "parley.name" $ }}, port: {{ $.Values.service.port }} }]
      {{- /* `helm upgrade --reuse-values` does not add the defaults of new values. */}}
      {{- with dig "requestTimeout" "0s" . }}
      timeouts: { request: {{ quote . }} }
      {{- end }}
{{- end }}
{{- end }}
