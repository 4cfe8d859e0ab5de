package io.lumeo.service.vm;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.WritebackPacer;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotDamage;
import io.lumeo.copies.TargetSpaceChecker;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.problem.Message;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.snapshot.CopyIntegrityCheck;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.volume.StagingCopies;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Imports and exports disk image files, with `qemu-img`. Holes stay holes.
///
/// `qemu-img` talks to a private NBD server in this process, which reads and writes the volume as a
/// snapshot copy does. So it works with every system that has thin snapshots, served or not.
public record DiskImageService(LocalServiceContext context) {

  /// The result of an export.
  ///
  /// @param dataBytes the part of the disk that is not holes
  public record ExportedImage(String file, ImageFormat format, long sizeBytes, long dataBytes) {}

  /// Creates a volume from an image file, a block device or a pipe. The data goes to an incomplete
  /// copy, which no client can open, and the volume is cloned from that once it is verified.
  ///
  /// @param file `-` for standard input
  /// @param pool its path may be empty if the system has only one thin pool
  /// @throws IOException if the image is invalid or refers to other files, or the device is in use
  public ChangeSetResult importImage(
      Path file, ImportOptions options, StorageAddress pool, String name) throws IOException {
    var type = ImportFileType.of(file);
    var sizeBytes = options.sizeBytes();
    if (sizeBytes != null && (type != ImportFileType.PIPE || sizeBytes <= 0)) {
      throw new StorageException.InvalidArgument(
          "--size is the length of a pipe, and must be positive; to enlarge a volume, resize it after the import");
    }
    if (type == ImportFileType.PIPE) {
      return importPipe(file, options, pool, name);
    }
    try (var pinned =
        type == ImportFileType.BLOCK_DEVICE
            ? TrustedDirectory.pinBlockDevice(file)
            : TrustedDirectory.pin(file)) {
      var image = SourceImage.of(pinned, file, options);
      return importImage(image, file, context.open(pool.system()), pool, name);
    }
  }

  private ChangeSetResult importPipe(
      Path file, ImportOptions options, StorageAddress pool, String name) throws IOException {
    var handle = context.open(pool.system());
    if (options.sizeBytes() == null) {
      // Rejects the name before the pipe is consumed.
      var thinPool = targetOf(handle, pool).pool();
      var _ =
          handle
              .host()
              .system()
              .plan(new Change.CreateVolume(thinPool.uuid(), name, 1 << 20, new TreeSet<>()));
    }
    var spoolDirectory =
        context.secrets().variable("TMPDIR").filter(it -> !it.isEmpty()).orElse("/var/tmp");
    try (var pipe = new ImportPipe(file)) {
      ImportSource source;
      try (var progress = context.progress(ProgressActivity.TRANSFER)) {
        source = pipe.source(options, Path.of(spoolDirectory), progress);
      }
      return importImage(source, pipe.name(), handle, pool, name);
    }
  }

  private static SnapshotCopyTarget targetOf(StorageSystemHandle handle, StorageAddress pool)
      throws IOException {
    SnapshotCopyRun.checkReadable(handle.host());
    return SnapshotCopyTarget.on(
        handle.host(), Optional.of(pool.path()).filter(it -> !it.isEmpty()));
  }

  private ChangeSetResult importImage(
      ImportSource image, Path file, StorageSystemHandle handle, StorageAddress pool, String name)
      throws IOException {
    var system = handle.host().system();
    var target = targetOf(handle, pool);
    var creation =
        new Change.CreateVolume(target.pool().uuid(), name, image.sizeBytes(), new TreeSet<>());
    if (context.dryRun()) {
      return ChangeRunner.runOne(context, pool, _ -> creation);
    }
    var _ = system.plan(creation); // rejects the name or the size before the transfer
    try (var workspace = context.workspace(handle.configuration());
        var progress = context.progress(ProgressActivity.TRANSFER)) {
      var changes =
          new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author())
              .applier();
      var staging = new StagingCopies(context, changes);
      var copy = staging.begin(target, name, image.sizeBytes());
      try {
        write(image, target, copy, progress);
        changes.applyOrThrow(system, new Change.SealCopy(copy));
        read(
            system,
            copy,
            image.sizeBytes(),
            range -> report(progress, "verify", range, image.sizeBytes()),
            image::verify);
        changes.applyOrThrow(system, new Change.CompleteCopy(copy));
        var tags =
            target.pool().supports(StorageCapability.HOST_ENCRYPTION)
                ? new TreeSet<String>()
                : encryptionTags(system, copy);
        var clone = new Change.CreateClone(copy, name, true, tags);
        var summary =
            "volume '%s' of %s imported from %s"
                .formatted(name, HumanFormat.bytes(image.sizeBytes()), file);
        return ChangeRunner.run(
            context,
            handle,
            InventoryScope.existing(clone),
            _ -> ChangeSet.of(clone).withSummary(summary));
      } catch (StorageException.Unavailable lost) {
        throw connectionLost("import", name, lost);
      } finally {
        staging.delete(system, copy, StagingCopies.nameFor(name));
      }
    }
  }

  /// Writes a snapshot, or a temporary snapshot of a volume, to a new file that only the caller can
  /// read. The file appears when it is complete.
  ///
  /// @param format null to take it from the file's extension
  /// @throws IOException if the volume does not exist, or the transfer fails, or if the file exists
  ///   or cannot be written
  public ExportedImage exportImage(StorageAddress address, Path path, @Nullable ImageFormat format)
      throws IOException {
    var actualFormat = format == null ? ImageFormat.ofExtension(path) : format;
    var file = path.toAbsolutePath();
    requireAbsent(path);
    if (!Files.isWritable(file.resolveSibling(""))) {
      throw new StorageException.NotFound(
          "cannot create %s; check that its directory exists and is writable".formatted(path));
    }
    var handle = context.open(address.system());
    SnapshotCopyRun.checkReadable(handle.host());
    var system = handle.host().system();
    var names = handle.resolverFactory().apply(system.basicInventory());
    var volume = IncompleteCopyValidator.check(names.volumeOrSnapshot(address.path()));
    VolumeDamage.checkIntact(Message.of("export"), address.path(), volume);
    ResolvedSnapshot.warnIfUnreliable(context, names, volume);
    new CopyIntegrityCheck(context).check(address.system(), names.inventory(), volume);
    var partialName = ".lumeo-%016x.partial".formatted(context.random().nextLong());
    // Another user may own the directory, so the file is never opened by name.
    try (var directory = TrustedDirectory.openParentOf(file);
        var pinned = directory.createPinned(partialName);
        var _ = (Closeable) () -> directory.delete(partialName);
        var workspace = context.workspace(handle.configuration());
        var progress = context.progress(ProgressActivity.TRANSFER)) {
      var partial = pinned.path();
      var run = new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author());
      var snapshotName = "export-%08x".formatted(context.random().nextInt());
      var snapshot =
          volume.isSnapshot()
              ? volume.uuid()
              : createSnapshot(
                  run.applier(), system, names.inventory(), volume.uuid(), snapshotName);
      Function<String, List<String>> convert =
          source ->
              List.of(
                  "convert", "-f", "raw", "-O", actualFormat.driver(), source, partial.toString());
      var listener = exportListener(partial, volume.sizeBytes(), progress);
      try {
        var title = "%s to %s".formatted(names.address(volume), file);
        long dataBytes =
            run.recorded(
                SnapshotCopyRun.VERB,
                handle.host(),
                snapshot,
                title,
                () ->
                    read(
                        system,
                        snapshot,
                        volume.sizeBytes(),
                        listener,
                        device -> QemuImg.run(device, convert)),
                _ -> title);
        try (var written = FileChannel.open(partial)) {
          written.force(true);
        }
        requireAbsent(path);
        directory.rename(partialName, String.valueOf(file.getFileName()));
        directory.flush();
        return new ExportedImage(file.toString(), actualFormat, volume.sizeBytes(), dataBytes);
      } catch (StorageException.CommandFailed | StorageException.Unavailable failure) {
        var explained = SnapshotDamage.explain(system, volume, failure);
        throw explained instanceof StorageException.Unavailable lost
            ? connectionLost("export", address.path(), lost)
            : explained;
      } finally {
        if (!volume.isSnapshot()) {
          new StagingCopies(context, run.applier())
              .delete(system, snapshot, address.path() + "@" + snapshotName);
        }
      }
    }
  }

  /// The cause names the temporary snapshot and its NBD export, which mean nothing to the user.
  private static StorageException connectionLost(
      String verb, String volume, StorageException.Unavailable cause) {
    return new StorageException.Unavailable(
        "could not %1$s '%2$s': the connection to its server was lost; check that the server is running, then %1$s again"
            .formatted(verb, volume),
        cause);
  }

  /// `qemu-img` writes what it reads to the page cache, so its reads wait for the file's writeback.
  private static RangeChannelDevice.TransferListener exportListener(
      Path file, long sizeBytes, ProgressMonitor progress) {
    var pacer = new WritebackPacer(file);
    return range -> {
      report(progress, "export", range, sizeBytes);
      try {
        pacer.onWritten(range.lengthBytes());
      } catch (IOException e) {
        throw StorageException.withContext("write the image", e);
      }
    };
  }

  private static void requireAbsent(Path file) throws StorageException {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new StorageException.AlreadyExists(
          "%s already exists; delete it or choose another name".formatted(file));
    }
  }

  /// A LUKS1 image becomes an encrypted volume.
  private static SortedSet<String> encryptionTags(StorageSystem system, String copy)
      throws StorageException {
    try (var start =
        system.data().open(copy, List.of(new VolumeRange(0, BlockDevice.SECTOR_BYTES)), false)) {
      return LuksHeader.parse(start.read(0, BlockDevice.SECTOR_BYTES))
          .map(header -> VolumeTags.encrypted(header.sizeBytes()))
          .stream()
          .collect(Collectors.toCollection(TreeSet::new));
    }
  }

  /// Returns the snapshot's UUID without another query, whose failure would leave it behind.
  ///
  /// @param before tells it apart from the existing objects that the outcome also lists
  String createSnapshot(
      SnapshotCopier.ChangeApplier changes,
      StorageSystem system,
      Inventory before,
      String volume,
      String name)
      throws StorageException {
    var change = new Change.CreateSnapshot(volume, name, null, false, true, new TreeSet<>());
    return changes.applyOrThrow(system, change).volumes().stream()
        .filter(uuid -> before.volume(uuid).isEmpty() && before.pool(uuid).isEmpty())
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "the temporary snapshot %s was deleted; export again".formatted(name)));
  }

  /// Stops before the pool is full, because that would stall its other volumes.
  private void write(
      ImportSource image, SnapshotCopyTarget target, String copy, ProgressMonitor progress)
      throws StorageException {
    var system = target.host().system();
    var space = new TargetSpaceChecker(system, target.pool());
    long[] checkedBytes = {0};
    try (var channel =
        system.data().open(copy, List.of(new VolumeRange(0, image.sizeBytes())), true)) {
      RangeChannelDevice.TransferListener listener =
          range -> {
            report(progress, "import", range, image.sizeBytes());
            long needed = VolumeRange.coveredBytes(List.of(range), target.pool().unitBytes());
            if (checkedBytes[0] < needed) {
              checkedBytes[0] =
                  space.checkStep(
                      new VolumeRange(range.offset(), image.sizeBytes() - range.offset()));
            }
            checkedBytes[0] -= needed;
          };
      transfer(new RangeChannelDevice(channel, List.of(), listener), image::copyTo);
    }
  }

  /// Lets a transfer read a snapshot, and returns the bytes that are not holes.
  private long read(
      StorageSystem system,
      String snapshot,
      long sizeBytes,
      RangeChannelDevice.TransferListener listener,
      DeviceTransfer reader)
      throws StorageException {
    var data = system.data().delta(snapshot, null).alignedToSectors(sizeBytes).written();
    try (var channel =
        system.data().open(snapshot, List.of(new VolumeRange(0, sizeBytes)), false)) {
      transfer(new RangeChannelDevice(channel, data, listener), reader);
    }
    return VolumeRange.totalBytes(data);
  }

  private static void report(
      ProgressMonitor progress, String activity, VolumeRange range, long totalBytes)
      throws StorageException {
    if (progress.isCancelled()) {
      throw QemuImg.interrupted();
    }
    progress.report(activity, range.end(), totalBytes);
  }

  private interface DeviceTransfer {
    void run(RangeChannelDevice device) throws IOException;
  }

  private static void transfer(RangeChannelDevice device, DeviceTransfer transfer)
      throws StorageException {
    try {
      try {
        transfer.run(device);
      } finally {
        device.rethrowFailure(); // the cause, if the transfer has failed
      }
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.withContext("transfer the disk", e);
    }
  }
}
