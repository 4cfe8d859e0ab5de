package io.lumeo.host.kernel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.nbd.client.LocalNbdExport.NegotiatedSocket;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Connects the kernel's NBD devices to Unix sockets, through the generic netlink interface of
/// `linux/nbd-netlink.h`. Unlike `nbd-client`, it names the device in sysfs, and can give a device
/// a new connection and size while its I/O waits.
@SuppressWarnings("ByteBufferBackingArray") // every buffer comes from ByteBuffer.allocate
final class KernelNbdClient {

  private static final int AF_NETLINK = 16;
  private static final int SOCK_NONBLOCK = 0x800;
  private static final int SOL_NETLINK = 270;
  private static final int NETLINK_ADD_MEMBERSHIP = 1;
  private static final int SOCKADDR_NL_BYTES = 12;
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
  private static final int CTRL_ATTR_MCAST_GROUPS = 7;
  private static final int CTRL_ATTR_MCAST_GRP_ID = 2;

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

  /// Far above the devices that other programs use by habit, as in `qemu-nbd -d /dev/nbd0`. The
  /// kernel creates a device on demand.
  private static final int FIRST_INDEX = 1000;

  private final int family;

  /// The only multicast group, whose only message is `NBD_CMD_LINK_DEAD`.
  private final int group;

  private KernelNbdClient(ByteBuffer description) {
    int start = description.position();
    this.family = Short.toUnsignedInt(seek(description, CTRL_ATTR_FAMILY_ID).getShort());
    var firstGroup = seek(seek(description.position(start), CTRL_ATTR_MCAST_GROUPS), 1);
    this.group = seek(firstGroup, CTRL_ATTR_MCAST_GRP_ID).getInt();
  }

  /// Returns the client if the `nbd` module is loaded and this process is in the host's network
  /// namespace. Linux 5.14 is the first that stores a device's name.
  static Optional<KernelNbdClient> find() throws IOException {
    if (!LinuxSyscalls.isKernelAtLeast(5, 14)) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new KernelNbdClient(
              request(GENL_ID_CTRL, CTRL_CMD_GETFAMILY, text(CTRL_ATTR_FAMILY_NAME, "nbd"))));
    } catch (StorageException.NotFound _) {
      return Optional.empty();
    }
  }

  /// Connects a free device, and returns its path. `name` appears in `/sys/block/nbdN/backend`.
  Path connect(NegotiatedSocket connection, String name, boolean readOnly) throws IOException {
    for (int index = FIRST_INDEX; ; index++) {
      var device = Path.of("/dev/nbd" + index);
      try {
        if (!Files.exists(Path.of("/sys/block/nbd" + index, "backend"))) {
          connect(device, connection, name, readOnly);
          return device;
        }
      } catch (StorageException.Busy _) {
        // Another process has taken it. The kernel refuses an index beyond its last.
      }
    }
  }

  private void connect(Path device, NegotiatedSocket connection, String name, boolean readOnly)
      throws IOException {
    request(
        family,
        CMD_CONNECT,
        index(device),
        number(ATTR_SIZE_BYTES, connection.sizeBytes()),
        number(ATTR_SERVER_FLAGS, connection.flags() | (readOnly ? FLAG_READ_ONLY : 0)),
        number(ATTR_BLOCK_SIZE_BYTES, UnitFormat.SECTOR_BYTES),
        // With a timeout, the kernel would fail requests that wait for a restarting server.
        number(ATTR_TIMEOUT, 0),
        number(ATTR_DEAD_CONN_TIMEOUT, KernelDevices.RECONNECT_SECONDS),
        text(ATTR_BACKEND_IDENTIFIER, name),
        sockets(connection));
  }

  /// Replaces a device's connection if it is dead. Otherwise the kernel ignores the new one.
  void reconnect(Path device, NegotiatedSocket connection, String name) throws IOException {
    request(
        family,
        CMD_RECONFIGURE,
        index(device),
        number(ATTR_DEAD_CONN_TIMEOUT, KernelDevices.RECONNECT_SECONDS),
        text(ATTR_BACKEND_IDENTIFIER, name),
        sockets(connection));
  }

  /// Waits for the requests in flight, so the device must have a connection.
  void resize(Path device, long sizeBytes, String name) throws IOException {
    request(
        family,
        CMD_RECONFIGURE,
        index(device),
        text(ATTR_BACKEND_IDENTIFIER, name),
        number(ATTR_SIZE_BYTES, sizeBytes));
  }

  KernelDevices.LinkMonitor monitor() throws IOException {
    var netlink = NetlinkSocket.open(SOCK_NONBLOCK);
    try {
      // This binds it, which multicast requires.
      check(
          LinuxSyscalls.connect(
              netlink.descriptor, buffer(SOCKADDR_NL_BYTES).putShort((short) AF_NETLINK).array()),
          "connect");
      check(
          LinuxSyscalls.setsockopt(netlink.descriptor, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, group),
          "setsockopt");
      return new DeadLinkSubscription(netlink);
    } catch (IOException e) {
      netlink.close();
      throw e;
    }
  }

  private static Path device(ByteBuffer attributes) {
    return Path.of("/dev/nbd" + seek(attributes, ATTR_INDEX).getInt());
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

  private static byte[] sockets(NegotiatedSocket connection) {
    var descriptor = attribute(SOCK_FD, buffer(4).putInt(connection.descriptor()).array());
    return attribute(ATTR_SOCKETS | NLA_F_NESTED, attribute(SOCK_ITEM | NLA_F_NESTED, descriptor));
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
    try (var netlink = NetlinkSocket.open(0)) {
      check(LinuxSyscalls.write(netlink.descriptor, message.array()), "write");
      var result = buffer(0);
      while (true) {
        var reply = buffer(8192);
        reply.limit(check(LinuxSyscalls.read(netlink.descriptor, reply.array()), "read"));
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
      if ((attributes.getShort() & (NLA_F_NESTED - 1)) == type) {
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
    throw switch (-result) {
      case Errno.ENOENT -> new StorageException.NotFound(message);
      case Errno.EBUSY -> new StorageException.Busy(message);
      default -> new StorageException.Unavailable(message);
    };
  }

  private record DeadLinkSubscription(NetlinkSocket netlink) implements KernelDevices.LinkMonitor {
    @Override
    public Predicate<Path> poll() throws IOException {
      var dead = new HashSet<Path>();
      boolean hasOverflowed = false;
      var message = buffer(256);
      while (true) {
        int result = LinuxSyscalls.read(netlink.descriptor, message.array());
        if (result == -Errno.EAGAIN) {
          return hasOverflowed ? _ -> true : dead::contains;
        }
        if (result == -Errno.ENOBUFS) {
          hasOverflowed = true;
        } else {
          dead.add(
              device(
                  message
                      .limit(check(result, "read"))
                      .position(NLMSG_HEADER_BYTES + GENL_HEADER_BYTES)));
        }
      }
    }

    @Override
    public void close() throws IOException {
      netlink.close();
    }
  }

  private record NetlinkSocket(int descriptor) implements Closeable {
    static NetlinkSocket open(int flags) throws IOException {
      return new NetlinkSocket(
          check(LinuxSyscalls.socket(AF_NETLINK, SOCK_RAW | flags, NETLINK_GENERIC), "socket"));
    }

    @Override
    public void close() throws IOException {
      check(LinuxSyscalls.close(descriptor), "close");
    }
  }
}
