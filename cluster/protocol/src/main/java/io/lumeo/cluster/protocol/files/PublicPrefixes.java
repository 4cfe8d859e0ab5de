package io.lumeo.cluster.protocol.files;

import java.util.List;

/// The prefixes of a bucket whose objects anyone may download.
///
/// @param prefixes of object keys; the empty one matches all
public record PublicPrefixes(List<String> prefixes) {
  public static final PublicPrefixes NONE = new PublicPrefixes(List.of());

  /// Whether an object key is public.
  public boolean covers(String key) {
    return prefixes.stream().anyMatch(key::startsWith);
  }
}
