package io.lumeo.filesystem;

import io.lumeo.block.PinnedFile;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/// An open key file of this host. All its bytes are the key, including a final newline, as for
/// `cryptsetup`, QEMU and `virsh`.
public final class LuksKeyFile implements Closeable {
  private static final int MAX_BYTES = 8192;

  /// 256 bits in hexadecimal or Base64.
  private static final Pattern GENERATED =
      Pattern.compile("(\\p{XDigit}{64}|[A-Za-z0-9+/]{43}=)\n?");

  private final Path name;
  private final PinnedFile file;

  private LuksKeyFile(Path name, PinnedFile file) {
    this.name = name;
    this.file = file;
  }

  /// Opens a file, without following another user's link to a file that this user does not own.
  ///
  /// @throws IOException if it is missing, empty or untrusted
  public static LuksKeyFile open(Path path) throws IOException {
    if (!Files.isRegularFile(path) || !Files.isReadable(path) || Files.size(path) == 0) {
      throw new StorageException.NotFound(
          "the key file %s is missing, empty or not a readable regular file; check the path"
              .formatted(path));
    }
    return new LuksKeyFile(path.toAbsolutePath(), TrustedDirectory.pin(path));
  }

  /// Its absolute path.
  public Path name() {
    return name;
  }

  /// The path to give to another program.
  ///
  /// @throws IOException if `/proc` is not mounted
  public String argument() throws IOException {
    return file.path().toString();
  }

  /// Checks a key that is to be added, and returns the options of `cryptsetup` for it. A slow
  /// derivation protects a passphrase against guessing, and adds nothing to a generated key.
  ///
  /// @throws StorageException.InvalidArgument if QEMU could not use it: that rejects anything but
  ///   UTF-8, and stops at a NUL
  public List<String> derivationOptions() throws IOException {
    try (var in = Files.newInputStream(file.path())) {
      var bytes = in.readNBytes(MAX_BYTES + 1);
      var text = new String(bytes, StandardCharsets.UTF_8);
      if (bytes.length > MAX_BYTES
          || text.isBlank()
          || text.indexOf(0) >= 0
          || !Arrays.equals(bytes, text.getBytes(StandardCharsets.UTF_8))) {
        throw new StorageException.InvalidArgument(
            "the key in %s is not text of up to 8 KiB, which QEMU requires; generate one with 'head -c 32 /dev/urandom | base64'"
                .formatted(name));
      }
      return GENERATED.matcher(text).matches()
          ? List.of("--pbkdf-force-iterations=1000")
          : List.of();
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
