package io.lumeo.plugins.csi;

import io.lumeo.common.json.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Assigns a claim to the node that has its source. The scheduler ignores where a local snapshot or
/// volume is, and chooses the same wrong node again after a refusal. It does follow a claim's
/// selected node.
///
/// @param topologyKey the label in the node affinity of the driver's volumes
record ClaimRedirector(KubernetesApi api, String topologyKey) {
  private static final String SELECTED_NODE = "volume.kubernetes.io/selected-node";
  private static final String SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1";

  /// Returns the name of that node.
  ///
  /// @throws IOException if it is unknown, or the claim has changed meanwhile
  String redirect(String namespace, String name) throws IOException {
    var claims = "/api/v1/namespaces/%s/persistentvolumeclaims/".formatted(namespace);
    var claim = api.get(claims + name);
    var source = text(claim, "spec", "dataSource", "name");
    var node =
        text(claim, "spec", "dataSource", "kind").equals("VolumeSnapshot")
            ? nodeOfSnapshot(namespace, source)
            : nodeOfVolume(text(api.get(claims + source), "spec", "volumeName"));
    api.patch(
        claims + name,
        Map.of(
            "metadata",
            Map.of(
                "resourceVersion",
                text(claim, "metadata", "resourceVersion"),
                "annotations",
                Map.of(SELECTED_NODE, node))));
    return node;
  }

  private String nodeOfSnapshot(String namespace, String name) throws IOException {
    var snapshot =
        api.get("%s/namespaces/%s/volumesnapshots/%s".formatted(SNAPSHOTS, namespace, name));
    var content =
        api.get(
            SNAPSHOTS
                + "/volumesnapshotcontents/"
                + text(snapshot, "status", "boundVolumeSnapshotContentName"));
    return text(content, "metadata", "labels", "snapshot.storage.kubernetes.io/managed-by");
  }

  private String nodeOfVolume(String name) throws IOException {
    return items(
            api.get("/api/v1/persistentvolumes/" + name),
            "spec",
            "nodeAffinity",
            "required",
            "nodeSelectorTerms")
        .flatMap(term -> items(term, "matchExpressions"))
        .filter(expression ->
            topologyKey.equals(Json.at(expression, "key"))
                && "In".equals(Json.at(expression, "operator")))
        .flatMap(expression -> items(expression, "values"))
        .map(Object::toString)
        .findFirst()
        .orElseThrow(() ->
            new IOException("volume %s has no node affinity for %s".formatted(name, topologyKey)));
  }

  private static Stream<Object> items(@Nullable Object tree, String... path) {
    return Json.at(tree, path) instanceof List<?> list
        ? list.stream().map(Object.class::cast)
        : Stream.empty();
  }

  private static String text(@Nullable Object tree, String... path) throws IOException {
    if (Json.at(tree, path) instanceof String text) {
      return text;
    }
    throw new IOException(
        "%s has no %s".formatted(Json.at(tree, "metadata", "name"), String.join(".", path)));
  }
}
