package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.StateImageReader;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A point-in-time image of the masters' state, stored in a backup's `restore` directory. The image
/// is streamed, so its source must stay open. It contains the secrets of access keys. Not
/// thread-safe.
public final class MasterBackupContents {
  /// The directory, in a backup and in the `data_dir` of a master.
  public static final String DIRECTORY = "restore";

  /// The file in it with the state, which has checksums of its own.
  public static final String STATE = "state";

  /// The file in it with the [BackupDescriptor].
  static final String DESCRIPTION = "backup.json";

  static final String STATE_PATH = DIRECTORY + "/" + STATE;
  static final String DESCRIPTION_PATH = DIRECTORY + "/" + DESCRIPTION;
  static final int BUFFER_BYTES = 64 << 10;

  /// Describes a backup. Operators may edit it to restore with different masters.
  ///
  /// @param cluster the cluster UUID
  public record BackupDescriptor(
      String cluster, Instant takenAt, List<ReplicatedLog.RaftMember> masters) {}

  /// Opens the image at its start.
  interface ImageSource {
    InputStream open() throws IOException;
  }

  private final BackupDescriptor description;
  private final ImageSource image;
  private final String location;
  private @Nullable ClusterState verified;

  MasterBackupContents(BackupDescriptor description, ImageSource image, String location) {
    this.description = description;
    this.image = image;
    this.location = location;
  }

  /// Opens the [#DIRECTORY] of a backup.
  ///
  /// @param stateName the current name of its [#STATE] file
  public static MasterBackupContents read(Path directory, String stateName) throws IOException {
    var file = directory.resolve(stateName);
    var description = directory.resolve(DESCRIPTION);
    return new MasterBackupContents(
        describe(Files.readAllBytes(description), description.toString()),
        () -> Files.newInputStream(file),
        file.toString());
  }

  /// Wraps a state that was read without a leader, and no longer changes.
  public static MasterBackupContents ofState(BackupDescriptor description, ClusterState state) {
    return new MasterBackupContents(
        description, () -> state.export(LoopCaller.DIRECT), "the exported state");
  }

  static BackupDescriptor describe(byte[] json, String location) throws IOException {
    return JsonRecordMapper.fromTree(Json.read(location, json), BackupDescriptor.class);
  }

  /// The leader takes the image when it is read, which is possible once; see
  /// [ClusterAdminRequest.Backup].
  static MasterBackupContents ofLeader(
      ClusterAdminClient admin, String id, boolean freeze, ProgressMonitor progress)
      throws IOException {
    var status = admin.call(new ClusterAdminRequest.GetStatus(false));
    var description =
        new BackupDescriptor(
            status.uuid(),
            Instant.now().truncatedTo(ChronoUnit.SECONDS),
            status.masters().members());
    return new MasterBackupContents(
        description,
        () -> new LeaderImageInputStream(admin, id, freeze, progress),
        "the state received from the leader");
  }

  public BackupDescriptor description() {
    return description;
  }

  /// Returns the state without its file namespace, for queries only. Verifies the whole image,
  /// unless it has been copied already.
  ///
  /// @throws StorageException.Damaged if it fails its checksums
  public ClusterState state() throws IOException {
    if (verified == null) {
      copyTo(OutputStream.nullOutputStream());
    }
    return Objects.requireNonNull(verified);
  }

  /// Writes the [#DIRECTORY] into `parent`, durably and with owner-only access. The [#STATE] file
  /// appears last, and only if it is intact.
  ///
  /// @return the size of the image in bytes
  /// @throws StorageException.Damaged if it fails its checksums
  public long writeInto(Path parent) throws IOException {
    BackupWorkDirectories.createPrivate(parent.resolve(DIRECTORY));
    DurableFiles.syncParentDirectory(parent.resolve(DIRECTORY));
    var partial = parent.resolve(STATE_PATH + ".partial");
    Files.deleteIfExists(partial);
    try (var _ = (Closeable) () -> Files.deleteIfExists(partial);
        var file =
            FileChannel.open(
                partial,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(
                    PosixFilePermissions.fromString("rw-------")))) {
      long sizeBytes = copyTo(Channels.newOutputStream(file));
      file.force(true);
      // An earlier state must not be left with this description.
      Files.deleteIfExists(parent.resolve(STATE_PATH));
      DurableFiles.write(parent.resolve(DESCRIPTION_PATH), descriptionJson());
      DurableFiles.rename(partial, parent.resolve(STATE_PATH));
      return sizeBytes;
    }
  }

  /// Copies and verifies the image in one pass, and returns its size in bytes.
  long copyTo(OutputStream out) throws IOException {
    try (var in = image.open()) {
      var copying = new CopyingInputStream(in, out);
      var state = StateImageReader.verify(ExtentGeometry.STANDARD, copying);
      copying.transferTo(OutputStream.nullOutputStream()); // an archive is verified at its end
      verified = state;
      return copying.sizeBytes;
    } catch (ClusterException e) {
      throw switch (e.code()) {
        case DAMAGED ->
            new StorageException.Damaged(
                "%s is damaged; use another backup".formatted(location), e);
        case INVALID ->
            new StorageException.Unsupported("%s: %s".formatted(location, e.getMessage()));
        default -> e;
      };
    }
  }

  byte[] descriptionJson() {
    return (Json.writePretty(JsonRecordMapper.toTree(description)) + "\n")
        .getBytes(StandardCharsets.UTF_8);
  }

  /// Writes everything that it reads. Closes neither stream.
  private static final class CopyingInputStream extends ChunkSequenceInputStream {
    private final InputStream in;
    private final OutputStream out;
    private long sizeBytes;

    CopyingInputStream(InputStream in, OutputStream out) {
      this.in = in;
      this.out = out;
    }

    @Override
    byte[] nextChunk() throws IOException {
      var chunk = in.readNBytes(BUFFER_BYTES);
      out.write(chunk);
      sizeBytes += chunk.length;
      return chunk;
    }
  }
}
