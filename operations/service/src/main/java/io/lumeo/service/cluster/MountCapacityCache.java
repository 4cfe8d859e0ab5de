package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.common.BoundedProbes;
import io.lumeo.fuse.FuseMount.Capacity;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/// Answers `df` for a mount of the cluster's files: the usable space of the whole cluster, at the
/// replica count of the mounted directory. During an outage it repeats its last answer, because
/// `df` asks every mount. Thread-safe.
final class MountCapacityCache implements Supplier<Capacity> {
  private static final Duration MAX_AGE = Duration.ofSeconds(5);

  private final BoundedProbes probes = new BoundedProbes(Duration.ofSeconds(2));
  private final ClusterAdmin cluster;
  private final int replicas;
  private Capacity last;
  private long readAtNanos = System.nanoTime();

  MountCapacityCache(ClusterAdmin cluster, int replicas) throws StorageException {
    this.cluster = cluster;
    this.replicas = replicas;
    this.last = read();
  }

  @Override
  public synchronized Capacity get() {
    if (System.nanoTime() - readAtNanos > MAX_AGE.toNanos()) {
      last = probes.ask(this, this::tryToRead).flatMap(answer -> answer).orElse(last);
      readAtNanos = System.nanoTime();
    }
    return last;
  }

  private Optional<Capacity> tryToRead() {
    try {
      return Optional.of(read());
    } catch (StorageException _) {
      return Optional.empty(); // the mount reports an outage when a file is used
    }
  }

  /// A cluster with fewer datanodes than replicas stores one on each.
  private Capacity read() throws StorageException {
    var usable = cluster.status().usable();
    int stored = Math.min(replicas, usable.replicas());
    return new Capacity(
        usable.sizeBytes() * usable.replicas() / stored,
        usable.freeBytes() * usable.replicas() / stored);
  }
}
