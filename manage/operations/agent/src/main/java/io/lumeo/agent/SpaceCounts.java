package io.lumeo.agent;

import io.lumeo.storage.Json;
import io.lumeo.storage.Records;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/// The last count of what deleting each volume of a pool would free. Counting can take minutes, so
/// lists show this. It is a file per pool in the state folder: a list must be quick, and so opens
/// no database.

public record SpaceCounts(Map<String, Count> byUuid) {
  private static final long MOST_BYTES = 64 << 20;

  /// What one volume held alone, and when.
  public record Count(long exclusiveBytes, Instant countedAt) {}

  /// The counts of one moment.
  public static SpaceCounts of(Map<String, Long> bytesByUuid, Instant at) {
    var counts = new HashMap<String, Count>();
    bytesByUuid.forEach((uuid, bytes) -> counts.put(uuid, new Count(bytes, at)));
    return new SpaceCounts(counts);
  }

  /// The stored counts of a pool; none if it was never counted.
  public static SpaceCounts read(Path state, String pool) {
    var file = file(state, pool);
    try {
      if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && Files.size(file) <= MOST_BYTES) {
        return Records.fromStoredTree(Json.read(Files.readAllBytes(file)), SpaceCounts.class);
      }
    } catch (IOException _) {
      // It is a cache: what cannot be read is shown as not counted, and the next count replaces it.
    }
    return new SpaceCounts(Map.of());
  }

  /// Replaces the stored counts of a pool.
  public void write(Path state, String pool) throws IOException {
    var next = Files.createTempFile(Files.createDirectories(state), "space-", ".new");
    try {
      Files.write(next, Json.write(this));
      Files.move(next, file(state, pool), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(next);
    }
  }

  /// The uuid comes from a host, so it is not trusted to be a file name.
  private static Path file(Path state, String pool) {
    return state.resolve("space-" + pool.replaceAll("[^A-Za-z0-9-]", "_") + ".json");
  }
}
