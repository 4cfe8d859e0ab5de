package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;

/// Computes S3-compatible ETags. MD5 only identifies content here and provides no security.
public final class EtagCalculator {
  private EtagCalculator() {}

  /// Reads the stream to its end and returns its ETag.
  public static String of(InputStream bytes) throws IOException {
    var digest = digest();
    new DigestInputStream(bytes, digest).transferTo(OutputStream.nullOutputStream());
    return of(digest);
  }

  /// Wraps a stream so that it fails with `INVALID` at its end unless the data has this ETag.
  public static InputStream verifying(String etag, InputStream bytes) {
    return new VerifyingStream(etag, bytes);
  }

  static MessageDigest digest() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("this JDK does not provide MD5", e);
    }
  }

  static String of(MessageDigest digest) {
    return HexFormat.of().formatHex(digest.digest());
  }

  static String ofParts(List<MultipartUpload.Part> parts) {
    return multipart(parts.stream().map(MultipartUpload.Part::etag).toList());
  }

  /// Returns the ETag of a file from those of its parts.
  public static String multipart(List<String> etags) {
    var digest = digest();
    etags.forEach(etag -> digest.update(HexFormat.of().parseHex(etag)));
    return of(digest) + "-" + etags.size();
  }

  /// Whether an ETag is that of a multipart upload.
  public static boolean isMultipart(String etag) {
    return etag.contains("-");
  }

  private static final class VerifyingStream extends DigestInputStream implements Md5VerifyingBody {
    private final String etag;
    private Supplier<byte[]> md5 = () -> digest.digest();
    private boolean verified;

    VerifyingStream(String etag, InputStream bytes) {
      super(bytes, digest());
      this.etag = etag;
    }

    @Override
    public void useMd5(Supplier<byte[]> shared) {
      on(false);
      md5 = shared;
    }

    @Override
    public int read() throws IOException {
      return checked(super.read());
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      return checked(super.read(target, offset, length));
    }

    private int checked(int result) throws ClusterException {
      if (result < 0 && !verified) {
        if (!HexFormat.of().formatHex(md5.get()).equalsIgnoreCase(etag)) {
          throw new ClusterException(
              Code.INVALID, "the received data does not match the given MD5; send it again");
        }
        verified = true;
      }
      return result;
    }
  }
}
