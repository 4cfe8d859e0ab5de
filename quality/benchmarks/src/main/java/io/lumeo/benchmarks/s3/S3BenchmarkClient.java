package io.lumeo.benchmarks.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lumeo.benchmarks.s3.S3ClusterUnderTest.Endpoint;
import io.lumeo.s3.auth.AwsSignatureV4;
import io.lumeo.s3.auth.S3SigningKey;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;

/// A minimal S3 client on one persistent HTTP/1.1 connection. An SDK would use more CPU time than
/// some of the servers, with which it shares the cores. Requests are signed, but their bodies are
/// not. Servers accept the signatures for 15 minutes after the client is created. Not thread-safe.
public final class S3BenchmarkClient implements Closeable {
  static final String BUCKET = "benchmark";

  private static final String SIGNED_HEADERS = "host;x-amz-content-sha256;x-amz-date";
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final Socket socket;
  private final DataInputStream input;
  private final OutputStream output;
  private final String time;
  private final String scope;
  private final String credential;
  private final String headers;
  private final S3SigningKey key;

  /// The body of the last response.
  private byte[] body = new byte[0];

  private int bodyBytes;

  public S3BenchmarkClient(Endpoint endpoint) throws IOException {
    socket = new Socket(endpoint.url().getHost(), endpoint.url().getPort());
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    output = new BufferedOutputStream(socket.getOutputStream());
    time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString().replaceAll("[-:]", "");
    scope = time.substring(0, 8) + "/us-east-1/s3/aws4_request";
    credential = endpoint.keyId() + "/" + scope;
    headers =
        "host:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n"
            .formatted(endpoint.url().getAuthority(), AwsSignatureV4.UNSIGNED_PAYLOAD, time);
    key = new S3SigningKey(endpoint.secret(), scope);
  }

  public void createBucket() throws IOException {
    call("PUT", "/" + BUCKET, "", EMPTY);
  }

  public void put(String name, ByteBuffer content) throws IOException {
    call("PUT", "/" + BUCKET + "/" + name, "", content);
  }

  /// Downloads an object.
  ///
  /// @throws IOException if the object differs from the expected content
  public void get(String name, ByteBuffer expected) throws IOException {
    call("GET", "/" + BUCKET + "/" + name, "", EMPTY);
    if (expected.mismatch(ByteBuffer.wrap(body, 0, bodyBytes)) >= 0) {
      throw new IOException("object %s differs from the uploaded content".formatted(name));
    }
  }

  /// Lists all pages of a prefix, and returns the number of keys.
  public int list(String prefix) throws IOException {
    var query = "list-type=2&max-keys=1000&prefix=" + URLEncoder.encode(prefix, ISO_8859_1);
    int count = 0;
    for (var continuation = ""; ; ) {
      call("GET", "/" + BUCKET, continuation + query, EMPTY);
      var page = bodyText();
      for (int at = page.indexOf("<Key>"); at >= 0; at = page.indexOf("<Key>", at + 1)) {
        count++;
      }
      if (!page.contains("<IsTruncated>true")) {
        return count;
      }
      int begin = page.indexOf('>', page.indexOf("<NextContinuationToken>")) + 1;
      var token = page.substring(begin, page.indexOf('<', begin));
      continuation = "continuation-token=" + URLEncoder.encode(token, ISO_8859_1) + "&";
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  /// @param query encoded and sorted by name
  private void call(String method, String path, String query, ByteBuffer content)
      throws IOException {
    var head =
        (method + " " + path + (query.isEmpty() ? "" : "?" + query) + " HTTP/1.1\n")
            + headers
            + ("authorization:" + authorization(method, path, query) + "\n")
            + ("content-length:" + content.remaining() + "\n\n");
    output.write(head.replace("\n", "\r\n").getBytes(ISO_8859_1));
    output.write(content.array(), content.arrayOffset() + content.position(), content.remaining());
    output.flush();
    var status = readLine();
    readHeadersAndBody();
    if (!status.startsWith("HTTP/1.1 200")) {
      throw new IOException("%s %s failed with %s: %s".formatted(method, path, status, bodyText()));
    }
  }

  private String authorization(String method, String path, String query) {
    var request =
        String.join(
            "\n", method, path, query, headers, SIGNED_HEADERS, AwsSignatureV4.UNSIGNED_PAYLOAD);
    var digest = ChecksumAlgorithm.SHA256.compute(request.getBytes(ISO_8859_1));
    var signature = key.sign(S3SigningKey.ALGORITHM, time, scope, HexFormat.of().formatHex(digest));
    return S3SigningKey.ALGORITHM
        + (" Credential=" + credential)
        + (", SignedHeaders=" + SIGNED_HEADERS)
        + (", Signature=" + signature);
  }

  private void readHeadersAndBody() throws IOException {
    int lengthBytes = 0;
    boolean chunked = false;
    for (var line = readLine(); !line.isEmpty(); line = readLine()) {
      int colon = line.indexOf(':');
      switch (line.substring(0, colon).toLowerCase(Locale.ROOT)) {
        case "content-length" -> lengthBytes = Integer.parseInt(line.substring(colon + 1).strip());
        case "transfer-encoding" -> chunked = true;
        default -> {}
      }
    }
    bodyBytes = 0;
    readBody(lengthBytes);
    while (chunked) {
      int chunkBytes = Integer.parseInt(readLine(), 16);
      readBody(chunkBytes);
      readLine();
      chunked = chunkBytes > 0;
    }
  }

  private void readBody(int lengthBytes) throws IOException {
    if (bodyBytes + lengthBytes > body.length) {
      body = Arrays.copyOf(body, 2 * bodyBytes + lengthBytes);
    }
    input.readFully(body, bodyBytes, lengthBytes);
    bodyBytes += lengthBytes;
  }

  private String readLine() throws IOException {
    var line = new StringBuilder();
    for (int next = input.readUnsignedByte(); next != '\n'; next = input.readUnsignedByte()) {
      line.append((char) next);
    }
    return line.toString().strip();
  }

  private String bodyText() {
    return new String(body, 0, bodyBytes, ISO_8859_1);
  }
}
