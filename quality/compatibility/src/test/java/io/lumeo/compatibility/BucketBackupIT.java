package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.compatibility.cluster.S3Cluster;
import io.lumeo.copies.buckets.BucketUrl;
import io.lumeo.copies.buckets.ObjectStore;
import io.lumeo.copies.buckets.S3ObjectStore;
import io.lumeo.server.InProcessCli;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests backing up and restoring snapshots of a real pool over S3, with a Lumeo gateway (TLS) and
/// with MinIO.
@Nightly
@Tag("copies")
@Tag("s3")
class BucketBackupIT {
  private static final int BLOCK = 64 << 10;
  private static final int MIB = 1 << 20;
  private static final String REGION = "eu-north-1";
  private static final String URL = "s3://backups/host+1";

  private final Map<String, String> variables = new HashMap<>();
  private final Random random = new Random(1);

  @TempDir Path directory;

  @Test
  void snapshotIsBackedUpAndRestored() throws IOException, StorageSystemException {
    try (var cluster = S3Cluster.start(directory)) {
      var about = Files.writeString(directory.resolve("about"), "makes the bucket");
      cluster.lumeo("client upload " + about + " backups/").expectSuccess();
      var key = cluster.key("host1 --for backups/host+1/");
      variables.put("LUMEO_DIR", directory.resolve("home").toString());
      variables.put("AWS_ENDPOINT_URL", cluster.https());
      variables.put("AWS_ACCESS_KEY_ID", key.id());
      variables.put("AWS_SECRET_ACCESS_KEY", "wrong");
      ok("pool create --data-size 64M --dir " + directory.resolve("home"));
      ok("volume create v " + (9 * MIB + 4096));

      assertThat(lumeo("bucket list " + URL).stderr()).contains("AWS_CA_BUNDLE");
      variables.put("AWS_CA_BUNDLE", cluster.certificate().toString());
      assertThat(lumeo("volume copy v " + URL).stderr()).contains("check AWS_SECRET_ACCESS_KEY");
      assertThat(ok("snapshot list")).doesNotContain("v-2");
      variables.put("AWS_SECRET_ACCESS_KEY", key.secret());
      assertThat(lumeo("bucket list s3://backups/host2").stderr())
          .contains("use a key that has this permission");

      copyTwo();
      damageAndRepair();
      bringBack();
      deleteAll();
    }
  }

  @Test
  void andSoItDoesWithAnS3ThatOthersWrote() throws IOException, StorageSystemException {
    var key = new S3Cluster.Key("host1", "a/secret+of=MinIO");
    var address = LocalCluster.randomLoopback();
    try (var minio = startMinio(address + ":9000", key)) {
      minio.await(() -> makesBucket("http://" + address + ":9000/backups", key));
      variables.put("LUMEO_DIR", directory.resolve("home").toString());
      variables.put("AWS_ENDPOINT_URL", "http://" + address + ":9000");
      variables.put("AWS_REGION", REGION);
      variables.put("AWS_ACCESS_KEY_ID", key.id());
      variables.put("AWS_SECRET_ACCESS_KEY", "wrong");
      ok("pool create --data-size 64M --dir " + directory.resolve("home"));
      ok("volume create v " + (9 * MIB + 4096));

      assertThat(lumeo("volume copy v " + URL).stderr()).contains("check AWS_SECRET_ACCESS_KEY");
      variables.put("AWS_SECRET_ACCESS_KEY", key.secret());
      variables.put("AWS_REGION", "elsewhere");
      assertThat(lumeo("bucket list " + URL).stderr()).contains("AWS_REGION");
      variables.put("AWS_REGION", REGION);
      assertThat(lumeo("bucket list s3://none").stderr()).contains("NoSuchBucket");

      copyTwo();
      damageAndRepair();
      bringBack();
      deleteAll();
      listMoreThanAPageOfOddNames();
    }
  }

  private ExternalTool.Background startMinio(String address, S3Cluster.Key key) {
    return ExternalTool.of(List.of(S3Cluster.fetched("minio").toString()))
        .with("MINIO_ROOT_USER", key.id())
        .with("MINIO_ROOT_PASSWORD", key.secret())
        .with("MINIO_REGION", REGION)
        .with("MINIO_BROWSER", "off")
        .with("MINIO_UPDATE", "off")
        .start(
            "server",
            "--address",
            address,
            "--certs-dir",
            directory.resolve("certs"),
            directory.resolve("minio"));
  }

  private static boolean makesBucket(String url, S3Cluster.Key key) {
    return ExternalTool.of(List.of("curl", "-sf", "--noproxy", "*", "-X", "PUT", url))
            .run(
                "--aws-sigv4",
                "aws:amz:%s:s3".formatted(REGION),
                "-u",
                key.id() + ":" + key.secret())
            .exit()
        == 0;
  }

  private void listMoreThanAPageOfOddNames() throws StorageSystemException {
    var store =
        S3ObjectStore.open(BucketUrl.parse(URL), name -> Optional.ofNullable(variables.get(name)));
    var names = IntStream.rangeClosed(1000, 2000).mapToObj(i -> "a b+c%2F&*~=键/" + i).toList();
    for (var name : names) {
      store.put(name, new byte[1]);
    }
    assertThat(store.list("a b+")).map(ObjectStore.ObjectSummary::key).isEqualTo(names);
    assertThat(store.get(names.getLast(), 1)).isPresent();
    store.delete(names.getLast());
    assertThat(store.get(names.getLast(), 1)).isEmpty();
  }

  /// The first snapshot has a full slot, a zero block and a short last block. The second is larger.
  private void copyTwo() throws IOException {
    write(0, noise(4 * MIB + BLOCK));
    write(5 * MIB, new byte[BLOCK]);
    write(9 * MIB, noise(4096));
    ok("snapshot create v monday");
    assertThat(lumeo("snapshot copy v@monday " + URL + " -n").stdout()).contains("would read 4.1");
    assertThat(ok("snapshot copy v@monday " + URL)).contains("as v@monday", URL + ":");

    ok("volume resize v 13M");
    write(4 * MIB, new byte[BLOCK]);
    write(12 * MIB, noise(BLOCK));
    assertThat(ok("volume copy v " + URL + " --as tuesday")).contains("256 KiB read, 128 KiB sent");
    assertThat(ok("bucket list " + URL)).containsSubsequence("v@monday", "v@tuesday");
    assertThat(lumeo("snapshot list " + URL).stderr()).contains("'lumeo bucket list " + URL);
  }

  private void damageAndRepair() throws StorageSystemException {
    try (var store =
        S3ObjectStore.open(
            BucketUrl.parse(URL), name -> Optional.ofNullable(variables.get(name)))) {
      for (var chunk : store.list("chunks/")) {
        if (chunk.sizeBytes() == 4 * MIB) {
          store.put(chunk.key(), noise(4 * MIB));
        }
      }
    }
    lumeo("bucket verify " + URL + " v@monday").expectExit(14);
    assertThat(ok("snapshot copy v@monday " + URL)).contains("4 MiB sent");
  }

  private void bringBack() throws IOException {
    var back = directory.resolve("back");
    assertThat(ok("snapshot copy " + URL + ":v@monday " + directory.resolve("home")))
        .contains("already");
    assertThat(lumeo("snapshot copy " + URL + ":v@monday " + back + " -n").stdout())
        .contains("would");
    assertThat(back).doesNotExist();
    ok("pool create --data-size 64M --dir " + back);
    ok("snapshot copy " + URL + ":v@monday " + back);
    ok("snapshot copy " + URL + ":v@latest " + back);
    assertThat(Arrays.mismatch(content("back", "monday"), content("home", "monday"))).isEqualTo(-1);
    assertThat(Arrays.mismatch(content("back", "tuesday"), content("home", "v"))).isEqualTo(-1);
  }

  private void deleteAll() {
    ok("policy add v --hourly --keep 1"); // gives the pool a configuration and therefore an audit
    // log
    assertThat(lumeo("bucket delete " + URL + " v@monday -n").stdout()).contains("would move");
    var back = ok("bucket delete " + URL + " v@monday").split("to undo: lumeo ", 2)[1].strip();
    assertThat(ok("bucket list " + URL)).doesNotContain("v@monday");
    assertThat(ok("bucket list " + URL + " --trash"))
        .contains("v@monday")
        .doesNotContain("v@tuesday");
    assertThat(ok("bucket prune " + URL + " --yes")).contains("0 B freed");
    assertThat(lumeo(back + " -n").stdout()).contains("would restore");
    assertThat(ok(back)).contains("v@monday restored");
    assertThat(ok("bucket verify " + URL + " v@monday")).contains(" verified: ");

    assertThat(lumeo("bucket delete " + URL + " v@monday --now").expectExit(2).stderr())
        .contains("--yes");
    assertThat(lumeo("bucket prune " + URL).expectExit(2).stderr()).contains("--yes");
    assertThat(lumeo("bucket delete " + URL + " v@monday --now -n").stdout())
        .contains("would delete");
    assertThat(ok("bucket delete " + URL + " v@monday --now --yes")).contains("68.14 KiB freed");
    assertThat(ok("bucket verify " + URL + " v@tuesday")).contains(" verified: ");
    ok("bucket delete " + URL + " v@tuesday");
    ok("bucket delete " + URL + " v@tuesday --now --yes");
    assertThat(ok("bucket prune " + URL + " --yes")).contains("0 B freed");
    assertThat(ok("bucket list " + URL) + ok("bucket list " + URL + " --trash"))
        .doesNotContain("v@");
    assertThat(ok("audit list -o json"))
        .contains("bucket.trash", "bucket.restore", "bucket.prune", "bucket.delete")
        .containsPattern("permanently delete v@monday, id \\p{XDigit}{64}");
  }

  private ExternalTool.Result lumeo(String line) {
    return InProcessCli.runWith(variables, (Object[]) line.split(" ", -1));
  }

  private String ok(String line) {
    return lumeo(line).expectSuccess().stdout();
  }

  private byte[] noise(int length) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  private void write(long offset, byte[] bytes) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory.resolve("home")), null);
        var device = volumes.open("v")) {
      device.write(offset, MemorySegment.ofArray(bytes));
      device.flush();
    }
  }

  private byte[] content(String pool, String name) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory.resolve(pool)), null);
        var device = volumes.open(name)) {
      var bytes = new byte[(int) device.sizeBytes()];
      device.read(0, MemorySegment.ofArray(bytes));
      return bytes;
    }
  }
}
