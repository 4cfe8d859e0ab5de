package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.NbdMetadataContext;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdStringCodec;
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
final class NbdOptionNegotiator implements Closeable {
  /// The phase that follows an option.
  enum NextPhase {
    /// Another option.
    OPTION,
    /// The TLS handshake, once the replies are sent.
    TLS,
    /// The transmission phase, once the replies are sent.
    TRANSMISSION,
    /// The end of the connection, once the replies are sent.
    END
  }

  private static final int MIN_PREFERRED_BYTES = 512;

  /// Each selected context uses memory in a block status request.
  private static final int MAX_CONTEXTS = 4;

  private final NbdNegotiationHandler exports;
  private final NbdLimits limits;
  private final BooleanSupplier shuttingDown;
  private final NbdOptionReplyEncoder replies = new NbdOptionReplyEncoder();

  private NbdTlsState tls;
  private boolean fixedNewstyle;
  private boolean zeroes = true;
  private boolean structuredReplies;
  private List<NbdMetadataContext.Selection> contexts = List.of();
  private @Nullable String contextsSelectedFor;
  private @Nullable OpenedExport opened;

  private record OpenedExport(String name, NbdExport export) {}

  NbdOptionNegotiator(
      NbdNegotiationHandler exports,
      NbdLimits limits,
      NbdTlsState tls,
      BooleanSupplier shuttingDown) {
    this.tls = tls;
    this.exports = exports;
    this.limits = limits;
    this.shuttingDown = shuttingDown;
  }

  /// Returns the server's first handshake message.
  static ByteBuffer initialMessage() {
    return ByteBuffer.allocate(2 * Long.BYTES + Short.BYTES)
        .putLong(NbdProtocol.NBDMAGIC)
        .putLong(NbdProtocol.IHAVEOPT)
        .putShort((short) (NbdProtocol.FLAG_FIXED_NEWSTYLE | NbdProtocol.FLAG_NO_ZEROES))
        .flip();
  }

  /// Records the client's flags. Returns false if some are unknown and the connection must be
  /// dropped.
  boolean acceptClientFlags(int flags) {
    fixedNewstyle = (flags & NbdProtocol.FLAG_FIXED_NEWSTYLE) != 0;
    zeroes = (flags & NbdProtocol.FLAG_NO_ZEROES) == 0;
    return (flags & ~(NbdProtocol.FLAG_FIXED_NEWSTYLE | NbdProtocol.FLAG_NO_ZEROES)) == 0;
  }

  /// Returns the maximum data length of `option` for [#handleOption]. Longer options go to
  /// [#rejectTooLong].
  int maxDataBytes(int option) {
    return option == NbdProtocol.OPT_EXPORT_NAME
        ? NbdProtocol.MAX_STRING_BYTES
        : limits.optionBytes();
  }

  /// Rejects an option whose data exceeded [#maxDataBytes] and was skipped.
  NextPhase rejectTooLong(int option) {
    if (option == NbdProtocol.OPT_EXPORT_NAME || !fixedNewstyle) {
      return NextPhase.END;
    }
    return reject(option, NbdProtocol.REP_ERR_TOO_BIG, "The option's data is too long");
  }

  /// Handles one option. [#takeReplies] returns the replies.
  NextPhase handleOption(int option, ByteBuffer data) {
    if (!fixedNewstyle && option != NbdProtocol.OPT_EXPORT_NAME) {
      return NextPhase.END;
    }
    if (shuttingDown.getAsBoolean() && option != NbdProtocol.OPT_ABORT) {
      return option == NbdProtocol.OPT_EXPORT_NAME
          ? NextPhase.END
          : reject(option, NbdProtocol.REP_ERR_SHUTDOWN, "The server is shutting down");
    }
    if (option != NbdProtocol.OPT_ABORT
        && option != NbdProtocol.OPT_STARTTLS
        && (tls == NbdTlsState.REQUIRED || tls == NbdTlsState.ANONYMOUS)) {
      return option == NbdProtocol.OPT_EXPORT_NAME ? NextPhase.END : rejectUnauthenticated(option);
    }
    return switch (option) {
      case NbdProtocol.OPT_STARTTLS -> startTls(data);
      case NbdProtocol.OPT_EXPORT_NAME -> exportName(data);
      case NbdProtocol.OPT_ABORT -> abort();
      case NbdProtocol.OPT_LIST -> list(data);
      case NbdProtocol.OPT_INFO -> info(option, data, NextPhase.OPTION);
      case NbdProtocol.OPT_GO -> info(option, data, NextPhase.TRANSMISSION);
      case NbdProtocol.OPT_STRUCTURED_REPLY -> structuredReply(data);
      case NbdControlRequest.OPTION -> control(data);
      case NbdProtocol.OPT_LIST_META_CONTEXT, NbdProtocol.OPT_SET_META_CONTEXT ->
          metaContext(option, data);
      default -> reject(option, NbdProtocol.REP_ERR_UNSUP, "The option is not supported");
    };
  }

  /// Forgets every option after [NextPhase#TLS]: an attacker could have sent them.
  void restart(NbdTlsState encrypted) throws IOException {
    tls = encrypted;
    structuredReplies = false;
    contexts = List.of();
    contextsSelectedFor = null;
    close();
  }

  ByteBuffer takeReplies() {
    return replies.take();
  }

  /// Returns the negotiated session after [NextPhase#TRANSMISSION]. The caller then owns the
  /// export.
  NbdHandshakeResult takeSession() {
    var chosen = opened;
    if (chosen == null) {
      throw new IllegalStateException("no export was chosen");
    }
    opened = null;
    return new NbdHandshakeResult(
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

  private NextPhase exportName(ByteBuffer data) {
    var name = NbdStringCodec.decode(data);
    if (name == null) {
      return NextPhase.END;
    }
    try {
      var export = select(name);
      replies.exportName(export.device().sizeBytes(), transmissionFlags(export), zeroes);
      return NextPhase.TRANSMISSION;
    } catch (IOException _) {
      return NextPhase.END; // this option has no error reply, so disconnect
    }
  }

  private NextPhase startTls(ByteBuffer data) {
    int option = NbdProtocol.OPT_STARTTLS;
    if (data.hasRemaining()) {
      return reject(option, NbdProtocol.REP_ERR_INVALID, "STARTTLS takes no data");
    }
    return switch (tls) {
      case UNAVAILABLE ->
          reject(option, NbdProtocol.REP_ERR_UNSUP, "this address does not offer TLS");
      case ANONYMOUS, AUTHENTICATED ->
          reject(option, NbdProtocol.REP_ERR_INVALID, "TLS has already started");
      case OFFERED, REQUIRED -> {
        replies.ack(option);
        yield NextPhase.TLS;
      }
    };
  }

  private NextPhase rejectUnauthenticated(int option) {
    return tls == NbdTlsState.REQUIRED
        ? reject(
            option,
            NbdProtocol.REP_ERR_TLS_REQD,
            "this server requires TLS; connect to nbds:// with the credentials of a grant")
        : reject(
            option,
            NbdProtocol.REP_ERR_POLICY,
            "the client has no certificate from this server's CA; use the credentials of a grant");
  }

  private NextPhase abort() {
    replies.ack(NbdProtocol.OPT_ABORT);
    return NextPhase.END;
  }

  private NextPhase list(ByteBuffer data) {
    int option = NbdProtocol.OPT_LIST;
    if (data.hasRemaining()) {
      return reject(option, NbdProtocol.REP_ERR_INVALID, "LIST takes no data");
    }
    try {
      for (var export : exports.list()) {
        replies.server(option, export);
      }
      return acknowledge(option);
    } catch (IOException e) {
      return reject(option, e);
    }
  }

  private NextPhase structuredReply(ByteBuffer data) {
    int option = NbdProtocol.OPT_STRUCTURED_REPLY;
    if (data.hasRemaining()) {
      return reject(option, NbdProtocol.REP_ERR_INVALID, "STRUCTURED_REPLY takes no data");
    }
    structuredReplies = true;
    return acknowledge(option);
  }

  /// Handles INFO and GO. The data is the export name, a count and the requested information types.
  private NextPhase info(int option, ByteBuffer data, NextPhase next) {
    try {
      var name = string(data);
      int count = Short.toUnsignedInt(data.getShort());
      if (name == null || data.remaining() != count * Short.BYTES) {
        return reject(option, NbdProtocol.REP_ERR_INVALID, "The option's data is malformed");
      }
      var export = next == NextPhase.TRANSMISSION ? select(name) : open(name);
      replies.infoExport(option, export.device().sizeBytes(), transmissionFlags(export));
      replies.infoBlockSize(option, 1, preferredBytes(export), limits.payloadBytes());
      while (data.hasRemaining()) {
        switch (Short.toUnsignedInt(data.getShort())) {
          case NbdProtocol.INFO_NAME ->
              replies.infoText(option, NbdProtocol.INFO_NAME, export.name());
          case NbdProtocol.INFO_DESCRIPTION ->
              replies.infoText(option, NbdProtocol.INFO_DESCRIPTION, export.description());
          default -> {} // sent already, or unknown, which a server ignores
        }
      }
      replies.ack(option);
      return next;
    } catch (BufferUnderflowException _) {
      return reject(option, NbdProtocol.REP_ERR_INVALID, "The option's data is too short");
    } catch (IOException e) {
      return reject(option, e);
    }
  }

  /// LIST_META_CONTEXT and SET_META_CONTEXT: the export's name, a count, and the queries.
  private NextPhase metaContext(int option, ByteBuffer data) {
    boolean selects = option == NbdProtocol.OPT_SET_META_CONTEXT;
    if (selects) {
      contextsSelectedFor = null; // a new set replaces the old one even when it is refused
    }
    if (!structuredReplies) {
      return reject(
          option, NbdProtocol.REP_ERR_INVALID, "Metadata contexts require structured replies");
    }
    try {
      var name = string(data);
      var queries = strings(data);
      if (name == null || queries == null || data.hasRemaining()) {
        return reject(option, NbdProtocol.REP_ERR_INVALID, "The option's data is malformed");
      }
      var export = open(name);
      return selects ? setMetaContext(name, export, queries) : listMetaContext(export, queries);
    } catch (BufferUnderflowException _) {
      return reject(option, NbdProtocol.REP_ERR_INVALID, "The option's data is too short");
    } catch (IOException e) {
      return reject(option, e);
    }
  }

  private NextPhase setMetaContext(String name, NbdExport export, List<String> queries)
      throws IOException {
    int option = NbdProtocol.OPT_SET_META_CONTEXT;
    var selected = new ArrayList<NbdMetadataContext.Selection>();
    for (var query : new LinkedHashSet<>(queries)) {
      var context = selected.size() < MAX_CONTEXTS ? context(export, query) : null;
      if (context != null) {
        selected.add(new NbdMetadataContext.Selection(selected.size() + 1, context));
        replies.metaContext(option, selected.size(), query);
      }
    }
    contexts = List.copyOf(selected);
    contextsSelectedFor = name;
    return acknowledge(option);
  }

  private static @Nullable NbdMetadataContext context(NbdExport export, String name)
      throws IOException {
    for (var allocation : NbdAllocationContext.values()) {
      if (allocation.contextName().equals(name)) {
        return allocation.of(export.device());
      }
    }
    return export.context(name);
  }

  /// An empty query list matches everything, and a bare namespace everything in it. Parameterized
  /// contexts are listed by their prefix.
  private NextPhase listMetaContext(NbdExport export, List<String> queries) {
    int option = NbdProtocol.OPT_LIST_META_CONTEXT;
    for (var prefix : export.contexts()) {
      if (queries.isEmpty() || queries.stream().anyMatch(prefix::startsWith)) {
        replies.metaContext(option, 0, prefix);
      }
    }
    for (var allocation : NbdAllocationContext.values()) {
      if (queries.isEmpty() || queries.stream().anyMatch(allocation::matchesQuery)) {
        replies.metaContext(option, 0, allocation.contextName());
      }
    }
    return acknowledge(option);
  }

  private NbdExport open(String name) throws IOException {
    if (opened != null && opened.name.equals(name)) {
      return opened.export;
    }
    var export = exports.open(name);
    try {
      close();
    } finally {
      opened = new OpenedExport(name, export);
    }
    return export;
  }

  private NbdExport select(String name) throws IOException {
    var export = exports.select(open(name));
    opened = new OpenedExport(name, export);
    return export;
  }

  private NextPhase control(ByteBuffer data) {
    try {
      replies.control(
          exports.execute(NbdControlRequest.decode(String.valueOf(NbdStringCodec.decode(data)))));
      replies.ack(NbdControlRequest.OPTION);
      return NextPhase.OPTION;
    } catch (IOException e) {
      return reject(NbdControlRequest.OPTION, e);
    }
  }

  private int transmissionFlags(NbdExport export) {
    int flags =
        NbdProtocol.FLAG_HAS_FLAGS
            | NbdProtocol.FLAG_SEND_FLUSH
            | NbdProtocol.FLAG_SEND_FUA
            | NbdProtocol.FLAG_SEND_CACHE
            // All connections share one device, whose flush covers what any of them completed.
            | NbdProtocol.FLAG_CAN_MULTI_CONN;
    flags |=
        export.readOnly()
            ? NbdProtocol.FLAG_READ_ONLY
            : NbdProtocol.FLAG_SEND_TRIM
                | NbdProtocol.FLAG_SEND_WRITE_ZEROES
                | NbdProtocol.FLAG_SEND_FAST_ZERO;
    return structuredReplies ? flags | NbdProtocol.FLAG_SEND_DF : flags;
  }

  /// Rounds the device's preferred block size to a power of two within the protocol's bounds.
  private int preferredBytes(NbdExport export) {
    long preferred = Math.max(export.device().preferredBlockBytes(), MIN_PREFERRED_BYTES);
    return (int)
        Math.min(Long.highestOneBit(preferred), Integer.highestOneBit(limits.payloadBytes()));
  }

  private NextPhase acknowledge(int option) {
    replies.ack(option);
    return NextPhase.OPTION;
  }

  private NextPhase reject(int option, int error, String message) {
    replies.error(option, error, message);
    return NextPhase.OPTION;
  }

  private NextPhase reject(int option, IOException failure) {
    int error =
        switch (failure) {
          case StorageException.NotFound _ -> NbdProtocol.REP_ERR_UNKNOWN;
          case StorageException.InvalidArgument _ -> NbdProtocol.REP_ERR_UNKNOWN;
          case StorageException _ -> NbdProtocol.REP_ERR_POLICY;
          default -> NbdProtocol.REP_ERR_PLATFORM;
        };
    var message = failure.getMessage();
    return reject(option, error, message == null ? failure.toString() : message);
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
    var text = NbdStringCodec.decode(data.slice(data.position(), lengthBytes));
    data.position(data.position() + lengthBytes);
    return text;
  }
}
