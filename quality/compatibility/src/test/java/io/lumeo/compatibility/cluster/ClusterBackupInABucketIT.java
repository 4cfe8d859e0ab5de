package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.backup.BackupWorkDirectories;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Backs up a cluster to another cluster's S3 API over TLS, destroys it and restores it.
@Nightly
@Tag("backup")
@Tag("copies")
@Tag("s3")
class ClusterBackupInABucketIT {
  private static final String URL = "s3://backups/site";

  private final Map<String, String> variables = new HashMap<>();

  @TempDir Path directory;

  @Test
  void everythingIsRestoredFromBucket() throws IOException {
    var bytes = new byte[9 << 20];
    new Random(1).nextBytes(bytes);
    var file = Files.write(directory.resolve("file"), bytes);
    try (var vault = S3Cluster.start(directory);
        var cluster = InProcessCluster.start(directory.resolve("site"), 1, 1, 0)) {
      var about = Files.writeString(directory.resolve("about"), "makes the bucket");
      vault.lumeo("client upload " + about + " backups/").expectSuccess();
      var key = vault.key("site --for backups/site/");
      variables.put("LUMEO_DIR", cluster.directory().toString());
      variables.put("RESTIC_PASSWORD", "secret");
      variables.put("AWS_ENDPOINT_URL", vault.https());
      variables.put("AWS_CA_BUNDLE", vault.certificate().toString());
      variables.put("AWS_ACCESS_KEY_ID", key.id());
      variables.put("AWS_SECRET_ACCESS_KEY", "wrong");
      ok("client rule / --replicas 1");
      ok("client upload " + file + " kept/");
      assertThat(lumeo("cluster backup --data " + URL).stderr()).contains("AWS_SECRET_ACCESS_KEY");
      variables.put("AWS_SECRET_ACCESS_KEY", key.secret());

      var first = ok("cluster backup --data " + URL).strip();
      assertThat(ok("cluster backup --data --keep 1d -o json " + URL))
          .contains("\"copiedBytes\" : 0");
      var archive = ok("cluster backup " + URL).strip();
      assertThat(archive).matches(URL + "/metadata_backup_\\d{8}_\\d{6}.tar.gz");
      assertThat(drill(first).stdout()).contains("read 1 file", "passed");
      ok("cluster backup --data --keep 1s " + URL);
      assertThat(drill(first).stderr()).contains("has no backup named data_backup_");

      var configs = " -config " + cluster.directory().resolve("configs");
      var restoreMaster = "cluster restore-master " + URL + configs + "/master-1.json";
      assertThat(lumeo(restoreMaster).stderr()).contains("is in use");
      cluster.stop("master-1");
      cluster.stop("datanode-1");
      assertThat(lumeo(restoreMaster).stderr()).contains("existing state");
      BackupWorkDirectories.delete(
          cluster.layout().node("master-1").dataDirectory().resolve("raft"));
      BackupWorkDirectories.delete(
          cluster.layout().node("datanode-1").dataDirectory().resolve("disk-1"));
      ok("cluster restore-data " + URL + configs + "/datanode-1.json");
      ok(restoreMaster);
      cluster.start("master-1");
      cluster.start("datanode-1");
      ok("cluster restore");
      ok("client download kept/file " + directory.resolve("back"));
    }
    assertThat(Files.mismatch(file, directory.resolve("back"))).isEqualTo(-1);
  }

  private ExternalTool.Result drill(String backup) {
    return lumeo("cluster drill " + backup + " --report " + directory.resolve("report"));
  }

  private ExternalTool.Result lumeo(String line) {
    return InProcessCli.runWith(variables, (Object[]) line.split(" ", -1));
  }

  private String ok(String line) {
    return lumeo(line).expectSuccess().stdout();
  }
}
