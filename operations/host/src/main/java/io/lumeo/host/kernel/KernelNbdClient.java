package io.lumeo.host.kernel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.common.text.UnitFormat;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;

/// Connects the kernel's NBD devices to Unix sockets, through the generic netlink interface of
/// `linux/nbd-netlink.h`. Unlike `nbd-client`, it names the device in sysfs, and can give a device
/// a new connection and size while its I/O waits.
@SuppressWarnings("ByteBufferBackingArray") // every buffer comes from ByteBuffer.allocate
final class KernelNbdClient {
  private static final int AF_UNIX = 1;
  private static final int AF_NETLINK = 16;
  private static final int SOCK_STREAM = 1;
  private static final int SOCK_RAW = 3;
  private static final int NETLINK_GENERIC = 16;

  private static final int NLMSG_ERROR = 2;
  private static final short NLM_F_REQUEST_AND_ACK = 5;
  private static final int NLA_F_NESTED = 0x8000;
  private static final int NLMSG_HEADER_BYTES = 16;
  private static final int GENL_HEADER_BYTES = 4;
  private static final int GENL_ID_CTRL = 0x10;
  private static final int CTRL_CMD_GETFAMILY = 3;
  private static final int CTRL_ATTR_FAMILY_ID = 1;
  private static final int CTRL_ATTR_FAMILY_NAME = 2;

  private static final int CMD_CONNECT = 1;
  private static final int CMD_DISCONNECT = 2;
  private static final int CMD_RECONFIGURE = 3;
  private static final int ATTR_INDEX = 1;
  private static final int ATTR_SIZE_BYTES = 2;
  private static final int ATTR_BLOCK_SIZE_BYTES = 3;
  private static final int ATTR_TIMEOUT = 4;
  private static final int ATTR_SERVER_FLAGS = 5;
  private static final int ATTR_CLIENT_FLAGS = 6;
  private static final int ATTR_SOCKETS = 7;
  private static final int ATTR_DEAD_CONN_TIMEOUT = 8;
  private static final int ATTR_BACKEND_IDENTIFIER = 10;
  private static final int SOCK_ITEM = 1;
  private static final int SOCK_FD = 1;
  private static final int FLAG_READ_ONLY = 2;
  private static final int CFLAG_DISCONNECT_ON_CLOSE = 2;

  private static final int GREETING_BYTES = 18;
  private static final int FIXED_NEWSTYLE_AND_NO_ZEROES = 3;
  private static final int OPT_EXPORT_NAME = 1;
  private static final int EXPORT_REPLY_BYTES = 10;

  private final int family;

  private KernelNbdClient(int family) {
    this.family = family;
  }

  /// Returns the client if the `nbd` module is loaded and this process is in the host's network
  /// namespace. Linux 5.14 is the first that stores a device's name.
  static Optional<KernelNbdClient> find() throws IOException {
    var release = System.getProperty("os.version").split("\\D", -1);
    if (Integer.parseInt(release[0]) * 1000 + Integer.parseInt(release[1]) < 5_014) {
      return Optional.empty();
    }
    return familyId("nbd").map(KernelNbdClient::new);
  }

  /// Looks up a generic netlink family.
  private static Optional<Integer> familyId(String name) throws IOException {
    try {
      var reply = request(GENL_ID_CTRL, CTRL_CMD_GETFAMILY, text(CTRL_ATTR_FAMILY_NAME, name));
      return Optional.of(Short.toUnsignedInt(seek(reply, CTRL_ATTR_FAMILY_ID).getShort()));
    } catch (StorageException.NotFound _) {
      return Optional.empty();
    }
  }

  /// Connects a free device, and returns its path. `name` appears in `/sys/block/nbdN/backend`.
  Path connect(Path socket, String name, boolean readOnly) throws IOException {
    try (var connection = Socket.open(AF_UNIX, SOCK_STREAM, 0)) {
      var export = handshake(connection, socket);
      var reply =
          request(
              family,
              CMD_CONNECT,
              number(ATTR_SIZE_BYTES, export.getLong()),
              number(
                  ATTR_SERVER_FLAGS,
                  Short.toUnsignedLong(export.getShort()) | (readOnly ? FLAG_READ_ONLY : 0)),
              number(ATTR_BLOCK_SIZE_BYTES, UnitFormat.SECTOR_BYTES),
              // With a timeout, the kernel would fail requests that wait for a restarting server.
              number(ATTR_TIMEOUT, 0),
              number(ATTR_DEAD_CONN_TIMEOUT, KernelDevices.RECONNECT_SECONDS),
              text(ATTR_BACKEND_IDENTIFIER, name),
              sockets(connection));
      return Path.of("/dev/nbd" + seek(reply, ATTR_INDEX).getInt());
    }
  }

  /// Replaces a device's connection if it is dead, and adopts the export's size.
  void reconnect(Path device, Path socket, String name) throws IOException {
    try (var connection = Socket.open(AF_UNIX, SOCK_STREAM, 0)) {
      var size = number(ATTR_SIZE_BYTES, handshake(connection, socket).getLong());
      var backend = text(ATTR_BACKEND_IDENTIFIER, name);
      // Separately, because a new size waits for the requests that wait for the connection.
      request(family, CMD_RECONFIGURE, index(device), backend, sockets(connection));
      request(family, CMD_RECONFIGURE, index(device), backend, size);
    }
  }

  /// Makes the kernel disconnect a device when its last user closes it.
  void disconnectOnClose(Path device, String name) throws IOException {
    request(
        family,
        CMD_RECONFIGURE,
        index(device),
        text(ATTR_BACKEND_IDENTIFIER, name),
        number(ATTR_CLIENT_FLAGS, CFLAG_DISCONNECT_ON_CLOSE));
  }

  /// Disconnects a device. Its pending requests fail.
  void disconnect(Path device) throws IOException {
    request(family, CMD_DISCONNECT, index(device));
  }

  private static byte[] sockets(Socket connection) {
    var descriptor = attribute(SOCK_FD, buffer(4).putInt(connection.descriptor()).array());
    return attribute(ATTR_SOCKETS | NLA_F_NESTED, attribute(SOCK_ITEM | NLA_F_NESTED, descriptor));
  }

  /// Connects to the default export, and returns its size and flags.
  private static ByteBuffer handshake(Socket connection, Path socket) throws IOException {
    connection.connect(socket);
    connection.readFully(GREETING_BYTES);
    connection.write(
        ByteBuffer.allocate(20)
            .putInt(FIXED_NEWSTYLE_AND_NO_ZEROES)
            .put("IHAVEOPT".getBytes(UTF_8))
            .putInt(OPT_EXPORT_NAME)
            .putInt(0)
            .array());
    return connection.readFully(EXPORT_REPLY_BYTES);
  }

  /// Sends a request, and returns the attributes of its reply, if it has one.
  private static ByteBuffer request(int family, int command, byte[]... attributes)
      throws IOException {
    int headerBytes = NLMSG_HEADER_BYTES + GENL_HEADER_BYTES;
    int length = headerBytes + Stream.of(attributes).mapToInt(bytes -> bytes.length).sum();
    var message = buffer(length).putInt(length).putShort((short) family);
    message.putShort(NLM_F_REQUEST_AND_ACK).putLong(0); // no sequence number or port
    message.put((byte) command).put((byte) 1).putShort((short) 0);
    Stream.of(attributes).forEach(message::put);
    try (var netlink = Socket.open(AF_NETLINK, SOCK_RAW, NETLINK_GENERIC)) {
      netlink.write(message.array());
      var result = buffer(0);
      while (true) {
        var reply = ByteBuffer.wrap(netlink.read(8192)).order(ByteOrder.nativeOrder());
        if (reply.getShort(4) == NLMSG_ERROR) {
          check(reply.getInt(NLMSG_HEADER_BYTES), "netlink command " + command);
          return result;
        }
        result = reply.position(headerBytes);
      }
    }
  }

  /// Positions `attributes` at the value of one of them.
  private static ByteBuffer seek(ByteBuffer attributes, int type) {
    while (true) {
      int next = attributes.position() + aligned(attributes.getShort());
      if (attributes.getShort() == type) {
        return attributes;
      }
      attributes.position(next);
    }
  }

  private static byte[] index(Path device) {
    int index = Integer.parseInt(device.toString().substring("/dev/nbd".length()));
    return attribute(ATTR_INDEX, buffer(4).putInt(index).array());
  }

  private static byte[] number(int type, long value) {
    return attribute(type, buffer(8).putLong(value).array());
  }

  private static byte[] text(int type, String value) {
    return attribute(type, (value + "\0").getBytes(UTF_8));
  }

  private static byte[] attribute(int type, byte[] value) {
    int length = 4 + value.length;
    return buffer(aligned(length))
        .putShort((short) length)
        .putShort((short) type)
        .put(value)
        .array();
  }

  private static int aligned(int length) {
    return (length + 3) & ~3;
  }

  private static ByteBuffer buffer(int length) {
    return ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
  }

  private static int check(int result, String call) throws StorageException {
    if (result >= 0) {
      return result;
    }
    var message = "cannot configure an NBD device: %s: %s".formatted(call, Errno.describe(-result));
    throw result == -Errno.ENOENT
        ? new StorageException.NotFound(message)
        : new StorageException.Failed(message);
  }

  /// A socket whose descriptor can be passed to the kernel, which the JDK's cannot.
  private record Socket(int descriptor) implements Closeable {
    static Socket open(int domain, int type, int protocol) throws IOException {
      return new Socket(check(LinuxSyscalls.socket(domain, type, protocol), "socket"));
    }

    void connect(Path path) throws IOException {
      var name = (path + "\0").getBytes(UTF_8);
      var address = buffer(2 + name.length).putShort((short) AF_UNIX).put(name).array();
      check(LinuxSyscalls.connect(descriptor, address), "connect to " + path);
    }

    /// A message of this size is never written in part.
    void write(byte[] message) throws IOException {
      check(LinuxSyscalls.write(descriptor, message), "write");
    }

    byte[] read(int maxBytes) throws IOException {
      var bytes = new byte[maxBytes];
      int count = check(LinuxSyscalls.read(descriptor, bytes), "read");
      if (count == 0) {
        throw new EOFException("cannot configure an NBD device: the connection was closed");
      }
      return Arrays.copyOf(bytes, count);
    }

    ByteBuffer readFully(int count) throws IOException {
      var bytes = ByteBuffer.allocate(count);
      while (bytes.hasRemaining()) {
        bytes.put(read(bytes.remaining()));
      }
      return bytes.flip();
    }

    @Override
    public void close() throws IOException {
      check(LinuxSyscalls.close(descriptor), "close");
    }
  }
}
