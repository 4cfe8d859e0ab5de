package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.host.AttachmentHelperProtocol.Operation;
import io.lumeo.host.AttachmentHelperProtocol.Reply;
import io.lumeo.host.AttachmentHelperProtocol.Request;
import io.lumeo.host.share.MountRequest;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/// The part of the [HostDaemon] that measures, freezes, grows and trims attached volumes.
///
/// Any user may connect, but gets only the attachments that root has made from that user's own pool
/// or gateway. The user can already stall or rewrite those devices. A request contains no path,
/// program or option. Only the users of the root helper may also send a [MountRequest], for a pool
/// or cluster of their own; its allowlist already lets them mount any file system.
final class AttachmentHelperServer implements Closeable {
  private static final Logger LOG = System.getLogger(AttachmentHelperServer.class.getName());

  /// A group snapshot needs a connection for each volume.
  private static final int MAX_CONNECTIONS_PER_USER = 256;

  private final Path socket;
  private final ServerSocketChannel listener;
  private final AttachmentController attachments;
  private final Predicate<Attachment> served;
  private final Set<String> administrators;
  private final MountRequest.Handler mounts;
  private final Map<String, Semaphore> connections = new HashMap<>();
  private final ExecutorService threads =
      Executors.newCachedThreadPool(
          Thread.ofPlatform().daemon().name("attachment-helper").factory());

  private AttachmentHelperServer(
      Path socket,
      ServerSocketChannel listener,
      AttachmentController attachments,
      Predicate<Attachment> served,
      Set<String> administrators,
      MountRequest.Handler mounts) {
    this.mounts = mounts;
    this.socket = socket;
    this.listener = listener;
    this.attachments = attachments;
    this.served = served;
    this.administrators = administrators;
  }

  /// Starts listening, and replaces a stale socket.
  ///
  /// @param administrators the users who also get the attachments without an owner: of LVM and Ceph
  static AttachmentHelperServer start(
      Path socket,
      AttachmentController attachments,
      Predicate<Attachment> served,
      Set<String> administrators,
      MountRequest.Handler mounts)
      throws IOException {
    Files.deleteIfExists(socket);
    var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      listener.bind(UnixDomainSocketAddress.of(socket));
      TrustedDirectory.setSocketPermissions(socket, "rw-rw-rw-");
    } catch (IOException e) {
      listener.close();
      throw e;
    }
    var server =
        new AttachmentHelperServer(
            socket, listener, attachments, served, Set.copyOf(administrators), mounts);
    server.threads.execute(server::accept);
    return server;
  }

  private void accept() {
    while (listener.isOpen()) {
      try {
        admit(listener.accept());
      } catch (ClosedChannelException _) {
        return;
      } catch (IOException e) {
        LOG.log(Level.WARNING, "cannot accept a connection: {0}", e.getMessage());
      }
    }
  }

  /// An ordinary user without attachments gets no thread.
  private void admit(SocketChannel client) throws IOException {
    boolean isAdmitted = false;
    try {
      var user = client.getOption(ExtendedSocketOptions.SO_PEERCRED).user().getName();
      Predicate<Attachment> granted =
          served.and(attachment ->
              attachment.owner() == null
                  ? administrators.contains(user)
                  : user.equals(attachment.owner()));
      if (!connections.containsKey(user)
          && !administrators.contains(user)
          && attachments.list(granted).isEmpty()) {
        return;
      }
      var permits = connections.computeIfAbsent(user, _ -> new Semaphore(MAX_CONNECTIONS_PER_USER));
      isAdmitted = permits.tryAcquire();
      if (isAdmitted) {
        threads.execute(() -> serve(client, user, granted, permits));
      }
    } finally {
      if (!isAdmitted) {
        client.close();
      }
    }
  }

  private void serve(
      SocketChannel client, String user, Predicate<Attachment> granted, Semaphore permits) {
    try (client) {
      var request = AttachmentHelperProtocol.readRequest(client);
      Reply reply;
      try {
        reply = execute(request, user, granted, client);
      } catch (IOException e) {
        reply =
            new Reply(
                List.of(),
                String.valueOf(e.getMessage()),
                e instanceof StorageException.Unsupported);
      }
      AttachmentHelperProtocol.write(client, reply);
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "client disconnected: {0}", e.toString());
    } finally {
      permits.release();
    }
  }

  private Reply execute(
      Request request, String user, Predicate<Attachment> granted, SocketChannel client)
      throws IOException {
    var id = request.id();
    if (request.operation() != Operation.LIST
        && request.operation() != Operation.MOUNT
        && attachments.list(granted.and(attachment -> attachment.id().equals(id))).isEmpty()) {
      throw new StorageException.Denied("the volume is not attached from a pool of this user");
    }
    switch (request.operation()) {
      case LIST -> {
        return new Reply(attachments.list(granted), null, null);
      }
      case FREEZE -> {
        try (var _ = attachments.freeze(id)) {
          AttachmentHelperProtocol.write(client, Reply.DONE);
          client.read(ByteBuffer.allocate(1));
        }
      }
      case GROW_DEVICE -> attachments.grow(id, request.sizeBytes(), false);
      case GROW_FILE_SYSTEM -> attachments.grow(id, request.sizeBytes(), true);
      case TRIM -> attachments.trim(id);
      case MOUNT -> mount(request.mount(), user);
    }
    return Reply.DONE;
  }

  private void mount(@Nullable MountRequest request, String user) throws IOException {
    if (request == null
        || !administrators.contains(user)
        || !request.directory().matches("/[^:\\p{Cntrl}]*")
        || !Files.getOwner(Path.of(request.directory())).getName().equals(user)) {
      throw new StorageException.Denied(
          "the root helper mounts only for its own users, and only from their own pools; mount the volume with sudo");
    }
    mounts.execute(request);
  }

  /// Stops listening, and thaws what clients have frozen.
  @Override
  public void close() throws IOException {
    listener.close();
    threads.shutdownNow();
    threads.close();
    Files.deleteIfExists(socket);
  }
}
