#!/usr/bin/env bash
# Runs a Kubernetes cluster of one node, installs the chart, and lets a StatefulSet write to a volume of a pool. It must be
# process 1 of its own namespaces. The sidecars are not packaged, so the volume is provisioned statically.
# SCRATCH/clone.grpc has the CreateVolume request that the provisioner would send for the claim "clone".
#
#   kubernetes.sh SCRATCH REPOSITORY LUMEO IMAGE_ARCHIVE IMAGE
set -euo pipefail
scratch=$1 repository=$2 lumeo=$3 archive=$4 image=$5
address=10.99.0.1
export KUBECONFIG=$scratch/kubeconfig LUMEO_DIR=$scratch/pool
cd "$scratch"

main() {
  trap finish EXIT
  isolate
  start_control_plane
  start_node
  "$lumeo" up "$LUMEO_DIR" --nbd unix --rest 0 >lumeo.log 2>&1 &
  await test -e "$LUMEO_DIR/server.json"
  check_manifests
  install_chart
  redirect_claim
  run_statefulset
  echo passed
}

isolate() {
  local directory setting
  hostname node
  ip link set lo up
  ip address add $address/32 dev lo
  ip address add 10.98.0.1/32 dev lo # of the service "kubernetes"; there is no kube-proxy
  ip route add default dev lo
  mount -t tmpfs tmpfs /run
  for directory in /var/lib /var/log /etc /opt /usr/libexec; do
    mkdir -p "overlay$directory"/{upper,work}
    mount -t overlay overlay -o "lowerdir=$directory,upperdir=overlay$directory/upper,workdir=overlay$directory/work" $directory
  done
  mkdir -p /var/lib/kubelet && mount -t tmpfs tmpfs /var/lib/kubelet
  # The kubelet would change these for the whole machine.
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    echo "${setting#*=}" >"/run/${setting//\//.}"
    mount --bind "/run/${setting//\//.}" "/proc/sys/${setting%=*}"
  done
  mount --make-rshared /
}

start_control_plane() {
  openssl genrsa -out account.key 2048 2>/dev/null
  echo 'secret,admin,admin,system:masters' >tokens.csv
  etcd --data-dir etcd --unsafe-no-fsync >etcd.log 2>&1 &
  kube-apiserver --etcd-servers=http://127.0.0.1:2379 --secure-port=443 --cert-dir=certificates --advertise-address=$address \
    --token-auth-file=tokens.csv --authorization-mode=RBAC --allow-privileged --service-cluster-ip-range=10.98.0.0/24 \
    --service-account-issuer=test --service-account-key-file=account.key --service-account-signing-key-file=account.key \
    --disable-admission-plugins=TaintNodesByCondition >apiserver.log 2>&1 &
  kubectl config set-cluster test --server=https://127.0.0.1 --insecure-skip-tls-verify
  kubectl config set-credentials admin --token=secret
  kubectl config set-context test --cluster=test --user=admin
  kubectl config use-context test
  await kubectl get --raw /readyz
  kube-controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --root-ca-file=certificates/apiserver.crt >controller.log 2>&1 &
  kube-scheduler --kubeconfig="$KUBECONFIG" --leader-elect=false >scheduler.log 2>&1 &
}

start_node() {
  mkdir -p /etc/cni/net.d
  echo '{"cniVersion":"0.4.0","name":"pods","plugins":[{"type":"ptp","ipam":{"type":"host-local","subnet":"10.97.0.0/24"}}]}' \
    >/etc/cni/net.d/pods.conflist
  cat >containerd.toml <<END
version = 2
root = "$scratch/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$image"
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni"}
END
  containerd --config containerd.toml >containerd.log 2>&1 &
  await ctr --namespace k8s.io images import "$archive"
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
makeIPTablesUtilChains: false
localStorageCapacityIsolation: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 1Mi}
END
  kubelet --config=kubelet.yaml --kubeconfig="$KUBECONFIG" --node-ip=$address >kubelet.log 2>&1 &
}

check_manifests() {
  local mode
  for mode in local:false shared:true; do
    helm template lumeo-csi "$repository/packaging/kubernetes/chart" --namespace kube-system \
      --set "registry=REGISTRY,shared=${mode#*:}" | diff --ignore-blank-lines - "$repository/packaging/kubernetes/${mode%:*}.yaml"
    kubectl apply --dry-run=server --validate=strict -f "$repository/packaging/kubernetes/${mode%:*}.yaml"
  done
}

install_chart() {
  helm install lumeo-csi "$repository/packaging/kubernetes/chart" --namespace kube-system --set registry=localhost \
    --set "lumeo.image=$image,lumeo.command={env,JAVA_HOME=$JAVA_HOME,$lumeo},lumeo.options={--dir,$LUMEO_DIR}"
  local account=system:serviceaccount:kube-system:lumeo-csi
  [ "$(kubectl auth can-i --as=$account create persistentvolumes --all-namespaces)" = yes ]
  [ "$(kubectl auth can-i --as=$account get secrets --namespace kube-system)" = no ]
  await kubectl wait csinode/node --for='jsonpath={.spec.drivers[0].name}=csi.lumeo.io' --timeout=1s
  await kubectl rollout status daemonset/lumeo-csi-driver --namespace kube-system --timeout=1s # the startup probe has passed
}

# The scheduler has chosen this node for the clone of another node's volume.
redirect_claim() {
  local claim='accessModes: [ReadWriteOnce], storageClassName: lumeo, resources: {requests: {storage: 1Gi}}'
  kubectl apply -f - <<END
apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: Node, metadata: {name: other}}
  - apiVersion: v1
    kind: PersistentVolume
    metadata: {name: source}
    spec:
      capacity: {storage: 1Gi}
      accessModes: [ReadWriteOnce]
      storageClassName: lumeo
      csi: {driver: csi.lumeo.io, volumeHandle: elsewhere}
      nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: csi.lumeo.io/node, operator: In, values: [other]}]}]}}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: source}, spec: {$claim, volumeName: source}}
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: clone, annotations: {volume.kubernetes.io/selected-node: node}}
    spec: {$claim, dataSource: {kind: PersistentVolumeClaim, name: source}}
END
  await is_redirected
  kubectl delete node other
}

is_redirected() {
  curl --verbose --http2-prior-knowledge --unix-socket /var/lib/kubelet/plugins/csi.lumeo.io/csi.sock --data-binary @clone.grpc \
    --header 'Content-Type: application/grpc' --header 'TE: trailers' http://localhost/csi.v1.Controller/CreateVolume
  kubectl get pvc clone --output yaml | grep 'selected-node: other'
}

run_statefulset() {
  "$lumeo" volume create journal 1G --tag lumeo.blank
  kubectl apply -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: journal}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: lumeo
  csi: {driver: csi.lumeo.io, volumeHandle: $("$lumeo" volume show journal --output json | jq .uuid)}
END
  sed "s,busybox:1.37,$image," "$repository/packaging/kubernetes/statefulset.example.yaml" | kubectl apply -f -
  await has_entries 3
  local written
  written=$(entries)
  kubectl delete statefulset journal
  await is_detached
  "$lumeo" volume mount journal /run/check
  [ "$(wc -l </run/check/journal)" -ge "$written" ]
  [ "$(stat --format=%u:%g /run/check/journal)" = 1000:1000 ]
  "$lumeo" volume umount journal
}

entries() {
  cat /var/lib/kubelet/pods/*/volumes/kubernetes.io~csi/journal/mount/journal | wc -l
}

has_entries() { # count
  [ "$(entries)" -ge "$1" ]
}

is_detached() {
  [ -z "$(ls /run/lumeo-attachments)" ]
}

await() { # command...
  local deadline=$((SECONDS + 300))
  until "$@" >await.log 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "timed out: $*" && return 1; }
    sleep 0.5
  done
}

finish() {
  local status=$? file
  set +e
  [ $status -eq 0 ] || { kubectl get events --all-namespaces; tail -n 15 await.log kubelet.log /var/log/pods/*/*/*; }
  for file in /run/lumeo-attachments/*/disk; do
    losetup --list --noheadings --output NAME --associated "$file" | xargs --no-run-if-empty losetup --detach
  done
  kill -KILL -1
  await find /sys/fs/cgroup -depth -type d -path '*/k8s.io*' -delete
  exit $status
}

main
