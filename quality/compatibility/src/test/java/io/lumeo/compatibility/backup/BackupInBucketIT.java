package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.compatibility.cluster.S3Cluster;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.FetchedTools;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests backups of a real pool in MinIO and in a Lumeo gateway, with a current restic.
@Nightly
@Tag("copies")
@Tag("s3")
class BackupInBucketIT {
  private static final int MIB = BackupRig.MIB;
  private static final String REGION = "eu-north-1";
  private static final S3Cluster.Key MINIO_KEY = new S3Cluster.Key("host1", "a/secret+of=MinIO");

  private final Random random = new Random(1);
  private final String minio = "http://" + LocalCluster.randomLoopback() + ":9000";

  @TempDir Path directory;

  @Test
  void bothProgramsRestoreEveryBackupFromMinio() throws IOException {
    try (var _ = startMinio()) {
      var rig = rig(minio, new S3Cluster.Key(MINIO_KEY.id(), "wrong"));
      assertThat(rig.lumeo("backup create v REPO").exit()).isNotZero();
      assertThat(rig.ok("snapshot list")).doesNotContain("v-2");
      rig.variables.put("AWS_SECRET_ACCESS_KEY", MINIO_KEY.secret());
      assertThat(rig.lumeo("backup list s3:%s/none".formatted(minio)).stderr())
          .contains("NoSuchBucket");

      rig.expectRandomHistoryRestores(random);
    }
  }

  @Test
  void aBucketHasASizeButNoFreeSpace() throws IOException {
    var rig = rig(minio, MINIO_KEY);
    try (var _ = startMinio()) {
      rig.write(0, 2 * MIB, random);
      rig.ok("backup init offsite REPO");
      rig.ok("backup create v offsite");
      assertThat(rig.ok("backup repository list")).containsPattern("iB +not reported by S3");
    }
    assertThat(rig.lumeo("backup repository list").stdout()).contains("unavailable");
  }

  @Test
  void aStolenKeyCannotDestroyLockedBackupsInMinio() throws Exception {
    try (var _ = startMinio()) {
      expectLockedBackupsSurvive(rig(minio, MINIO_KEY), minio, MINIO_KEY);
    }
  }

  @Test
  void aStolenKeyCannotDestroyLockedBackupsInACluster() throws Exception {
    try (var cluster = S3Cluster.start(directory)) {
      request(
              cluster.http() + "/backups",
              cluster.key("admin --role administrator"),
              "-X",
              "PUT",
              "-H",
              "x-amz-bucket-object-lock-enabled: true")
          .expectSuccess();
      var key = cluster.key("host1 --for backups/host+1/");
      var rig = rig(cluster.https(), key);
      assertThat(rig.lumeo("backup list REPO").stderr()).contains("AWS_CA_BUNDLE");
      rig.variables.put("AWS_CA_BUNDLE", cluster.certificate().toString());

      expectLockedBackupsSurvive(rig, cluster.http(), key);
    }
  }

  private void expectLockedBackupsSurvive(BackupRig rig, String endpoint, S3Cluster.Key key)
      throws IOException {
    rig.write(0, 2 * MIB, random);
    rig.ok("snapshot create v@monday");
    rig.ok("backup create v@monday REPO --upload-limit 8M");
    rig.write(MIB, 4096, random);
    rig.ok("snapshot create v@tuesday");
    // This also locks the data that it shares with Monday. A shorter lock changes nothing.
    rig.ok("backup create v@tuesday REPO --lock-for 2d");
    rig.ok("backup create v@tuesday REPO --lock-for 1d");

    var listing =
        request(endpoint + "/backups?prefix=host%2B1%2F&versions=", key).expectSuccess().stdout();
    var versions =
        Pattern.compile("<Version>.*?</Version>")
            .matcher(listing)
            .results()
            .map(MatchResult::group)
            .toList();
    assertThat(versions).hasSizeGreaterThan(8);
    for (var version : versions) {
      var url = endpoint + "/backups/" + element(version, "Key").replace("+", "%2B");
      request(
          url + "?versionId=" + element(version, "VersionId"),
          key,
          "-X",
          "DELETE",
          "-H",
          "x-amz-bypass-governance-retention: true");
      request(url, key, "-X", "PUT", "-H", "content-length: 0").expectSuccess();
      request(url, key, "-X", "DELETE").expectSuccess();
    }

    assertThat(rig.lumeo("backup list REPO").stderr()).contains("has no backup repository");
    assertThat(rig.lumeo("backup verify REPO --include-deleted").stdout())
        .contains("backups verified")
        .doesNotContain("v@tuesday");
    rig.ok(
        "backup restore REPO v@tuesday %s --include-deleted".formatted(directory.resolve("new")));
    assertThat(BackupRig.content(directory.resolve("new"), "v"))
        .isEqualTo(BackupRig.content(rig.pool, "v"));
  }

  private BackupRig rig(String endpoint, S3Cluster.Key key) {
    var rig =
        new BackupRig(
            directory,
            "s3:" + endpoint + "/backups/host+1",
            FetchedTools.path("restic"),
            8 * MIB + 4096);
    rig.variables.putAll(
        Map.of(
            "AWS_ACCESS_KEY_ID",
            key.id(),
            "AWS_SECRET_ACCESS_KEY",
            key.secret(),
            "AWS_DEFAULT_REGION",
            REGION));
    return rig;
  }

  private ExternalTool.Background startMinio() {
    return ExternalTool.of(List.of(FetchedTools.path("minio").toString()))
        .with("MINIO_ROOT_USER", MINIO_KEY.id())
        .with("MINIO_ROOT_PASSWORD", MINIO_KEY.secret())
        .with("MINIO_REGION", REGION)
        .with("MINIO_BROWSER", "off")
        .with("MINIO_UPDATE", "off")
        .start(
            "server",
            "--address",
            URI.create(minio).getAuthority(),
            "--certs-dir",
            directory.resolve("certs"),
            directory.resolve("minio"))
        .await(() ->
            request(
                        minio + "/backups",
                        MINIO_KEY,
                        "-X",
                        "PUT",
                        "-H",
                        "x-amz-bucket-object-lock-enabled: true")
                    .exit()
                == 0);
  }

  private static ExternalTool.Result request(String url, S3Cluster.Key key, Object... options) {
    return ExternalTool.of(
            List.of(
                "curl",
                "-sS",
                "--fail-with-body",
                "--noproxy",
                "*",
                "--aws-sigv4",
                "aws:amz:%s:s3".formatted(REGION),
                "-H",
                "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                "-u",
                key.id() + ":" + key.secret(),
                url))
        .run(options);
  }

  private static String element(String xml, String name) {
    return xml.replaceFirst(".*<%1$s>(.*?)</%1$s>.*".formatted(name), "$1");
  }
}
