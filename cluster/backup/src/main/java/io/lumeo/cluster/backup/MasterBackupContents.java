package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// A point-in-time image of the masters' state, stored in a backup's `restore` directory.
/// Immutable.
public final class MasterBackupContents {
  /// The directory, in a backup and in the `data_dir` of a master.
  public static final String DIRECTORY = "restore";

  /// The file in it with the state, which has checksums of its own.
  public static final String STATE = "state";

  /// The file in it with the [BackupDescriptor].
  static final String DESCRIPTION = "backup.json";

  /// Long enough for all volumes to be drained.
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  /// Describes a backup. Operators may edit it to restore with different masters.
  ///
  /// @param cluster the cluster UUID
  public record BackupDescriptor(
      String cluster, Instant takenAt, List<ReplicatedLog.RaftMember> masters) {}

  /// Reads the files of a backup by relative path.
  interface FileSource {
    byte[] read(String file) throws IOException;
  }

  private final BackupDescriptor description;
  private final byte[] image;
  private final ClusterState state = new ClusterState(ExtentGeometry.STANDARD);

  private MasterBackupContents(BackupDescriptor description, byte[] image, Object source)
      throws IOException {
    this.description = description;
    this.image = image;
    try {
      state.load(new ByteArrayInputStream(image));
    } catch (ClusterException e) {
      throw e.code() == ClusterException.Code.DAMAGED
          ? new StorageException.Damaged("%s is damaged; use another backup".formatted(source), e)
          : new StorageException.Unsupported("%s: %s".formatted(source, e.getMessage()));
    }
  }

  /// Reads and verifies the [#DIRECTORY] of a backup.
  ///
  /// @param stateName the current name of its [#STATE] file
  /// @throws StorageException.Damaged if the state fails its checksums
  public static MasterBackupContents read(Path directory, String stateName) throws IOException {
    var file = directory.resolve(stateName);
    var description = directory.resolve(DESCRIPTION);
    return new MasterBackupContents(
        describe(Files.readAllBytes(description), description.toString()),
        Files.readAllBytes(file),
        file);
  }

  /// Saves a state that was read without a leader.
  ///
  /// @throws IOException if the state cannot be serialized
  public static MasterBackupContents ofState(BackupDescriptor description, ClusterState state)
      throws IOException {
    var image = new ByteArrayOutputStream();
    state.save(image);
    return new MasterBackupContents(description, image.toByteArray(), STATE);
  }

  static MasterBackupContents of(FileSource backup, String location) throws IOException {
    return new MasterBackupContents(
        describe(backup, location), backup.read(DIRECTORY + "/" + STATE), location);
  }

  static BackupDescriptor describe(FileSource backup, String location) throws IOException {
    return describe(backup.read(DIRECTORY + "/" + DESCRIPTION), location);
  }

  private static BackupDescriptor describe(byte[] json, String location) throws IOException {
    return JsonRecordMapper.fromTree(Json.read(location, json), BackupDescriptor.class);
  }

  /// Fetches the state from the leader; see [ClusterAdminRequest.Backup].
  static MasterBackupContents fetch(ClusterAdminClient admin, String id, boolean freeze)
      throws IOException {
    var status = admin.call(new ClusterAdminRequest.GetStatus(false));
    var description =
        new BackupDescriptor(
            status.uuid(),
            Instant.now().truncatedTo(ChronoUnit.SECONDS),
            status.masters().members());
    var image = new ByteArrayOutputStream();
    ClusterAdminRequest.BackupPart part;
    do {
      var request = new ClusterAdminRequest.Backup(id, freeze, image.size());
      part = admin.call(request, REQUEST_TIMEOUT, REQUEST_TIMEOUT.multipliedBy(2));
      image.writeBytes(part.bytes().toArray(ValueLayout.JAVA_BYTE));
    } while (image.size() < part.totalBytes());
    return new MasterBackupContents(
        description, image.toByteArray(), "the state received from the leader");
  }

  public BackupDescriptor description() {
    return description;
  }

  /// As [ClusterState#save] wrote it.
  public byte[] image() {
    return image.clone();
  }

  /// For queries only, by one thread at a time.
  public ClusterState state() {
    return state;
  }

  /// Writes the [#DIRECTORY] into `parent`, durably and with owner-only access.
  ///
  /// @throws IOException if a file cannot be written
  public void writeInto(Path parent) throws IOException {
    BackupWorkDirectories.createPrivate(parent.resolve(DIRECTORY));
    for (var file : files().entrySet()) {
      DurableFiles.write(parent.resolve(file.getKey()), file.getValue());
    }
  }

  /// By their paths in a backup.
  SortedMap<String, byte[]> files() {
    var json = Json.writePretty(JsonRecordMapper.toTree(description)) + "\n";
    return new TreeMap<>(
        Map.of(
            DIRECTORY + "/" + DESCRIPTION,
            json.getBytes(StandardCharsets.UTF_8),
            DIRECTORY + "/" + STATE,
            image));
  }
}
