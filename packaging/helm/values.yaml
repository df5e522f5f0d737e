# See docs/operations/kubernetes.md.

# single: one pod runs `parley serve`. cluster: every node has its own pod. A release cannot change its mode.
mode: single

# Build the image from packaging/Containerfile, and push it to your registry.
image:
  repository: localhost/parley
  tag: latest
  digest: "" # such as sha256:…; pins the image, and the tag is then ignored
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

keys:
  # A Secret with hash.key, token.key and node.seed. If empty, `helm install` creates one.
  # Tools that only render templates need an existing Secret.
  existingSecret: ""
  # For rotating the node and operator keys of a cluster. Each value names a Secret with the entry node.seed.
  seed: "" # replaces the seed of the Secret above
  nextSeed: "" # its keys are accepted too
  previousSeed: "" # its keys are accepted too

files:
  # A Secret that is mounted at /etc/parley/files, for S3 credentials, webhook secrets, push keys and api.keys.
  existingSecret: ""

# The sections of cluster.conf, such as { edge: { rate: 50 }, hook: { app: { url: … } } }.
settings: {}

# The volume of the single pod, or of each store.
persistence:
  size: 10Gi
  storageClass: "" # empty selects the default class

single:
  resources:
    requests: { cpu: 500m, memory: 1Gi }
  nodeSelector: {}

stores:
  shards: 1
  replicas: 3 # per shard: 1, 3 or 5. A release cannot change it.
  separateHosts: true # never put two stores of a shard on one host
  separateZones: false # true requires three zones for each shard; false only prefers them
  holdSeconds: 300 # how long a deleted pod keeps running while its shard needs it for the majority
  resources:
    requests: { cpu: 500m, memory: 1Gi }
  nodeSelector: {}

routers:
  replicas: 2
  resources:
    requests: { cpu: 250m, memory: 256Mi }
  nodeSelector: {}

push:
  replicas: 2
  resources:
    requests: { cpu: 50m, memory: 64Mi }
  nodeSelector: {}

edges:
  replicas: 2 # with autoscaling, the minimum
  poolSize: 16 # the maximum; changing it restarts all pods
  autoscaling:
    enabled: false
    cpuPercent: 70 # target, as a share of the CPU request
  resources:
    requests: { cpu: 500m, memory: 256Mi }
  nodeSelector: {}

# The pod that runs `parley probe` and your commands in a cluster. The jobs have the same resources.
operator:
  resources:
    requests: { cpu: 10m, memory: 128Mi }
  nodeSelector: {}

service:
  type: ClusterIP
  port: 8080
  annotations: {}

ingress:
  enabled: false
  className: ""
  host: ""
  tlsSecret: ""
  annotations:
    # For ingress-nginx. The timeouts must exceed edge.heartbeat_ms, and the body size must fit media.max_mib.
    nginx.ingress.kubernetes.io/proxy-read-timeout: "120"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "120"
    nginx.ingress.kubernetes.io/proxy-body-size: 100m
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"

# A route of the Gateway API. TLS ends at the Gateway.
httpRoute:
  enabled: false
  parentRefs: [] # such as [{ name: public, namespace: gateways, sectionName: https }]
  hostnames: []
  requestTimeout: 0s # no limit, for WebSockets and uploads; "" omits the field
  annotations: {}

# A job that runs before each upgrade. It refuses an invalid config, a release that is too old, and a cluster in which a
# node is down.
upgradeCheck:
  enabled: false

backup:
  enabled: false
  existingClaim: "" # the PersistentVolumeClaim that holds the backups
  schedule: "0 3 * * *"
  keep: 7

# Continuous archiving, to a bucket in settings.backup.s3_url or to a volume.
archive:
  enabled: false
  existingClaim: "" # the PersistentVolumeClaim that holds the archive, if there is no bucket
  # A Secret with the entry backup.key. If empty, the chart creates one. Store a copy outside the Kubernetes cluster.
  existingSecret: ""
  # For the archiver's pod in a cluster. A single pod runs the archiver itself.
  resources:
    requests: { cpu: 100m, memory: 128Mi }
  nodeSelector: {}

restore:
  # A directory in backup.existingClaim, or `archive`. While it is set, the release runs only the restore job.
  from: ""
  at: "" # for the archive: the time to restore, such as 2026-12-29T14:04Z. Empty selects the latest.
  adopt: true # after a restore of the latest time, the release continues the archive by itself

metrics:
  annotations: true # prometheus.io/scrape on every pod
  podMonitor: # for the Prometheus Operator
    enabled: false
    labels: {}

serviceAccount:
  create: false
  name: "" # an existing account; with `create`, the default is the release's name
  annotations: {}
  automountToken: false # parley does not call the Kubernetes API

# Restricts incoming connections: only this release's pods can reach the node links. Outgoing ones stay unrestricted.
networkPolicy:
  enabled: false
  clientsFrom: [] # NetworkPolicy peers that may reach the client port; empty allows all
  metricsFrom: [] # NetworkPolicy peers that may reach the admin port; empty allows all

startupProbe:
  seconds: 86400 # how long a node may take to open its database before the liveness probe applies

clusterDomain: cluster.local
podAnnotations: {}
podLabels: {}
priorityClassName: ""
extraEnv: [] # variables of every container, such as [{ name: HTTPS_PROXY, value: … }]; `valueFrom` works too
nodeSelector: {} # for every pod; the nodeSelector of a role is added to it, and takes precedence
tolerations: []
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
