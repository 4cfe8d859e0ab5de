package io.lumeo.s3.checksum;

import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Exception.Code;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/// The algorithms of `x-amz-checksum-*`. Values are big-endian and Base64-encoded.
public enum ChecksumAlgorithm {
  CRC32,
  CRC32C,
  CRC64NVME,
  SHA1,
  SHA256,
  SHA512,
  MD5;

  static final String TYPE_HEADER = "x-amz-checksum-type";

  /// The checksum of an object or a part.
  ///
  /// @param text Base64, followed by a hyphen and the part count for a composite checksum
  public record ChecksumValue(ChecksumAlgorithm algorithm, String text) {
    public ChecksumValue(ChecksumAlgorithm algorithm, byte[] bytes) {
      this(algorithm, Base64.getEncoder().encodeToString(bytes));
    }

    /// Finds the checksum in headers or metadata.
    public static Optional<ChecksumValue> find(Map<String, String> fields) {
      return Arrays.stream(values())
          .flatMap(each ->
              Optional.ofNullable(fields.get(each.header()))
                  .map(text -> new ChecksumValue(each, text))
                  .stream())
          .findFirst();
    }

    /// Whether this checksum matches the computed one. Clients may leave out the number of parts.
    public boolean matches(ChecksumValue actual) {
      return algorithm == actual.algorithm
          && (actual.text.equals(text) || actual.text.startsWith(text + "-"));
    }

    public String type() {
      return text.contains("-") ? "COMPOSITE" : "FULL_OBJECT";
    }

    public Map<String, String> headers() {
      return Map.of(algorithm.header(), text, TYPE_HEADER, type());
    }
  }

  /// Parses an algorithm name, ignoring case.
  ///
  /// @throws S3Exception if the algorithm is unknown
  public static ChecksumAlgorithm parse(String name) throws S3Exception {
    return Arrays.stream(values())
        .filter(each -> each.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() ->
            Code.INVALID_REQUEST.exception(
                "the checksum algorithm must be one of " + Arrays.toString(values())));
  }

  public String header() {
    return "x-amz-checksum-" + name().toLowerCase(Locale.ROOT);
  }

  public String element() {
    return "Checksum" + name();
  }

  public byte[] compute(byte[] bytes) {
    return newDigest().digest(bytes);
  }

  public MessageDigest newDigest() {
    return switch (this) {
      case CRC32 -> new CrcDigest(new CRC32(), Integer.BYTES);
      case CRC32C -> new CrcDigest(new CRC32C(), Integer.BYTES);
      case CRC64NVME -> new CrcDigest(new Crc64(), Long.BYTES);
      case SHA1 -> digest("SHA-1");
      case SHA256 -> digest("SHA-256");
      case SHA512 -> digest("SHA-512");
      case MD5 -> digest("MD5");
    };
  }

  /// Returns the polynomial for combining part checksums; present only for CRCs.
  Optional<CrcPolynomial> polynomial() {
    return switch (this) {
      case CRC32 -> Optional.of(new CrcPolynomial(0xEDB88320L, Integer.SIZE));
      case CRC32C -> Optional.of(new CrcPolynomial(0x82F63B78L, Integer.SIZE));
      case CRC64NVME -> Optional.of(new CrcPolynomial(Crc64.POLYNOMIAL, Long.SIZE));
      case SHA1, SHA256, SHA512, MD5 -> Optional.empty();
    };
  }

  private static MessageDigest digest(String name) {
    try {
      return MessageDigest.getInstance(name);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("this JDK does not provide " + name, e);
    }
  }

  /// Adapts a CRC to [MessageDigest].
  private static final class CrcDigest extends MessageDigest {
    private final java.util.zip.Checksum crc;
    private final int lengthBytes;

    CrcDigest(java.util.zip.Checksum crc, int lengthBytes) {
      super("CRC");
      this.crc = crc;
      this.lengthBytes = lengthBytes;
    }

    @Override
    protected void engineUpdate(byte octet) {
      crc.update(octet);
    }

    @Override
    protected void engineUpdate(byte[] bytes, int from, int count) {
      crc.update(bytes, from, count);
    }

    @Override
    protected byte[] engineDigest() {
      var all = ByteBuffer.allocate(Long.BYTES).putLong(crc.getValue()).array();
      crc.reset();
      return Arrays.copyOfRange(all, Long.BYTES - lengthBytes, Long.BYTES);
    }

    @Override
    protected void engineReset() {
      crc.reset();
    }
  }
}
