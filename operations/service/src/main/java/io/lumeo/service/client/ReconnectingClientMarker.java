package io.lumeo.service.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;

/// A file in a pool's directory that records that a client, usually a virtual machine, will
/// reconnect to a volume and cannot detect a rollback. An idle one stays disconnected after a
/// server restart. A marker from an earlier boot, or in a copy of the directory, does not count.
///
/// @param volume its UUID
public record ReconnectingClientMarker(Path directory, String volume) {
  private static final int MAX_BYTES = 256;
  private static final String PREFIX = "client-";

  /// Records the client.
  ///
  /// @throws IOException if the marker cannot be written
  public void write() throws IOException {
    try (var pool = TrustedDirectory.open(directory)) {
      pool.write(name(), content(), TrustedDirectory.READABLE);
    }
  }

  /// Whether a client is recorded.
  ///
  /// @throws IOException if the marker cannot be read
  public boolean exists() throws IOException {
    if (!Files.exists(directory.resolve(name()))) {
      return false;
    }
    try (var pool = TrustedDirectory.open(directory)) {
      return Arrays.equals(pool.read(name(), MAX_BYTES), content());
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  /// Forgets the client.
  ///
  /// @throws IOException if the marker cannot be deleted
  public void remove() throws IOException {
    try (var pool = TrustedDirectory.open(directory)) {
      pool.delete(name());
    }
  }

  /// Whether a file in a pool's directory is a marker.
  public static boolean isMarker(String name) {
    return name.matches(PREFIX + "[A-Za-z0-9-]{32,64}");
  }

  /// Repeats the valid markers of a pool in its new directory.
  ///
  /// @throws IOException if a directory is inaccessible
  public static void move(Path source, Path target) throws IOException {
    try (var pool = TrustedDirectory.open(source)) {
      for (var name : pool.list().stream().filter(ReconnectingClientMarker::isMarker).toList()) {
        var volume = URLDecoder.decode(name.substring(PREFIX.length()), UTF_8);
        if (new ReconnectingClientMarker(source, volume).exists()) {
          new ReconnectingClientMarker(target, volume).write();
        }
      }
    }
  }

  /// The UUID may come from another user's server.
  private String name() {
    return PREFIX + URLEncoder.encode(volume, UTF_8);
  }

  private byte[] content() throws IOException {
    var boot = Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).getFirst();
    return "%s %s %s%n"
        .formatted(
            boot,
            Files.getAttribute(directory, "unix:dev"),
            Files.getAttribute(directory, "unix:ino"))
        .getBytes(UTF_8);
  }
}
