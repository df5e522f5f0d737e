{{- /* Refuses an upgrade to an invalid config, from a release that is too old, or of a cluster that has lost a node.
It runs before the release changes, so the release's ConfigMap still has the running config. Argo CD also runs it before
the first sync, when nothing exists yet. */}}
{{- if (.Values.upgradeCheck).enabled }}
{{- $name := include "parley.name" . }}
{{- $cluster := eq .Values.mode "cluster" }}

{{- $pod := include "parley.pod" (list . "operator") | fromYaml }}
{{- if and (.Values.serviceAccount).create (not (lookup "v1" "ServiceAccount" .Release.Namespace $pod.serviceAccountName)) }}
  {{- $_ := unset $pod "serviceAccountName" }}
{{- end }}
{{- range $pod.volumes }}
  {{- with .secret | default .configMap }}{{ $_ := set . "optional" true }}{{ end }}
{{- end }}
{{- $volumes := append $pod.volumes (dict "name" "new" "configMap" (dict "name" (print $name "-upgrade-check"))) }}
{{- if not $cluster }}{{ $volumes = append $volumes (dict "name" "data" "emptyDir" (dict "medium" "Memory")) }}{{ end }}
{{- $_ := set $pod "volumes" $volumes }}

apiVersion: v1
kind: ConfigMap
{{ include "parley.metadata" (list . "upgrade-check") }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  cluster.conf: | {{- include "parley.config" . | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
{{ include "parley.metadata" (list . "upgrade-check") }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 600 # as for an image that does not exist
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "parley.podLabels" (list . "upgrade-check") | nindent 8 }}
    spec:
      restartPolicy: Never
      containers:
        - name: check
          {{- include "parley.container" (list . "operator") | nindent 10 }}
          {{- include "parley.env" (list .) | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              running=/etc/parley/config
              [ -e $running/cluster.conf ] || { echo "passed: nothing is installed yet"; exit; }
              refuse() {
                echo "upgrade refused: $1. Nothing has changed."
                echo "See \"$2\" in docs/operations/kubernetes.md."
                echo "If this upgrade is itself the repair, set upgradeCheck.enabled=false."
                exit 1
              }
              init() {
                PARLEY_CLUSTER_HASH_KEY="$(cat /etc/parley/keys/hash.key)" parley init --data "$1" --from "$2/cluster.conf"
                {{- include "parley.seedOptions" . }}{{ if $cluster }} --node operator{{ end }} >/dev/null &&
                  install -m 600 /etc/parley/keys/token.key "$1/"
              }
              init /data/new /etc/parley/new && parley config check /data/new/cluster.conf ||
                refuse "the new config or keys are invalid" Upgrading
              for setting in media.s3_key_file media.s3_ref_key_file backup.s3_key_file; do
                file=$(parley config get /data/new/cluster.conf $setting)
                [ -z "$file" ] || [ -r "$file" ] || refuse "$setting is $file, which cannot be read" Upgrading
              done
              {{- if $cluster }}
              [ ! -e $running/restoring ] || { echo "passed: the restored cluster has not started yet"; exit; }
              init /data/running $running || refuse "the new image rejects the running config" Upgrading
              # A DNS cache can hide a pod that has just restarted for 30 s.
              for pause in 0 10 10 15; do
                sleep $pause
                level=0
                parley cluster check-upgrade --data /data/running >/dev/null || level=$?
                [ $level != 3 ] || refuse "the cluster is too old to roll to this release" "Older releases"
                edges=$(cat $running/edges)
                parley cluster status --data /data/running >/tmp/status 2>&1 || true
                down=$(sed -nE 's/^([^ ]+) +(store|router|push) +[-0-9]+ +down .*/\1/p' /tmp/status | xargs)
                up=$(grep -cE '^[^ ]+ +edge +- +up ' /tmp/status || true)
                [ -n "$down" ] || [ "$up" -lt "$edges" ] || [ $level != 0 ] || { echo "passed: all nodes are up"; exit; }
              done
              cat /tmp/status
              [ -z "$down" ] || refuse "these nodes are down: $down" "A lost host"
              [ "$up" -ge "$edges" ] || refuse "only $up of $edges edges are up" "A lost host"
              refuse "no store reports the cluster's level" "A lost host"
              {{- else }}
              # Commands cannot reach a single pod from outside, but its metrics have the level.
              host={{ printf "%s-single-0.%s-nodes.%s.svc.%s" $name $name .Release.Namespace .Values.clusterDomain }}
              get='exec 3<>"/dev/tcp/$0/9090" && printf "GET /metrics HTTP/1.0\r\n\r\n" >&3 && cat <&3'
              level=$(timeout 20 bash -c "$get" $host | sed -n 's/^parley_store_cluster_level{.*} //p')
              [ -n "$level" ] || { echo "passed: the pod does not respond, so its level was not checked"; exit; }
              min_level=16
              [ "$level" -ge $min_level ] ||
                refuse "the data has level $level, and its rise to $min_level could not be undone" "Older releases"
              echo "passed: the data has level $level"
              {{- end }}
          volumeMounts:
            {{- include "parley.mounts" (list . "operator") | nindent 12 }}
            {{- include "parley.initMounts" . | nindent 12 }}
            - { name: new, mountPath: /etc/parley/new, readOnly: true }
      {{- toYaml $pod | nindent 6 }}
{{- end }}
