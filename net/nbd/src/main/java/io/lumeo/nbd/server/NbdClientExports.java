package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.nbd.NbdContentId;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.Operation;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdGrant;
import io.lumeo.nbd.writer.HolderConnection;
import io.lumeo.nbd.writer.HolderRegistry;
import io.lumeo.nbd.writer.InaccessibleExport;
import io.lumeo.nbd.writer.NbdPeer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import jdk.net.UnixDomainPrincipal;
import org.jspecify.annotations.Nullable;

/// The exports as one connection sees them: restricted to its client's grants, and subject to their
/// holders.
final class NbdClientExports implements NbdNegotiationHandler {
  private final NbdServer server;
  private final SocketChannel socket;

  /// Null for a client that may use all exports.
  private volatile @Nullable RestrictedClient restricted;

  /// The grant of the last export opened.
  private volatile @Nullable NbdGrant grant;

  /// The size of the selected export, if its client is a guest.
  private volatile long reconnectingSizeBytes = Long.MAX_VALUE;

  /// The name of the last export opened.
  private LegacyExportName opened = LegacyExportName.parse("");

  private volatile @Nullable HolderConnection connection;

  /// @param otherUser null for a client that may use all exports
  NbdClientExports(
      NbdServer server, SocketChannel socket, @Nullable UnixDomainPrincipal otherUser) {
    this.server = server;
    this.socket = socket;
    this.restricted = otherUser == null ? null : RestrictedClient.of(otherUser);
  }

  @Override
  public List<NbdExportInfo> list() throws IOException {
    var client = restricted;
    return client == null
        ? server.exports().list()
        : client
            .valid(server.exports().grants())
            .map(NbdGrant::export)
            .distinct()
            .sorted()
            .map(name -> new NbdExportInfo(name, ""))
            .toList();
  }

  @Override
  public NbdExport open(String text) throws IOException {
    var parsed = LegacyExportName.parse(text);
    var name = parsed.name();
    var found = findGrant(name.volume(), parsed.request());
    var export = open(name.volume(), found, name.reconnects() || parsed.request() != null);
    opened = parsed;
    grant = found;
    return export;
  }

  private NbdExport open(String volume, @Nullable NbdGrant found, boolean reconnects)
      throws IOException {
    var all = server.exports();
    if (found == null) {
      return reconnects ? all.openReconnecting(volume) : all.open(volume);
    }
    server.grantEnforcer().start();
    return all.openGranted(found, reconnects);
  }

  @Override
  public NbdExport select(NbdExport export) throws IOException {
    var generation = opened.generation();
    var request = opened.request();
    if (generation != null
        && export.contentId().filter(id -> id.generation() != generation).isPresent()) {
      return InaccessibleExport.replacing(export);
    }
    if (request != null) {
      var _ = execute(new NbdControlRequest(request.operation(), uuidOf(export), request.holder()));
      return InaccessibleExport.replacing(export);
    }
    var holders = server.holders();
    if (holders != null) {
      var joined =
          holders.connect(export, opened.name(), opened.isGuest(), peer(grant, opened.isGuest()));
      if (joined.isDetached()) {
        joined.close();
        return InaccessibleExport.replacing(export);
      }
      connection = joined;
    } else if (!opened.name().holder().isEmpty()) {
      return InaccessibleExport.replacing(export);
    }
    reconnectingSizeBytes = opened.isGuest() ? export.device().sizeBytes() : Long.MAX_VALUE;
    return export;
  }

  @Override
  public NbdControlRequest.ControlReply execute(NbdControlRequest request) throws IOException {
    var found = findGrant(request.export(), request);
    var operation = request.operation();
    if (operation == Operation.RELEASE || operation == Operation.CHECK) {
      var uuid = found == null ? request.export() : found.uuid();
      var id = holderOf(request).id();
      if (operation == Operation.RELEASE) {
        registry().release(uuid, id, peer(found, false));
      } else if (!registry().isAttached(uuid, id, peer(found, false))) {
        throw new StorageException.NotFound("the attachment is no longer recorded");
      }
      return new NbdControlRequest.ControlReply(uuid, 0);
    }
    try (var export = open(request.export(), found, true)) {
      if (operation == Operation.ATTACH || operation == Operation.TAKE_OVER) {
        registry()
            .attach(
                export, holderOf(request), peer(found, false), operation == Operation.TAKE_OVER);
      } else if (operation == Operation.REFRESH && !export.readOnly()) {
        server.disconnectOutdatedClients(export);
      }
      return new NbdControlRequest.ControlReply(uuidOf(export), export.device().sizeBytes());
    }
  }

  /// Null until an export is selected, and if it has no holders.
  @Nullable HolderConnection connection() {
    return connection;
  }

  /// Ends the connection's use of its volume.
  ///
  /// @param isClean whether the client has asked for that
  void leave(boolean isClean) {
    var ended = connection;
    connection = null;
    if (ended != null) {
      if (isClean) {
        ended.onDisconnectRequest();
      }
      ended.close();
    }
  }

  /// Identifies the client by its trusted TLS certificate.
  void authenticate(X509Certificate certificate) {
    restricted = RestrictedClient.of(certificate);
  }

  /// The grant by which a restricted client has its export open.
  Optional<NbdGrant> grant() {
    return Optional.ofNullable(grant);
  }

  /// Whether one of the `current` grants gives this client the access of `held`.
  boolean isStillGranted(NbdGrant held, List<NbdGrant> current) {
    return Objects.requireNonNull(restricted).valid(current).anyMatch(it -> it.covers(held));
  }

  boolean trimZeroes() {
    return opened.name().trimZeroes();
  }

  /// Whether the client is a guest, and was told a size below `sizeBytes`.
  boolean isOutdated(long sizeBytes) {
    return reconnectingSizeBytes < sizeBytes;
  }

  private @Nullable NbdGrant findGrant(String volume, @Nullable NbdControlRequest request)
      throws IOException {
    var client = restricted;
    boolean isQuery =
        request != null
            && (request.operation() == Operation.IDENTIFY
                || request.operation() == Operation.CHECK);
    return client == null
        ? null
        : client.require(
            server.exports().grants(),
            volume,
            isQuery ? StorageException.NotFound::new : StorageException.Denied::new);
  }

  private NbdPeer peer(@Nullable NbdGrant found, boolean isGuest) throws IOException {
    var client =
        found == null
            ? VolumeHolder.LOCAL
            : VolumeHolder.sanitize(found.grantee().substring(found.grantee().indexOf(' ') + 1));
    return found != null && socket.getRemoteAddress() instanceof InetSocketAddress remote
        ? new NbdPeer(
            client,
            remote.getAddress().getHostAddress(),
            NbdPeer.Trust.REMOTE,
            null,
            this::disconnect)
        : new NbdPeer(
            client,
            VolumeHolder.hostName(),
            found == null ? NbdPeer.Trust.OWNER : NbdPeer.Trust.LOCAL_USER,
            isGuest ? peerLifetime() : null,
            this::disconnect);
  }

  /// The JDK reports only the user of a peer, so this needs the socket's descriptor.
  private HolderLifetime peerLifetime() throws IOException {
    try {
      var lifetime =
          HolderLifetime.ofPeer(
              (int) Class.forName("sun.nio.ch.SelChImpl").getMethod("getFDVal").invoke(socket));
      if (!socket.isOpen()) {
        throw new ClosedChannelException(); // the descriptor may have been reused
      }
      return lifetime;
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(
          "cannot identify a guest; start Java with --add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
          e);
    }
  }

  private void disconnect() {
    NbdConnection.close(socket);
  }

  private HolderRegistry registry() throws StorageException {
    return Optional.ofNullable(server.holders())
        .orElseThrow(() -> new StorageException.Unsupported("this server records no attachments"));
  }

  private static VolumeHolder holderOf(NbdControlRequest request) throws StorageException {
    return Optional.ofNullable(request.holder())
        .filter(it -> !it.id().isEmpty())
        .orElseThrow(
            () -> new StorageException.InvalidArgument("the request has a malformed attachment"));
  }

  private static String uuidOf(NbdExport export) {
    return export.contentId().map(NbdContentId::uuid).orElse(export.name());
  }
}
