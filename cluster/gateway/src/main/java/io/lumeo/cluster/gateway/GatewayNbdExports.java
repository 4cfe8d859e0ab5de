package io.lumeo.cluster.gateway;

import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.NbdGrant;
import io.lumeo.nbd.NbdHolderStore;
import io.lumeo.storage.naming.NbdExportNameResolver;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// The volumes and snapshots of a cluster as NBD exports, each by its [NbdExportNameResolver].
///
/// All connections to a volume share one attachment, so a flush on any covers them all. A client of
/// a volume that another gateway serves waits for the takeover, and is refused with that gateway's
/// name if there is none. Only a reconnecting client may be the destination of a live migration;
/// see [MigratableVolume].
///
/// Thread-safe.
public final class GatewayNbdExports implements NbdExportProvider {
  private static final Duration TAGS_TIMEOUT = Duration.ofSeconds(1);

  private final Gateway gateway;

  public GatewayNbdExports(Gateway gateway) {
    this.gateway = gateway;
  }

  @Override
  public List<NbdExportInfo> list() throws IOException {
    return GatewayReplies.await(gateway.list()).stream()
        .filter(volume -> !volume.snapshot()) // as in a pool, snapshots are available by name only
        .sorted(Comparator.comparing(VolumeInfo::name))
        .map(volume -> new NbdExportInfo(volume.name(), describe(false)))
        .toList();
  }

  @Override
  public NbdExport open(String name) throws IOException {
    return open(name, false);
  }

  @Override
  public NbdExport openReconnecting(String name) throws IOException {
    return open(name, true);
  }

  @Override
  public NbdHolderStore holderStore() {
    return new GatewayHolderStore(gateway);
  }

  private NbdExport open(String name, boolean mayStandBy) throws IOException {
    if (name.isEmpty()) {
      throw new StorageException.NotFound(
          "a cluster has no default NBD export; specify a volume as the export name");
    }
    if (FileSegment.isHidden(name)) {
      throw new StorageException.NotFound("volume '" + name + "' does not exist");
    }
    return new VolumeExport(gateway, resolve(name, mayStandBy).honoringAsyncWal(), false);
  }

  @Override
  public List<NbdGrant> grants() throws IOException {
    return grantsOf(GatewayReplies.await(gateway.listCurrent()));
  }

  @Override
  public List<NbdGrant> grantsOfOpenExports(List<NbdGrant> held) throws IOException {
    var uuids = held.stream().map(NbdGrant::uuid).distinct().toList();
    return grantsOf(GatewayReplies.await(gateway.getCurrent(uuids)).volumes());
  }

  /// Opens the export of a grant. Attaches by uuid, because the name may have passed to another
  /// volume. A reader does not need the lease.
  @Override
  public NbdExport openGranted(NbdGrant grant, boolean reconnects) throws IOException {
    return new VolumeExport(
        gateway,
        attach(grant.uuid(), reconnects || grant.readOnly()).honoringAsyncWal(),
        grant.readOnly());
  }

  private static List<NbdGrant> grantsOf(List<VolumeInfo> volumes) {
    return volumes.stream()
        .filter(volume -> !volume.snapshot() && !volume.trashed())
        .flatMap(volume ->
            VolumeGrant.in(volume.tags()).stream()
                .map(it ->
                    new NbdGrant(
                        volume.uuid(),
                        volume.name(),
                        it.principal(),
                        it.grantee(),
                        it.readOnly(),
                        it.expires())))
        .toList();
  }

  /// Only the name of a snapshot is looked up in the list of all volumes. Clients of a volume that
  /// is attached can thus connect while no master answers.
  private ReplicatedVolume resolve(String name, boolean mayStandBy) throws IOException {
    try {
      var volume = attach(name, mayStandBy);
      if (!volume.isReadOnly() || !volume.name().equals(name)) {
        return volume;
      }
      volume.close();
    } catch (StorageException.NotFound _) {
      // It may be VOLUME@SNAPSHOT. If not, the second attempt reports the same error.
    }
    var names =
        new NbdExportNameResolver(
            GatewayReplies.await(gateway.listCurrent()).stream().map(VolumeInfo::ref).toList());
    return attach(names.find(name).map(VolumeRef::uuid).orElse(name), mayStandBy);
  }

  private ReplicatedVolume attach(String volume, boolean mayStandBy) throws IOException {
    return mayStandBy ? gateway.open(volume) : gateway.attach(volume);
  }

  private static String describe(boolean snapshot) {
    return snapshot ? "snapshot" : "volume";
  }

  private record VolumeExport(Gateway gateway, ReplicatedVolume device, boolean hasReadOnlyGrant)
      implements NbdExport {
    @Override
    public boolean readOnly() {
      return hasReadOnlyGrant || device.isReadOnly();
    }

    @Override
    public String name() {
      return device.name();
    }

    @Override
    public String description() {
      return describe(device.isReadOnly());
    }

    @Override
    public Optional<String> uuid() {
      return Optional.of(device.shared().uuid());
    }

    /// Returns true if no master answers, because writes must not wait for one.
    @Override
    public boolean mayBeEncrypted() throws IOException {
      return hasTags(
          tags -> VolumeTags.isEncrypted(tags) && !VolumeTags.isIncompleteCopy(tags), true);
    }

    /// Returns false if no master answers, because a guest must be able to reconnect without one.
    @Override
    public boolean hasDeparted() throws IOException {
      return hasTags(VolumeTags::hasDeparted, false);
    }

    private boolean hasTags(Predicate<Collection<String>> wanted, boolean withoutMasters)
        throws IOException {
      return GatewayReplies.await(
          gateway
              .getCurrent(List.of(device.shared().uuid()))
              .thenApply(found -> found.volumes().stream().map(VolumeInfo::tags).anyMatch(wanted))
              .completeOnTimeout(withoutMasters, TAGS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .exceptionally(_ -> withoutMasters));
    }

    @Override
    public IoLimits ioLimits() {
      return device.ioLimits();
    }

    @Override
    public VolumeHolders holders() {
      return device.shared().holders();
    }

    @Override
    public void confirmHolders() throws IOException {
      GatewayReplies.await(device.shared().confirmLease());
    }

    @Override
    public void acquireLease() throws IOException {
      GatewayReplies.await(device.shared().acquireLease());
    }

    @Override
    public Runnable keepLease() throws IOException {
      return GatewayReplies.await(device.shared().withLease(AttachedVolume::keepLease));
    }

    @Override
    public boolean hasLostLease() {
      return device.shared().hasLostLease();
    }

    @Override
    public void expectReconnects() {
      device.waitForReplicas();
    }

    /// Returns true: unflushed writes are only in the memory of the gateway and the datanodes.
    @Override
    public boolean needsFlushToSurviveKills() {
      return true;
    }

    @Override
    public void close() throws IOException {
      device.close();
    }
  }
}
