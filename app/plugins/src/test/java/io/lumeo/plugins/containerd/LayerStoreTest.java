package io.lumeo.plugins.containerd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LayerStoreTest {
  @TempDir Path root;

  private static LayerStore.Layer layer(String key, LayerStore.Layer.Kind kind) {
    return new LayerStore.Layer(
        key, "a/b", "", kind, Instant.EPOCH, Instant.EPOCH, Map.of("k", "v"));
  }

  @Test
  void commitReplacesTheActiveLayerInOneFile() throws IOException {
    var store = LayerStore.open(root);
    store.put(layer("default/1/active", LayerStore.Layer.Kind.ACTIVE));
    var committed = layer("default/2/sha256:ab", LayerStore.Layer.Kind.COMMITTED);
    store.put(committed);

    store.close();
    var reopened = LayerStore.open(root);
    assertThat(reopened.all()).isEqualTo(store.all()).containsExactly(committed);
    assertThat(reopened.instance()).isEqualTo(store.instance());
    reopened.remove(committed);
    reopened.close();
    assertThat(LayerStore.open(root).all()).isEmpty();
  }

  @Test
  void damagedFileIsAnErrorAndNotAnOrphan() throws IOException {
    LayerStore.open(root).close();
    Files.writeString(root.resolve("x.json"), "{");
    assertThatThrownBy(() -> LayerStore.open(root)).hasMessageContaining("x.json");
  }
}
