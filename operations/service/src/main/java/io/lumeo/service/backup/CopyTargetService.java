package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.BandwidthSchedule;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.remote.RemotePoolConnector;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.SnapshotOperationResults;
import io.lumeo.storage.naming.RemoteDirectory;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Copies snapshots to any target that a user can name: a directory or a host.

public record CopyTargetService(LocalServiceContext context) {

  /// A local path with the extension of a disk image; the group is qemu's name for a format other
  /// than raw.
  private static final Pattern IMAGE = Pattern.compile("[^:]*\\.(?:img|raw|(qcow2|vdi|vhdx|vmdk))");

  /// Copies a snapshot, or a new snapshot of a volume.
  ///
  /// @param target a directory, a configured name, `HOST:/DIRECTORY` or `HOST:GROUP/POOL`
  /// @param name of the copy; null for that of the snapshot
  /// @throws StorageException if the source does not exist or the transfer fails
  public SnapshotCopyReport copy(
      StorageAddress source, String target, @Nullable String name, boolean salvage)
      throws IOException {
    var remote = RemoteDirectory.parse(target);
    if (remote.isPresent()) {
      var connector = connector(remote.get().toString());
      if (connector.isPresent()) {
        connector.get().prepare();
      }
    }
    var found = ResolvedSnapshot.find(context, VolumeLookup.any(source));
    rejectImageFile(found, target);
    var retry = RemedyAction.COPY_SNAPSHOT.of(found.name());
    return copies()
        .copy(
            found, SnapshotCopyDestination.parse(target, retry, context.locator()), name, salvage);
  }

  /// Limits this process's transfers between two systems, at least one of which must be a pool on
  /// another machine.
  ///
  /// @param schedule see [BandwidthSchedule]
  public void limitBandwidth(StorageAddress source, String target, String schedule)
      throws IOException {
    var limit = BandwidthSchedule.parseArgument(schedule);
    var retry = RemedyAction.COPY_SNAPSHOT.of(source);
    var destination = SnapshotCopyDestination.parse(target, retry, context.locator());
    boolean isLimited = false;
    for (var system : List.of(source.system(), destination.system())) {
      var connector = connector(system);
      connector.ifPresent(remote -> remote.limitBandwidth(limit));
      isLimited |= connector.isPresent();
    }
    if (!isLimited) {
      throw new StorageException.InvalidArgument(
          "a bandwidth limit applies to the connection to a pool on another machine, and this copy has none");
    }
  }

  /// Compares the copies in a pool with their source snapshots.
  public SnapshotOperationResults compare(StorageAddress source, String target) throws IOException {

    var found = ResolvedSnapshot.find(context, VolumeLookup.any(source));
    var retry = RemedyAction.COMPARE_COPIES.of(found.name());
    return copies().compare(found, SnapshotCopyDestination.parse(target, retry, context.locator()));
  }

  private Optional<RemotePoolConnector> connector(String system) throws IOException {
    return context.locator().locate(system).reader().extension(RemotePoolConnector.class);
  }

  private SnapshotCopyService copies() {
    return new SnapshotCopyService(context, new HashSet<>());
  }

  /// A user who specifies `photos.img` expects a file, but would get a pool directory of that name.
  private void rejectImageFile(ResolvedSnapshot found, String target) throws IOException {
    var image = IMAGE.matcher(target);
    if (!image.matches() || Files.isDirectory(Path.of(target))) {
      return;
    }
    var export = RemedyAction.EXPORT_VOLUME.of(found.name()).withOptions(context.commandOptions());
    throw new StorageException.InvalidArgument(
        ("the target must be a pool, not an image file; append '/' for a pool directory, or"
                + " create an image while the volume is served: qemu-img convert -f raw -O %s \"$(%s"
                + " | head -n 1)\" %s")
            .formatted(
                image.group(1) == null ? "raw" : image.group(1),
                export.command(),
                HumanFormat.shellQuote(target)));
  }
}
