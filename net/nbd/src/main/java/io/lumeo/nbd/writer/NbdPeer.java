package io.lumeo.nbd.writer;

import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.block.holder.VolumeHolder;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// The other end of a connection.
///
/// @param client the name in its grant, or [VolumeHolder#LOCAL]
/// @param host its network address if it is remote, and otherwise this host's name
/// @param lifetime null unless it is a guest on this host
/// @param endpoints null unless it is remote
/// @param disconnect closes the connection without blocking
public record NbdPeer(
    String client,
    String host,
    Trust trust,
    @Nullable HolderLifetime lifetime,
    @Nullable TcpEndpoints endpoints,
    Runnable disconnect) {
  /// The way in which a peer has access.
  public enum Trust {
    /// The server's own user, root or loopback.
    OWNER,
    /// Another user of the Unix socket, with a grant.
    LOCAL_USER,
    /// A client with a certificate, which may run on another machine.
    REMOTE
  }

  boolean isRemote() {
    return trust == Trust.REMOTE;
  }

  /// Equal for all connections of one client on one machine.
  String name() {
    return client + "@" + host;
  }

  VolumeHolder asGuest(VolumeHolder.Access access, String gateway) {
    return new VolumeHolder(
        UUID.randomUUID().toString(),
        VolumeHolder.Kind.GUEST,
        access,
        client,
        host,
        "",
        "",
        gateway,
        lifetime,
        endpoints,
        HolderRequest.NONE);
  }

  /// Replaces what a client must not choose. Only the server's own user and root may name a path,
  /// and not through a tunnel from another machine.
  VolumeHolder asAttachment(VolumeHolder requested, String gateway) {
    return new VolumeHolder(
        VolumeHolder.sanitize(requested.id()),
        VolumeHolder.Kind.ATTACHMENT,
        requested.mayWrite() ? VolumeHolder.Access.WRITER : VolumeHolder.Access.READER,
        client,
        VolumeHolder.sanitize(requested.host()),
        VolumeHolder.sanitize(requested.machine()),
        isRemote() ? host : "",
        gateway,
        Optional.ofNullable(requested.lifetime())
            .filter(it -> isTrusted() && !it.hasEnded(true))
            .orElse(null),
        null,
        HolderRequest.NONE);
  }

  boolean isTrusted() {
    return trust == Trust.OWNER;
  }

  /// Whether it may use or release an attachment by its ID.
  boolean owns(VolumeHolder holder) {
    return switch (holder.kind()) {
      case ATTACHMENT ->
          holder.client().equals(client) && (isTrusted() || holder.lifetime() == null);
      case NODE -> isTrusted();
      case GUEST -> false;
    };
  }
}
