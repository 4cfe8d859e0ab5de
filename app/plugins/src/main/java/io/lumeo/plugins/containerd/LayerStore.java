package io.lumeo.plugins.containerd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.Closeable;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// The snapshotter's metadata: one JSON file per layer, replaced atomically and durably.
/// Thread-safe.
final class LayerStore implements Closeable {
  private static final String INSTANCE = "instance";
  private static final String SUFFIX = ".json";
  private static final int MAX_BYTES = 4 << 20;

  private final Path root;
  private final String instance;
  private final FileChannel lock;
  private final Map<String, Layer> byKey = new TreeMap<>();

  /// What containerd calls a snapshot: an image layer or the root file system of a container.
  ///
  /// @param volume the UUID of its volume
  /// @param parent the key of the layer that it was cloned from; empty for a base layer
  record Layer(
      String key,
      String volume,
      String parent,
      Kind kind,
      Instant createdAt,
      Instant updatedAt,
      Map<String, String> labels) {
    enum Kind {
      VIEW,
      ACTIVE,
      COMMITTED
    }
  }

  private LayerStore(Path root, String instance, FileChannel lock) {
    this.lock = lock;
    this.root = root;
    this.instance = instance;
  }

  /// Reads the store, or creates it. An unreadable file is an error: ignoring it would delete its
  /// layer's volume.
  static LayerStore open(Path root) throws IOException {
    try (var directory = TrustedDirectory.openOrCreate(root)) {
      directory.requireOwnedByCaller();
      var lock = directory.openLock("lock");
      if (lock.tryLock() == null) {
        lock.close();
        throw new StorageException.Busy(
            "another snapshotter uses %s; give each its own --root".formatted(root));
      }
      if (!directory.exists(INSTANCE)) {
        directory.write(
            INSTANCE, UUID.randomUUID().toString().getBytes(UTF_8), TrustedDirectory.PRIVATE);
      }
      var store =
          new LayerStore(root, new String(directory.read(INSTANCE, MAX_BYTES), UTF_8), lock);
      for (var file : directory.list()) {
        if (file.endsWith(SUFFIX)) {
          var tree = Json.read(root.resolve(file).toString(), directory.read(file, MAX_BYTES));
          var layer = JsonRecordMapper.fromTree(tree, Layer.class);
          store.byKey.put(layer.key(), layer);
        }
      }
      return store;
    }
  }

  /// Distinguishes this store's volumes from those of other snapshotters in the same pool.
  String instance() {
    return instance;
  }

  synchronized List<Layer> all() {
    return List.copyOf(byKey.values());
  }

  synchronized Optional<Layer> find(String key) {
    return Optional.ofNullable(byKey.get(key));
  }

  /// Saves a layer, replacing the one with the same volume.
  synchronized void put(Layer layer) throws IOException {
    try (var directory = TrustedDirectory.open(root)) {
      directory.write(file(layer), Json.write(layer), TrustedDirectory.PRIVATE);
    }
    byKey.values().removeIf(old -> old.volume().equals(layer.volume()));
    byKey.put(layer.key(), layer);
  }

  synchronized void remove(Layer layer) throws IOException {
    try (var directory = TrustedDirectory.open(root)) {
      directory.delete(file(layer));
      directory.flush();
    }
    byKey.remove(layer.key());
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }

  private static String file(Layer layer) {
    return URLEncoder.encode(layer.volume(), UTF_8) + SUFFIX;
  }
}
