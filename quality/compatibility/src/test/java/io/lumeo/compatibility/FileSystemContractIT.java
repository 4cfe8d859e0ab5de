package io.lumeo.compatibility;

import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.common.json.Json;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephTestCluster;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the [FileSystemContract] on every driver. Needs root.
@Tag("filesystem")
@Tag("host")
@Tag("service")
@Tag("docs")
class FileSystemContractIT {
  @TempDir private Path scratch;

  @Test
  void pool() throws IOException {
    var pool = scratch.resolve("pool");
    try (var _ = LumeoUpProcess.in(pool)) {
      new FileSystemContract("pool", pool + ":", onHost("LUMEO_DIR", pool)).run();
    }
  }

  @Test
  @Nightly
  void cluster() throws Exception {
    try (var cluster = InProcessCluster.start(scratch.resolve("c"), 1, 3, 1)) {
      var directory = cluster.credentials().getParent();
      new FileSystemContract("cluster", directory + ":", onHost("LUMEO_DIR", directory)).run();
    }
  }

  @Test
  @Nightly
  void ceph() throws IOException {
    try (var rig = CephTestCluster.start(scratch.resolve("c"))) {
      var host = new HashMap<>(rig.options());
      host.putAll(Map.of("name", "rig", "kind", "ceph"));
      var file = Files.writeString(scratch.resolve("ceph.yaml"), configuration(scratch, host));
      new FileSystemContract("Ceph", "rig:rbd/", onHost("LUMEO_CONFIG", file)).run();
    }
  }

  @Test
  @Nightly
  void lvm() throws IOException {
    try (var guest = LvmGuest.boot(scratch, 512)) {
      // Lumeo does not pass LVM_SYSTEM_DIR on, and the guest has no udev.
      guest
          .rig
          .shell(
              "mount --bind $LVM_SYSTEM_DIR /etc/lvm; lvcreate -q --thinpool thin -L 400M vg; mkdir /run/work")
          .expectSuccess();
      guest
          .rig
          .shell(
              "echo '%s' >/run/work/lvm.yaml"
                  .formatted(
                      configuration(Path.of("/run/work"), Map.of("name", "here", "kind", "lvm"))))
          .expectSuccess();
      new FileSystemContract(
              "LVM",
              "here:vg/thin/",
              script ->
                  guest.rig.shell(
                      "cd /run/work; export PATH='%s':$PATH LUMEO_CONFIG=$PWD/lvm.yaml %s='%s'\n%s"
                          .formatted(
                              Path.of(Launcher.path()).getParent(),
                              Launcher.OPTIONS_VARIABLE,
                              Launcher.SHORT_LIVED,
                              script)))
          .run();
    }
  }

  private Function<String, ExternalTool.Result> onHost(String variable, Path value) {
    return script ->
        ExternalTool.named("env")
            .with("PATH", ScriptLauncher.searchPath(scratch) + ":" + System.getenv("PATH"))
            .run("-C", scratch, variable + "=" + value, "sh", "-ec", script);
  }

  private static String configuration(Path directory, Map<String, String> host) {
    return "state: %1$s/state\naudit: {file: %1$s/audit.jsonl}\nhosts: [%2$s]\n"
        .formatted(directory, Json.writeString(host));
  }
}
