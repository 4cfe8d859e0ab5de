package io.lumeo.policies;

import java.nio.charset.StandardCharsets;

/// A deterministic hash, the same on every machine and after every restart: FNV-1a, with
/// MurmurHash3's finalizer for good low bits.
final class StableHash {
  private StableHash() {}

  /// Returns a hash from 0 (inclusive) to `bound` (exclusive); `bound` must be at least 1.
  static long below(String text, long bound) {
    return Long.remainderUnsigned(of(text), bound);
  }

  private static long of(String text) {
    var hash = 0xcbf29ce484222325L;
    for (var octet : text.getBytes(StandardCharsets.UTF_8)) {
      hash = (hash ^ (octet & 0xff)) * 0x100000001b3L;
    }
    hash = (hash ^ (hash >>> 33)) * 0xff51afd7ed558ccdL;
    hash = (hash ^ (hash >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return hash ^ (hash >>> 33);
  }
}
