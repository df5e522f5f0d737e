{{- if and (eq .Values.mode "cluster") (not .Values.restore.from) }}
apiVersion: apps/v1
kind: Deployment
{{ include "parley.metadata" (list . "operator") }}
spec:
  replicas: 1
  # Two probes with one name would disconnect each other.
  strategy: { type: Recreate }
  selector:
    matchLabels: {{- include "parley.labels" (list . "operator") | nindent 6 }}
  template:
    {{- include "parley.podMetadata" (list . "operator") | nindent 4 }}
    spec:
      {{- include "parley.init" (list . "operator") | nindent 6 }}
      containers:
        - name: parley
          {{- include "parley.container" (list . "operator") | nindent 10 }}
          {{- include "parley.env" (list .) | nindent 10 }}
          command:
            - parley
            - probe
            - --admin
            - "[::]:9090"
            - --url
            - ws://{{ include "parley.name" . }}:{{ .Values.service.port }}/v1/ws
            - --tenant
            - {{ dig "cluster" "tenants" "default" .Values.settings | toString | regexFind "[^ ]+" | replace "*" "parley-probe" | trunc 32 | quote }}
          ports:
            - { name: admin, containerPort: 9090 }
          readinessProbe:
            httpGet: { path: /health/ready, port: admin }
            periodSeconds: 5
            timeoutSeconds: 3
          volumeMounts: {{- include "parley.mounts" (list . "operator") | nindent 12 }}
      {{- include "parley.pod" (list . "operator") | nindent 6 }}
{{- end }}
