package io.lumeo.agent.process;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/// Sends datagrams to a Unix socket, which the JDK cannot do. Its descriptor stays open for the
/// life of the process, so that it works when no process, thread or descriptor can be created.
/// Thread-safe.
final class UnixDatagramSender implements SystemdNotifier.Transport {
  private static final short AF_UNIX = 1;
  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_NONBLOCK = 0x800;

  private final String path;
  private int descriptor = -1; // guarded by this

  /// @param path of the receiver; `@` begins an abstract address
  UnixDatagramSender(String path) {
    this.path = path;
  }

  /// Connects each time, because the receiver may have replaced its socket. Never blocks.
  @Override
  public synchronized void send(String message) throws IOException {
    if (descriptor < 0) {
      descriptor = require(LinuxSyscalls.socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0));
    }
    require(LinuxSyscalls.connect(descriptor, address()));
    require(LinuxSyscalls.write(descriptor, message.getBytes(StandardCharsets.UTF_8)));
  }

  private byte[] address() {
    var name = path.replaceFirst("^@", "\0").getBytes(StandardCharsets.UTF_8);
    var address = new byte[Short.BYTES + name.length];
    ByteBuffer.wrap(address).order(ByteOrder.nativeOrder()).putShort(AF_UNIX).put(name);
    return address;
  }

  private int require(int result) throws IOException {
    if (result < 0) {
      throw new IOException("cannot send to %s: %s".formatted(path, Errno.describe(-result)));
    }
    return result;
  }
}
