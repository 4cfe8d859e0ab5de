package io.lumeo.audit;

import io.lumeo.common.Ulid;
import java.time.Instant;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Generates strictly increasing ULIDs, even within a millisecond and when the clock goes back. Not
/// thread-safe.
final class UlidGenerator {
  private final RandomGenerator random;
  private @Nullable Ulid last;

  UlidGenerator(RandomGenerator random) {
    this.random = random;
  }

  String next(Instant time) {
    var fresh = Ulid.generate(time, random);
    var before = last;
    var next =
        before == null || fresh.timestamp().isAfter(before.timestamp()) ? fresh : before.next();
    last = next;
    return next.text();
  }
}
