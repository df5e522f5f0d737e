{{- if not .Values.restore.from }}
{{- range include "parley.sets" . | fromYamlArray }}
{{- $selector := dict "matchLabels" (include "parley.labels" (list $ .name) | fromYaml) | toJson }}
{{- $store := eq .role "store" }}
{{- $archives := and (eq .role "single") (include "parley.archives" $) }}
{{- $autoscales := and (eq .role "edge") $.Values.edges.autoscaling.enabled }}
{{- $running := dict }}
{{- if $autoscales }}
{{- $running = lookup "apps/v1" "StatefulSet" $.Release.Namespace (print (include "parley.name" $) "-edge") }}
{{- end }}
{{- /* A recorded number of edges would conflict with the autoscaler's in a rollback. But removing the field would reset
a running pool to one edge, so only a StatefulSet that has never had it can omit it. */}}
{{- $omitsReplicas := and $autoscales (or (not $running) (dig "metadata" "annotations" "parley/replicas" "" $running)) }}
---
apiVersion: apps/v1
kind: StatefulSet
{{ include "parley.metadata" (list $ .name) }}
  {{- if $omitsReplicas }}
  annotations: { parley/replicas: omitted }
  {{- end }}
spec:
  {{- if ne .role "edge" }}
  replicas: {{ .nodes }}
  {{- else if not $autoscales }}
  replicas: {{ $.Values.edges.replicas }}
  {{- else if not $omitsReplicas }}
  replicas: {{ $running.spec.replicas }}
  {{- end }}
  serviceName: {{ include "parley.name" $ }}-nodes
  {{- /* A store is not ready until its peers run. */}}
  podManagementPolicy: Parallel
  selector: {{ $selector }}
  template:
    {{- include "parley.podMetadata" (list $ .name) | nindent 4 }}
    spec:
      terminationGracePeriodSeconds: {{ add 40 (ternary $.Values.stores.holdSeconds 0 $store) }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          labelSelector: {{ $selector }}
          {{- if and $store $.Values.stores.separateZones }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: 3
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
      affinity:
        podAntiAffinity:
          {{- if and $store $.Values.stores.separateHosts }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: {{ $selector }} }
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: {{ $selector }} }
          {{- end }}
      {{- include "parley.init" (list $ .role) | nindent 6 }}
      containers:
        - name: parley
          {{- include "parley.container" (list $ .role) | nindent 10 }}
          {{- if eq .role "single" }}
          # Standard output has login links, which do not belong in a log.
          command: [sh, -c, exec parley serve --data /data >/dev/null]
          {{- include "parley.env" (list $) | nindent 10 }}
          {{- else }}
          command: [parley, {{ .role }}, --data, /data]
          {{- $address := dict "fieldRef" (dict "fieldPath" "status.podIP") }}
          {{- include "parley.env" (list $ (dict "name" "PARLEY_CLUSTER_LISTEN_HOST" "valueFrom" $address)) | nindent 10 }}
          {{- end }}
          ports:
            - { name: admin, containerPort: 9090 }
            {{- if has .role (list "single" "edge") }}
            - { name: http, containerPort: 8080 }
            {{- end }}
          # A store has started once its database is open and it knows a leader. It need not have caught up.
          startupProbe:
            httpGet: { path: /health/{{ ternary "ready" "live" (hasKey . "volume") }}, port: admin }
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: {{ div (($.Values.startupProbe).seconds | default 86400 | int) 2 }}
          readinessProbe:
            httpGet: { path: /health/rollout, port: admin }
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: {{ ternary 1 3 $store }}
          livenessProbe:
            httpGet: { path: /health/live, port: admin }
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 12
          {{- if eq .role "edge" }}
          # The Service must stop sending connections before the edge refuses them.
          lifecycle: { preStop: { exec: { command: [sleep, "5"] } } }
          {{- else if $store }}
          # A StatefulSet deletes the first pod of a rollout even if another one is down.
          # The hook wants two successes, or ten other responses, which outlast an election.
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - |
                    while ((SECONDS < {{ int $.Values.stores.holdSeconds }})) && exec 3<>/dev/tcp/127.0.0.1/9090; do
                      printf 'GET /health/rollout HTTP/1.0\r\n\r\n' >&3
                      case $(cat <&3) in
                        *'needed for the majority'*) free=0 ;;
                        *' 200 '*) free=$((free + 5)) ;;
                        *) free=$((free + 1)) ;;
                      esac
                      ((free < 10)) || break
                      sleep 1
                    done
          {{- end }}
          volumeMounts:
            {{- include "parley.mounts" (list $ .role) | nindent 12 }}
            {{- if $store }}
            - { name: store, mountPath: /var/lib/parley }
            {{- end }}
            {{- if $archives }}{{ include "parley.archiveMounts" $ | nindent 12 }}{{ end }}
      {{- include "parley.pod" (list $ .role) | nindent 6 }}
        {{- if $archives }}{{ include "parley.archiveVolumes" $ | nindent 8 }}{{ end }}
  {{- if .volume }}
  volumeClaimTemplates:
    - metadata: { name: {{ include "parley.volume" $ }} }
      spec: {{- include "parley.claim" $ | nindent 8 }}
  {{- end }}
{{- if gt (int .nodes) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "parley.metadata" (list $ .name) }}
spec:
  maxUnavailable: 1
  selector: {{ $selector }}
{{- end }}
{{- end }}
{{- end }}
