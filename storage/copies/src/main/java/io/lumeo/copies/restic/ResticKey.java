package io.lumeo.copies.restic;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.macs.Poly1305;
import org.bouncycastle.crypto.params.KeyParameter;

/// Encrypts with AES-256-CTR and authenticates with Poly1305-AES, in the form `IV || ciphertext ||
/// MAC`. Thread-safe.
final class ResticKey {
  /// The AES-256 key, followed by Poly1305-AES's `k` and `r`.
  static final int BYTES = 64;

  static final int OVERHEAD_BYTES = 32;
  static final SecureRandom RANDOM = new SecureRandom();

  private static final int BLOCK_BYTES = 16;

  /// The JIT compiler replaces AES-CTR with its intrinsic only after many calls.
  private static final int STEP_BYTES = 16 << 10;

  private final SecretKeySpec encryption;
  private final SecretKeySpec nonceKey;
  private final byte[] multiplier;

  ResticKey(byte[] material) {
    encryption = new SecretKeySpec(material, 0, 32, "AES");
    nonceKey = new SecretKeySpec(material, 32, BLOCK_BYTES, "AES");
    multiplier = Arrays.copyOfRange(material, 48, BYTES);
  }

  static byte[] randomBytes(int count) {
    var bytes = new byte[count];
    RANDOM.nextBytes(bytes);
    return bytes;
  }

  byte[] encrypt(byte[] plaintext) {
    return encrypt(plaintext, plaintext.length);
  }

  byte[] encrypt(byte[] plaintext, int length) {
    var sealed = Arrays.copyOf(randomBytes(BLOCK_BYTES), length + OVERHEAD_BYTES);
    crypt(sealed, plaintext, 0, sealed, BLOCK_BYTES, length);
    System.arraycopy(mac(sealed), 0, sealed, BLOCK_BYTES + length, BLOCK_BYTES);
    return sealed;
  }

  /// Empty if the data was modified, or encrypted with another key.
  Optional<byte[]> decrypt(byte[] sealed) {
    int length = sealed.length - OVERHEAD_BYTES;
    if (length < 0
        || !MessageDigest.isEqual(
            mac(sealed), Arrays.copyOfRange(sealed, BLOCK_BYTES + length, sealed.length))) {
      return Optional.empty();
    }
    var plaintext = new byte[length];
    crypt(sealed, sealed, BLOCK_BYTES, plaintext, 0, length);
    return Optional.of(plaintext);
  }

  /// An HMAC for the index cache, with a key that is derived from this one. A new format of the
  /// cache needs a new label, which also changes the name of its file.
  Mac cacheMac() {
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(encryption.getEncoded(), mac.getAlgorithm()));
      mac.init(
          new SecretKeySpec(
              mac.doFinal("lumeo-index-cache-1".getBytes(StandardCharsets.UTF_8)),
              mac.getAlgorithm()));
      return mac;
    } catch (GeneralSecurityException e) {
      throw new AssertionError("HMAC-SHA256 is not available in this JDK", e);
    }
  }

  /// @param nonce begins with the IV
  private void crypt(byte[] nonce, byte[] source, int from, byte[] target, int to, int length) {
    try {
      var cipher = Cipher.getInstance("AES/CTR/NoPadding");
      cipher.init(Cipher.ENCRYPT_MODE, encryption, new IvParameterSpec(nonce, 0, BLOCK_BYTES));
      for (int done = 0; done < length; done += STEP_BYTES) {
        cipher.update(source, from + done, Math.min(STEP_BYTES, length - done), target, to + done);
      }
    } catch (GeneralSecurityException e) {
      throw new AssertionError("AES is not available in this JDK", e);
    }
  }

  @SuppressWarnings("InsecureCryptoUsage") // Poly1305-AES encrypts a single block
  private byte[] mac(byte[] sealed) {
    var oneTimeKey = Arrays.copyOf(multiplier, 2 * BLOCK_BYTES);
    try {
      var cipher = Cipher.getInstance("AES/ECB/NoPadding");
      cipher.init(Cipher.ENCRYPT_MODE, nonceKey);
      cipher.doFinal(sealed, 0, BLOCK_BYTES, oneTimeKey, BLOCK_BYTES);
    } catch (GeneralSecurityException e) {
      throw new AssertionError("AES is not available in this JDK", e);
    }
    var poly1305 = new Poly1305();
    poly1305.init(new KeyParameter(oneTimeKey));
    poly1305.update(sealed, BLOCK_BYTES, sealed.length - OVERHEAD_BYTES);
    var mac = new byte[BLOCK_BYTES];
    poly1305.doFinal(mac, 0);
    return mac;
  }
}
