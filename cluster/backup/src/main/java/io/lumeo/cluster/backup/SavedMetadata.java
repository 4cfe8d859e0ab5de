package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Geometry;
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
public final class SavedMetadata {
  /// The directory, in a backup and in the `data_dir` of a master.
  public static final String DIRECTORY = "restore";

  /// The file in it with the state, which has checksums of its own.
  public static final String STATE = "state";

  /// The file in it with the [Description].
  static final String DESCRIPTION = "backup.json";

  /// Long enough for all volumes to be drained.
  private static final Duration ATTEMPT = Duration.ofSeconds(30);

  /// Describes a backup. Operators may edit it to restore with different masters.
  ///
  /// @param cluster the cluster UUID
  public record Description(String cluster, Instant takenAt, List<ReplicatedLog.Member> masters) {}

  /// Reads the files of a backup by relative path.
  interface Source {
    byte[] read(String file) throws IOException;
  }

  private final Description description;
  private final byte[] image;
  private final ClusterState state = new ClusterState(Geometry.STANDARD);

  private SavedMetadata(Description description, byte[] image, Object source) throws IOException {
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
  public static SavedMetadata read(Path directory, String stateName) throws IOException {
    var file = directory.resolve(stateName);
    var description = directory.resolve(DESCRIPTION);
    return new SavedMetadata(
        describe(Files.readAllBytes(description), description.toString()),
        Files.readAllBytes(file),
        file);
  }

  /// Saves a state that was read without a leader.
  ///
  /// @throws IOException if the state cannot be serialized
  public static SavedMetadata ofState(Description description, ClusterState state)
      throws IOException {
    var image = new ByteArrayOutputStream();
    state.save(image);
    return new SavedMetadata(description, image.toByteArray(), STATE);
  }

  static SavedMetadata of(Source backup, String place) throws IOException {
    return new SavedMetadata(describe(backup, place), backup.read(DIRECTORY + "/" + STATE), place);
  }

  static Description describe(Source backup, String place) throws IOException {
    return describe(backup.read(DIRECTORY + "/" + DESCRIPTION), place);
  }

  private static Description describe(byte[] json, String place) throws IOException {
    return JsonRecordMapper.fromTree(Json.read(place, json), Description.class);
  }

  /// Fetches the state from the leader; see [AdminRequest.Backup].
  static SavedMetadata fetch(AdminClient admin, String id, boolean freeze) throws IOException {
    var status = admin.call(new AdminRequest.Status(false));
    var description =
        new Description(
            status.uuid(),
            Instant.now().truncatedTo(ChronoUnit.SECONDS),
            status.masters().members());
    var image = new ByteArrayOutputStream();
    AdminRequest.BackupPart part;
    do {
      var request = new AdminRequest.Backup(id, freeze, image.size());
      part = admin.call(request, ATTEMPT, ATTEMPT.multipliedBy(2));
      image.writeBytes(part.bytes().toArray(ValueLayout.JAVA_BYTE));
    } while (image.size() < part.totalBytes());
    return new SavedMetadata(description, image.toByteArray(), "the state received from the leader");
  }

  public Description description() {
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
    Directories.makePrivate(parent.resolve(DIRECTORY));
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
