---
# Source: lumeo-csi/templates/rbac.yaml
# The sidecars and a local driver use this account, with a short-lived token that is bound to their pod. It cannot read secrets.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: lumeo-csi
  namespace: kube-system
---
# Source: lumeo-csi/templates/driver.yaml
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: lumeo
provisioner: csi.lumeo.io
reclaimPolicy: Delete
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
parameters:
---
# Source: lumeo-csi/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lumeo-csi
rules:
  - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update, patch]}
  - {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch]}
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
  - {apiGroups: [storage.k8s.io], resources: [storageclasses, csinodes, volumeattributesclasses], verbs: [get, list, watch]}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots, volumesnapshotclasses], verbs: [get, list, watch]}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents], verbs: [get, list, watch, update, patch]}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents/status], verbs: [update, patch]}
---
# Source: lumeo-csi/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lumeo-csi
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: lumeo-csi}
subjects: [{kind: ServiceAccount, name: lumeo-csi, namespace: kube-system}]
---
# Source: lumeo-csi/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lumeo-csi
  namespace: kube-system
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
  - {apiGroups: [storage.k8s.io], resources: [csistoragecapacities], verbs: [get, list, watch, create, update, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get]}
---
# Source: lumeo-csi/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lumeo-csi
  namespace: kube-system
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: lumeo-csi}
subjects: [{kind: ServiceAccount, name: lumeo-csi, namespace: kube-system}]
---
# Source: lumeo-csi/templates/driver.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: lumeo-csi-driver
  namespace: kube-system
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: lumeo-csi-driver}
  template:
    metadata:
      labels: {app.kubernetes.io/name: lumeo-csi-driver}
    spec:
      # The driver runs in the node's namespaces, so that attachments outlive this pod.
      hostPID: true
      hostIPC: true
      hostNetwork: true
      # For moving a claim to the node that has its source.
      serviceAccountName: lumeo-csi
      priorityClassName: system-node-critical
      nodeSelector: {}
      tolerations: [{operator: Exists}]
      containers:
        - name: driver
          image: busybox:1.37
          securityContext: {privileged: true}
          # An open descriptor keeps the credentials reachable from the node's mount namespace.
          command: [sh, -c, 'exec "$@" 7</var/run/secrets/kubernetes.io/serviceaccount', sh, nsenter, -t, "1", -m, --]
          args:
            - "/usr/bin/lumeo"
            - "csi"
            - --driver-name=csi.lumeo.io
            - --node-id=$(NODE_NAME)
            - --endpoint=unix:///var/lib/kubelet/plugins/csi.lumeo.io/csi.sock
            - --register=/var/lib/kubelet/plugins_registry/csi.lumeo.io-reg.sock
            - --service-account=/proc/self/fd/7
          env:
            - {name: PATH, value: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources: {"requests":{"cpu":"50m","memory":"256Mi"}}
          # Both sockets must exist and be open. The probes use no port of the node, and ignore the storage system, which a restart would not help.
          startupProbe:
            exec: {command: ["nsenter","-t","1","-m","--","sh","-c","set -e; for socket; do test -S \"$socket\"; grep -qF \"$socket\" /proc/net/unix; done","probe","/var/lib/kubelet/plugins/csi.lumeo.io/csi.sock","/var/lib/kubelet/plugins_registry/csi.lumeo.io-reg.sock"]}
            periodSeconds: 5
            timeoutSeconds: 15
            failureThreshold: 60
          livenessProbe:
            exec: {command: ["nsenter","-t","1","-m","--","sh","-c","set -e; for socket; do test -S \"$socket\"; grep -qF \"$socket\" /proc/net/unix; done","probe","/var/lib/kubelet/plugins/csi.lumeo.io/csi.sock","/var/lib/kubelet/plugins_registry/csi.lumeo.io-reg.sock"]}
            periodSeconds: 30
            timeoutSeconds: 15
            failureThreshold: 4
---
# Source: lumeo-csi/templates/sidecars.yaml
# The sidecars call the driver of the node that they run on. Local volumes need them on every node.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: lumeo-csi-sidecars
  namespace: kube-system
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: lumeo-csi-sidecars}
  template:
    metadata:
      labels: {app.kubernetes.io/name: lumeo-csi-sidecars}
    spec:
      serviceAccountName: lumeo-csi
      priorityClassName: system-cluster-critical
      nodeSelector: {}
      tolerations: [{operator: Exists}]
      containers:
        - name: provisioner
          image: REGISTRY/sig-storage/csi-provisioner:v5.3.0
          args: ["--csi-address=/csi/csi.sock","--timeout=2m","--http-endpoint=:8081","--node-deployment","--strict-topology","--enable-capacity","--capacity-ownerref-level=0","--extra-create-metadata"]
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          startupProbe: {tcpSocket: {port: 8081}, periodSeconds: 5, timeoutSeconds: 15, failureThreshold: 60}
          livenessProbe:
            tcpSocket: {port: 8081}
            periodSeconds: 15
            timeoutSeconds: 15
            failureThreshold: 4
          securityContext: {runAsUser: 0, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: socket, mountPath: /csi, readOnly: true}]
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - name: resizer
          image: REGISTRY/sig-storage/csi-resizer:v1.14.0
          args: ["--csi-address=/csi/csi.sock","--timeout=2m","--http-endpoint=:8082","--leader-election","--handle-volume-inuse-error=false"]
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          startupProbe: {tcpSocket: {port: 8082}, periodSeconds: 5, timeoutSeconds: 15, failureThreshold: 60}
          livenessProbe:
            httpGet: {path: /healthz/leader-election, port: 8082}
            periodSeconds: 15
            timeoutSeconds: 15
            failureThreshold: 4
          securityContext: {runAsUser: 0, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: socket, mountPath: /csi, readOnly: true}]
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - name: snapshotter
          image: REGISTRY/sig-storage/csi-snapshotter:v8.3.0
          args: ["--csi-address=/csi/csi.sock","--timeout=2m","--http-endpoint=:8083","--node-deployment","--feature-gates=CSIVolumeGroupSnapshot=false"]
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          startupProbe: {tcpSocket: {port: 8083}, periodSeconds: 5, timeoutSeconds: 15, failureThreshold: 60}
          livenessProbe:
            tcpSocket: {port: 8083}
            periodSeconds: 15
            timeoutSeconds: 15
            failureThreshold: 4
          securityContext: {runAsUser: 0, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: socket, mountPath: /csi, readOnly: true}]
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
      volumes:
        - name: socket
          hostPath: {path: /var/lib/kubelet/plugins/csi.lumeo.io, type: DirectoryOrCreate}
---
# Source: lumeo-csi/templates/driver.yaml
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.lumeo.io
spec:
  attachRequired: false
  storageCapacity: true
  fsGroupPolicy: File
