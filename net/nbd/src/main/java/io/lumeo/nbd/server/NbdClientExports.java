package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.linux.ChannelDescriptors;
import io.lumeo.block.linux.PeerProcess;
import io.lumeo.block.linux.PeerProcess.PeerCredentials;
import io.lumeo.nbd.ExportBindings;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.Operation;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.NbdGrant;
import io.lumeo.nbd.writer.ClientProgram;
import io.lumeo.nbd.writer.HolderConnection;
import io.lumeo.nbd.writer.HolderRegistry;
import io.lumeo.nbd.writer.InaccessibleExport;
import io.lumeo.nbd.writer.NbdPeer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The exports as one connection sees them: restricted to its client's grants, and subject to their
/// holders.
final class NbdClientExports implements NbdNegotiationHandler {
  private final NbdServer server;
  private final SocketChannel socket;
  private final Runnable disconnect;

  private final @Nullable PeerCredentials otherUser;

  /// Null for a client that may use all exports, and until [#restricted()] has resolved another
  /// user.
  private volatile @Nullable RestrictedClient restricted;

  /// The grant of the last export opened.
  private volatile @Nullable NbdGrant grant;

  /// The name of the last export opened.
  private NbdExportName opened = NbdExportName.parse("");

  private volatile @Nullable HolderConnection connection;
  private volatile ExportBindings.@Nullable BoundConnection binding;

  /// @param otherUser null for a client that may use all exports
  NbdClientExports(
      NbdServer server,
      SocketChannel socket,
      @Nullable PeerCredentials otherUser,
      Runnable disconnect) {
    this.disconnect = disconnect;
    this.server = server;
    this.socket = socket;
    this.otherUser = otherUser;
  }

  @Override
  public List<NbdExportInfo> list() throws IOException {
    var client = restricted();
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
    var requested = NbdExportName.parse(text);
    var name = program() == ClientProgram.VIRTUAL_MACHINE ? requested.reconnecting() : requested;
    var found = findGrant(name.volume(), null);
    var export = open(name.volume(), found, name.reconnects());
    opened = name;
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
    var holders = server.holders();
    if (holders != null) {
      var peer = peer(grant, opened.isGuest());
      rejectDeparted(export);
      bindName(export, peer);
      var joined = holders.connect(export, opened, peer);
      if (joined.isDetached()) {
        joined.close();
        return InaccessibleExport.replacing(export);
      }
      connection = joined;
    } else if (!opened.holder().isEmpty()) {
      return InaccessibleExport.replacing(export);
    }

    return export;
  }

  /// A migration renames the old volume, which keeps out only the guests that use its name.
  private void rejectDeparted(NbdExport export) throws IOException {
    if (opened.isGuest() && opened.volume().equals(uuidOf(export)) && export.hasDeparted()) {
      throw new StorageException.Denied(
          "this volume has been migrated; give the guest the address of the new volume, or '%s%s' for the old data"
              .formatted(NbdExportName.RECONNECT, export.name()));
    }
  }

  /// Refuses a client of this host that reconnects by a name that now stands for another volume. It
  /// then keeps trying. An attachment needs no binding, because only its own volume has its ID.
  private void bindName(NbdExport export, NbdPeer peer) throws IOException {
    endBinding(false); // that of an earlier attempt in this handshake
    if (opened.holder().isEmpty()
        && peer.trust() != NbdPeer.Trust.REMOTE
        && (opened.reconnects() || peer.program().resumesLostConnections())) {
      var address =
          socket.getLocalAddress() instanceof UnixDomainSocketAddress unix
              ? unix.getPath().toAbsolutePath().normalize().toString()
              : socket.getLocalAddress().toString();
      binding = server.bindings().bind(peerLifetime(), address, opened.volume(), export.identity());
    }
  }

  private void endBinding(boolean isClean) {
    var ended = binding;
    binding = null;
    if (ended != null) {
      ended.end(isClean);
    }
  }

  @Override
  public NbdControlRequest.ControlReply execute(NbdControlRequest request) throws IOException {
    var found = findGrant(request.export(), request);
    var uuid = found == null ? request.export() : found.uuid();
    return switch (request.operation()) {
      case IDENTIFY, ATTACH, TAKE_OVER -> executeOnExport(request, found);
      case RELEASE -> {
        registry().release(uuid, holderOf(request).id(), peer(found, false));
        yield new NbdControlRequest.ControlReply(uuid, 0, false);
      }
      case DISCONNECT -> {
        registry().disconnect(uuid, holderOf(request).id(), peer(found, false));
        yield new NbdControlRequest.ControlReply(uuid, 0, false);
      }
      case CHECK -> check(uuid, request, found, RequestState.FREEZE);
      case FROZEN -> answer(uuid, request, found, RequestState.FROZEN);
      case THAWED -> answer(uuid, request, found, RequestState.THAWED);
      case DECLINE -> answer(uuid, request, found, RequestState.NONE);
    };
  }

  private NbdControlRequest.ControlReply executeOnExport(
      NbdControlRequest request, @Nullable NbdGrant found) throws IOException {
    try (var export = open(request.export(), found, true)) {
      if (request.operation() != Operation.IDENTIFY) {
        registry()
            .attach(
                export,
                holderOf(request),
                peer(found, false),
                request.operation() == Operation.TAKE_OVER);
      }
      var own = Optional.ofNullable(request.holder()).flatMap(it -> export.holders().find(it.id()));
      return new NbdControlRequest.ControlReply(
          uuidOf(export),
          export.device().sizeBytes(),
          own.filter(it -> it.request().state() == RequestState.FREEZE).isPresent());
    }
  }

  private NbdControlRequest.ControlReply answer(
      String uuid, NbdControlRequest request, @Nullable NbdGrant found, RequestState step)
      throws IOException {
    registry().answer(uuid, holderOf(request).id(), peer(found, false), step);
    return check(uuid, request, found, RequestState.FROZEN);
  }

  private NbdControlRequest.ControlReply check(
      String uuid, NbdControlRequest request, @Nullable NbdGrant found, RequestState wanted)
      throws IOException {
    var holder = registry().attachment(uuid, holderOf(request).id(), peer(found, false));
    return new NbdControlRequest.ControlReply(uuid, 0, holder.request().state() == wanted);
  }

  /// Null until an export is selected, and if it has no holders.
  @Nullable HolderConnection connection() {
    return connection;
  }

  /// Ends the connection's use of its volume.
  ///
  /// @param isClean whether the client has asked for that
  void leave(boolean isClean) {
    endBinding(isClean);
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
    return opened.trimZeroes();
  }

  /// Resolves another user's names at their first use, which is on the connection's own thread.
  private @Nullable RestrictedClient restricted() {
    if (restricted == null && otherUser != null) {
      restricted = RestrictedClient.of(otherUser);
    }
    return restricted;
  }

  private @Nullable NbdGrant findGrant(String volume, @Nullable NbdControlRequest request)
      throws IOException {
    var client = restricted();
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
    return found != null
            && socket.getRemoteAddress() instanceof InetSocketAddress remote
            && socket.getLocalAddress() instanceof InetSocketAddress local
        ? new NbdPeer(
            client,
            remote.getAddress().getHostAddress(),
            NbdPeer.Trust.REMOTE,
            ClientProgram.UNKNOWN,
            null,
            new TcpEndpoints(
                local.getAddress().getHostAddress(), local.getPort(), remote.getPort()),
            disconnect)
        : new NbdPeer(
            client,
            VolumeHolder.hostName(),
            found == null ? NbdPeer.Trust.OWNER : NbdPeer.Trust.LOCAL_USER,
            program(),
            isGuest ? peerLifetime() : null,
            null,
            disconnect);
  }

  private ClientProgram program() throws IOException {
    return socket.getLocalAddress() instanceof UnixDomainSocketAddress
        ? ClientProgram.ofProcess(PeerProcess.pidOf(ChannelDescriptors.of(socket)))
        : ClientProgram.UNKNOWN;
  }

  /// The JDK reports only the user of a peer, so this needs the socket's descriptor.
  private HolderLifetime peerLifetime() throws IOException {
    var lifetime = HolderLifetime.ofPeer(ChannelDescriptors.of(socket));
    if (!socket.isOpen()) {
      throw new ClosedChannelException(); // the descriptor may have been reused
    }
    return lifetime;
  }

  private HolderRegistry registry() throws StorageException {
    return Optional.ofNullable(server.holders())
        .orElseThrow(() -> new StorageException.Unsupported("this server records no attachments"));
  }

  private static RequestedHolder holderOf(NbdControlRequest request) throws StorageException {
    return Optional.ofNullable(request.holder())
        .filter(it -> !it.id().isEmpty())
        .orElseThrow(
            () -> new StorageException.InvalidArgument("the request has a malformed attachment"));
  }

  private static String uuidOf(NbdExport export) {
    return export.uuid().orElse(export.name());
  }
}
