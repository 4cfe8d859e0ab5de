package io.lumeo.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.ByteArrayInputStream;
import java.lang.foreign.MemorySegment;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The commands of `lumeo client` on a real cluster.
@Slow
class ClusterFileCommandsTest {
  @TempDir(factory = TmpfsTempDirFactory.class)
  static Path directory;

  private static ClusterFixture cluster;

  /// While set, one datanode reads zeroes and the master rejects rewrites.
  private static volatile boolean beyondRepair;

  @BeforeAll
  static void start() throws Exception {
    var shape = new LocalCluster.ClusterTopology(1, 2, 1, LocalCluster.randomLoopback());
    var layout = LocalCluster.create(new ClusterAdminDirectory(directory.resolve("c")), shape);
    cluster =
        ClusterFixture.of(
            InProcessCluster.start(layout, (node, _, service) -> faulty(node, service)), directory);
    cluster.lumeo("client rule / --replicas 2");
    Files.writeString(directory.resolve("one"), "one");
    Files.writeString(directory.resolve("two"), "two");
  }

  private static RpcHandler faulty(String node, RpcHandler service) {
    return (from, request) ->
        switch (request) {
          case DatanodeRequest.Read read when beyondRepair && node.equals("datanode-1") ->
              CompletableFuture.completedFuture(
                  new DatanodeRequest.DataReply(
                      MemorySegment.ofArray(new byte[read.lengthBytes()])));
          case ClusterFileRequest.ListSpans _ when beyondRepair ->
              ClusterException.<Record>failure(ClusterException.Code.NO_SPACE, "all is full");
          default -> service.handle(from, request);
        };
  }

  @AfterAll
  static void stop() throws Exception {
    cluster.close();
  }

  @Test
  void whatS3WouldNotSeeIsSaid() {
    assertThat(cluster.lumeo("client upload DIR/one Finance/")).contains("S3 clients will not see");
    assertThat(cluster.lumeo("client upload DIR/two Finance/")).doesNotContain("S3");

    assertThat(cluster.lumeo("access-key create web --for photos/* -o json"))
        .contains("\"photos/\"");
    assertThat(cluster.refused(ExitCode.USAGE, "access-key create all --for photos/*.jpg"))
        .contains("* can only end a prefix");
  }

  @Test
  void fileRoundTripsAndIsRestoredFromTrash() throws Exception {
    var id = cluster.lumeo("client upload DIR/one docs/ --meta owner=ann").strip();

    assertThat(cluster.lumeo("client list")).containsPattern("directory .* docs/\n");
    assertThat(cluster.lumeo("client list docs/ -o wide"))
        .containsPattern(id + " +file +3 B .* docs/one .*owner=ann");
    assertThat(cluster.lumeo("client delete " + id)).contains("trash retention: 1d");
    assertThat(cluster.refused(ExitCode.NOT_FOUND, "client download docs/one -")).contains("trash");
    assertThat(cluster.lumeo("client list docs/ --trash")).containsPattern(id + " +deleted");
    cluster.lumeo("client restore docs/one");
    cluster.lumeo("client download " + id + " DIR/back");

    assertThat(directory.resolve("back")).hasContent("one");
    assertThat(cluster.run("client status").output()).containsPattern("files: +[1-9]");
    assertThat(cluster.lumeo("audit list")).contains("file.delete", "file.restore");
  }

  @Test
  void aRepeatedUploadOfADirectorySendsOnlyTheChanges() throws Exception {
    var tree = Files.createDirectories(directory.resolve("tree/empty")).resolveSibling("");
    for (int i = 0; i < 30; i++) {
      var parent = Files.createDirectories(tree.resolve("d " + i % 3));
      Files.writeString(parent.resolve("f" + i), "file " + i);
    }
    Files.writeString(tree.resolve("top"), "old");
    Files.write(tree.resolve("large"), new byte[17 << 20]);
    Files.createSymbolicLink(tree.resolve("link"), directory.resolve("one"));

    assertThat(cluster.lumeo("client upload DIR/tree copies/ --resumable"))
        .contains("uploaded 32 files", "to /copies/tree/; 0 unchanged, 1 skipped");
    assertThat(cluster.lumeo("client list copies/ --recursive"))
        .contains("copies/tree/d 2/f29", "copies/tree/empty/")
        .doesNotContain("link");

    Files.writeString(tree.resolve("top"), "new");
    Files.delete(tree.resolve("link"));
    asks("client upload DIR/tree copies/tree");
    assertThat(cluster.lumeo("client download copies/tree/top -")).isEqualTo("old");
    assertThat(cluster.lumeo("client upload DIR/tree copies/tree --yes"))
        .contains("uploaded 1 file", "31 unchanged");
    assertThat(cluster.lumeo("client download copies/tree/top -")).isEqualTo("new");
  }

  @Test
  void aNameThatIsNotUtf8FailsAfterTheOtherFiles() throws Exception {
    var tree = Files.createDirectory(directory.resolve("latin"));
    Files.writeString(tree.resolve("plain"), "plain");
    Files.createFile(Path.of(URI.create(tree.toUri() + "caf%E9")));

    assertThat(cluster.run("client upload DIR/latin").output()).contains("UTF-8", "1 failed");
    assertThat(cluster.lumeo("client download latin/plain -")).isEqualTo("plain");
  }

  @Test
  void destructiveCommandsPrompt() throws Exception {
    cluster.lumeo("client rule asks/ --keep-versions 1h");
    var first = cluster.lumeo("client upload DIR/one asks/f").strip();
    cluster.lumeo("client upload DIR/two asks/f");
    asks("client rule asks/ --remove");
    asks("client delete " + first);
    asks("client delete asks/f --now");
    asks("client download asks/f DIR/one");
    cluster.lumeo("client restore " + first);
    assertThat(cluster.lumeo("client download asks/f -")).isEqualTo("one");

    cluster.lumeo("client rule asks/ --keep-versions 0s --keep-trash 0s --yes");
    asks("client upload DIR/two asks/f");
    asks("client delete asks/f");

    cluster.lumeo("client delete asks/f --now --yes");
    assertThat(cluster.lumeo("client list asks/ --versions")).hasLineCount(1);
  }

  @Test
  void aDirectoryIsTakenForOneWithOrWithoutItsSlash() {
    cluster.lumeo("client upload DIR/one reports/");
    cluster.lumeo("client upload DIR/two reports");
    assertThat(cluster.lumeo("client download reports/two -")).isEqualTo("two");

    for (var verb : List.of("download", "verify", "delete")) {
      for (var name : List.of(" reports", " reports/")) {
        assertThat(cluster.refused(ExitCode.USAGE, "client " + verb + name))
            .containsPattern("it is a directory; .* reports/ --dir /");
      }
    }
    assertThat(cluster.refused(ExitCode.USAGE, "client download reports/two DIR/missing/"))
        .contains("does not exist; create it first");
    assertThat(cluster.refused(ExitCode.USAGE, "client rule reports --keep-trash 2d"))
        .contains("use reports/, or add --prefix");
    cluster.lumeo("client rule reports/2026- --prefix --keep-trash 1d");
    cluster.lumeo("client rule reports/2026- --remove");
  }

  @Test
  void directoryIsDeletedAndRestoredWithoutAffectingSiblings() {
    for (var path : List.of("tree/a", "tree/deep/b", "tree/scratch/c", "tree-2/d")) {
      cluster.lumeo("client upload DIR/one " + path);
    }
    cluster.lumeo("client rule tree/scratch/ --keep-trash 0s --yes");

    for (var root : List.of("/", "-r /", "-r --now /")) {
      assertThat(cluster.refused(ExitCode.USAGE, "client delete --yes " + root))
          .contains("the root");
    }
    assertThat(cluster.refused(ExitCode.USAGE, "client delete -r tree"))
        .contains("3 files in /tree/ (9 B)", "1 of them permanently", "use --yes");
    assertThat(cluster.lumeo("client delete -r tree --yes")).contains("deleted 3 files");
    assertThat(cluster.lumeo("client list -r tree")).contains("tree-2/d").doesNotContain("tree/");
    assertThat(cluster.refused(ExitCode.USAGE, "client restore tree/"))
        .contains("restore -r tree/");
    assertThat(cluster.lumeo("client restore -r tree/")).contains("restored 2 files");

    cluster.lumeo("client delete tree/a");
    asks("client delete -r --now tree/");
    assertThat(cluster.lumeo("client delete -r --now tree/ --yes")).contains("2 versions");
    assertThat(cluster.lumeo("client list -r --versions tree")).hasLineCount(2);
  }

  @Test
  void aResumedUploadEndsRightWhateverItsPartsHeld() throws Exception {
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials());
        var files = ClusterFileStore.open(admin)) {
      for (var name : List.of("one", "two")) {
        long upload = files.beginUpload("resumed/" + name, Map.of()).id();
        files.putPart(upload, 1, new ByteArrayInputStream("one".getBytes(UTF_8)), () -> "");
      }
      assertThat(cluster.lumeo("client list resumed/ --uploads --limit 1"))
          .contains("upload", "--after resumed/one")
          .doesNotContain("resumed/two");

      cluster.lumeo("client upload DIR/one resumed/ --resumable");
      cluster.lumeo("client upload DIR/two resumed/ --resumable");

      assertThat(cluster.lumeo("client download resumed/one -")).isEqualTo("one");
      assertThat(cluster.lumeo("client download resumed/two -")).isEqualTo("two");
      assertThat(files.uploads("resumed/", "", 0, 1)).isEmpty();
    }
  }

  @Test
  void verifyReadsTheReplicaThatADownloadDoesNotNeed() throws Exception {
    cluster.lumeo("client upload DIR/one verified");
    await()
        .untilAsserted(() ->
            assertThat(cluster.lumeo("client verify verified")).contains("passed verification"));

    cluster.nodes().stop("datanode-2");
    try {
      var outcome = cluster.run("client verify verified");
      assertThat(outcome.exitCode()).isEqualTo(ExitCode.UNREACHABLE.code());
      assertThat(outcome.output()).containsPattern("datanode-2 +no response|only 1 of 2");
      assertThat(cluster.lumeo("client download verified -")).isEqualTo("one");
    } finally {
      cluster.nodes().start("datanode-2");
      cluster.awaitHealthy(); // it may have been declared down meanwhile
    }
  }

  @Test
  void unrepairableDamageIsAlsoReported() {
    cluster.lumeo("client upload DIR/two wrong/f");
    beyondRepair = true;
    try {
      var outcome = cluster.run("client verify wrong/f");

      assertThat(outcome.output()).contains("datanode-1", "was not repaired", "all is full");
      assertThat(outcome.exitCode()).isEqualTo(ExitCode.DAMAGED.code());
    } finally {
      beyondRepair = false;
    }
  }

  @Test
  void choosingErasureCodeReportsUnmetRequirements() {
    assertThat(cluster.lumeo("client rule coded/ --erasure-coding 6+3"))
        .contains("6+3 needs 9 machines, but the cluster has 2");
    assertThat(cluster.lumeo("client rule coded/ --remove")).doesNotContain("machines");
  }

  @Test
  void aPathCannotLeadADownloadOutOfItsDirectory() throws Exception {
    var inner = Files.createDirectory(directory.resolve("inner"));
    cluster.lumeo("client upload DIR/two ../escaped");
    cluster.lumeo("client upload DIR/two up/..");

    cluster.lumeo("client download ../escaped DIR/inner");
    assertThat(cluster.refused(ExitCode.USAGE, "client download up/.. DIR/inner")).contains("name");

    assertThat(inner.resolve("escaped")).exists();
    assertThat(directory.resolve("escaped")).doesNotExist();
  }

  @Test
  void aDownloadFollowsNoPlantedLinkAndKeepsAPrivateFilePrivate() throws Exception {
    var shared = Files.createDirectory(directory.resolve("shared"));
    Files.createSymbolicLink(shared.resolve("planted"), Path.of("/dev/null"));
    var secret = Files.createFile(shared.resolve("secret"));
    var onlyOwner = PosixFilePermissions.fromString("rw-------");
    Files.setPosixFilePermissions(secret, onlyOwner);
    Files.createSymbolicLink(shared.resolve("link"), secret);
    cluster.lumeo("client upload DIR/two planted");

    assertThat(cluster.refused(ExitCode.USAGE, "client download planted DIR/shared --yes"))
        .contains("not a regular file");
    assertThat(cluster.refused(ExitCode.USAGE, "client download planted DIR/shared/link --yes"))
        .contains("is a symbolic link");
    cluster.lumeo("client download planted /dev/null");
    cluster.lumeo("client download planted DIR/shared/secret --yes");

    assertThat(secret).hasContent("two");
    assertThat(Files.getPosixFilePermissions(secret)).isEqualTo(onlyOwner);
  }

  private static void asks(String command) {
    assertThat(cluster.refused(ExitCode.USAGE, command)).contains("use --yes");
  }
}
