package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.http.SecretGenerator;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Set;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// The owner's token for a directory's server: 256 random bits in a file that only the owner can
/// read.
public final class OwnerAccessToken {
  /// The header in which a client sends a random challenge.
  public static final String CHALLENGE = "Lumeo-Challenge";

  /// The header in which the server answers with its [#proof].
  public static final String PROOF = "Lumeo-Proof";

  private static final String FILE = "token";
  private static final int MAX_BYTES = 4096;
  private static final String HMAC = "HmacSHA256";

  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString(TrustedDirectory.PRIVATE);

  private final byte[] text;

  /// Lazy, because it asks the user database, for which a server must not wait.
  private final Supplier<UserPrincipal> owner;

  private OwnerAccessToken(String text, Supplier<UserPrincipal> owner) {
    this.text = text.getBytes(StandardCharsets.US_ASCII);
    this.owner = owner;
  }

  /// Reads or creates the token for a directory's server. A token that other users can read is
  /// rejected as possibly compromised.
  ///
  /// @throws StorageException.Denied if another user could have chosen it
  public static OwnerAccessToken readOrCreate(Path directory) throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      dir.requireOwnedByCaller();
      if (dir.exists(FILE) && dir.check(FILE).size() > 0) {
        requirePrivate(directory.resolve(FILE), dir.check(FILE).permissions());
      } else {
        dir.write(
            FILE,
            (SecretGenerator.next() + "\n").getBytes(StandardCharsets.US_ASCII),
            TrustedDirectory.PRIVATE);
      }
      return read(dir, directory);
    }
  }

  /// Returns whether a server has created a token in `directory`.
  public static boolean existsIn(Path directory) {
    return Files.exists(directory.resolve(FILE));
  }

  /// Creates a token that no client can use, for a server whose token file in `directory` is
  /// unusable.
  public static OwnerAccessToken ephemeral(Path directory) throws IOException {
    return new OwnerAccessToken(
        SecretGenerator.next(), Files.readAttributes(directory, PosixFileAttributes.class)::owner);
  }

  private static void requirePrivate(Path file, Set<PosixFilePermission> permissions)
      throws StorageException {
    if (!OWNER_ONLY.containsAll(permissions)) {
      throw new StorageException.InvalidArgument(
          "%s is readable by other users (%s); delete it, and the server creates a new token"
              .formatted(file, PosixFilePermissions.toString(permissions)));
    }
  }

  /// Reads the token of a directory that is being served.
  ///
  /// @throws StorageException.Denied if the file is not trusted
  public static OwnerAccessToken read(Path directory) throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      return read(dir, directory);
    }
  }

  private static OwnerAccessToken read(TrustedDirectory dir, Path directory) throws IOException {
    var text = new String(dir.read(FILE, MAX_BYTES), StandardCharsets.US_ASCII).strip();
    if (!text.matches("[0-9a-f]{64}")) {
      throw new StorageException.InvalidArgument(
          directory.resolve(FILE)
              + " does not contain a valid token; delete the file, and the server creates a new one");
    }
    // Another user could have put any file of root's in its place since it was read.
    var isForeign = dir.foreignOwner().isPresent();
    return new OwnerAccessToken(text, isForeign ? dir::owner : dir.check(FILE)::owner);
  }

  /// Computes the challenge response, which shows that the server knows the token without revealing
  /// it: an HMAC of the challenge and the connection. A relay to the real server uses another
  /// connection and so gets a different value.
  ///
  /// @param client the TCP endpoint that sent the challenge
  /// @param server the other endpoint
  public String proof(String challenge, SocketAddress client, SocketAddress server) {
    var message =
        String.join(
            "\n",
            PROOF,
            String.valueOf(NetworkNamespace.CURRENT),
            endpoint(client),
            endpoint(server),
            challenge);
    try {
      var mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(text, HMAC));
      return HexFormat.of().formatHex(mac.doFinal(message.getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every Java runtime has " + HMAC, e);
    }
  }

  /// Without host names and scopes, which the two ends may write differently.
  private static String endpoint(SocketAddress address) {
    var internet = (InetSocketAddress) address;
    return HexFormat.of().formatHex(internet.getAddress().getAddress()) + ":" + internet.getPort();
  }

  /// The user that the server runs as: the owner of another user's directory, otherwise the file's
  /// owner.
  public UserPrincipal owner() {
    return owner.get();
  }

  /// The value of the `Authorization` header.
  public String authorization() {
    return "Bearer " + new String(text, StandardCharsets.US_ASCII);
  }

  /// Compares an `Authorization` header with this token in constant time.
  public boolean matches(String authorization) {
    return MessageDigest.isEqual(
        authorization().getBytes(StandardCharsets.US_ASCII),
        authorization.getBytes(StandardCharsets.UTF_8));
  }

  /// Formats the token. Omits the secret, since tokens may be logged.
  @Override
  public String toString() {
    return "Token(…)";
  }
}
