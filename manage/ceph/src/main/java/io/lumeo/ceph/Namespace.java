package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.UUID;

/// Where images have their names: a pool's default namespace, or a named one. Each is a pool of the
/// model.
///
/// @param name empty for the default one
record Namespace(String fsid, OsdMap.RadosPool pool, String name) {
  String uuid() {
    return uuidOf("");
  }

  /// The same for as long as the cluster lives, whatever is renamed.
  String uuidOf(String key) {
    return UUID.nameUUIDFromBytes(
            String.join("/", fsid, Long.toString(pool.id()), name, key).getBytes(UTF_8))
        .toString();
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
