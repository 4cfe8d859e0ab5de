package io.lumeo.compatibility.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.grpc.generated.Csi;
import io.lumeo.testing.ExternalTool;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Checks that a claim is usable for each source, volume mode and access mode of one storage class.
///
/// @param node to which a shared volume is published; empty for a local one
public record ClaimMatrix(CsiClient csi, Map<String, String> parameters, String node) {
  /// Creates, uses and deletes the claims.
  public void check() {
    for (var capability : List.of(CsiClient.BLOCK, CsiClient.fileSystem("ext4"))) {
      var source = csi.create(request());
      checkCopies(source, capability, false);
      use(source, capability, false);
      checkCopies(source, capability, true);
      csi.delete(source);
    }
  }

  private void checkCopies(String source, Csi.VolumeCapability capability, boolean hasData) {
    var snapshot = CsiClient.id(csi.snapshot(source, "s" + UUID.randomUUID()));
    for (var content :
        List.of(
            Csi.VolumeContentSource.newBuilder().setSnapshot(snapshot),
            Csi.VolumeContentSource.newBuilder().setVolume(CsiClient.id(source)))) {
      var copy = csi.create(request().setVolumeContentSource(content));
      use(copy, capability, hasData);
      csi.delete(copy);
    }
    csi.grpc.call("csi.v1.Controller/DeleteSnapshot", snapshot);
  }

  private void use(String volume, Csi.VolumeCapability capability, boolean hasData) {
    var file = capability.hasBlock() ? csi.target(volume) : csi.target(volume).resolve("file");
    var write = ExternalTool.of(List.of("sh", "-c", "echo data | dd of=\"$0\" conv=fsync"));
    if (!node.isEmpty()) {
      csi.attach(volume, node);
    }
    try {
      csi.publish(volume, capability, csi.target(volume), true);
      assertThat(ExternalTool.named("head").run("-c4", file).stdout().equals("data"))
          .isEqualTo(hasData);
      assertThat(csi.stats(volume).getVolumeCondition().getAbnormal()).isFalse();
      write.run(file).expectExit(1);
      csi.unpublish(volume);
      csi.publish(volume, capability);
      write.run(file).expectSuccess();
    } finally {
      csi.release(volume);
    }
    if (!node.isEmpty()) {
      csi.detach(volume, node);
    }
  }

  private Csi.CreateVolumeRequest.Builder request() {
    return CsiClient.request("v" + UUID.randomUUID(), 16).putAllParameters(parameters);
  }
}
