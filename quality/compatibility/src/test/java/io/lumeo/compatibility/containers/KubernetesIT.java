package io.lumeo.compatibility.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.grpc.generated.Csi;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The Helm chart and the CSI driver with a real API server, kubelet and containerd. Needs root.
@Tag("plugins")
@Nightly
class KubernetesIT {
  @TempDir private Path scratch;

  @Test
  void statefulSetWritesToAVolume() throws URISyntaxException, IOException {
    var request =
        CsiClient.request("clone", 1024)
            .putParameters("csi.storage.k8s.io/pvc/namespace", "default")
            .putParameters("csi.storage.k8s.io/pvc/name", "clone")
            .setVolumeContentSource(
                Csi.VolumeContentSource.newBuilder().setVolume(CsiClient.id("elsewhere")))
            .setAccessibilityRequirements(
                Csi.TopologyRequirement.newBuilder()
                    .addRequisite(
                        Csi.Topology.newBuilder().putSegments("csi.lumeo.io/node", "node")))
            .build();
    Files.write(scratch.resolve("clone.grpc"), CsiClient.frame(request));
    var fetch =
        ExternalTool.of(
            List.of(RepositoryPaths.path(Path.of("quality/rig/fetch-tools")).toString()));
    var programs =
        Path.of(
                fetch
                    .within(TestTimeouts.LONG_JOB)
                    .run("kubernetes")
                    .expectSuccess()
                    .stdout()
                    .strip())
            .getParent();
    var script =
        Path.of(KubernetesIT.class.getResource("/io/lumeo/compatibility/kubernetes.sh").toURI());

    var result =
        ExternalTool.of(
                PrivateMountNamespace.with(
                    "--net", "--uts", "--ipc", "--pid", "--mount-proc", "--kill-child"))
            .with("PATH", programs + ":" + System.getenv("PATH"))
            .with("JAVA_HOME", System.getProperty("java.home"))
            .within(TestTimeouts.LONG_JOB)
            .run(
                "bash",
                script,
                scratch,
                RepositoryPaths.root(),
                Launcher.path(),
                BusyboxImage.build(scratch.resolve("image")),
                BusyboxImage.NAME);

    assertThat(result.stdout()).as(result.stderr()).endsWith("passed\n");
  }
}
