package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpHandlers;
import com.sun.net.httpserver.HttpServer;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import io.lumeo.testing.rig.HostNetworkLock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what a web application asks of a real cluster, with presigned URLs.
@Tag("s3")
@Tag("http")
@Tag("files")
class S3WebTrafficIT {
  private static final String SDK =
      """
      import os, sys, boto3, botocore.config
      s3 = boto3.client("s3", endpoint_url=sys.argv[1], config=botocore.config.Config(signature_version="s3v4", retries={"total_max_attempts": 1}))
      """;

  /// The request is synchronous, so that the page has its result when it has loaded.
  private static final String PAGE =
      """
      <body><script>
      const request = new XMLHttpRequest();
      request.open("PUT", "%s", false);
      request.setRequestHeader("Content-Type", "application/json");
      try {
        request.send("{}");
        document.body.textContent = request.status + " " + request.getResponseHeader("ETag");
      } catch (error) {
        document.body.textContent = error.name;
      }
      </script>\
      """;

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  private S3Cluster cluster;
  private S3Cluster.Key key;

  @BeforeEach
  void start() throws IOException {
    cluster = S3Cluster.start(directory, "64M");
    key = cluster.key("all --role administrator");
    sdk("s3.create_bucket(Bucket='web')").expectSuccess();
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void aBrowserUploadsOnceCorsAllowsItsOrigin() throws IOException {
    var page = PAGE.formatted(presign("put_object"));
    var site =
        HttpServer.create(
            new InetSocketAddress("127.0.0.1", 0),
            0,
            "/",
            HttpHandlers.of(200, Headers.of("Content-Type", "text/html"), page));
    site.start();
    try {
      var origin = "http://127.0.0.1:" + site.getAddress().getPort();
      assertPageShows(origin, "NetworkError");

      sdk("s3.put_bucket_cors(Bucket='web', CORSConfiguration={'CORSRules': [{'AllowedOrigins': ['%s'], 'AllowedMethods': ['PUT'], 'AllowedHeaders': ['*'], 'ExposeHeaders': ['ETag']}]})"
              .formatted(origin))
          .expectSuccess();

      assertPageShows(origin, "200 \"99914b932bd37a50b983c5e7c90ae93b\"");
      sdk("assert s3.get_object(Bucket='web', Key='k')['Body'].read() == b'{}'").expectSuccess();
    } finally {
      site.stop(0);
    }
  }

  @Test
  void aDownloadOutlastsItsObject() throws IOException {
    var content = new byte[24 << 20]; // more than the gateway and the kernel buffer
    new Random(1).nextBytes(content);
    cluster
        .lumeo("client upload %s web/k".formatted(Files.write(directory.resolve("k"), content)))
        .expectSuccess();

    try (var download = URI.create(presign("get_object")).toURL().openStream()) {
      sdk("s3.put_object(Bucket='web', Key='k')").expectSuccess();
      cluster.lumeo("client gc --empty-trash --yes").expectSuccess();
      assertThat(space()).contains("24 MiB in use");

      assertThat(Arrays.mismatch(download.readAllBytes(), content)).isNegative();
    }
    await().atMost(TestTimeouts.HANG).until(() -> space().startsWith("0 B in use"));
  }

  @Test
  void aRefusedUploadNamesTheRemedy() throws IOException {
    var upload =
        "for n in range(%d): s3.put_object(Bucket='web', Key=os.urandom(8).hex(), Body=os.urandom(1 << 20))";
    // The leader refuses uploads a moment before the datanode reports that it is full.
    await()
        .atMost(TestTimeouts.HANG)
        .untilAsserted(() -> {
          assertThat(sdk(upload.formatted(64)).stderr())
              .contains("the cluster is full", "gc --empty-trash");
          assertThat(cluster.lumeo("cluster status").stdout()).contains("refuses uploads");
        });
    sdk("s3.delete_objects(Bucket='web', Delete={'Objects': [{'Key': it['Key']} for it in s3.list_objects(Bucket='web')['Contents'][4:]]})")
        .expectSuccess();
    assertThat(cluster.lumeo("cluster status").stdout())
        .contains("MiB in the trash", "gc --empty-trash");

    assertThat(cluster.lumeo("client gc --empty-trash").expectExit(2).stderr()).contains("--yes");
    cluster.lumeo("client gc --empty-trash --yes").expectSuccess();
    sdk(upload.formatted(4)).expectSuccess();

    cluster.lumeo("client rule other/ --replicas 3").expectSuccess();
    sdk("s3.create_bucket(Bucket='other')").expectSuccess();
    // A gateway caches the rules for two heartbeats.
    await()
        .untilAsserted(() ->
            assertThat(sdk("s3.put_object(Bucket='other', Key='k', Body=b'x')").stderr())
                .contains(
                    "ServiceUnavailable",
                    "1 available, but min-replicas is 2",
                    "--min-replicas 1"));
  }

  @Test
  void aDirectoryRuleNeitherLeaksVersionsNorDropsThem() throws IOException {
    cluster.lumeo("client rule web/kept/ --keep-versions 7d").expectSuccess();
    assertThat(
            sdk("s3.put_object(Bucket='web', Key='kept/k'); s3.delete_object(Bucket='web', Key='kept/k'); s3.delete_bucket(Bucket='web')")
                .stderr())
        .contains("BucketNotEmpty", "/web/kept/ keeps old versions");

    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials());
        var files = ClusterFileStore.open(admin)) {
      var parent = files.rule("");
      files.setRule(
          new DirectoryStorageRule(
              "web/old/", parent.keepVersions(), parent.keepTrash(), parent.redundancy()));
    }
    assertThat(cluster.lumeo("client rules").stderr()).contains("/web/old/ ignores");
    assertThat(
            sdk("s3.put_bucket_versioning(Bucket='web', VersioningConfiguration={'Status': 'Enabled'})")
                .stderr())
        .contains("/web/old/, from an earlier release");
  }

  private String space() {
    return cluster.lumeo("client gc").expectSuccess().stdout();
  }

  private void assertPageShows(String url, String text) {
    var browser =
        ExternalTool.of(
            List.of(
                "chromium-headless-shell",
                "--no-sandbox",
                "--no-proxy-server",
                "--disable-gpu",
                "--user-data-dir=" + directory.resolve("browser")));
    HostNetworkLock.shared(() ->
        assertThat(browser.run("--dump-dom", url).expectSuccess().stdout())
            .contains("<body>" + text));
  }

  private String presign(String operation) {
    return sdk("print(s3.generate_presigned_url('%s', {'Bucket': 'web', 'Key': 'k'}))"
            .formatted(operation))
        .expectSuccess()
        .stdout()
        .strip();
  }

  private ExternalTool.Result sdk(String statement) {
    return S3Cluster.client(key, "/usr/bin/python3", "-c").run(SDK + statement, cluster.http());
  }
}
