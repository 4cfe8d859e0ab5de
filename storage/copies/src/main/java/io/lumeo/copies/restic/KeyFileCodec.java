package io.lumeo.copies.restic;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.storage.content.JobMemory;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import org.bouncycastle.crypto.generators.SCrypt;

/// Encodes key files, which hold the master key encrypted with a key that scrypt derives from a
/// password.
final class KeyFileCodec {

  private static final int SALT_BYTES = 64;
  private static final long MAX_MEMORY_BYTES = 256 << 20;
  private static final int MAX_PARALLELISM = 256;

  private KeyFileCodec() {}

  /// Creates a key file with a new master key.
  static byte[] create(String password, ScryptCost cost, Instant now) throws StorageException {
    var base64 = Base64.getEncoder();
    var master =
        Map.of(
            "encrypt", base64.encodeToString(ResticKey.randomBytes(32)),
            "mac",
                Map.of(
                    "k",
                    base64.encodeToString(ResticKey.randomBytes(16)),
                    "r",
                    base64.encodeToString(ResticKey.randomBytes(16))));
    var salt = ResticKey.randomBytes(SALT_BYTES);
    return Json.write(
        Map.of(
            "created",
            now,
            "username",
            LocalProcess.USER,
            "hostname",
            LocalProcess.HOST,
            "kdf",
            "scrypt",
            "N",
            cost.n(),
            "r",
            cost.r(),
            "p",
            cost.p(),
            "salt",
            base64.encodeToString(salt),
            "data",
            base64.encodeToString(derive(password, salt, cost).encrypt(Json.write(master)))));
  }

  /// Returns the master key; empty if the password is another one. The file is not authenticated,
  /// so its cost is bounded.
  static Optional<ResticKey> open(byte[] file, String password)
      throws InvalidJsonException, StorageException {
    var json = Json.read("it", file);
    var cost =
        new ScryptCost(
            ResticJson.number(json, "N"),
            ResticJson.number(json, "r"),
            ResticJson.number(json, "p"));
    if (!ResticJson.text(json, "kdf").equals("scrypt")
        || cost.n() < 2
        || Integer.bitCount(cost.n()) != 1
        || cost.r() < 2
        || cost.r() > MAX_PARALLELISM
        || 128L * cost.n() * cost.r() > MAX_MEMORY_BYTES
        || cost.p() < 1
        || cost.p() > MAX_PARALLELISM) {
      throw new InvalidJsonException("its key derivation parameters are not supported");
    }
    var plaintext =
        derive(password, ResticJson.base64(json, "salt"), cost)
            .decrypt(ResticJson.base64(json, "data"));
    if (plaintext.isEmpty()) {
      return Optional.empty();
    }
    var master = Json.read("it", plaintext.get());
    var material = new ByteArrayOutputStream();
    material.writeBytes(ResticJson.base64(master, "encrypt"));
    material.writeBytes(ResticJson.base64(Json.at(master, "mac"), "k"));
    material.writeBytes(ResticJson.base64(Json.at(master, "mac"), "r"));
    if (material.size() != ResticKey.BYTES) {
      throw ResticJson.invalid("data");
    }
    return Optional.of(new ResticKey(material.toByteArray()));
  }

  /// One at a time: each takes 32 MiB or more, and any viewer can make a server list a repository.
  private static synchronized ResticKey derive(String password, byte[] salt, ScryptCost cost)
      throws StorageException {
    try (var _ =
        JobMemory.reserve(
            128L * cost.r() * (cost.n() + 2L * cost.p()), "the key derivation of the repository")) {
      return new ResticKey(
          SCrypt.generate(
              password.getBytes(UTF_8), salt, cost.n(), cost.r(), cost.p(), ResticKey.BYTES));
    }
  }
}
