package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.api.DatanodeRoutes;
import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.node.NodeConfiguration.DatanodeRole;
import io.lumeo.cluster.node.NodeConfiguration.Disk;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.store.CachedStore;
import io.lumeo.cluster.store.ExtentStore;
import io.lumeo.common.json.Records;
import io.lumeo.common.text.Words;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The disks of a running datanode: those of its start, and those added since. Its configuration
/// file alone says which there are, so a restart finds the same. Thread-safe.
final class OpenDisks {
  private static final System.Logger LOG = System.getLogger(OpenDisks.class.getName());

  private final Node node;
  private final String cluster;
  private final List<Datanode.Disk> working = new CopyOnWriteArrayList<>();
  private final List<DatanodeStatus.Disk> failed = new CopyOnWriteArrayList<>();

  private final Map<String, CountedStore> counted = new ConcurrentSkipListMap<>();

  // Guarded by this.
  private final Parts stores;
  private DatanodeRole role;
  private boolean closed;

  /// Opens them; they are closed with the node. One that cannot be opened counts as failed, and the
  /// masters repair what it held.
  ///
  /// @param cluster the uuid
  /// @throws IOException if none can be opened
  OpenDisks(Node node, String cluster, DatanodeRole role) throws IOException {
    this.node = node;
    this.cluster = cluster;
    this.role = role;
    stores = new Parts("a disk");
    node.<AutoCloseable>own(this::close);
    for (var disk : role.disks()) {
      try {
        open(disk, role.readCacheBytes() / role.disks().size());
      } catch (IOException e) {
        if (working.isEmpty() && disk.equals(role.disks().getLast())) {
          throw e;
        }
        LOG.log(Level.ERROR, "the disk {0} is left out: {1}", disk.name(), e.getMessage());
        var why =
            StorageException.OutOfSpace.isCauseOf(e)
                ? DatanodeStatus.Disk.OUT_OF_SPACE
                : "it cannot be opened: " + e.getMessage();
        failed.add(
            new DatanodeStatus.Disk(disk.name(), disk.performance(), disk.capacityBytes(), 0, why));
      }
    }
  }

  List<Datanode.Disk> working() {
    return List.copyOf(working);
  }

  /// The stores of those that work, by the disks' names.
  Map<String, CountedStore> counted() {
    return Collections.unmodifiableMap(counted);
  }

  List<DatanodeStatus.Disk> unopened() {
    return List.copyOf(failed);
  }

  /// Reads the configuration file again, opens the disks that are new in it, and grows those whose
  /// capacity it raises. If one of their directories is refused, none is opened. If one fails to
  /// open, those before it stay, and the failure names them.
  ///
  /// @param user is given each disk that is opened
  synchronized DatanodeRoutes.AddedDisks addNew(Consumer<Datanode.Disk> user) throws IOException {
    if (closed) {
      throw new StorageException.Busy(
          "the datanode is stopping; it opens its disks when it starts");
    }
    var running = node.configuration();
    var wanted = ((DatanodeRole) NodeConfiguration.read(running.file(), Peer.Role.DATANODE).role());
    var all = new ArrayList<>(role.disks());
    var fresh = new ArrayList<Disk>();
    for (var disk : wanted.disks()) {
      if (all.stream().noneMatch(known -> known.name().equals(disk.name()))) {
        DiskDirectories.requireNew(running, disk, all);
        all.add(disk);
        fresh.add(disk);
      }
    }
    if (!fresh.isEmpty()) {
      requireKept(wanted.disks());
    }
    for (var disk : fresh) {
      try {
        user.accept(open(disk, 0));
      } catch (IOException e) {
        var added = names(fresh.subList(0, fresh.indexOf(disk)));
        throw new StorageException.Failed(
            "the disk %s cannot be opened: %s; added so far: %s; mend it, and add the rest again"
                .formatted(
                    disk.name(),
                    e.getMessage(),
                    added.isEmpty() ? "none" : String.join(", ", added)),
            e);
      }
      role =
          Records.with(
              role, "disks", Stream.concat(role.disks().stream(), Stream.of(disk)).toList());
      node.reconfigure(role);
      LOG.log(Level.INFO, "the disk {0} in {1} is added", disk.name(), disk.directory());
    }
    var grown = new ArrayList<Disk>();
    for (var disk : wanted.disks()) {
      if (grow(disk)) {
        grown.add(disk);
      }
    }
    var changed = role.disks().stream().filter(disk -> !wanted.disks().contains(disk)).toList();
    return new DatanodeRoutes.AddedDisks(names(fresh), names(grown), names(changed));
  }

  /// False unless the disk is open, and a larger capacity is all that is new about it.
  private boolean grow(Disk wanted) throws IOException {
    var store = counted.get(wanted.name());
    var disks = new ArrayList<>(role.disks());
    int index = names(disks).indexOf(wanted.name());
    if (store == null
        || wanted.capacityBytes() < store.capacityBytes() + Geometry.STANDARD.blockBytes()
        || !wanted.equals(
            Records.with(disks.get(index), "capacityBytes", wanted.capacityBytes()))) {
      return false;
    }
    store.growTo(wanted.capacityBytes());
    disks.set(index, wanted);
    role = Records.with(role, "disks", List.copyOf(disks));
    node.reconfigure(role);
    LOG.log(
        Level.INFO,
        "the disk {0} has grown to {1}",
        wanted.name(),
        Words.bytes(store.capacityBytes()));
    return true;
  }

  /// Who writes `disks` for the first time may forget the one that the datanode has had without.
  private void requireKept(List<Disk> wanted) throws StorageException {
    for (var disk : working) {
      if (!names(wanted).contains(disk.name())) {
        throw new StorageException.InvalidArgument(
            "the disk %s is missing under 'disks', and would be lost at the next start; name it beside the new ones"
                .formatted(disk.name()));
      }
    }
  }

  private Datanode.Disk open(Disk disk, long cacheBytes) throws IOException {
    var own = stores.own(DiskDirectories.openOwn(node.configuration(), cluster, disk));
    counted.put(disk.name(), own);
    ExtentStore store = own;
    if (cacheBytes >= CachedStore.MIN_BYTES) {
      store = stores.own(new CachedStore(store, Geometry.STANDARD, cacheBytes));
    }
    working.add(new Datanode.Disk(disk.name(), disk.performance(), store));
    return working.getLast();
  }

  private synchronized void close() throws IOException {
    closed = true;
    stores.close();
  }

  private static List<String> names(List<Disk> disks) {
    return disks.stream().map(Disk::name).toList();
  }
}
