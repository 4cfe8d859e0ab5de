package io.lumeo.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import io.lumeo.compatibility.cluster.S3Cluster;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Tests a real cluster's S3 API with the AWS SDK for Python, restic, rclone and s3cmd.
@Tag("s3")
@Tag("http")
@Tag("files")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class S3ClientsIT {
  private S3Cluster cluster;

  @BeforeAll
  void start(@TempDir(factory = TmpfsTempDirFactory.class) Path directory) throws IOException {
    cluster = S3Cluster.start(directory);
  }

  @AfterAll
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void sdkHasPermissionsOfItsKeyAndFilesAreObjects() throws IOException {
    var administrator = cluster.key("all --role administrator");
    var revoked = cluster.key("old");
    assertThat(cluster.lumeo("access-key revoke old").expectExit(2).stderr()).contains("--yes");
    cluster.lumeo("access-key revoke old --yes").expectSuccess();
    var keys =
        Map.of(
            "OPERATOR", cluster.key("host1 --for shared/host1/ --for own --for locked"),
            "VIEWER", cluster.key("reader --role viewer"),
            "EXPIRED", cluster.key("brief --valid-for 1s"),
            "REVOKED", revoked,
            "SUSPENDED", cluster.key("restored"));
    suspend(Objects.requireNonNull(keys.get("SUSPENDED")));
    suspend(Objects.requireNonNull(keys.get("VIEWER")));
    cluster.lumeo("access-key confirm reader").expectSuccess();
    assertThat(cluster.lumeo("access-key list").expectSuccess().stdout())
        .containsPattern("(?m)^restored .* yes$")
        .containsPattern("(?m)^reader .* no$");
    var python =
        S3Cluster.client(administrator, "/usr/bin/python3", "-c")
            .with("HTTP", cluster.http())
            .with("HTTPS", cluster.https())
            .with("AWS_CA_BUNDLE", cluster.certificate().toString());
    for (var key : keys.entrySet()) {
      python = python.with(key.getKey(), key.getValue().id() + " " + key.getValue().secret());
    }
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials());
        var files = ClusterFileStore.open(admin);
        var script = Objects.requireNonNull(getClass().getResourceAsStream("s3_sdk.py"))) {
      var body = new ByteArrayInputStream("a file".getBytes(UTF_8));
      files.put("directory/file", body, 0, Map.of("owner", "anna"), FilePrecondition.NONE);

      python.run(new String(script.readAllBytes(), UTF_8)).expectSuccess();

      var object = files.head("directory/object").orElseThrow();
      assertThat(object.metadata()).containsEntry("owner", "bo");
      assertThat(files.read(object, 0, object.sizeBytes())).hasContent("an object");
    }
    for (var shown : List.of("access-key list -o json", "audit list -o json")) {
      assertThat(cluster.lumeo(shown).expectSuccess().stdout())
          .contains("host1")
          .doesNotContain(administrator.secret());
    }
    await()
        .atMost(TestTimeouts.HANG)
        .ignoreExceptionsInstanceOf(NoSuchFileException.class)
        .untilAsserted(() -> requireLogged(administrator));
  }

  @Test
  void aKeptKeySignsDefaultLinksInABucketWithAQuotaAndAPublicPrefix(@TempDir Path directory)
      throws IOException {
    var key = new S3Cluster.Key("minio.app@1", "old secret/+=");
    var secret = Files.writeString(directory.resolve("secret"), key.secret() + "\n");
    var kept = " --id %s --secret-file %s".formatted(key.id(), secret);
    assertThat(cluster.lumeo("access-key create kept" + kept).expectSuccess().stdout())
        .doesNotContain(key.secret());
    assertThat(cluster.lumeo("access-key create twice" + kept).stderr()).contains("already has");
    cluster.lumeo("bucket create site").expectSuccess();
    cluster.lumeo("bucket set site --quota 100K --public public/").expectSuccess();

    try (var script = Objects.requireNonNull(getClass().getResourceAsStream("s3_links.py"))) {
      S3Cluster.client(key, "/usr/bin/python3", "-c")
          .with("HTTP", cluster.http())
          .run(new String(script.readAllBytes(), UTF_8))
          .expectSuccess();
    }

    assertThat(cluster.lumeo("bucket list").stdout())
        .containsPattern("site .* 100 KiB +58\\.\\d+ KiB +public/");
    cluster.lumeo("bucket set site --private --quota none").expectSuccess();
    assertThat(ExternalTool.named("curl").run("-s", cluster.http() + "/site/public/logo").stdout())
        .contains("AccessDenied");
    assertThat(cluster.lumeo("audit list -o json").stdout())
        .contains("s3-bucket.update")
        .doesNotContain(key.secret());
  }

  private void requireLogged(S3Cluster.Key administrator) throws IOException {
    var logs =
        Map.of(
            "gateway-1.audit",
            List.of("key all,s3,DELETE,names,204", "key host1,s3,PUT ?versioning,own,403"),
            "gateway-1.access",
            List.of(
                "key reader,s3,GET,shared/host2/k,200",
                "null,s3,PUT,proved/k,403",
                "key all,s3,DELETE,nulls/k,204",
                "key host1,s3,DELETE,own/batch,403"),
            "master-1.audit",
            List.of(
                "admin admin,rpc,set-property,s3/key/%s,done".formatted(administrator.id()),
                "gateway gateway-1,rpc,enable-versioning,own,done"),
            "master-1.access",
            List.of(
                "admin admin,rpc,put,directory/file,done",
                "gateway gateway-1,rpc,purge,own/k,done",
                "gateway gateway-1,rpc,complete-upload,parts/k,done",
                "gateway gateway-1,rpc,put,plain/k,stale"));
    for (var log : logs.entrySet()) {
      var text = cluster.log(log.getKey());
      assertThat(text).doesNotContain(administrator.secret(), "Signature=", "X-Amz-Signature");
      assertThat(text.replaceAll("\"\\w+\":|\"", "")).contains(log.getValue());
    }
  }

  /// Suspends a key, as a restore of the masters does.
  private void suspend(S3Cluster.Key key) throws IOException {
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      var name = S3PropertyKeys.KEY + key.id();
      var value = admin.call(new ClusterFileRequest.GetProperty(name)).value();
      var change = new ClusterFileChange.SetProperty(name, value, S3PropertyKeys.SUSPENDED + value);
      admin.call(new ClusterFileRequest.ApplyChange(0, change));
    }
  }

  /// Over HTTP, restic signs each chunk.
  @Nightly
  @Test
  void resticBacksUpPrunesChecksAndRestores(@TempDir Path directory) throws IOException {
    var restic =
        S3Cluster.client(cluster.key("restic --for restic/one/"), "restic", "--no-cache")
            .with("RESTIC_PASSWORD", "secret")
            .with("RESTIC_REPOSITORY", "s3:" + cluster.http() + "/restic/one");
    var source = tree(directory);
    restic.run("init").expectSuccess();
    restic.run("backup", source).expectSuccess();
    Files.delete(source.resolve("half"));
    restic.run("backup", source).expectSuccess();
    restic.run("forget", "--keep-last", 1, "--prune").expectSuccess();

    var overTls = restic.with("RESTIC_REPOSITORY", "s3:" + cluster.https() + "/restic/one");
    overTls.run("--cacert", cluster.certificate(), "check", "--read-data").expectSuccess();
    restic.run("restore", "latest", "--target", directory.resolve("back")).expectSuccess();
    requireSame(source, directory.resolve("back" + source));
  }

  @Nightly
  @Test
  void rcloneSyncsCopiesInPartsAndPurges(@TempDir Path directory) throws IOException {
    var rclone =
        S3Cluster.client(
                cluster.key("rclone --role administrator"),
                "rclone",
                "--config=",
                "--retries=1",
                "--low-level-retries=1")
            .with("AWS_CA_BUNDLE", "")
            .with("RCLONE_S3_PROVIDER", "Other")
            .with("RCLONE_S3_ENV_AUTH", "true")
            .with("RCLONE_S3_ENDPOINT", cluster.http())
            .with("RCLONE_S3_UPLOAD_CUTOFF", "5M")
            .with("RCLONE_S3_COPY_CUTOFF", "5M")
            .with("RCLONE_S3_LIST_CHUNK", "2");
    var source = tree(directory);
    rclone.run("sync", source, ":s3:rclone/a").expectSuccess();
    Files.delete(source.resolve("half"));
    rclone.run("sync", source, ":s3:rclone/a").expectSuccess();
    rclone.run("move", ":s3:rclone/a", ":s3:rclone/b").expectSuccess();
    rclone.run("check", source, ":s3:rclone/b").expectSuccess();
    rclone.run("copy", ":s3:rclone/b", directory.resolve("back")).expectSuccess();
    requireSame(source, directory.resolve("back"));
    rclone.run("purge", ":s3:rclone").expectSuccess();
    assertThat(rclone.run("lsd", ":s3:").expectSuccess().stdout()).doesNotContain("rclone");
  }

  @Nightly
  @Test
  void s3cmdSyncsCopiesAndRemoves(@TempDir Path directory) throws IOException {
    var host = cluster.https().substring("https://".length());
    var s3cmd =
        S3Cluster.client(
            cluster.key("s3cmd --role administrator"),
            "s3cmd",
            "--config=/dev/null",
            "--host=" + host,
            "--host-bucket=" + host,
            "--ca-certs=" + cluster.certificate(),
            "--multipart-chunk-size-mb=5",
            "--stop-on-error");
    var source = tree(directory);
    s3cmd.run("mb", "s3://s3cmd").expectSuccess();
    s3cmd.run("sync", source + "/", "s3://s3cmd/a/").expectSuccess();
    s3cmd.run("cp", "--recursive", "s3://s3cmd/a/", "s3://s3cmd/b/").expectSuccess();
    assertThat(s3cmd.run("info", "s3://s3cmd/b/half").expectSuccess().stdout()).contains("3145728");
    s3cmd.run("sync", "s3://s3cmd/b/", directory + "/back/").expectSuccess();
    requireSame(source, directory.resolve("back"));
    s3cmd.run("rb", "--recursive", "--force", "s3://s3cmd").expectSuccess();
    assertThat(s3cmd.run("ls").expectSuccess().stdout()).doesNotContain("s3cmd");
  }

  private static Path tree(Path directory) throws IOException {
    var tree = Files.createDirectories(directory.resolve("tree/a b+c")).getParent();
    var random = new Random(1);
    var sizes =
        Map.of(
            "large",
            (12 << 20) + 1,
            "half",
            3 << 20,
            "empty",
            0,
            "a b+c/100%;x=y&?#",
            1,
            "a b+c/~",
            99);
    for (var file : sizes.entrySet()) {
      var bytes = new byte[file.getValue()];
      random.nextBytes(bytes);
      Files.write(tree.resolve(file.getKey()), bytes);
    }
    return tree;
  }

  private static void requireSame(Path one, Path other) {
    ExternalTool.named("diff").run("--recursive", one, other).expectSuccess();
  }
}
