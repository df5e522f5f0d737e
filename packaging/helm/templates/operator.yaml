{{- if and (eq .Values.mode "cluster") (not .Values.restore.from) }}
{{- /* The commands are needed most when a host is lost. Kubernetes would otherwise leave the pod there for 300 s. */}}
{{- $pod := include "parley.pod" (list . "operator") | fromYaml }}
{{- range list "node.kubernetes.io/not-ready" "node.kubernetes.io/unreachable" }}
  {{- $toleration := dict "key" . "operator" "Exists" "effect" "NoExecute" "tolerationSeconds" 30 }}
  {{- $_ := set $pod "tolerations" (append ($pod.tolerations | default list) $toleration) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
{{ include "parley.metadata" (list . "operator") }}
spec:
  replicas: 1
  # Two probes with one name would disconnect each other, so the old pod is deleted first. Recreate would also wait
  # until it has ended, which never happens on a lost host.
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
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
      {{- toYaml $pod | nindent 6 }}
{{- end }}
