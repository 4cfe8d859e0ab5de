package io.lumeo.nbd.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.nbd.protocol.NbdChannel;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.server.NbdAllocationContext;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/// The client side of the NBD handshake.
final class NbdClientHandshake {
  private static final int MAX_REPLY_BYTES = 1 << 20;
  private static final int DEFAULT_PREFERRED_BYTES = 4096;
  private static final int DEFAULT_PAYLOAD_BYTES = 32 << 20;

  private final NbdChannel channel;

  private NbdClientHandshake(NbdChannel channel) {
    this.channel = channel;
  }

  /// Selects an export, enabling every supported feature that the server offers.
  static NbdNegotiatedParameters negotiate(
      NbdChannel channel, String exportName, @Nullable SSLEngine tls) throws IOException {
    var handshake = new NbdClientHandshake(channel);
    handshake.exchangeFlags();
    if (tls != null) {
      handshake.startTls(tls);
    }
    return handshake.negotiate(exportName);
  }

  /// Requests the export list and ends the negotiation.
  static List<NbdExportInfo> list(NbdChannel channel) throws IOException {
    var handshake = new NbdClientHandshake(channel);
    handshake.exchangeFlags();
    var exports = new ArrayList<NbdExportInfo>();
    handshake.requestOption(
        NbdProtocol.OPT_LIST,
        new byte[0],
        reply -> {
          if (reply.type == NbdProtocol.REP_SERVER) {
            exports.add(exportInfo(reply.data));
          }
        });
    handshake.send(NbdProtocol.OPT_ABORT, new byte[0]);
    return exports;
  }

  static NbdControlRequest.ControlReply control(
      NbdChannel channel, NbdControlRequest request, @Nullable SSLEngine tls) throws IOException {
    var handshake = new NbdClientHandshake(channel);
    handshake.exchangeFlags();
    if (tls != null) {
      handshake.startTls(tls);
    }
    try (Closeable _ = () -> handshake.tryOption(NbdProtocol.OPT_ABORT, new byte[0])) {
      return handshake.control(request);
    }
  }

  /// The export of a holder must be served by Lumeo, because another program might accept any name.
  ///
  /// @param isForKernel whether to negotiate only simple replies
  static NbdNegotiatedParameters negotiateLocal(
      NbdChannel channel, String exportName, boolean isForKernel) throws IOException {
    var handshake = new NbdClientHandshake(channel);
    handshake.exchangeFlags();
    var name = NbdExportName.parse(exportName);
    if (!name.holder().isEmpty()) {
      var _ =
          handshake.control(
              new NbdControlRequest(NbdControlRequest.Operation.IDENTIFY, name.volume(), null));
    }
    return isForKernel
        ? handshake.go(exportName, false, false, BlockDevice.SECTOR_BYTES)
        : handshake.negotiate(exportName);
  }

  private NbdControlRequest.ControlReply control(NbdControlRequest request) throws IOException {
    var replies = new ArrayList<NbdControlRequest.ControlReply>();
    var last =
        requestOption(
            NbdControlRequest.OPTION,
            request.encode().getBytes(UTF_8),
            reply -> {
              if (reply.type == NbdControlRequest.OPTION && replies.isEmpty()) {
                long sizeBytes = reply.data.getLong();
                boolean wantsFreeze = reply.data.get() != 0;
                replies.add(
                    new NbdControlRequest.ControlReply(
                        VolumeHolder.sanitize(UTF_8.decode(reply.data).toString()),
                        sizeBytes,
                        wantsFreeze));
              }
            });

    if (last.type == NbdProtocol.REP_ERR_UNSUP) {
      throw new StorageException.Unsupported(
          "the NBD server is older than this client, or is not Lumeo; upgrade and restart it first");
    }
    if (last.isError() || replies.isEmpty()) {
      throw rejection(request.export(), last);
    }
    return replies.getFirst();
  }

  private record OptionReply(int type, ByteBuffer data) {
    boolean isFinal() {
      return type == NbdProtocol.REP_ACK || type < 0;
    }

    boolean isError() {
      return type < 0;
    }
  }

  private void exchangeFlags() throws IOException {
    var greeting = read(2 * Long.BYTES + Short.BYTES);
    if (greeting.getLong() != NbdProtocol.NBDMAGIC || greeting.getLong() != NbdProtocol.IHAVEOPT) {
      throw new IOException(
          "%s is not an NBD server".formatted(channel.socket().getRemoteAddress()));
    }
    int flags = Short.toUnsignedInt(greeting.getShort());
    if ((flags & NbdProtocol.FLAG_FIXED_NEWSTYLE) == 0) {
      throw new StorageException.Unsupported(
          "the NBD server at %s is too old: it lacks fixed newstyle negotiation"
              .formatted(channel.socket().getRemoteAddress()));
    }
    write(ByteBuffer.allocate(Integer.BYTES).putInt(flags & 3).flip());
  }

  private void startTls(SSLEngine engine) throws IOException {
    if (!tryOption(NbdProtocol.OPT_STARTTLS, new byte[0])) {
      throw new StorageException.Unsupported(
          "the NBD server at %s does not offer TLS; check the address"
              .formatted(SocketAddressFormatter.format(channel.socket().getRemoteAddress())));
    }
    channel.startTls(engine, Runnable::run);
  }

  private NbdNegotiatedParameters negotiate(String exportName) throws IOException {
    boolean structured = tryOption(NbdProtocol.OPT_STRUCTURED_REPLY, new byte[0]);
    // Only Lumeo's context distinguishes shared from exclusive data.
    boolean allocation =
        structured
            && (select(exportName, NbdAllocationContext.SPACE)
                || select(exportName, NbdAllocationContext.BASE));
    return go(exportName, structured, allocation, 1);
  }

  private NbdNegotiatedParameters go(
      String exportName, boolean structured, boolean allocation, int alignmentBytes)
      throws IOException {
    var collected = new ExportInfoCollector();
    var last = requestOption(NbdProtocol.OPT_GO, info(exportName), collected);
    if (last.isError()) {
      throw rejection(exportName, last);
    }
    if (collected.minimumBytes < 1 || collected.minimumBytes > alignmentBytes) {
      throw new StorageException.Unsupported(
          "export \"%s\" requires blocks of %d bytes; export it with a minimum block size of 1"
              .formatted(exportName, collected.minimumBytes));
    }
    return new NbdNegotiatedParameters(
        collected.sizeBytes,
        collected.flags,
        collected.preferredBytes,
        collected.maxPayloadBytes,
        structured,
        allocation,
        collected.name.isEmpty() ? exportName : collected.name,
        collected.description);
  }

  private boolean select(String exportName, NbdAllocationContext context) throws IOException {
    byte[] name = exportName.getBytes(UTF_8);
    byte[] query = context.contextName().getBytes(UTF_8);
    byte[] data =
        ByteBuffer.allocate(3 * Integer.BYTES + name.length + query.length)
            .putInt(name.length)
            .put(name)
            .putInt(1)
            .putInt(query.length)
            .put(query)
            .array();
    var selected = new ArrayList<OptionReply>();
    var last = requestOption(NbdProtocol.OPT_SET_META_CONTEXT, data, selected::add);
    return !last.isError() && selected.size() > 1; // one context, and the acknowledgement
  }

  /// Builds the GO payload. It requests the block sizes, which a server may enforce only if
  /// requested.
  private static byte[] info(String exportName) {
    byte[] name = exportName.getBytes(UTF_8);
    return ByteBuffer.allocate(Integer.BYTES + name.length + 4 * Short.BYTES)
        .putInt(name.length)
        .put(name)
        .putShort((short) 3)
        .putShort((short) NbdProtocol.INFO_NAME)
        .putShort((short) NbdProtocol.INFO_BLOCK_SIZE)
        .putShort((short) NbdProtocol.INFO_DESCRIPTION)
        .array();
  }

  /// Collects the server's INFO replies.
  private static final class ExportInfoCollector implements Consumer<OptionReply> {
    private long sizeBytes;
    private int flags;
    private String name = "";
    private String description = "";
    private int minimumBytes = 1;
    private int preferredBytes = DEFAULT_PREFERRED_BYTES;
    private int maxPayloadBytes = DEFAULT_PAYLOAD_BYTES;

    @Override
    public void accept(OptionReply reply) {
      if (reply.type != NbdProtocol.REP_INFO) {
        return;
      }
      switch (Short.toUnsignedInt(reply.data.getShort())) {
        case NbdProtocol.INFO_EXPORT -> {
          sizeBytes = reply.data.getLong();
          flags = Short.toUnsignedInt(reply.data.getShort());
        }
        case NbdProtocol.INFO_BLOCK_SIZE -> {
          minimumBytes = reply.data.getInt();
          preferredBytes = reply.data.getInt();
          long max = Integer.toUnsignedLong(reply.data.getInt());
          maxPayloadBytes = (int) Math.min(max, DEFAULT_PAYLOAD_BYTES);
        }
        case NbdProtocol.INFO_NAME -> name = UTF_8.decode(reply.data).toString();
        case NbdProtocol.INFO_DESCRIPTION -> description = UTF_8.decode(reply.data).toString();
        default -> {} // clients ignore unknown information types
      }
    }
  }

  private boolean tryOption(int option, byte[] data) throws IOException {
    return !requestOption(option, data, _ -> {}).isError();
  }

  /// Sends an option, passes every reply to the callback and returns the last one.
  private OptionReply requestOption(int option, byte[] data, Consumer<OptionReply> onReply)
      throws IOException {
    send(option, data);
    while (true) {
      var reply = readReply(option);
      if (reply.type == NbdProtocol.REP_ERR_SHUTDOWN) {
        throw new StorageException.Unavailable("the NBD server is shutting down; try again later");
      }
      try {
        onReply.accept(reply);
      } catch (BufferUnderflowException e) {
        throw new IOException("the NBD server sent a reply that is too short", e);
      }
      if (reply.isFinal()) {
        return reply;
      }
    }
  }

  private void send(int option, byte[] data) throws IOException {
    write(
        ByteBuffer.allocate(NbdProtocol.OPTION_HEADER_BYTES + data.length)
            .putLong(NbdProtocol.IHAVEOPT)
            .putInt(option)
            .putInt(data.length)
            .put(data)
            .flip());
  }

  private OptionReply readReply(int option) throws IOException {
    var header = read(NbdProtocol.OPTION_REPLY_HEADER_BYTES);
    long magic = header.getLong();
    int repliedOption = header.getInt();
    int type = header.getInt();
    int lengthBytes = header.getInt();
    if (magic != NbdProtocol.OPTION_REPLY_MAGIC || repliedOption != option) {
      throw new IOException(
          ("the NBD server sent an invalid reply to option %d: the reply has magic 0x%016x"
                  + " and option number %d")
              .formatted(option, magic, repliedOption));
    }
    if (lengthBytes < 0 || lengthBytes > MAX_REPLY_BYTES) {
      throw new IOException(
          "the NBD server sent an oversized option reply of %d bytes"
              .formatted(Integer.toUnsignedLong(lengthBytes)));
    }
    return new OptionReply(type, read(lengthBytes));
  }

  private static IOException rejection(String exportName, OptionReply reply) {
    var message =
        "the NBD server rejected export \"%s\": %s"
            .formatted(exportName, UTF_8.decode(reply.data.duplicate()));
    return switch (reply.type) {
      case NbdProtocol.REP_ERR_POLICY ->
          new NbdRefusalException(message, UTF_8.decode(reply.data.duplicate()).toString());
      case NbdProtocol.REP_ERR_UNKNOWN -> new StorageException.NotFound(message);
      case NbdProtocol.REP_ERR_UNSUP -> new StorageException.Unsupported(message);
      default -> new IOException(message);
    };
  }

  private static NbdExportInfo exportInfo(ByteBuffer data) {
    int nameBytes = data.getInt();
    if (nameBytes < 0 || nameBytes > data.remaining()) {
      throw new BufferUnderflowException();
    }
    var name = UTF_8.decode(data.slice(data.position(), nameBytes)).toString();
    var description = UTF_8.decode(data.position(data.position() + nameBytes)).toString();
    return new NbdExportInfo(name, description);
  }

  private ByteBuffer read(int lengthBytes) throws IOException {
    var bytes = ByteBuffer.allocate(lengthBytes);
    while (bytes.hasRemaining()) {
      if (channel.read(bytes) < 0) {
        throw new EOFException("the NBD server disconnected during the handshake");
      }
    }
    return bytes.flip();
  }

  private void write(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }
}
