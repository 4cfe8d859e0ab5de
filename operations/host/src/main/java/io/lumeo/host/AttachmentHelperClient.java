package io.lumeo.host;

import io.lumeo.host.AttachmentHelperProtocol.Operation;
import io.lumeo.host.AttachmentHelperProtocol.Reply;
import io.lumeo.host.AttachmentHelperProtocol.Request;
import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The [AttachmentController] of an unprivileged process. It uses the root helper for the
/// attachments that the helper grants it, and its own privileges for the others.
record AttachmentHelperClient(Path socket, AttachmentController unprivileged)
    implements AttachmentController {

  @Override
  public List<AttachmentStatus> list(Predicate<Attachment> selected) throws IOException {
    var visible = unprivileged.list(selected);
    var granted = visible.isEmpty() ? Map.<String, AttachmentStatus>of() : granted();
    return visible.stream()
        .map(status -> granted.getOrDefault(status.attachment().id(), status))
        .toList();
  }

  @Override
  public Closeable freeze(String id) throws IOException {
    if (!granted().containsKey(id)) {
      return unprivileged.freeze(id);
    }
    var channel = connect();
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

  private Map<String, AttachmentStatus> granted() {
    try {
      return call(new Request(Operation.LIST, "", 0)).attachments().stream()
          .collect(Collectors.toMap(status -> status.attachment().id(), status -> status));
    } catch (IOException _) {
      return Map.of(); // no helper is running; callers report that where they need it
    }
  }

  private Reply call(Request request) throws IOException {
    try (var channel = connect()) {
      return call(channel, request);
    }
  }

  private static Reply call(SocketChannel channel, Request request) throws IOException {
    AttachmentHelperProtocol.write(channel, request);
    return AttachmentHelperProtocol.readReply(channel);
  }

  private SocketChannel connect() throws IOException {
    return SocketChannel.open(UnixDomainSocketAddress.of(socket));
  }
}
