package io.lumeo.compatibility;

import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.common.json.Json;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.CephTestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the [FileSystemContract] on every driver. Needs root.
@Tag("filesystem")
@Tag("service")
@Tag("docs")
class FileSystemContractIT {
  @TempDir private Path scratch;

  @Test
  void pool() throws IOException {
    var pool = scratch.resolve("pool");
    try (var _ = LumeoUpProcess.in(pool)) {
      new FileSystemContract("pool", pool + ":", this::onHost).run();
    }
  }

  @Test
  void cluster() throws Exception {
    try (var cluster = InProcessCluster.start(scratch.resolve("c"), 1, 3, 1)) {
      var directory = cluster.credentials().getParent();
      new FileSystemContract("cluster", directory + ":", this::onHost).run();
    }
  }

  @Test
  void ceph() throws IOException {
    try (var rig = CephTestCluster.start(scratch.resolve("c"))) {
      var host = new HashMap<>(rig.options());
      host.putAll(Map.of("name", "rig", "kind", "ceph"));
      var file =
          Files.write(
              scratch.resolve("ceph.yaml"),
              Json.write(
                  Map.of(
                      "state",
                      scratch + "/state",
                      "audit",
                      Map.of("file", scratch + "/audit.jsonl"),
                      "hosts",
                      List.of(host))));
      new FileSystemContract(
              "Ceph",
              "rig:rbd/",
              script -> onHost("export LUMEO_CONFIG='%s'\n%s".formatted(file, script)))
          .run();
    }
  }

  @Test
  void lvm() throws IOException {
    try (var guest = LvmGuest.boot(scratch, 512)) {
      // Lumeo does not pass LVM_SYSTEM_DIR on, and the guest has no udev.
      guest
          .rig
          .shell(
              "mount --bind $LVM_SYSTEM_DIR /etc/lvm; lvcreate -q --thinpool thin -L 400M vg; mkdir /run/work")
          .expectSuccess();
      new FileSystemContract(
              "LVM",
              "local:vg/",
              script -> guest.rig.shell("cd /run/work; export LUMEO_STATE=/run/state\n" + script))
          .run();
    }
  }

  private ExternalTool.Result onHost(String script) {
    return ExternalTool.named("env").run("-C", scratch, "sh", "-ec", script);
  }
}
