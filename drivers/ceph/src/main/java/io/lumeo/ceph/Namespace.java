package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.UUID;

/// Where images have their names: a pool's default namespace, or a named one. Each is a pool of the
/// model.
///
/// @param name empty for the default one
record Namespace(String fsid, OsdMap.RadosPool pool, String name) {
  /// `rbd` would take any other name of a pool or namespace for an option, or for another spec.
  static boolean isAddressable(String name) {
    return name.matches("[^-/@][^/@]*");
  }

  String uuid() {
    return uuidOf("");
  }

  /// The same for as long as the cluster lives, whatever is renamed.
  String uuidOf(String key) {
    return UUID.nameUUIDFromBytes(
            String.join("/", fsid, Long.toString(pool.id()), name, key).getBytes(UTF_8))
        .toString();
  }

  /// The same as another map has its pool.
  Optional<Namespace> in(OsdMap map) {
    return map.pool(pool.id())
        .filter(_ -> map.fsid().equals(fsid))
        .map(now -> new Namespace(fsid, now, name));
  }

  /// As `rbd` writes it: `rbd` or `rbd/tenant`.
  String spec() {
    return name.isEmpty() ? pool.name() : pool.name() + "/" + name;
  }

  /// The same of an image or of `image@snapshot`.
  String spec(String path) {
    return spec() + "/" + path;
  }
}
