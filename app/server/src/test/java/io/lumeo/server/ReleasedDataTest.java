package io.lumeo.server;

import static java.util.regex.Pattern.MULTILINE;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Opens what each release has stored, and compares it with what `quality/rig/write-data-set` gave
/// to that release.
class ReleasedDataTest {
  private static final Path SETS = RepositoryPaths.root().resolve("app/server/src/test/releases");
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;

  private static final byte[] MONDAY =
      with(with(new byte[16 * MIB], 1, 0, 128 * KIB), 2, 9 * MIB, 4 * KIB);

  private final Map<String, String> variables = new HashMap<>(Map.of("RESTIC_PASSWORD", "secret"));

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path root;

  static List<String> releases() throws IOException {
    try (var files = Files.list(SETS)) {
      return files.map(it -> it.getFileName().toString().replace(".tar.gz", "")).sorted().toList();
    }
  }

  @Test
  void everyReleaseInTheChangelogHasADataSet() throws IOException {
    var changelog = Files.readString(RepositoryPaths.root().resolve("CHANGELOG.md"));

    assertThat(
            Pattern.compile("^## \\[?(\\d+\\.\\d+\\.\\d+)", MULTILINE).matcher(changelog).results())
        .extracting(heading -> heading.group(1))
        .containsExactlyInAnyOrderElementsOf(releases());
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Slow // runs qemu-img
  void poolAndItsStateOpenWhole(String release) throws IOException {
    unpack(release, "./pool", "./replica", "./state.zip");

    lumeo("audit verify --dir DIR/pool");
    assertThat(lumeo("audit list --dir DIR/pool")).contains("snapshot.create", "snapshot.copy");
    assertThat(lumeo("config history --dir DIR/pool")).contains("first", "second");
    assertThat(lumeo("policy list --dir DIR/pool")).contains("photos", "scratch");
    assertThat(lumeo("volume show scratch -o json --dir DIR/pool")).contains("" + 8 * MIB);
    assertJournalIsReadable();
    assertVolumes("pool");
    assertThat(content("photos@monday", "replica")).isEqualTo(MONDAY);
    lumeo("pool check --dir DIR/pool");

    // The archive's configuration names the directory in which the set was written.
    Files.delete(root.resolve("pool/state/state.db"));
    lumeo("state restore DIR/state.zip --keep-configuration --yes --dir DIR/pool");
    assertThat(lumeo("config history --dir DIR/pool")).contains("first", "second");
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Slow // runs qemu-img
  void clusterAndBackupsOpenWhole(String release) throws IOException {
    unpack(release);
    var layout = LocalCluster.open(new ClusterAdminDirectory(root.resolve("cluster")));
    layout.renewExpiringCertificates();

    try (var _ = InProcessCluster.start(layout)) {
      assertVolumes("cluster");
      lumeo("client download backups/cat.txt DIR/downloaded --dir DIR/cluster");
      assertThat(root.resolve("downloaded")).hasContent("A cat");
      assertThat(lumeo("access-key list --dir DIR/cluster")).contains("old");
      if (release.equals("0.1.0")) {
        importBucket(layout.s3Urls().getFirst());
      }
    }

    lumeo("backup verify DIR/repository --dir DIR/pool");
    lumeo("backup restore DIR/repository photos@monday DIR/restored --dir DIR/pool");
    assertThat(content("photos", "restored")).isEqualTo(MONDAY);
  }

  @Slow
  @ParameterizedTest
  @MethodSource("releases")
  void clusterBackupPassesADrill(String release) throws IOException {
    unpack(release, "./cluster-backup");

    lumeo("cluster drill DIR/cluster-backup --report DIR/report.txt");
  }

  /// The bucket is the cluster's own, so this also uses its access key.
  private void importBucket(String endpoint) throws IOException {
    Pattern.compile("(AWS_\\w+)='?([^'\\s]+)")
        .matcher(Files.readString(root.resolve("s3.env")))
        .results()
        .forEach(variable -> variables.put(variable.group(1), variable.group(2)));
    variables.put("AWS_ENDPOINT_URL", endpoint);

    for (int repeat = 0; repeat < 2; repeat++) {
      lumeo("backup import s3://backups/pool DIR/repository --dir DIR/pool");
      lumeo("backup import s3://backups/cluster DIR/imported --cluster --dir DIR/pool");
    }
    lumeo("cluster drill DIR/imported --report DIR/report.txt");
  }

  private void assertVolumes(String system) throws IOException {
    var options = " --dir DIR/" + system;
    assertThat(lumeo("volume list -o json" + options)).contains("team=web");
    assertThat(lumeo("snapshot list" + options)).contains("monday", "held by audit");
    assertThat(content("photos@monday", system)).isEqualTo(MONDAY);
    assertThat(content("photos", system)).isEqualTo(with(MONDAY, 3, 4 * KIB, 4 * KIB));
    assertThat(content("scratch", system)).isEqualTo(with(MONDAY, 4, MIB, 4 * KIB));
    lumeo("trash restore old" + options);
    assertThat(content("old", system)).isEqualTo(with(new byte[16 * MIB], 5, 0, 4 * KIB));
  }

  /// Only the entries of unfinished plans are read, so the finished ones take their place.
  private void assertJournalIsReadable() throws IOException {
    try (var files = Files.walk(root.resolve("pool"))) {
      var entries = files.filter(it -> it.getParent().endsWith("ended")).toList();
      assertThat(entries).isNotEmpty();
      for (var entry : entries) {
        Files.move(entry, entry.getParent().resolveSibling(entry.getFileName()));
      }
    }
    lumeo("plan list --dir DIR/pool");
  }

  private byte[] content(String volume, String system) throws IOException {
    lumeo("volume export %s DIR/image.raw --dir DIR/%s".formatted(volume, system));
    var content = Files.readAllBytes(root.resolve("image.raw"));
    Files.delete(root.resolve("image.raw"));
    return content;
  }

  private void unpack(String release, Object... members) throws IOException {
    ExternalTool.of(
            List.of(
                "tar",
                "--extract",
                "--no-same-owner",
                "--file=" + SETS.resolve(release + ".tar.gz"),
                "--directory=" + root))
        .run(members)
        .expectSuccess();
    try (var files = Files.walk(root)) {
      for (var file : files.filter(it -> it.toString().endsWith(".yaml")).toList()) {
        Files.writeString(file, Files.readString(file).replace("@ROOT@", root.toString()));
      }
    }
  }

  private String lumeo(String command) {
    Function<String, Optional<String>> environment =
        name -> Optional.ofNullable(variables.get(name));
    var outcome =
        LumeoInProcess.run(
            command,
            root,
            RecordCopy.of(ProcessEnvironment.real())
                .set(ProcessEnvironment::environment)
                .to(environment)
                .build());
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    return outcome.output();
  }

  private static byte[] with(byte[] content, int value, int offset, int length) {
    var changed = content.clone();
    Arrays.fill(changed, offset, offset + length, (byte) value);
    return changed;
  }
}
