package io.lumeo.nbd.writer;

import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolder.Access;
import io.lumeo.block.holder.VolumeHolder.Guest;
import io.lumeo.block.holder.VolumeHolder.HostAttachment;
import io.lumeo.block.holder.VolumeHolder.KubernetesNode;
import io.lumeo.block.holder.VolumeHolder.LocalAttachment;
import io.lumeo.block.holder.VolumeHolder.LocalGuest;
import io.lumeo.block.holder.VolumeHolder.RemoteAttachment;
import io.lumeo.block.holder.VolumeHolder.RemoteGuest;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExportName;
import java.util.Objects;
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
    ClientProgram program,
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

  /// Whether it may reconnect to an export after a crash, and then rely on its completed writes.
  boolean mayReconnect(NbdExportName export) {
    return export.reconnects() || (!export.writeback() && program.mayReconnect());
  }

  /// Equal for all connections of one client on one machine.
  String name() {
    return client + "@" + host;
  }

  Guest asGuest(Access access, String gateway) {
    var id = UUID.randomUUID().toString();
    return lifetime != null
        ? new LocalGuest(id, access, client, host, gateway, lifetime, HolderRequest.NONE)
        : new RemoteGuest(
            id,
            access,
            client,
            host,
            gateway,
            Objects.requireNonNull(endpoints),
            HolderRequest.NONE);
  }

  /// Adds what a client must not choose. Only the server's own user and root may name a path, and
  /// not through a tunnel from another machine.
  HostAttachment asAttachment(RequestedHolder requested, String gateway) {
    var id = VolumeHolder.sanitize(requested.id());
    var name = VolumeHolder.sanitize(requested.host());
    var machine = VolumeHolder.sanitize(requested.machine());
    var path = requested.lifetime();
    return path != null && isTrusted() && !path.hasEnded(true)
        ? new LocalAttachment(
            id, requested.access(), name, machine, gateway, path, HolderRequest.NONE)
        : new RemoteAttachment(
            id,
            requested.access(),
            client,
            name,
            machine,
            isRemote() ? host : null,
            gateway,
            HolderRequest.NONE);
  }

  boolean isTrusted() {
    return trust == Trust.OWNER;
  }

  /// Whether it may use or release an attachment by its ID.
  boolean owns(VolumeHolder holder) {
    return switch (holder) {
      case LocalAttachment _, KubernetesNode _ -> isTrusted();
      case RemoteAttachment it -> it.client().equals(client);
      case Guest _ -> false;
    };
  }
}
