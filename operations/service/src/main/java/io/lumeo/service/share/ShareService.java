package io.lumeo.service.share;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.host.Attachment;
import io.lumeo.host.AttachmentStatus;
import io.lumeo.host.LocalAttachmentController;
import io.lumeo.host.share.ShareManager;
import io.lumeo.host.share.ShareStatus;
import io.lumeo.host.share.ShareStatus.Part;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Shows the shares of a volume on this host, and lets a command that runs as root apply a change
/// at once. For other callers, the host daemon does that within seconds.
public record ShareService(ServiceContext context) {
  private static final List<Property<?>> PROPERTIES =
      List.of(PropertyTable.SHARE_SMB, PropertyTable.SHARE_NFS, PropertyTable.SNAPSHOT_DIR);

  /// One way in which a volume is published.
  ///
  /// @param location the name of the SMB share, the exported path, or the snapshots' directory;
  ///   null unless this host has set it up
  /// @param clients the value of the property; null for the snapshots
  /// @param problem null if it works
  public record ShareView(
      Part kind, @Nullable String location, @Nullable String clients, @Nullable String problem) {}

  /// Whether a change of these properties concerns shares.
  public static boolean concerns(PropertyValues changed) {
    return PROPERTIES.stream().anyMatch(changed::has);
  }

  /// Whether a volume with these properties is published while it is mounted.
  public static boolean isRequested(PropertyValues values) {
    return !PROPERTIES.stream().allMatch(values::isDefault);
  }

  /// Lists what the properties of a volume ask for, with its state on this host.
  public List<ShareView> list(StorageAddress address) throws IOException {
    var volume = read(address);
    var values = volume.properties();
    var attachment = mountOf(volume);
    var status =
        attachment.isEmpty()
            ? Optional.<ShareStatus>empty()
            : ShareManager.SYSTEM.find(attachment.get().id());
    var missing =
        attachment.isEmpty()
            ? "the volume is not mounted on this host"
            : ShareManager.hasServers()
                ? "the host daemon has not set it up yet; to read a cluster, it needs that in /etc/lumeo/lumeo.yaml"
                : "this host has none of the packages samba, nfs-kernel-server and autofs";
    var views = new ArrayList<ShareView>();
    if (values.get(PropertyTable.SHARE_SMB).isOn()) {
      views.add(view(Part.SMB, values.format(PropertyTable.SHARE_SMB), status, missing));
    }
    if (values.get(PropertyTable.SHARE_NFS).isOn()) {
      views.add(view(Part.NFS, values.format(PropertyTable.SHARE_NFS), status, missing));
    }
    if (ShareReconciler.showsSnapshots(values)) {
      views.add(view(Part.SNAPSHOTS, null, status, missing));
    }
    return views;
  }

  /// Applies the properties of a volume that has just been changed or mounted. That has succeeded,
  /// so all problems are warnings.
  public void refresh(StorageAddress address) {
    if (context.dryRun()) {
      return;
    }
    try {
      var volume = read(address);
      var attachment = mountOf(volume);
      if (attachment.isEmpty() && isRequested(volume.properties())) {
        context.warn(
            "'%s' is not mounted on this host; it is published by the host that mounts it"
                .formatted(volume.name()));
      } else if (attachment.isPresent() && TrustedDirectory.callerIsRoot()) {
        var scope = InventoryScope.of(volume.uuid()).to(InventoryScope.Depth.SNAPSHOTS);
        ShareReconciler.reconcile(
                attachment.get(),
                () -> context.read(address.system(), scope, (_, names) -> names.inventory()),
                context::warn)
            .stream()
            .flatMap(status -> status.problems().stream())
            .forEach(problem -> context.warn(problem.describe(volume.name())));
      }
    } catch (IOException e) {
      context.warn(
          "cannot update the shares now: %s; the host daemon keeps trying"
              .formatted(e.getMessage()));
    }
  }

  private static ShareView view(
      Part part, @Nullable String clients, Optional<ShareStatus> record, String missing) {
    var status = record.filter(it -> part.isWantedBy(it.share())).orElse(null);
    if (status == null) {
      return new ShareView(part, null, clients, missing);
    }
    var share = status.share();
    var location =
        switch (part) {
          case SMB -> share.name();
          case NFS -> share.mount().path();
          case SNAPSHOTS -> share.snapshotDirectory();
        };
    var problem = status.problems().stream().filter(it -> it.part() == part).findFirst();
    return new ShareView(
        part, location, clients, problem.map(ShareStatus.PartProblem::reason).orElse(null));
  }

  private Volume read(StorageAddress address) throws IOException {
    return context.read(address, (_, names) -> names.volume(address.path()));
  }

  /// The mount point tells it from the same volume in a copy of its pool.
  private static Optional<Attachment> mountOf(Volume volume) throws IOException {
    var fileSystem = volume.fileSystem();
    return LocalAttachmentController.SYSTEM
        .list(it -> ShareReconciler.isShareable(it) && it.volumeUuid().equals(volume.uuid()))
        .stream()
        .filter(it ->
            fileSystem != null
                && it.mountPoints().stream().anyMatch(fileSystem.mountPoints()::contains))
        .map(AttachmentStatus::attachment)
        .findFirst();
  }
}
