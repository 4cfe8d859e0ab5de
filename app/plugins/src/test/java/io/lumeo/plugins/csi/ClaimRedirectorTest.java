package io.lumeo.plugins.csi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.json.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// `KubernetesIT` redirects a clone on a real API server.
class ClaimRedirectorTest {
  private static final String CLAIM = "/api/v1/namespaces/shop/persistentvolumeclaims/restored";
  private static final String SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1";

  private record FakeApi(Map<String, String> objects, Map<String, Object> patches)
      implements KubernetesApi {
    @Override
    public Object get(String path) throws IOException {
      return Json.read(objects.get(path).replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void patch(String path, Map<String, ?> patch) {
      patches.put(path, patch);
    }
  }

  /// Compare csi-driver-host-path#651.
  @Test
  void restoreMovesToTheNodeOfItsSnapshot() throws IOException {
    var api =
        withContent(
            "{'metadata': {'labels': {'snapshot.storage.kubernetes.io/managed-by': 'two'}}}");

    assertThat(new ClaimRedirector(api, "key").redirect("shop", "restored")).isEqualTo("two");

    assertThat(Json.at(api.patches.get(CLAIM), "metadata"))
        .isEqualTo(
            Map.of(
                "resourceVersion",
                "7",
                "annotations",
                Map.of("volume.kubernetes.io/selected-node", "two")));
  }

  @Test
  void claimIsUnchangedIfTheNodeIsUnknown() {
    var api = withContent("{'metadata': {'name': 'content'}}");

    assertThatThrownBy(() -> new ClaimRedirector(api, "key").redirect("shop", "restored"))
        .hasMessageContaining("content has no metadata.labels");
    assertThat(api.patches).isEmpty();
  }

  private static FakeApi withContent(String content) {
    return new FakeApi(
        Map.of(
            CLAIM,
            "{'metadata': {'resourceVersion': '7'}, 'spec': {'dataSource': {'kind': 'VolumeSnapshot', 'name': 'monday'}}}",
            SNAPSHOTS + "/namespaces/shop/volumesnapshots/monday",
            "{'status': {'boundVolumeSnapshotContentName': 'content'}}",
            SNAPSHOTS + "/volumesnapshotcontents/content",
            content),
        new HashMap<>());
  }
}
