package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.stream.Stream;

/// The life of an encrypted volume on any system. Needs root.
///
/// @param lumeo runs a command on that system
/// @param system the start of an address on it
public record EncryptedVolumeScenario(
    Function<Object[], ExternalTool.Result> lumeo, String system, Path scratch) {
  public static final String PLAINTEXT = "attack at dawn, bring biscuits";

  /// Writes a key that needs no slow derivation. Each hexadecimal digit gives another key.
  public static Path key(Path directory, char digit) throws IOException {
    return Files.writeString(
        directory.resolve(digit + ".key"), "0123456789abcde%c".formatted(digit).repeat(4) + "\n");
  }

  /// Leaves the volume `secret` with the key `b`, and its snapshot `old` with the key `a`. Both
  /// have [#PLAINTEXT] in `/note`.
  public void run(Object... creationOptions) throws IOException {
    var volume = system + "secret";
    var a = key(scratch, 'a');
    var b = key(scratch, 'b');
    var mount = scratch.resolve("mnt");
    lumeo(
            Stream.concat(
                    Stream.of("volume", "create", volume, "400M", "--encrypt", "--key-file", a),
                    Stream.of(creationOptions))
                .toArray())
        .expectSuccess();
    assertThat(
            lumeo("volume", "mount", volume, mount, "--fs", "ext4", "--key-file", b)
                .expectExit(8)
                .stderr())
        .contains("b.key does not open 'secret'");

    lumeo("volume", "mount", volume, mount, "--fs", "xfs").expectSuccess();
    try {
      Files.writeString(mount.resolve("note"), PLAINTEXT);
      lumeo("snapshot", "create", volume, "old").expectSuccess();
      lumeo("volume", "change-key", volume, "--key-file", a, "--new-key-file", b).expectSuccess();
      lumeo("volume", "resize", volume, "800M").expectSuccess();
      assertThat(mount.toFile().getTotalSpace()).isGreaterThan(700L << 20);
    } finally {
      lumeo("volume", "umount", mount).expectSuccess();
    }

    lumeo("volume", "mount", volume, mount, "--key-file", a).expectExit(8);
    expectNote(volume, b);
    expectNote(volume + "@old", a);
  }

  /// Mounts a volume or snapshot, and checks its content.
  public void expectNote(String address, Path key) {
    var mount = scratch.resolve("mnt");
    lumeo("volume", "mount", address, mount, "--key-file", key).expectSuccess();
    try {
      assertThat(mount.resolve("note")).hasContent(PLAINTEXT);
    } finally {
      lumeo("volume", "umount", mount).expectSuccess();
    }
  }

  /// Searches all files in a directory for the plaintext and the keys.
  public static void expectNoSecretIn(Path directory) {
    assertThat(
            ExternalTool.named("grep")
                .run(
                    "-rlF",
                    "-e",
                    PLAINTEXT,
                    "-e",
                    "abcdea0123456789",
                    "-e",
                    "abcdeb0123456789",
                    directory)
                .stdout())
        .isEmpty();
  }

  private ExternalTool.Result lumeo(Object... arguments) {
    return lumeo.apply(arguments);
  }
}
