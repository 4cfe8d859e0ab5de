package io.lumeo.server;

import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.NbdGrant;
import io.lumeo.nbd.NbdMetadataContext;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.PoolHandle;
import io.lumeo.server.cluster.ChangedBlocksMetadataContext;
import io.lumeo.storage.naming.NbdExportNameResolver;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Exports a pool's volumes over NBD, by their [NbdExportNameResolver]. New volumes are exported
/// immediately. Thread-safe.
///
/// Snapshots are served read-only by name, but are not listed: a pool has many, and a client that
/// takes the first export must get a volume. The trash is not served.
public final class PoolNbdExports implements NbdExportProvider {

  /// A disconnect takes a moment to be noticed.
  private static final Duration DISCONNECT_GRACE = Duration.ofSeconds(2);

  /// For a connection that has no client any more: closing it may have to wait for the disk.
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

  private final ThinVolumeManager volumes;
  private final Map<ThinDeviceId, IoLimits> ioLimits = new ConcurrentHashMap<>();
  private final Map<ThinDeviceId, Integer> open = new HashMap<>(); // guarded by this
  private final Set<ThinDeviceId> reserved = new HashSet<>(); // guarded by this

  private final PoolHolderStore holders;
  private final Supplier<NbdExportNameResolver> names;

  /// Exports of a pool that the caller owns and closes after the server.
  public PoolNbdExports(ThinVolumeManager volumes) {
    this.volumes = volumes;
    this.holders = new PoolHolderStore(volumes);
    this.names = PoolHandle.exportNames(volumes);
    volumes.watchVolumes(this::updateIoLimits);
  }

  @Override
  public PoolHolderStore holderStore() {
    return holders;
  }

  @Override
  public List<NbdExportInfo> list() {
    return volumes.list().stream()
        .filter(PoolNbdExports::isListed)
        .map(volume -> new NbdExportInfo(volume.name(), description(volume)))
        .toList();
  }

  /// Opens a volume by its export name. An empty name requests the default export, which exists
  /// only if the pool has exactly one volume.
  @Override
  public NbdExport open(String name) throws IOException {
    if (!name.startsWith(PoolHandle.COMMAND_EXPORT_PREFIX)) {
      return open(find(name), null, false);
    }
    var export = open(find(name.substring(PoolHandle.COMMAND_EXPORT_PREFIX.length())), null, false);
    export.stopWaitingForSpace();
    return export;
  }

  @Override
  public NbdExport openReconnecting(String name) throws IOException {
    return open(find(name), null, true);
  }

  @Override
  public List<NbdGrant> grants() {
    return volumes.list().stream().flatMap(this::grantsOf).toList();
  }

  @Override
  public List<NbdGrant> grantsOfOpenExports(List<NbdGrant> held) throws IOException {
    var current = new ArrayList<NbdGrant>();
    for (var grant : held) {
      volumeOf(grant).stream().flatMap(this::grantsOf).forEach(current::add);
    }
    return current;
  }

  @Override
  public NbdExport openGranted(NbdGrant grant, boolean reconnects) throws IOException {
    var volume =
        volumeOf(grant)
            .orElseThrow(() ->
                new StorageException.NotFound("'%s' has been deleted".formatted(grant.export())));
    return open(volume, grant, reconnects);
  }

  private Stream<NbdGrant> grantsOf(ThinVolume volume) {
    return VolumeGrant.in(volume.tags()).stream()
        .filter(_ -> isListed(volume))
        .map(it ->
            new NbdGrant(
                volumes.uuid(volume),
                volume.name(),
                it.principal(),
                it.grantee(),
                it.readOnly(),
                it.expires()));
  }

  private Optional<ThinVolume> volumeOf(NbdGrant grant) throws IOException {
    try {
      var named = volumes.get(grant.export());
      if (volumes.uuid(named).equals(grant.uuid())) {
        return Optional.of(named);
      }
    } catch (StorageException.NotFound _) {
      // It may have been renamed.
    }
    return volumes.list().stream().filter(it -> volumes.uuid(it).equals(grant.uuid())).findFirst();
  }

  /// @param grant null for a client that may use all volumes, and so may learn a clone's origin
  private NbdExport open(ThinVolume volume, @Nullable NbdGrant grant, boolean reconnects)
      throws IOException {
    enter(volume);
    try {
      // Read again after entering: until then it could still be rolled back or moved to the trash.
      var tags = volumes.get(volume.id()).tags();
      if (VolumeTags.isInTrash(tags)) {
        throw new StorageException.NotFound(
            "'%s' is in the trash and is not served; restore it first".formatted(volume.name()));
      }
      return new VolumeExport(
          this,
          volume.id(),
          volume.name(),
          reconnects ? volumes.openReconnecting(volume.id()) : volumes.open(volume.id()),
          grant == null ? description(volume) : "volume",
          grant,
          Optional.of(volumes.uuid(volume)),
          VolumeTags.isEncrypted(tags) && !VolumeTags.isIncompleteCopy(tags));
    } catch (IOException | RuntimeException e) {
      leave(volume.id());
      throw e;
    }
  }

  private ThinVolume find(String name) throws IOException {
    if (name.startsWith(PoolHandle.INCOMPLETE_EXPORT_PREFIX)) {
      var copy = volumes.get(name.substring(PoolHandle.INCOMPLETE_EXPORT_PREFIX.length()));
      if (VolumeTags.isIncompleteCopy(copy.tags())) {
        return copy;
      }
    }
    var volume = volumes.get(name.isEmpty() ? onlyVolume() : storedName(name));
    if (VolumeTags.isIncompleteCopy(volume.tags())) {
      throw new StorageException.NotFound(IncompleteCopyValidator.errorMessage(name));
    }
    return volume;
  }

  /// A volume is found without listing the pool. An unknown name is returned as it is.
  private String storedName(String export) throws IOException {
    try {
      if (isListed(volumes.get(export))) {
        return export;
      }
    } catch (StorageException.NotFound _) {
      // It may still be the name of a snapshot, or a uuid.
    }
    return names.get().find(export).map(VolumeRef::storedName).orElse(export);
  }

  /// Whether a volume is offered to clients that do not name one.
  static boolean isListed(ThinVolume volume) {
    return !volume.isSnapshot()
        && !VolumeTags.isInTrash(volume.tags())
        && !VolumeTags.isIncompleteCopy(volume.tags());
  }

  private void updateIoLimits(ThinVolume volume) {
    var limits = PropertyTags.decode(volume.tags()).ioLimits();
    if (limits.isLimited() && !volume.isSnapshot()) {
      ioLimits.put(volume.id(), limits);
    } else {
      ioLimits.remove(volume.id());
    }
  }

  private String onlyVolume() throws StorageException {
    var names = volumes.list().stream().filter(PoolNbdExports::isListed).toList();
    if (names.size() != 1) {
      throw new StorageException.NotFound(
          "there are %d volumes and no default export; specify a volume name"
              .formatted(names.size()));
    }
    return names.getFirst().name();
  }

  private static String description(ThinVolume volume) {
    if (volume.origin() == null) {
      return volume.isSnapshot() ? "snapshot" : "volume";
    }
    return "%s of %s".formatted(volume.isSnapshot() ? "snapshot" : "clone", volume.origin());
  }

  private synchronized void enter(ThinVolume volume) throws StorageException {
    if (reserved.contains(volume.id())) {
      throw new StorageException.Busy(
          "'%s' is being changed; connect again in a moment".formatted(volume.name()));
    }
    open.merge(volume.id(), 1, Integer::sum);
  }

  private synchronized void leave(ThinDeviceId id) {
    open.computeIfPresent(id, (_, count) -> count == 1 ? null : count - 1);

    notifyAll();
  }

  /// Applies `change` while the volume has no clients and accepts none.
  ///
  /// @param clients lists the clients, for the error message
  <T> T withExclusiveAccess(
      ThinVolume volume,
      Function<ThinDeviceId, List<String>> clients,
      NbdExportController.ExclusiveOperation<T> change)
      throws IOException {
    reserve(volume, clients);
    try {
      return change.run();
    } finally {
      release(volume.id());
    }
  }

  private synchronized void reserve(ThinVolume volume, Function<ThinDeviceId, List<String>> clients)
      throws IOException {
    var id = volume.id();
    long begunNanos = System.nanoTime();
    while (open.containsKey(id) || reserved.contains(id)) {
      var timeout =
          open.containsKey(id) && clients.apply(id).isEmpty() ? CLOSE_TIMEOUT : DISCONNECT_GRACE;
      long leftMillis = timeout.minusNanos(System.nanoTime() - begunNanos).toMillis();
      if (leftMillis <= 0) {
        throw new StorageException.Busy(
            "'%s' is in use by %s; disconnect (or unmount) and try again"
                .formatted(volume.name(), String.join(", ", named(clients.apply(id)))));
      }
      try {
        wait(
            Math.min(
                leftMillis, DISCONNECT_GRACE.toMillis())); // a client may have arrived meanwhile
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted");
      }
    }
    reserved.add(id);
  }

  /// Connections not listed as clients are opening or closing.
  private static List<String> named(List<String> clients) {
    return clients.isEmpty()
        ? List.of("a connecting client or another change")
        : clients.stream().distinct().toList();
  }

  private synchronized void release(ThinDeviceId id) {
    reserved.remove(id);
    notifyAll();
  }

  /// Null if there is no such snapshot, or the two cannot be compared.
  private @Nullable NbdMetadataContext changes(String snapshot, String since) throws IOException {
    try {
      var base =
          names
              .get()
              .findSibling(volumes.uuid(volumes.get(snapshot)), since)
              .map(VolumeRef::storedName)
              .orElse(since);
      volumes.changes(snapshot, base, 0, (_, _, _) -> false);
      return new ChangedBlocksMetadataContext(volumes, snapshot, base);
    } catch (StorageException.NotFound | StorageException.InvalidArgument _) {
      return null; // which tells the client that there is none of that name
    }
  }

  /// A volume as one connection has it open.
  record VolumeExport(
      PoolNbdExports owner,
      ThinDeviceId id,
      String name,
      ThinDevice device,
      String description,
      @Nullable NbdGrant grant,
      Optional<String> uuid,
      boolean mayBeEncrypted)
      implements NbdExport {
    @Override
    public VolumeHolders holders() {
      return owner.volumes.holders().get(id);
    }

    @Override
    public boolean hasDeparted() throws IOException {
      return VolumeTags.hasDeparted(owner.volumes.get(id).tags());
    }

    @Override
    public String identity() {
      return owner.volumes.uuid() + "/" + uuid.orElseThrow();
    }

    @Override
    public void expectReconnects() throws IOException {
      if (!readOnly()) {
        owner.volumes.openReconnecting(id).close(); // starts the pool's mapping log
        device.surviveRestarts();
      }
    }

    @Override
    public void stopWaitingForSpace() {
      device.stopWaitingForSpace();
    }

    @Override
    public boolean readOnly() {
      return device.isReadOnly() || (grant != null && grant.readOnly());
    }

    @Override
    public @Nullable NbdMetadataContext context(String context) throws IOException {
      return grant == null && context.startsWith(ChangedBlocksMetadataContext.NAMESPACE)
          ? owner.changes(name, context.substring(ChangedBlocksMetadataContext.NAMESPACE.length()))
          : null;
    }

    @Override
    public IoLimits ioLimits() {
      return owner.ioLimits.getOrDefault(id, IoLimits.NONE);
    }

    /// Offers the context of changed blocks, unless the export was opened by a grant. Only
    /// snapshots have it: a volume changes while it is read.
    @Override
    public List<String> contexts() {
      return grant == null && device.isReadOnly()
          ? List.of(ChangedBlocksMetadataContext.NAMESPACE)
          : List.of();
    }

    @Override
    public void close() throws IOException {
      try {
        device.close();
      } finally {
        owner.leave(id);
      }
    }
  }
}
