package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.cluster.api.DatanodeRoutes;
import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.node.NodeConfiguration.DatanodeConfig;
import io.lumeo.cluster.node.NodeConfiguration.DiskConfig;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.store.CachingExtentStore;
import io.lumeo.cluster.store.ExtentStore;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Manages the disks of a running datanode. The configuration file is the only source of the disk
/// list, so a restart opens the same disks. Thread-safe.
final class DatanodeDiskManager {
  private static final System.Logger LOG = System.getLogger(DatanodeDiskManager.class.getName());

  private final ClusterNode node;
  private final String cluster;
  private final List<Datanode.Disk> working = new CopyOnWriteArrayList<>();
  private final List<DatanodeStatus.DiskStatus> failed = new CopyOnWriteArrayList<>();

  private final Map<String, RollbackDetectingStore> storesByName = new ConcurrentSkipListMap<>();

  // Guarded by this.
  private final Closer stores;
  private DatanodeConfig role;
  private boolean closed;

  /// Opens the disks, which are closed with the node. A disk that cannot be opened is marked
  /// failed, and the masters re-replicate its data.
  ///
  /// @param cluster the cluster UUID
  /// @throws IOException if no disk can be opened
  DatanodeDiskManager(ClusterNode node, String cluster, DatanodeConfig role) throws IOException {
    this.node = node;
    this.cluster = cluster;
    this.role = role;
    stores = new Closer("a disk");
    node.<AutoCloseable>register(this::close);
    for (var disk : role.disks()) {
      try {
        open(disk, role.readCacheBytes() / role.disks().size());
      } catch (IOException e) {
        if (working.isEmpty() && disk.equals(role.disks().getLast())) {
          throw e;
        }
        LOG.log(Level.ERROR, "skipping disk {0}: {1}", disk.name(), e.getMessage());
        var reason =
            StorageException.OutOfSpace.isCauseOf(e)
                ? DatanodeStatus.DiskStatus.OUT_OF_SPACE
                : "it cannot be opened: " + e.getMessage();
        failed.add(
            new DatanodeStatus.DiskStatus(
                disk.name(), disk.performance(), disk.capacityBytes(), 0, reason));
      }
    }
  }

  List<Datanode.Disk> working() {
    return List.copyOf(working);
  }

  /// Returns the stores of the working disks, by disk name.
  Map<String, RollbackDetectingStore> storesByName() {
    return Collections.unmodifiableMap(storesByName);
  }

  /// Returns the I/O counters of the working disks, by disk name.
  Map<String, IoCounters> ioCounters() {
    var counters = new TreeMap<String, IoCounters>();
    storesByName.forEach(
        (name, store) -> store.ioCounters().ifPresent(io -> counters.put(name, io)));
    return counters;
  }

  List<DatanodeStatus.DiskStatus> unopened() {
    return List.copyOf(failed);
  }

  /// Rereads the configuration file, opens new disks and applies capacity increases. If any new
  /// directory is invalid, none is opened. If a disk fails to open, the earlier ones stay in use
  /// and the error lists them.
  ///
  /// @param onOpened receives each opened disk
  synchronized DatanodeRoutes.DiskReloadResult reload(Consumer<Datanode.Disk> onOpened)
      throws IOException {
    if (closed) {
      throw new StorageException.Busy(
          "the datanode is stopping; new disks will be opened at its next start");
    }
    var running = node.configuration();
    var wanted =
        ((DatanodeConfig)
            NodeConfiguration.read(running.file(), PeerIdentity.Role.DATANODE).role());
    var all = new ArrayList<>(role.disks());
    var fresh = new ArrayList<DiskConfig>();
    for (var disk : wanted.disks()) {
      if (all.stream().noneMatch(known -> known.name().equals(disk.name()))) {
        DiskDirectoryOpener.validateNewDisk(running, disk, all);
        all.add(disk);
        fresh.add(disk);
      }
    }
    if (!fresh.isEmpty()) {
      checkNoneRemoved(wanted.disks());
    }
    for (var disk : fresh) {
      try {
        onOpened.accept(open(disk, 0));
      } catch (IOException e) {
        var added = names(fresh.subList(0, fresh.indexOf(disk)));
        throw new StorageException.Unavailable(
            "cannot open disk %s: %s; added so far: %s; fix the problem and retry"
                .formatted(
                    disk.name(),
                    e.getMessage(),
                    added.isEmpty() ? "none" : String.join(", ", added)),
            e);
      }
      role = role.withDisks(Stream.concat(role.disks().stream(), Stream.of(disk)).toList());
      node.reconfigure(role);
      LOG.log(Level.INFO, "added disk {0} at {1}", disk.name(), disk.directory());
    }
    var grown = new ArrayList<DiskConfig>();
    for (var disk : wanted.disks()) {
      if (grow(disk)) {
        grown.add(disk);
      }
    }
    var changed = role.disks().stream().filter(disk -> !wanted.disks().contains(disk)).toList();
    return new DatanodeRoutes.DiskReloadResult(names(fresh), names(grown), names(changed));
  }

  /// Grows an open disk if a larger capacity is its only change; otherwise returns false.
  private boolean grow(DiskConfig wanted) throws IOException {
    var store = storesByName.get(wanted.name());
    var disks = new ArrayList<>(role.disks());
    int index = names(disks).indexOf(wanted.name());
    if (store == null
        || wanted.capacityBytes() < store.capacityBytes() + ExtentGeometry.STANDARD.blockBytes()
        || !wanted.equals(disks.get(index).withCapacityBytes(wanted.capacityBytes()))) {
      return false;
    }
    store.growTo(wanted.capacityBytes());
    disks.set(index, wanted);
    role = role.withDisks(List.copyOf(disks));
    node.reconfigure(role);
    LOG.log(
        Level.INFO,
        "extended disk {0} to {1}",
        wanted.name(),
        HumanFormat.bytes(store.capacityBytes()));
    return true;
  }

  /// A user who adds `disks` for the first time may forget the implicit default disk.
  private void checkNoneRemoved(List<DiskConfig> wanted) throws StorageException {
    for (var disk : working) {
      if (!names(wanted).contains(disk.name())) {
        throw new StorageException.InvalidArgument(
            ("disk %s is missing under 'disks' in the configuration file and would be"
                    + " dropped at the next start; list it along with the new disks")
                .formatted(disk.name()));
      }
    }
  }

  private Datanode.Disk open(DiskConfig disk, long cacheBytes) throws IOException {
    var own =
        stores.register(DiskDirectoryOpener.openAndClaim(node.configuration(), cluster, disk));
    storesByName.put(disk.name(), own);
    ExtentStore store = own;
    if (cacheBytes >= CachingExtentStore.MIN_BYTES) {
      store = stores.register(new CachingExtentStore(store, ExtentGeometry.STANDARD, cacheBytes));
    }
    working.add(new Datanode.Disk(disk.name(), disk.performance(), store));
    return working.getLast();
  }

  private synchronized void close() throws IOException {
    closed = true;
    stores.close();
  }

  private static List<String> names(List<DiskConfig> disks) {
    return disks.stream().map(DiskConfig::name).toList();
  }
}
