package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.Export;
import io.lumeo.nbd.Exports;
import io.lumeo.nbd.Limits;
import io.lumeo.nbd.MetadataContext;
import io.lumeo.nbd.protocol.Protocol;
import io.lumeo.nbd.protocol.Utf8;
import java.io.Closeable;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The server side of NBD option negotiation, independent of the socket: options in, replies out.
///
/// Until an export is selected, it holds the negotiated state: structured replies, the metadata
/// contexts (valid only for the export name they were selected for), and the export that INFO or
/// SET_META_CONTEXT opened, so that a connection opens each export once. Not thread-safe.
final class Negotiation implements Closeable {
  /// The phase that follows an option.
  enum Next {
    /// Another option.
    OPTION,
    /// The transmission phase, once the replies are sent.
    TRANSMISSION,
    /// The end of the connection, once the replies are sent.
    END
  }

  private static final int SMALLEST_PREFERRED_BYTES = 512;

  /// Each selected context uses memory in a block status request.
  private static final int MOST_CONTEXTS = 4;

  private final Exports exports;
  private final Limits limits;
  private final BooleanSupplier shuttingDown;
  private final OptionReplies replies = new OptionReplies();

  private boolean fixedNewstyle;
  private boolean zeroes = true;
  private boolean structuredReplies;
  private List<MetadataContext.Selected> contexts = List.of();
  private @Nullable String contextsSelectedFor;
  private @Nullable Opened opened;

  private record Opened(String name, Export export) {}

  Negotiation(Exports exports, Limits limits, BooleanSupplier shuttingDown) {
    this.exports = exports;
    this.limits = limits;
    this.shuttingDown = shuttingDown;
  }

  /// Returns the server's first handshake message.
  static ByteBuffer greeting() {
    return ByteBuffer.allocate(2 * Long.BYTES + Short.BYTES)
        .putLong(Protocol.NBDMAGIC)
        .putLong(Protocol.IHAVEOPT)
        .putShort((short) (Protocol.FLAG_FIXED_NEWSTYLE | Protocol.FLAG_NO_ZEROES))
        .flip();
  }

  /// Records the client's flags. Returns false if some are unknown and the connection must be
  /// dropped.
  boolean acceptClientFlags(int flags) {
    fixedNewstyle = (flags & Protocol.FLAG_FIXED_NEWSTYLE) != 0;
    zeroes = (flags & Protocol.FLAG_NO_ZEROES) == 0;
    return (flags & ~(Protocol.FLAG_FIXED_NEWSTYLE | Protocol.FLAG_NO_ZEROES)) == 0;
  }

  /// Returns the maximum data length of `option` for [#answer]. Longer options go to
  /// [#refuseTooLong].
  int maxDataBytes(int option) {
    return option == Protocol.OPT_EXPORT_NAME ? Protocol.MAX_STRING_BYTES : limits.optionBytes();
  }

  /// Rejects an option whose data exceeded [#maxDataBytes] and was skipped.
  Next refuseTooLong(int option) {
    if (option == Protocol.OPT_EXPORT_NAME || !fixedNewstyle) {
      return Next.END;
    }
    return refuse(option, Protocol.REP_ERR_TOO_BIG, "The option's data is too long");
  }

  /// Handles one option. [#takeReplies] returns the replies.
  Next answer(int option, ByteBuffer data) {
    if (!fixedNewstyle && option != Protocol.OPT_EXPORT_NAME) {
      return Next.END;
    }
    if (shuttingDown.getAsBoolean() && option != Protocol.OPT_ABORT) {
      return option == Protocol.OPT_EXPORT_NAME
          ? Next.END
          : refuse(option, Protocol.REP_ERR_SHUTDOWN, "The server is shutting down");
    }
    return switch (option) {
      case Protocol.OPT_EXPORT_NAME -> exportName(data);
      case Protocol.OPT_ABORT -> abort();
      case Protocol.OPT_LIST -> list(data);
      case Protocol.OPT_INFO -> info(option, data, Next.OPTION);
      case Protocol.OPT_GO -> info(option, data, Next.TRANSMISSION);
      case Protocol.OPT_STRUCTURED_REPLY -> structuredReply(data);
      case Protocol.OPT_LIST_META_CONTEXT, Protocol.OPT_SET_META_CONTEXT ->
          metaContext(option, data);
      default -> refuse(option, Protocol.REP_ERR_UNSUP, "The option is not supported");
    };
  }

  ByteBuffer takeReplies() {
    return replies.take();
  }

  /// Returns the negotiated session after [Next#TRANSMISSION]. The caller then owns the export.
  Session takeSession() {
    var chosen = opened;
    if (chosen == null) {
      throw new IllegalStateException("no export was chosen");
    }
    opened = null;
    return new Session(
        chosen.export.name(),
        chosen.export,
        structuredReplies,
        chosen.name.equals(contextsSelectedFor) ? contexts : List.of());
  }

  /// Closes the export if the negotiation did not produce a session.
  @Override
  public void close() throws IOException {
    if (opened != null) {
      var last = opened;
      opened = null;
      last.export.close();
    }
  }

  private Next exportName(ByteBuffer data) {
    var name = Utf8.decode(data);
    if (name == null) {
      return Next.END;
    }
    try {
      var export = open(name);
      replies.exportName(export.device().sizeBytes(), transmissionFlags(export), zeroes);
      return Next.TRANSMISSION;
    } catch (IOException _) {
      return Next.END; // this option has no error reply, so disconnect
    }
  }

  private Next abort() {
    replies.ack(Protocol.OPT_ABORT);
    return Next.END;
  }

  private Next list(ByteBuffer data) {
    int option = Protocol.OPT_LIST;
    if (data.hasRemaining()) {
      return refuse(option, Protocol.REP_ERR_INVALID, "LIST takes no data");
    }
    try {
      for (var export : exports.list()) {
        replies.server(option, export);
      }
      return acknowledge(option);
    } catch (IOException e) {
      return refuse(option, e);
    }
  }

  private Next structuredReply(ByteBuffer data) {
    int option = Protocol.OPT_STRUCTURED_REPLY;
    if (data.hasRemaining()) {
      return refuse(option, Protocol.REP_ERR_INVALID, "STRUCTURED_REPLY takes no data");
    }
    structuredReplies = true;
    return acknowledge(option);
  }

  /// Handles INFO and GO. The data is the export name, a count and the requested information types.
  private Next info(int option, ByteBuffer data, Next afterwards) {
    try {
      var name = string(data);
      int count = Short.toUnsignedInt(data.getShort());
      if (name == null || data.remaining() != count * Short.BYTES) {
        return refuse(option, Protocol.REP_ERR_INVALID, "The option's data is malformed");
      }
      var export = open(name);
      replies.infoExport(option, export.device().sizeBytes(), transmissionFlags(export));
      replies.infoBlockSize(option, 1, preferredBytes(export), limits.payloadBytes());
      while (data.hasRemaining()) {
        switch (Short.toUnsignedInt(data.getShort())) {
          case Protocol.INFO_NAME -> replies.infoText(option, Protocol.INFO_NAME, export.name());
          case Protocol.INFO_DESCRIPTION ->
              replies.infoText(option, Protocol.INFO_DESCRIPTION, export.description());
          default -> {} // sent already, or unknown, which a server ignores
        }
      }
      replies.ack(option);
      return afterwards;
    } catch (BufferUnderflowException _) {
      return refuse(option, Protocol.REP_ERR_INVALID, "The option's data is too short");
    } catch (IOException e) {
      return refuse(option, e);
    }
  }

  /// LIST_META_CONTEXT and SET_META_CONTEXT: the export's name, a count, and the queries.
  private Next metaContext(int option, ByteBuffer data) {
    boolean selects = option == Protocol.OPT_SET_META_CONTEXT;
    if (selects) {
      contextsSelectedFor = null; // a new set replaces the old one even when it is refused
    }
    if (!structuredReplies) {
      return refuse(option, Protocol.REP_ERR_INVALID, "Metadata contexts require structured replies");
    }
    try {
      var name = string(data);
      var queries = strings(data);
      if (name == null || queries == null || data.hasRemaining()) {
        return refuse(option, Protocol.REP_ERR_INVALID, "The option's data is malformed");
      }
      var export = open(name);
      return selects ? setMetaContext(name, export, queries) : listMetaContext(export, queries);
    } catch (BufferUnderflowException _) {
      return refuse(option, Protocol.REP_ERR_INVALID, "The option's data is too short");
    } catch (IOException e) {
      return refuse(option, e);
    }
  }

  private Next setMetaContext(String name, Export export, List<String> queries) throws IOException {
    int option = Protocol.OPT_SET_META_CONTEXT;
    var selected = new ArrayList<MetadataContext.Selected>();
    for (var query : new LinkedHashSet<>(queries)) {
      var context = selected.size() < MOST_CONTEXTS ? context(export, query) : null;
      if (context != null) {
        selected.add(new MetadataContext.Selected(selected.size() + 1, context));
        replies.metaContext(option, selected.size(), query);
      }
    }
    contexts = List.copyOf(selected);
    contextsSelectedFor = name;
    return acknowledge(option);
  }

  private static @Nullable MetadataContext context(Export export, String name) throws IOException {
    for (var allocation : Allocation.values()) {
      if (allocation.contextName().equals(name)) {
        return allocation.of(export.device());
      }
    }
    return export.context(name);
  }

  /// An empty query list matches everything, and a bare namespace everything in it. Parameterized
  /// contexts are listed by their prefix.
  private Next listMetaContext(Export export, List<String> queries) {
    int option = Protocol.OPT_LIST_META_CONTEXT;
    for (var beginning : export.contexts()) {
      if (queries.isEmpty() || queries.stream().anyMatch(beginning::startsWith)) {
        replies.metaContext(option, 0, beginning);
      }
    }
    for (var allocation : Allocation.values()) {
      if (queries.isEmpty() || queries.stream().anyMatch(allocation::isListedFor)) {
        replies.metaContext(option, 0, allocation.contextName());
      }
    }
    return acknowledge(option);
  }

  private Export open(String name) throws IOException {
    if (opened != null && opened.name.equals(name)) {
      return opened.export;
    }
    var export = exports.open(name);
    try {
      close();
    } finally {
      opened = new Opened(name, export);
    }
    return export;
  }

  private int transmissionFlags(Export export) {
    int flags =
        Protocol.FLAG_HAS_FLAGS
            | Protocol.FLAG_SEND_FLUSH
            | Protocol.FLAG_SEND_FUA
            | Protocol.FLAG_SEND_CACHE
            // All connections share one device, whose flush covers what any of them completed.
            | Protocol.FLAG_CAN_MULTI_CONN;
    flags |=
        export.readOnly()
            ? Protocol.FLAG_READ_ONLY
            : Protocol.FLAG_SEND_TRIM
                | Protocol.FLAG_SEND_WRITE_ZEROES
                | Protocol.FLAG_SEND_FAST_ZERO;
    return structuredReplies ? flags | Protocol.FLAG_SEND_DF : flags;
  }

  /// Rounds the device's preferred block size to a power of two within the protocol's bounds.
  private int preferredBytes(Export export) {
    long wished = Math.max(export.device().preferredBlockBytes(), SMALLEST_PREFERRED_BYTES);
    return (int) Math.min(Long.highestOneBit(wished), Integer.highestOneBit(limits.payloadBytes()));
  }

  private Next acknowledge(int option) {
    replies.ack(option);
    return Next.OPTION;
  }

  private Next refuse(int option, int error, String message) {
    replies.error(option, error, message);
    return Next.OPTION;
  }

  private Next refuse(int option, IOException failure) {
    int error =
        switch (failure) {
          case StorageException.NotFound _ -> Protocol.REP_ERR_UNKNOWN;
          case StorageException.InvalidArgument _ -> Protocol.REP_ERR_UNKNOWN;
          case StorageException _ -> Protocol.REP_ERR_POLICY;
          default -> Protocol.REP_ERR_PLATFORM;
        };
    var message = failure.getMessage();
    return refuse(option, error, message == null ? failure.toString() : message);
  }

  private @Nullable List<String> strings(ByteBuffer data) {
    int count = data.getInt();
    var strings = new ArrayList<String>();
    for (int i = 0; Integer.compareUnsigned(i, count) < 0; i++) {
      var string = string(data);
      if (string == null) {
        return null;
      }
      strings.add(string);
    }
    return strings;
  }

  /// Reads a length-prefixed string; null if it is invalid.
  private static @Nullable String string(ByteBuffer data) {
    int lengthBytes = data.getInt();
    if (lengthBytes < 0 || lengthBytes > data.remaining()) {
      return null;
    }
    var text = Utf8.decode(data.slice(data.position(), lengthBytes));
    data.position(data.position() + lengthBytes);
    return text;
  }
}
