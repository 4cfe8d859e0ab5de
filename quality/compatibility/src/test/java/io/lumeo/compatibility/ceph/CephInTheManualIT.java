package io.lumeo.compatibility.ceph;

import io.lumeo.compatibility.DocPageRunner;
import io.lumeo.compatibility.ExecutableDocPage;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.rig.CephTestCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the manual's Ceph page against a real Ceph cluster.
@Nightly
@Tag("docs")
@Tag("ceph")
public class CephInTheManualIT {
  public static final String PAGE = "ceph.md";

  @Test
  void documentedExamplesWork(@TempDir Path scratch) throws IOException, InterruptedException {
    try (var rig = CephTestCluster.start(scratch.resolve("c"))) {
      var setUp =
          "mount -t tmpfs none /etc/ceph; cp %s /etc/ceph/; export LUMEO_STATE=$PWD/state"
              .formatted(rig.daemons().configuration());
      new DocPageRunner(scratch)
          .runBesideServers(
              ExecutableDocPage.read(RepositoryPaths.root().resolve("docs/how-to").resolve(PAGE)),
              setUp);
    }
  }
}
