package io.lumeo.ceph.report;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.UUID;

/// An RBD namespace, default or named. Each is a pool in the storage model.
///
/// @param name empty for the default namespace
public record RbdNamespace(String fsid, OsdMap.RadosPool pool, String name) {
  /// `rbd` would parse any other pool or namespace name as an option or a different spec.
  public static boolean isAddressable(String name) {
    return name.matches("[^-/@][^/@]*");
  }

  public String uuid() {
    return uuidOf("");
  }

  /// Derives a uuid that is stable for the cluster's lifetime, across renames.
  public String uuidOf(String key) {
    return UUID.nameUUIDFromBytes(
            String.join("/", fsid, Long.toString(pool.id()), name, key).getBytes(UTF_8))
        .toString();
  }

  /// Returns this namespace with its pool's state from another map.
  public Optional<RbdNamespace> resolveIn(OsdMap map) {
    return map.pool(pool.id())
        .filter(_ -> map.fsid().equals(fsid))
        .map(now -> new RbdNamespace(fsid, now, name));
  }

  /// As `rbd` writes it: `rbd` or `rbd/tenant`.
  public String spec() {
    return name.isEmpty() ? pool.name() : pool.name() + "/" + name;
  }

  /// Returns the spec of an image or `image@snapshot` in this namespace.
  public String spec(String path) {
    return spec() + "/" + path;
  }
}
