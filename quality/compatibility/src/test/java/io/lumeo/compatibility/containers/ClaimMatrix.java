package io.lumeo.compatibility.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.testing.ExternalTool;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Checks that a claim is refused or usable, for each storage class, source, volume mode and access
/// mode.
///
/// @param node to which a shared volume is published; empty for a local one
public record ClaimMatrix(CsiClient csi, Map<String, String> parameters, String node) {
  /// Creates, uses and deletes the claims.
  public void check() {
    for (var capability : List.of(CsiClient.BLOCK, CsiClient.fileSystem("ext4"))) {
      var source = csi.create(request());
      checkCopies(source, capability, false);
      use(source, capability, false, parameters);
      checkCopies(source, capability, true);
      csi.delete(source);
    }
  }

  /// Clones and restores a used claim of each class into each class.
  ///
  /// @param variants the parameters that each class adds
  /// @return the number of claims that were refused
  public int checkClasses(List<Map<String, String>> variants) {
    int refused = 0;
    var capability = CsiClient.fileSystem("ext4");
    for (var from : variants) {
      var source = csi.create(request().putAllParameters(from));
      use(source, capability, false, from);
      var snapshot = CsiClient.id(csi.snapshot(source, "s" + UUID.randomUUID()));
      for (var to : variants) {
        for (var content :
            List.of(
                Csi.VolumeContentSource.newBuilder().setSnapshot(snapshot),
                Csi.VolumeContentSource.newBuilder().setVolume(CsiClient.id(source)))) {
          String copy;
          try {
            copy = csi.create(request().putAllParameters(to).setVolumeContentSource(content));
          } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode())
                .as("%s to %s: %s", from, to, e)
                .isEqualTo(Status.Code.INVALID_ARGUMENT);
            refused++;
            continue;
          }
          use(copy, capability, true, to);
          csi.delete(copy);
        }
      }
      csi.grpc.call("csi.v1.Controller/DeleteSnapshot", snapshot);
      csi.delete(source);
    }
    return refused;
  }

  private void checkCopies(String source, Csi.VolumeCapability capability, boolean hasData) {
    var snapshot = CsiClient.id(csi.snapshot(source, "s" + UUID.randomUUID()));
    for (var content :
        List.of(
            Csi.VolumeContentSource.newBuilder().setSnapshot(snapshot),
            Csi.VolumeContentSource.newBuilder().setVolume(CsiClient.id(source)))) {
      var copy = csi.create(request().setVolumeContentSource(content));
      use(copy, capability, hasData, parameters);
      csi.delete(copy);
    }
    csi.grpc.call("csi.v1.Controller/DeleteSnapshot", snapshot);
  }

  private void use(
      String volume,
      Csi.VolumeCapability capability,
      boolean hasData,
      Map<String, String> variant) {
    var file = capability.hasBlock() ? csi.target(volume) : csi.target(volume).resolve("file");
    var write = ExternalTool.of(List.of("sh", "-c", "echo data | dd of=\"$0\" conv=fsync"));
    if (!node.isEmpty()) {
      csi.attach(volume, node);
    }
    try {
      csi.stage(
          volume,
          capability,
          variant.containsKey("encrypted")
              ? Map.of("encryptionKey", "0123456789abcdef".repeat(4))
              : Map.of());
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
