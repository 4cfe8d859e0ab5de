package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Restores replicas from a backup to the disks of a stopped datanode. Not thread-safe.
public final class OfflineReplicaRestorer {
  /// Writes the blocks of a replica.
  public interface ContentWriter {
    /// Writes the blocks to `store`.
    ///
    /// @param clonedFromParent whether the replica starts with its parent's content rather than
    ///   empty
    void writeTo(ExtentStore store, boolean clonedFromParent) throws IOException;
  }

  /// A replica to restore.
  ///
  /// @param parent an extent that it may share blocks with, or 0
  public record ReplicaSpec(
      long pid,
      long generation,
      long parent,
      long parentGeneration,
      @Nullable ReplicaLabel label) {}

  private record StoredReplica(ExtentStore store, ReplicaHeader header) {}

  private final List<ExtentStore> stores;
  private final Map<Long, StoredReplica> replicas = new HashMap<>();

  /// Loads the existing replica headers.
  ///
  /// @throws IOException if a store fails or a header has an unknown format
  public OfflineReplicaRestorer(List<ExtentStore> stores) throws IOException {
    this.stores = List.copyOf(stores);
    for (var store : stores) {
      for (var entry : store.headers().entrySet()) {
        long pid = entry.getKey();
        keepNewest(pid, new StoredReplica(store, ReplicaHeader.decode(pid, entry.getValue())));
      }
    }
  }

  /// Durably creates a replica, unless a complete one of this or a later generation exists. It is
  /// marked complete only after all its data is on disk, and is deleted if `content` fails.
  ///
  /// @return whether the replica was created
  public boolean restore(ReplicaSpec spec, ContentWriter content) throws IOException {
    long pid = spec.pid();
    var old = replicas.get(pid);
    if (old != null) {
      if (old.header().isComplete() && old.header().generation() >= spec.generation()) {
        return false;
      }
      old.store().delete(pid);
      old.store().flush();
    }
    var parent = parent(spec);
    var store = parent == null ? emptiest() : parent.store();
    var lineage =
        parent == null
            ? new ReplicaHeader.Lineage(pid, 0, 0)
            : new ReplicaHeader.Lineage(parent.header().lineage().family(), spec.parent(), 0);
    var unfinished = ReplicaHeader.unfinished(true, false).withLineage(lineage);
    store.create(pid, lineage.parent(), unfinished.encode());
    try {
      content.writeTo(store, parent != null);
    } catch (IOException failure) {
      replicas.remove(pid);
      try {
        store.delete(pid);
        store.flush();
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
      throw failure;
    }
    store.flush();
    var header =
        unfinished
            .withState(ReplicaState.COMPLETE)
            .withGeneration(spec.generation())
            .withCommandIndex(spec.generation(), ReplicaHeader.NO_ROUND)
            .withLabel(spec.label());
    store.setHeader(pid, header.encode());
    store.flush();
    replicas.put(pid, new StoredReplica(store, header));
    return true;
  }

  /// A datanode that stops during a move leaves two copies, of which its next start keeps one.
  private void keepNewest(long pid, StoredReplica found) throws IOException {
    var other = replicas.putIfAbsent(pid, found);
    if (other != null) {
      boolean isNewer = ReplicaHeader.OLDER_FIRST.compare(found.header(), other.header()) > 0;
      replicas.put(pid, isNewer ? found : other);
      var outdated = (isNewer ? other : found).store();
      outdated.delete(pid);
      outdated.flush();
    }
  }

  private @Nullable StoredReplica parent(ReplicaSpec spec) {
    var parent = replicas.get(spec.parent());
    return parent != null
            && parent.header().state() == ReplicaState.COMPLETE
            && parent.header().generation() == spec.parentGeneration()
        ? parent
        : null;
  }

  private ExtentStore emptiest() {
    return Collections.max(
        stores, Comparator.comparingLong(store -> store.capacityBytes() - store.usedBytes()));
  }
}
