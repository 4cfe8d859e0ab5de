# The registry that has the sig-storage images of Kubernetes. Required.
registry: ""

# The name that storage classes refer to. Install the chart once per storage system, each with its own name.
driverName: csi.lumeo.io

# Whether volumes move between nodes. Requires a LumeoFS cluster, and on each node a gateway with the node's name.
shared: false

lumeo:
  # The driver is the Lumeo that is installed on the node.
  command: [/usr/bin/lumeo]
  # The options of 'lumeo csi' that select the storage system: --dir, --system, --config and --gateway.
  # The default is the node's LVM.
  options: []
  # Any image that has sh and nsenter.
  image: busybox:1.37
  # No limits: the driver runs mkfs, fsck and cryptsetup, whose memory use depends on the volume.
  resources:
    requests: {cpu: 50m, memory: 256Mi}

kubeletDirectory: /var/lib/kubelet
nodeSelector: {}

sidecars:
  provisioner: v5.3.0
  attacher: v4.9.0
  resizer: v1.14.0
  snapshotter: v8.3.0
  livenessprobe: v2.16.0
  # For each sidecar.
  resources:
    requests: {cpu: 10m, memory: 32Mi}

# Snapshots need the CRDs and the snapshot controller of external-snapshotter. Install the CRDs first, so that the chart
# creates a VolumeSnapshotClass.
snapshots: true
groupSnapshots: false

storageClass:
  # An empty name creates no class.
  name: lumeo
  reclaimPolicy: Delete
  parameters: {}
