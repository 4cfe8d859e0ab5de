/// The datanode, which orders writes, fences old writers, and resyncs and scrubs its replicas.
///
/// Start with [Datanode]; [ReplicaWriteSession] is the write path. See
/// `docs/design/cluster-datanode.md`.
package io.lumeo.cluster.datanode;
