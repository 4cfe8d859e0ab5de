package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.common.BoundedProbes;
import io.lumeo.host.AttachmentHelperProtocol.Operation;
import io.lumeo.host.AttachmentHelperProtocol.Reply;
import io.lumeo.host.AttachmentHelperProtocol.Request;
import io.lumeo.host.share.MountRequest;
import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The [AttachmentController] of an unprivileged process. It uses a [HostDaemon] for the
/// attachments that the daemon grants it, and its own privileges for the others.
///
/// @param directory has the sockets of the daemons; there is usually one
record AttachmentHelperClient(Path directory, AttachmentController unprivileged)
    implements AttachmentController {
  private static final BoundedProbes DAEMON_PROBES = new BoundedProbes(Duration.ofSeconds(10));

  @Override
  public List<AttachmentStatus> list(Predicate<Attachment> selected) throws IOException {
    var visible = unprivileged.list(selected);
    var granted = new HashMap<String, AttachmentStatus>();
    for (var socket : visible.isEmpty() ? List.<Path>of() : sockets()) {
      granted.putAll(granted(socket));
    }
    return visible.stream()
        .map(status -> granted.getOrDefault(status.attachment().id(), status))
        .toList();
  }

  @Override
  public Closeable freeze(String id) throws IOException {
    var socket = socketFor(id);
    if (socket.isEmpty()) {
      return unprivileged.freeze(id);
    }
    var channel = connect(socket.get());
    try {
      call(channel, new Request(Operation.FREEZE, id, 0));
    } catch (IOException e) {
      channel.close();
      throw e;
    }
    return () -> {
      try (channel) {
        AttachmentHelperProtocol.readReply(channel.shutdownOutput());
      }
    };
  }

  @Override
  public void grow(String id, long sizeBytes, boolean fileSystem) throws IOException {
    call(
        new Request(
            fileSystem ? Operation.GROW_FILE_SYSTEM : Operation.GROW_DEVICE, id, sizeBytes));
  }

  @Override
  public void trim(String id) throws IOException {
    call(new Request(Operation.TRIM, id, 0));
  }

  /// Sends a request to the first daemon that admits this user.
  void mount(MountRequest request) throws IOException {
    var socket =
        sockets().stream()
            .filter(it -> DAEMON_PROBES.ask(List.of(it), () -> admits(it)).orElse(false))
            .findFirst()
            .orElseThrow(() ->
                new StorageException.Denied(
                    "this server is not root, and the root helper does not run for its user; start lumeo-helper, or mount the volume with sudo"));
    try (var channel = connect(socket)) {
      call(channel, new Request(Operation.MOUNT, "", 0, request));
    }
  }

  private static boolean admits(Path socket) {
    try (var channel = connect(socket)) {
      call(channel, new Request(Operation.LIST, "", 0));
      return true;
    } catch (IOException _) {
      return false; // it has closed the connection, or is gone
    }
  }

  private Optional<Path> socketFor(String id) throws IOException {
    return sockets().stream().filter(socket -> granted(socket).containsKey(id)).findFirst();
  }

  private List<Path> sockets() throws IOException {
    try (var files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(HostDaemon.SOCKET_SUFFIX)).toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }

  /// A daemon that hangs grants nothing.
  private static Map<String, AttachmentStatus> granted(Path socket) {
    return DAEMON_PROBES.ask(socket, () -> listAt(socket)).orElse(Map.of());
  }

  private static Map<String, AttachmentStatus> listAt(Path socket) {
    try (var channel = connect(socket)) {
      return call(channel, new Request(Operation.LIST, "", 0)).attachments().stream()
          .collect(Collectors.toMap(status -> status.attachment().id(), status -> status));
    } catch (IOException _) {
      return Map.of(); // no helper is running; callers report that where they need it
    }
  }

  private void call(Request request) throws IOException {
    var socket =
        socketFor(request.id())
            .orElseThrow(() ->
                new StorageException.Denied("this requires root or the root helper; use sudo"));
    try (var channel = connect(socket)) {
      call(channel, request);
    }
  }

  private static Reply call(SocketChannel channel, Request request) throws IOException {
    AttachmentHelperProtocol.write(channel, request);
    return AttachmentHelperProtocol.readReply(channel);
  }

  private static SocketChannel connect(Path socket) throws IOException {
    return SocketChannel.open(UnixDomainSocketAddress.of(socket));
  }
}
