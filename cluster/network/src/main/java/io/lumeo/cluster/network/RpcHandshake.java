package io.lumeo.cluster.network;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.SoftwareVersion;
import java.net.ProtocolException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/// The first message from each end of a connection. All versions must parse it, so it is a text
/// line, `PROTOCOL RELEASE INCARNATION`, to which later versions may append fields.
///
/// @param incarnation changes each time a node starts listening; 0 from a client
public record RpcHandshake(SoftwareVersion software, long incarnation) {
  static final int MAX_BYTES = 512;

  /// The handshake that clients send.
  static final RpcHandshake CLIENT = new RpcHandshake(SoftwareVersion.CURRENT, 0);

  private static final Pattern LINE =
      Pattern.compile("(\\d{1,4})\\.(\\d{1,4}) ([!-~]{1,64}) (\\d{1,10})(?: .*)?");

  static RpcHandshake ofNewIncarnation(SoftwareVersion software) {
    return new RpcHandshake(software, ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE));
  }

  static RpcHandshake of(RpcFrame frame) throws ProtocolException {
    var line = LINE.matcher(new String(frame.body(), US_ASCII));
    if (!line.matches()) {
      throw new ProtocolException("the peer's handshake has no valid version");
    }
    var protocol =
        new ProtocolVersion(Integer.parseInt(line.group(1)), Integer.parseInt(line.group(2)));
    return new RpcHandshake(
        new SoftwareVersion(line.group(3), protocol), Long.parseLong(line.group(4)));
  }

  RpcFrame frame() {
    var line = software.protocol() + " " + software.release() + " " + incarnation;
    return new RpcFrame(RpcFrame.Kind.DATA, 0, line.getBytes(US_ASCII), Payload.EMPTY);
  }
}
