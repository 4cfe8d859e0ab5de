package io.lumeo.compatibility.ceph;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.EncryptedVolumeScenario;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephTestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An encrypted volume in a real Ceph cluster. Needs root.
@Nightly
@Tag("host")
@Tag("service")
class EncryptedCephVolumeIT {
  @Test
  void volumeIsMountedGrownAndGetsANewKey(@TempDir Path scratch)
      throws IOException, InterruptedException {
    try (var rig = CephTestCluster.start(scratch.resolve("c"))) {

      var configuration =
          Files.writeString(
              scratch.resolve("lumeo.yaml"),
              """
              state: %1$s/state
              audit: {file: %1$s/audit.jsonl}
              hosts: [{name: ceph, kind: ceph, conf: %2$s}]
              """
                  .formatted(scratch, rig.daemons().configuration()));
      var lumeo =
          LumeoUpProcess.brief()
              .within(Duration.ofMinutes(5))
              .with("LUMEO_CONFIG", configuration.toString());
      new EncryptedVolumeScenario(lumeo::run, "ceph:rbd/", scratch).run();

      lumeo.run("volume", "export", "ceph:rbd/secret").expectSuccess();
      // An image that was created without a key, and whose client has overwritten the placeholder.
      ExternalTool.named("qemu-io")
          .run(
              "-f",
              "raw",
              "-c",
              "write 0 4k",
              "rbd:rbd/secret:conf=" + rig.daemons().configuration())
          .expectSuccess();
      assertThat(lumeo.run("volume", "export", "ceph:rbd/secret").expectExit(4).stderr())
          .contains("has no key");
      lumeo.run("volume", "attach", "ceph:rbd/secret", "--no-decrypt").expectExit(4);
    }
  }
}
