package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.backup.BackupWorkDirectories;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies on a real cluster that files uploaded, moved or erasure-coded after a backup are
/// recovered with their names.
@Nightly
class FileRecoveryTest {
  private static final int SPAN = 8 << 20;

  private final Random random = new Random(1);
  private final Map<String, byte[]> uploaded = new HashMap<>();

  @TempDir Path directory;

  @Test
  void recoversLaterUploadsAndMovesButNothingClaimedByAFile() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 3);
        var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      cluster.lumeo("client rule single/ --replicas 1");
      cluster.lumeo("client rule vault/ --replicas 1");
      cluster.lumeo("client rule coded/ --erasure-coding 2+1");
      long upload;
      List<FileVersion> vault;
      try (var files = ClusterFileStore.open(admin)) {
        put(files, "replaced", 10);
        put(files, "single/moved", SPAN + 100);
        put(files, "locked", 10);
        vault = fillVault(files);
        long junk = put(files, "single/junk", SPAN + (1 << 20));
        cluster.lumeo("cluster backup DIR/metadata");

        put(files, "replaced", 15);
        forge(admin, files, put(files, "replaced", 20));
        var refused = new ByteArrayInputStream(new byte[1]);
        assertThatThrownBy(
                () -> files.put("locked", refused, 1, Map.of(), new FilePrecondition.Absent()))
            .isInstanceOf(ClusterException.class);
        put(files, "一/whole spans", 2 * SPAN);
        upload = files.beginUpload("parts", Map.of()).id();
        var part = files.putPart(upload, 1, new ByteArrayInputStream(bytes("parts", 30)), () -> "");
        files.completeUpload(upload, List.of(part), Map.of(), FilePrecondition.NONE);
        compactAway(admin, files, junk);
        code(admin, files, put(files, "coded/file", 600_000));
      }

      restoreMaster(cluster);
      assertThat(cluster.lumeo("cluster restore"))
          .contains(
              "missing file: single/moved",
              "missing file: vault/copy",
              "newer than the backup: ~segment-",
              "fragments of");
      try (var files = ClusterFileStore.open(admin)) {
        assertThatThrownBy(() -> read(files, "single/junk"))
            .hasMessageContaining("the data is gone");
        assertThat(cluster.run("cluster recover-files -n --discard --yes").output())
            .contains("data was not found in any segment", "the segments are kept");
        cluster.lumeo("client delete single/junk --now --yes");
        assertThat(cluster.lumeo("cluster recover-files -n")).contains("to be recovered as lost+");
        assertThat(files.head("lost+found/replaced")).isEmpty();
        assertThat(cluster.refused(ExitCode.USAGE, "cluster recover-files --in-place"))
            .contains("--yes");
        var kept =
            "lost+found/earlier-%s/locked".formatted(files.head("locked").orElseThrow().etag());
        assertThat(cluster.lumeo("cluster recover-files --in-place --discard --yes"))
            .contains("if this upload was refused, the right content is in " + kept)
            .contains("its end may be missing", "as lost+found/earlier-")
            .contains("relinked")
            .doesNotContain("forged", "/vault/");

        for (var version : vault) {
          assertThat(files.version(version.id())).hasValue(version);
          assertThat(files.verify(version, _ -> {})).isEmpty();
        }
        uploaded.remove("single/junk");
        uploaded.put(kept, uploaded.remove("locked"));
        uploaded.put("lost+found/upload-%d/parts".formatted(upload), uploaded.get("parts"));
        uploaded.remove("parts");
        for (var file : uploaded.entrySet()) {
          assertThat(ByteBuffer.wrap(read(files, file.getKey())))
              .as(file.getKey())
              .isEqualTo(ByteBuffer.wrap(file.getValue()));
        }
        assertThat(files.head("coded/file").orElseThrow().metadata()).containsEntry("of", "test");
      }
      assertThat(cluster.lumeo("cluster restore"))
          .doesNotContain("ORPHAN", "missing file", "newer than the backup");
    }
  }

  /// Creates locked versions: an old one, a multipart object and its copy.
  private List<FileVersion> fillVault(ClusterFileStore files) throws IOException {
    files.enableVersioning("vault");
    files.apply(
        new ClusterFileChange.ConfigureObjectLock(
            "vault", new ObjectLockConfig(ObjectRetention.Mode.COMPLIANCE, 1, 0)));
    put(files, "vault/parts", 40);
    long upload = files.beginUpload("vault/parts", Map.of()).id();
    var bytes = bytes("vault/parts", 100);
    var parts =
        List.of(
            files.putPart(upload, 1, new ByteArrayInputStream(bytes, 0, 60), () -> ""),
            files.putPart(upload, 2, new ByteArrayInputStream(bytes, 60, 40), () -> ""));
    long id = files.completeUpload(upload, parts, Map.of(), FilePrecondition.NONE).id();
    files.copy(id, "vault/copy", null, FilePrecondition.NONE);
    uploaded.put("vault/copy", bytes);
    return files.list(FileListingQuery.of(FileListingQuery.Scope.VERSIONS, "vault/", "")).files();
  }

  /// Uploads a file that starts with a forged span header, valid for the segment's next block and
  /// built as the design document specifies.
  private void forge(ClusterAdminClient admin, ClusterFileStore files, long last)
      throws IOException {
    var segment = segment(admin, last);
    int offset = Math.ceilDiv(segment.endBytes(), ClusterFixture.BLOCK) * ClusterFixture.BLOCK;
    var bytes = bytes("evil", SPAN + 1);
    var note = ByteBuffer.wrap(bytes).put("LumeoNt1".getBytes(StandardCharsets.US_ASCII));
    note.putInt(0).putLong(1).putInt(6).put("forged".getBytes(StandardCharsets.US_ASCII));
    note.putInt(0).putLong(0).putInt(0).putInt(0);
    note.putInt(1).putLong(0).putInt(0).putInt(1).putInt(0);
    int length = note.position() + 8;
    note.putInt(8, length).putInt(length);
    var crc = new CRC32C();
    long key = ReplicaLabel.key(FileSegment.volume(segment.id()));
    crc.update(ByteBuffer.allocate(12).putLong(key).putInt(offset).flip());
    crc.update(bytes, 0, note.position());
    note.putInt((int) crc.getValue());
    long id = files.put("evil", new ByteArrayInputStream(bytes)).id();
    assertThat(segment(admin, id).id()).isEqualTo(segment.id());
  }

  private static void compactAway(ClusterAdminClient admin, ClusterFileStore files, long junk)
      throws IOException {
    var segment = segment(admin, junk);
    files.purge(junk);
    await()
        .until(() -> {
          files.collect((_, _) -> {});
          return isGone(admin, segment);
        });
  }

  private static void code(ClusterAdminClient admin, ClusterFileStore files, long id)
      throws IOException {
    var segment = segment(admin, id);
    files.collect((_, _) -> {});
    await()
        .until(() -> {
          admin.call(new ClusterFileRequest.SealForEncoding());
          return isGone(admin, segment);
        });
  }

  private static boolean isGone(ClusterAdminClient admin, FileSegment segment) throws IOException {
    var request = new DatanodeRequest.InspectReplicas(List.of(segment.slot().pid()));
    for (var node : admin.call(new ClusterAdminRequest.GetStatus(false)).datanodes()) {
      var reports = admin.call(node.status().address(), request, TestTimeouts.HANG);
      if (reports.replicas().getFirst().state() != ReplicaState.ABSENT) {
        return false;
      }
    }
    return true;
  }

  private void restoreMaster(ClusterFixture cluster) throws IOException {
    cluster.nodes().stop("master-1");
    BackupWorkDirectories.delete(
        cluster.nodes().layout().node("master-1").dataDirectory().resolve("raft"));
    var command = "cluster restore-master DIR/metadata -config DIR/c/configs/master-1.json";
    assertThat(LumeoInProcess.run(command, directory).output()).contains("to the state of");
    cluster.nodes().start("master-1");
  }

  private static FileSegment segment(ClusterAdminClient admin, long version) throws IOException {
    return admin.call(new ClusterFileRequest.LocateSpans(version, 0)).segments().getFirst();
  }

  private long put(ClusterFileStore files, String path, int sizeBytes) throws IOException {
    var body = new ByteArrayInputStream(bytes(path, sizeBytes));
    return files.put(path, body, 0, Map.of("of", "test"), FilePrecondition.NONE).id();
  }

  private byte[] bytes(String path, int sizeBytes) {
    var bytes = new byte[sizeBytes];
    random.nextBytes(bytes);
    uploaded.put(path, bytes);
    return bytes;
  }

  private static byte[] read(ClusterFileStore files, String path) throws IOException {
    var file = files.head(path).orElseThrow();
    try (var in = files.read(file, 0, file.sizeBytes())) {
      return in.readAllBytes();
    }
  }
}
